"""connect(): calls a member in another process, through its Unix socket. _socket.py has the protocol.

A call has a connection to itself, and closes it unless it has got its reply. So no reply reaches another call, and
the member notices a caller that has left. A call is a generator of waits, which a thread or an event loop carries out.
"""
import asyncio
import contextlib
import errno
import functools
import os
import re
import select
import time
from _socket import MSG_NOSIGNAL
from collections import deque
from collections.abc import Generator
from typing import TypeVar, cast

from . import _codec
from ._errors import RefusedError, UnknownOutcomeError
from ._memory import Memory
from ._proxy import make_proxy
from ._socket import (CHUNK_SIZE, ERRORS, HELLO, LOCAL_READ, MAGIC, READ, REPLY, REQUEST, REQUEST_SIZE_MAX, STATUS,
                      WRITE, Socket, decode_error, resolve, until_ready)
from ._waiting import NO_LIMIT_US, Status, to_microseconds

T = TypeVar("T")
Wait = tuple[Socket | None, bool, float]  # The socket or a mere pause, whether to send, and the longest wait.
Reply = tuple[bytes, float]  # With the age of a read.
GRACE = 1.0  # The member ends a call at its timeout, and knows the outcome. The caller gives up this much later.
PAUSE = 0.05
IDLE_MAX = 64
DENIALS_MAX = 5  # A new socket denies its group for a moment, until the member has set its permissions.


def _seconds_until(deadline: float) -> float:
    if (left := deadline - time.monotonic()) <= 0:
        raise OSError(errno.ETIMEDOUT, "it has not answered in time")
    return min(left, 3600)


def _send(socket: Socket, kind: int, data: bytes, deadline: float) -> Generator[Wait, None, None]:
    """After an OSError, the member does not have the whole request."""
    timeout_us = min(max(int((deadline - time.monotonic()) * 1e6), 1), NO_LIMIT_US)
    rest = memoryview(REQUEST.pack(MAGIC, kind, timeout_us, len(data)) + data)
    while rest:
        try:
            rest = rest[socket.send(rest, MSG_NOSIGNAL):]
        except BlockingIOError:
            yield socket, True, _seconds_until(deadline)


def _receive(socket: Socket, deadline: float) -> Generator[Wait, None, Reply]:
    received, outcome, age, size = bytearray(), 0, 0.0, 0
    while len(received) < REPLY.size + size:
        try:
            chunk = socket.recv(CHUNK_SIZE)
        except BlockingIOError:
            yield socket, False, _seconds_until(deadline)
            continue
        if not chunk:
            raise OSError(errno.ECONNRESET, "it has closed the connection")
        received += chunk
        if len(received) >= REPLY.size:
            magic, outcome, age, size = REPLY.unpack_from(received)
            if magic != MAGIC or outcome > len(ERRORS):
                raise OSError(errno.EPROTO, "another kind of program answers there")
    data = bytes(memoryview(received)[REPLY.size:])
    if outcome:
        raise decode_error(outcome, data)
    return data, age


