"""Serves a member's Unix socket, with an event loop on a thread of its own. _socket.py has the protocol.

To end a connection, the server shuts down its receiving side. A write that has arrived is then still answered, and a
later one fails while it is sent, so its client may repeat it. Neither has an unknown outcome.
"""
import asyncio
import contextlib
import os
import resource
import shutil
import stat
import threading
from _socket import MSG_NOSIGNAL, SHUT_RD, SHUT_RDWR, SOMAXCONN
from collections.abc import Callable

from . import _codec
from ._errors import Error, OpenError, RefusedError
from ._socket import (CHUNK_SIZE, HELLO, LOCAL_READ, MAGIC, READ, REPLY, REQUEST, REQUEST_SIZE_MAX, STATUS, WRITE,
                      Socket, encode_error, until_ready)
from ._waiting import Connection

CONNECTIONS_MAX = 4096
BUFFERED_SIZE_MAX = 256 << 20  # Of all requests and replies that are larger than CHUNK_SIZE.
DRAIN_TIMEOUT = 2.0  # Seconds that close() waits for the writes that are under way.
LONG_WAIT = 3600.0


def _remove_if_stale(path: str) -> None:
    with contextlib.suppress(FileNotFoundError, BlockingIOError), contextlib.closing(Socket()) as probe:
        if not stat.S_ISSOCK(os.lstat(path).st_mode):
            raise OpenError(f"{path} exists, and is no socket. Choose another path for `socket`", "FL_EEXIST")
        try:
            probe.connect(path)
        except ConnectionRefusedError:
            os.unlink(path)


def _listen(path: str, group: str | int | None) -> Socket:
    """No client can connect before listen(), and the socket gets its name last. So its permissions always hold."""
    listener, temporary = Socket(), f"{path}.{os.urandom(3).hex()}"
    try:
        with contextlib.suppress(FileExistsError):
            os.makedirs(os.path.dirname(path))
        _remove_if_stale(path)
        listener.bind(temporary)
        try:
            if group is not None:
                shutil.chown(temporary, group=group)
            os.chmod(temporary, 0o600 if group is None else 0o660)
            listener.listen(SOMAXCONN)
            os.link(temporary, path)
        finally:
            os.unlink(temporary)
        return listener
    except FileExistsError:
        raise OpenError(f"the socket {path} is in use by another process. Stop that one first, or choose another path",
                        "FL_EADDR") from None
    except (OSError, LookupError) as error:
        purpose = "" if group is None else f" for the group {group}"
        raise OpenError(f"cannot open the socket {path}{purpose}: {getattr(error, 'strerror', error)}") from None


