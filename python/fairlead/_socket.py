"""What both ends of a member's Unix socket share. A client sends one request, and waits for its reply.

Each is a header and `size` bytes. Numbers are little-endian.

    request   MAGIC, kind (1 byte), the timeout in microseconds (8), size (8)
    reply     MAGIC, outcome (1 byte), the age of a read in seconds (a double), size (8)

The first request is HELLO, with the application's name. The others hold an encoded call. With the outcome 0, a reply
holds what the method has returned or raised. Outcome N is the Nth of ERRORS, with its code, a space and its text.
STATUS holds nothing, and its reply is a list of the status' fields.
A member runs no request that it has not received completely.
"""
import _socket
import asyncio
import os
import struct
import weakref

from ._errors import Error, NoResultError, RefusedError, UnknownOutcomeError, WaitTimeoutError

MAGIC = b"FLp1"
REQUEST = struct.Struct("<4sBQQ")
REPLY = struct.Struct("<4sBdQ")
HELLO, WRITE, READ, LOCAL_READ, STATUS = range(5)
ERRORS = (RefusedError, UnknownOutcomeError, NoResultError, WaitTimeoutError)
REQUEST_SIZE_MAX = 64 << 20
CHUNK_SIZE = 64 << 10
PATH_SIZE_MAX = 107  # The limit of Linux.


class Socket(_socket.socket):
    """It never blocks, and gevent does not replace its base class, so any thread or event loop can use it.

    A forked child closes its copy. Otherwise the other end would not notice when the parent exits.
    """

    def __init__(self, descriptor: int | None = None) -> None:
        super().__init__(_socket.AF_UNIX, _socket.SOCK_STREAM, 0, descriptor)
        _sockets.add(self)
        self.setblocking(False)

    def __del__(self) -> None:
        """A proxy has no close(), so dropping its idle sockets is no cause for a ResourceWarning."""
        self.close()


def _close_all() -> None:
    for socket in list(_sockets):
        socket.close()


_sockets: "weakref.WeakSet[Socket]" = weakref.WeakSet()
os.register_at_fork(after_in_child=_close_all)


def resolve(path: str | os.PathLike[str]) -> str:
    """The absolute path, which a later chdir() does not affect."""
    absolute = os.path.join(os.getcwd(), path) if not os.path.isabs(path) else os.fspath(path)
    if len(os.fsencode(absolute)) > PATH_SIZE_MAX or "\0" in absolute:
        raise ValueError(f"{absolute!r} cannot be the path of a socket, which may have {PATH_SIZE_MAX} bytes")
    return absolute


def encode_error(error: Error) -> bytes:
    data = f"{error.code} {error}".encode(errors="backslashreplace")
    return REPLY.pack(MAGIC, ERRORS.index(type(error)) + 1, 0, len(data)) + data


def decode_error(outcome: int, data: bytes) -> Error:
    code, _, text = data.decode(errors="replace").partition(" ")
    return ERRORS[outcome - 1](text, code)


async def until_ready(socket: Socket, is_sending: bool, seconds: float) -> None:
    """Returns when the socket is ready, or after that time."""
    loop, descriptor, ready = asyncio.get_running_loop(), socket.fileno(), asyncio.Event()
    (loop.add_writer if is_sending else loop.add_reader)(descriptor, ready.set)
    timer = loop.call_later(seconds, ready.set)
    try:
        await ready.wait()
    finally:
        timer.cancel()
        (loop.remove_writer if is_sending else loop.remove_reader)(descriptor)