class Client:
    """Implements _proxy.Connection."""

    def __init__(self, path: str, application: str) -> None:
        self._path = path
        self._application = application.encode()
        self._idle: deque[tuple[Socket, int]] = deque(maxlen=IDLE_MAX)  # Each with the process that has opened it.

    def _take_idle(self) -> Socket | None:
        with contextlib.suppress(IndexError):
            while True:
                socket, process = self._idle.pop()
                if process == os.getpid():  # A server that forks in C, such as uWSGI, runs no handler of Python's.
                    return socket
        return None

    def _call(self, kind: int, data: bytes, timeout_us: int) -> Generator[Wait, None, Reply]:
        if len(data) > REQUEST_SIZE_MAX:
            raise RefusedError(f"the call is larger than {REQUEST_SIZE_MAX >> 20} MiB; nothing was done", "FL_ETOOBIG")
        deadline, process, denials = time.monotonic() + timeout_us / 1e6, os.getpid(), 0
        while os.getpid() == process:  # A greenlet lives on in a forked child, where it must not repeat its call.
            socket = idle = self._take_idle()
            may_be_applied = False
            try:
                if socket is None:
                    socket = Socket()
                    socket.connect(self._path)
                    yield from _send(socket, HELLO, self._application, deadline)
                    yield from _receive(socket, deadline)
                yield from _send(socket, kind, data, deadline)
                may_be_applied = kind == WRITE
                reply = yield from _receive(socket, deadline + GRACE)
                self._idle.append((socket, process))
                socket = None
                return reply
            except OSError as error:
                denials = denials + 1 if isinstance(error, PermissionError) else 0
                if error.errno is None:  # A WaitTimeoutError, or a signal handler's error, perhaps after the last send.
                    raise
                cause = f"the member at {self._path}: {error.strerror}"
            finally:
                if socket is not None:
                    socket.close()
            if may_be_applied:
                raise UnknownOutcomeError(f"no reply from {cause}; the write is applied once or never", "FL_EUNKNOWN")
            if idle is None:
                yield None, False, min(PAUSE, max(deadline - time.monotonic(), 0))
            if time.monotonic() >= deadline or denials > DENIALS_MAX:
                if denials:
                    raise RefusedError(f"this user may not open {self._path}. Start the member with a `socket_group` "
                                       "of this user, and check the directories above the socket", "FL_EACCES")
                raise RefusedError(f"cannot reach {cause}; nothing was done. Check that it runs, with this path as "
                                   "its `socket`", "FL_EUNAVAILABLE")
        raise UnknownOutcomeError("the process has forked during the call, which its parent completes", "FL_EUNKNOWN")

    def _run(self, kind: int, data: bytes, timeout_us: int) -> Reply:
        """gevent replaces time.sleep() and select.poll(), so they are looked up at each wait."""
        with contextlib.closing(self._call(kind, data, timeout_us)) as call:
            while True:
                try:
                    socket, is_sending, seconds = next(call)
                except StopIteration as end:
                    return cast(Reply, end.value)
                if socket is None:
                    time.sleep(seconds)
                else:
                    poll = select.poll()
                    poll.register(socket, select.POLLOUT if is_sending else select.POLLIN)
                    poll.poll(seconds * 1000)

    async def _run_async(self, kind: int, data: bytes, timeout_us: int) -> Reply:
        with contextlib.closing(self._call(kind, data, timeout_us)) as call:
            while True:
                try:
                    socket, is_sending, seconds = next(call)
                except StopIteration as end:
                    return cast(Reply, end.value)
                await (asyncio.sleep(seconds) if socket is None else until_ready(socket, is_sending, seconds))

    def write(self, data: bytes, timeout_us: int) -> bytes:
        return self._run(WRITE, data, timeout_us)[0]

    def read(self, data: bytes, timeout_us: int, is_local: bool) -> Reply:
        return self._run(LOCAL_READ if is_local else READ, data, timeout_us)

    async def write_async(self, data: bytes, timeout_us: int) -> bytes:
        return (await self._run_async(WRITE, data, timeout_us))[0]

    async def read_async(self, data: bytes, timeout_us: int, is_local: bool) -> Reply:
        return await self._run_async(LOCAL_READ if is_local else READ, data, timeout_us)


def connect(cls: type[T], path: str | os.PathLike[str], *, timeout: float | None = 30.0,
            application: str | None = None) -> T:
    """The proxy of the member that has `path` as its `socket`. Threads, greenlets and forked children may share it.

    Each call connects if it needs to, and waits for the member for up to `timeout` seconds.
    `application` is the member's option of that name.
    """
    cls = getattr(cls, "func") if isinstance(cls, functools.partial) else cls
    if not isinstance(cls, type):
        raise TypeError(f"connect() takes the replicated class, not {cls!r}")
    if re.fullmatch(r"[^/]*:\d+", os.fspath(path)):
        raise ValueError(f"connect() takes the path of a member's Unix socket (its option `socket`), not {path}")
    to_microseconds("timeout", timeout)
    return make_proxy(cls, Client(resolve(path), application or cls.__name__), timeout)


def status(proxy: object, timeout: float | None = 1.0) -> Status:
    """The status of the member behind a proxy of connect(). Raises RefusedError if the member does not answer."""
    if isinstance(client := getattr(proxy, "__fairlead_connection__", None), Memory):
        return Status(change=1, term=1, leader="memory", is_leader=True, is_ready=True, is_removed=False)
    if not isinstance(client, Client):
        raise TypeError("status() takes the result of fairlead.connect(). A Replica has its own method status()")
    fields = _codec.decode(client._run(STATUS, b"", to_microseconds("timeout", timeout))[0])
    return Status(*fields[:len(Status._fields)])  # A member of the next release may send more.