class Server:
    def __init__(self, path: str, group: str | int | None, application: str, connection: Connection,
                 check_call: Callable[[bytes, bool], None]) -> None:
        self._path = path
        self._application = application
        self._connection = connection
        self._check_call = check_call
        self._tasks: dict[Socket, asyncio.Task[None]] = {}
        # The connections without a write under way, the longest idle first: their buffered bytes, and how to end them.
        self._idle: dict[Socket, tuple[int, int]] = {}
        # The member needs the other descriptors for its log and its peers.
        self._connections_max = min(CONNECTIONS_MAX, resource.getrlimit(resource.RLIMIT_NOFILE)[0] // 2)
        self._listener = _listen(path, group)
        self._file = os.lstat(path)
        self._loop = asyncio.SelectorEventLoop()
        self._accepting = self._loop.create_task(self._accept())
        self._thread = threading.Thread(target=self._run, name="fairlead-socket", daemon=True)
        self._thread.start()

    def close(self) -> None:
        self._loop.call_soon_threadsafe(self._accepting.cancel)
        self._thread.join()

    def _run(self) -> None:
        self._loop.run_until_complete(asyncio.wait([self._accepting]))
        with contextlib.suppress(OSError):
            if os.path.samestat(os.lstat(self._path), self._file):
                os.unlink(self._path)
        self._listener.close()
        for socket in self._tasks:
            socket.shutdown(SHUT_RD)
        while self._tasks:
            self._loop.run_until_complete(asyncio.wait(self._tasks.values(), timeout=DRAIN_TIMEOUT))
            for task in self._tasks.values():
                task.cancel()
        self._loop.close()

    async def _accept(self) -> None:
        while True:
            await until_ready(self._listener, False, LONG_WAIT)
            if len(self._tasks) >= self._connections_max:
                if self._idle:
                    self._evict(next(iter(self._idle)))
                await asyncio.sleep(0.001 if self._idle else 0.05)
                continue
            try:
                socket = Socket(self._listener._accept()[0])  # type: ignore[attr-defined]
                self._tasks[socket] = self._loop.create_task(self._serve(socket))
            except OSError:  # The process has no descriptor left. The client stays in the backlog.
                await asyncio.sleep(0.05)

    def _evict(self, socket: Socket) -> None:
        socket.shutdown(self._idle.pop(socket)[1])

    def _note_idle(self, socket: Socket, size: int, how: int) -> None:
        self._idle.pop(socket, None)
        if size > CHUNK_SIZE:
            others = {other: held for other, (held, _) in self._idle.items() if held > CHUNK_SIZE}
            excess = size + sum(others.values()) - BUFFERED_SIZE_MAX
            for other, held in others.items():
                if excess > 0:
                    self._evict(other)
                    excess -= held
        self._idle[socket] = size, how

    async def _receive(self, socket: Socket, size: int) -> bytes:
        data = bytearray()
        while len(data) < size:
            self._note_idle(socket, len(data), SHUT_RD)
            try:
                if not (chunk := socket.recv(min(size - len(data), 4 * CHUNK_SIZE))):
                    raise ConnectionError
                data += chunk
                if len(data) < size:
                    await asyncio.sleep(0)  # A fast client must not keep the loop to itself.
            except BlockingIOError:
                await until_ready(socket, False, LONG_WAIT)
        return bytes(data)

    async def _send(self, socket: Socket, reply: bytes) -> None:
        rest = memoryview(reply)
        while rest:
            try:
                rest = rest[socket.send(rest, MSG_NOSIGNAL):]
            except BlockingIOError:
                self._note_idle(socket, len(reply), SHUT_RDWR)
                await until_ready(socket, True, LONG_WAIT)

    async def _answer(self, socket: Socket, kinds: tuple[int, ...]) -> bytes:
        """Receives a request of one of these kinds, and returns its reply."""
        magic, kind, timeout_us, size = REQUEST.unpack(await self._receive(socket, REQUEST.size))
        if magic != MAGIC or kind not in kinds or timeout_us == 0 or size > REQUEST_SIZE_MAX:
            raise RefusedError("this is no request of fairlead.connect(); nothing was done", "FL_EMESSAGE")
        data, result, age = await self._receive(socket, size), b"", 0.0
        if kind == HELLO:
            if data != self._application.encode():
                raise RefusedError(f"the member at {self._path} runs the application {self._application!r}, not "
                                   f"{data[:100].decode(errors='replace')!r}. Pass its class, or its `application`, "
                                   "to connect()", "FL_ECLUSTER")
        elif kind == STATUS:
            result = _codec.encode([*(status := self._connection.status()), status.is_standing_by], "")
        elif kind == WRITE:
            self._check_call(data, False)
            self._idle.pop(socket, None)
            result = await self._connection.write_async(data, timeout_us)
        else:
            self._check_call(data, True)
            self._loop.add_reader(socket.fileno(), self._tasks[socket].cancel)  # The connection ends.
            try:
                result, age = await self._connection.read_async(data, timeout_us, kind == LOCAL_READ)
            finally:
                self._loop.remove_reader(socket.fileno())
        return REPLY.pack(MAGIC, 0, age, len(result)) + result

    async def _serve(self, socket: Socket) -> None:
        """An error is the connection's last reply."""
        try:
            with contextlib.suppress(OSError):
                try:
                    await self._send(socket, await self._answer(socket, (HELLO,)))
                    while True:
                        await self._send(socket, await self._answer(socket, (WRITE, READ, LOCAL_READ, STATUS)))
                except Error as error:
                    await self._send(socket, encode_error(error))
        finally:
            self._idle.pop(socket, None)
            del self._tasks[socket]
            socket.close()
