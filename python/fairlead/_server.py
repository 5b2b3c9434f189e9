"""Serves a member's Unix socket, with an event loop on a thread of its own. _socket.py has the protocol.

To end a connection, the server shuts down its receiving side. A write that has arrived is then still answered, and a
later one fails while it is sent, so its client may repeat it. Neither has an unknown outcome.
"""
import asyncio
import contextlib
import errno
import grp
import os
import resource
import stat
import threading
import time
from _socket import AF_UNIX, MSG_NOSIGNAL, SHUT_RD, SHUT_RDWR, SOCK_DGRAM, SOMAXCONN, SocketType
from collections.abc import Callable, Iterable

from . import _codec
from ._errors import Error, OpenError, RefusedError
from ._socket import (CHUNK_SIZE, HELLO, LOCAL_READ, MAGIC, READ, REPLY, REQUEST, REQUEST_SIZE_MAX, STATUS, WRITE,
                      Socket, encode_error, until_ready)
from ._waiting import Connection

CALLS = (WRITE, READ, LOCAL_READ, STATUS)
CONNECTIONS_MAX = 4096
BUFFERED_SIZE_MAX = 256 << 20  # Of all requests and replies that are larger than CHUNK_SIZE.
DRAIN_TIMEOUT = 2.0  # Seconds that close() waits for the writes that are under way.
ADMISSION_TIMEOUT = 0.5  # Seconds that a burst of new clients may wait at the limit of connections.
SURPLUS_READ_TIMEOUT_US = 250_000
STALL_TIMEOUT = 5.0  # A client has stalled if it sends or reads nothing for this long, although it is its turn.
CHECK_INTERVAL = 1.0
WARNING_INTERVAL = 60.0
LONG_WAIT = 3600.0


def make_directories(path: str) -> None:
    """Under any umask, only the owner may change a new directory, and the socket's own mode decides who connects."""
    if not os.path.exists(path):
        make_directories(os.path.dirname(path))
        with contextlib.suppress(FileExistsError):
            os.mkdir(path, 0o755)
            os.chmod(path, os.stat(path).st_mode | 0o755)


def _group_id(group: str | int) -> int:
    with contextlib.suppress(KeyError):
        return grp.getgrnam(group).gr_gid if isinstance(group, str) else group
    if not str(group).isdecimal():
        raise LookupError("no such group")
    return int(group)


def _remove_if_stale(path: str) -> None:
    """The probe is a datagram socket, because a stream is also refused between another member's bind() and listen()."""
    with contextlib.suppress(FileNotFoundError), contextlib.closing(SocketType(AF_UNIX, SOCK_DGRAM)) as probe:
        if not stat.S_ISSOCK(os.lstat(path).st_mode):
            raise OpenError(f"{path} exists, and is no socket. Choose another path for `socket`", "FL_EEXIST")
        if (code := probe.connect_ex(path)) == errno.ECONNREFUSED:
            os.unlink(path)
        elif code == errno.EACCES:
            raise OSError(code, os.strerror(code))


def _listen(path: str, group: str | int | None) -> tuple[Socket, os.stat_result]:
    """Binds the final name, since systemd-tmpfiles spares only that. No client can connect before listen()."""
    try:
        with contextlib.ExitStack() as undo:
            group_id = -1 if group is None else _group_id(group)
            make_directories(os.path.dirname(path))
            _remove_if_stale(path)
            listener = undo.enter_context(contextlib.closing(Socket()))
            listener.bind(path)
            undo.callback(os.unlink, path)
            file = os.lstat(path)
            if group is not None:
                os.lchown(path, -1, group_id)
            os.chmod(path, 0o600 if group is None else 0o660)
            listener.listen(SOMAXCONN)
            undo.pop_all()
        return listener, file
    except (OSError, LookupError, OverflowError) as error:
        if isinstance(error, OSError) and error.errno == errno.EADDRINUSE:
            raise OpenError(f"the socket {path} is in use by another process. Stop that one first, or choose another "
                            "path", "FL_EADDR") from None
        purpose = "" if group is None else f" for the group {group}"
        raise OpenError(f"cannot open the socket {path}{purpose}: {getattr(error, 'strerror', error)}") from None


class Server:
    def __init__(self, path: str, group: str | int | None, application: str, connection: Connection,
                 check_call: Callable[[bytes, bool], None], log_warning: Callable[[str], None]) -> None:
        self._path = path
        self._group = group
        self._log_warning = log_warning
        self._next_warnings: dict[str, float] = {}
        self._application = application
        self._connection = connection
        self._check_call = check_call
        self._tasks: dict[Socket, asyncio.Task[None]] = {}
        # The connections that wait for their clients, the longest first: from when they may be evicted, and how.
        self._idle: dict[Socket, tuple[float, int]] = {}
        self._buffered: dict[Socket, int] = {}  # The sizes of the large requests and replies in transit.
        # The member needs the other descriptors for its log and its peers.
        self._connections_max = min(CONNECTIONS_MAX, resource.getrlimit(resource.RLIMIT_NOFILE)[0] // 2)
        self._long_reads: set[Socket] = set()
        self._listener, self._file = _listen(path, group)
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
            if self._has_file():
                os.unlink(self._path)
        self._listener.close()
        for socket in self._tasks:
            socket.shutdown(SHUT_RD)
        while self._tasks:
            self._loop.run_until_complete(asyncio.wait(self._tasks.values(), timeout=DRAIN_TIMEOUT))
            for task in self._tasks.values():
                task.cancel()
        self._loop.close()

    def _warn(self, text: str) -> None:
        if (now := time.monotonic()) >= self._next_warnings.get(text, 0):
            self._next_warnings[text] = now + WARNING_INTERVAL
            with contextlib.suppress(Exception):  # A faulty log filter must not end the server.
                self._log_warning(text)

    def _refusal(self, cause: str) -> RefusedError:
        self._warn(f"refuses calls at {self._path}, because {cause}")
        return RefusedError(f"the member at {self._path} has done nothing, because {cause}", "FL_EFULL")

    def _too_many_calls(self) -> RefusedError:
        return self._refusal(f"too many of its {self._connections_max} connections are busy. Make fewer calls at once; "
                             f"the limit is half of the member's `ulimit -n`, and at most {CONNECTIONS_MAX}")

    def _has_file(self) -> bool:
        with contextlib.suppress(OSError):
            return os.path.samestat(os.lstat(self._path), self._file)
        return False

    def _is_buffer_full(self) -> bool:
        return sum(self._buffered.values()) > BUFFERED_SIZE_MAX

    def _check(self) -> None:
        while self._is_buffer_full() and self._evict_one(self._buffered):
            self._warn(f"has disconnected a stalled client of {self._path}, to free its buffer")
        if not self._has_file():
            try:
                self._listener, self._file = _listen(self._path, self._group)  # The old listener closes itself.
                self._warn(f"has bound the socket {self._path} again, because its file was removed")
            except OpenError as error:
                self._warn(f"has lost the file of its socket, and keeps trying to bind it: {error}")

    async def _accept(self) -> None:
        since = time.monotonic()  # No client in the backlog has come earlier.
        while True:
            self._check()
            try:
                await self._admit(Socket(self._listener._accept()[0]), since)  # type: ignore[attr-defined]
                await asyncio.sleep(0)
            except BlockingIOError:
                await until_ready(self._listener, False, CHECK_INTERVAL)
                since = time.monotonic()
            except OSError as error:  # The process has no descriptor left. The client stays in the backlog.
                self._warn(f"cannot accept clients at {self._path}: {error.strerror}")
                await asyncio.sleep(0.05)

    async def _admit(self, socket: Socket, since: float) -> None:
        with contextlib.closing(socket), contextlib.suppress(OSError):
            while len(self._tasks) >= self._connections_max:
                if not (has_evicted := self._evict_one(self._idle)) and time.monotonic() >= since + ADMISSION_TIMEOUT:
                    socket.send(encode_error(self._too_many_calls()), MSG_NOSIGNAL)  # The reply to HELLO.
                    return
                await asyncio.sleep(0.001 if has_evicted else 0.02)
            admitted = Socket(socket.detach())
            self._tasks[admitted] = self._loop.create_task(self._serve(admitted))

    def _evict_one(self, candidates: Iterable[Socket]) -> bool:
        for socket in candidates:
            if socket in self._idle and self._idle[socket][0] <= time.monotonic():
                socket.shutdown(self._idle.pop(socket)[1])
                self._buffered.pop(socket, None)
                return True
        return False

    async def _wait_for_client(self, socket: Socket, is_sending: bool, patience: float) -> None:
        self._idle[socket] = time.monotonic() + patience, SHUT_RDWR if is_sending else SHUT_RD
        await until_ready(socket, is_sending, LONG_WAIT)
        self._idle.pop(socket, None)

    async def _wait_for_buffer(self, timeout_us: int) -> int:
        """Returns the rest of the timeout. A small call waits too, because its reply may be large."""
        start, left_us = time.monotonic(), timeout_us
        while self._is_buffer_full():
            await asyncio.sleep(0.05)
            if (left_us := timeout_us - int((time.monotonic() - start) * 1e6)) <= 0:
                raise self._refusal(f"other clients are still sending or reading over {BUFFERED_SIZE_MAX >> 20} MiB")
        return left_us

    async def _receive(self, socket: Socket, size: int, is_between_calls: bool = False) -> bytes:
        data = bytearray()
        if size > CHUNK_SIZE:
            self._buffered[socket] = size
        while len(data) < size:
            try:
                if not (chunk := socket.recv(min(size - len(data), 4 * CHUNK_SIZE))):
                    raise ConnectionError
                data += chunk
                if len(data) < size:
                    await asyncio.sleep(0)  # A fast client must not keep the loop to itself.
            except BlockingIOError:
                await self._wait_for_client(socket, False, 0 if is_between_calls and not data else STALL_TIMEOUT)
        self._buffered.pop(socket, None)
        return bytes(data)

    async def _send(self, socket: Socket, reply: bytes) -> None:
        rest = memoryview(reply)
        while rest:
            try:
                rest = rest[socket.send(rest, MSG_NOSIGNAL):]
            except BlockingIOError:
                self._buffered[socket] = len(reply)
                await self._wait_for_client(socket, True, STALL_TIMEOUT)
        self._buffered.pop(socket, None)

    async def _read(self, socket: Socket, data: bytes, timeout_us: int, is_local: bool) -> tuple[bytes, float]:
        """Waiting reads must leave some connections to the writes that they wait for."""
        limit_us = timeout_us
        if len(self._long_reads) < self._connections_max * 63 // 64:
            self._long_reads.add(socket)
        else:
            limit_us = min(timeout_us, SURPLUS_READ_TIMEOUT_US)
        self._loop.add_reader(socket.fileno(), self._tasks[socket].cancel)  # The connection ends.
        try:
            return await self._connection.read_async(data, limit_us, is_local)
        except Error as error:
            if limit_us < timeout_us and error.code in ("FL_ETIMEOUT", "FL_EUNAVAILABLE"):
                raise self._too_many_calls() from None
            raise
        finally:
            self._loop.remove_reader(socket.fileno())
            self._long_reads.discard(socket)

    async def _answer(self, socket: Socket, kinds: tuple[int, ...], is_between_calls: bool = False) -> bytes:
        """Receives a request of one of these kinds, and returns its reply."""
        magic, kind, timeout_us, size = REQUEST.unpack(await self._receive(socket, REQUEST.size, is_between_calls))
        if magic != MAGIC or kind not in kinds or timeout_us == 0 or size > REQUEST_SIZE_MAX:
            raise RefusedError("this is no request of fairlead.connect(); nothing was done", "FL_EMESSAGE")
        if kind not in (HELLO, STATUS) or size > CHUNK_SIZE:
            timeout_us = await self._wait_for_buffer(timeout_us)
        data, result, age = await self._receive(socket, size), b"", 0.0
        if kind == HELLO:
            if data != self._application.encode():
                raise RefusedError(f"the member at {self._path} runs the application {self._application!r}, not "
                                   f"{data[:100].decode(errors='replace')!r}. Pass its class, or its `application`, "
                                   "to connect()", "FL_ECLUSTER")
        elif kind == STATUS:
            result = _codec.encode(list(self._connection.status()), "")
        elif kind == WRITE:
            self._check_call(data, False)
            result = await self._connection.write_async(data, timeout_us)
        else:
            self._check_call(data, True)
            result, age = await self._read(socket, data, timeout_us, kind == LOCAL_READ)
        return REPLY.pack(MAGIC, 0, age, len(result)) + result

    async def _serve(self, socket: Socket) -> None:
        """An error is the connection's last reply."""
        try:
            with contextlib.suppress(OSError):
                try:
                    await self._send(socket, await self._answer(socket, (HELLO,)))
                    await self._send(socket, await self._answer(socket, CALLS))
                    while True:
                        await self._send(socket, await self._answer(socket, CALLS, is_between_calls=True))
                except Error as error:
                    await self._send(socket, encode_error(error))
        finally:
            self._idle.pop(socket, None)
            self._buffered.pop(socket, None)
            del self._tasks[socket]
            socket.close()
