"""Submits encoded calls to a replica, and waits for their outcomes: in a thread, or in an event loop."""
import asyncio
import itertools
import math
import threading
import time
import weakref
from collections.abc import Sequence
from typing import Any, NamedTuple

from . import _native
from ._errors import Error, error_for

NO_LIMIT_US = 2**64 - 1
SLICE_MS = 100  # Between two slices of a wait, Python runs signal handlers. It does so only on the main thread.
# The replica ends a call at its time-out, and knows whether the outcome is definite. If a slow method blocks the
# replica's thread, the caller gives up this much later. That limit omits suspends, in which no thread can answer.
GRACE = 0.25
RENEWAL_US = 600_000_000  # See OpenRead.
TICKET_SIZE = 8
_tickets = itertools.count()


class _StatusTuple(NamedTuple):
    """Programs for version 0.9.0 may unpack these six, so later fields are only attributes."""
    change: int  # Rises whenever another field changes.
    term: int
    leader: str | None  # Its name. None: no leader is known.
    is_leader: bool  # This member leads, and is ready.
    is_ready: bool  # Its state was recently current, and no method is stuck.
    is_removed: bool


class Status(_StatusTuple):
    """What a member believes. Leading is no lock: a leader that was paused still believes that it leads."""
    is_standing_by = False  # Its build has changed the logic, and waits until a majority has that build.


def status_of(fields: Sequence[Any]) -> Status:
    status = Status(*fields[:6])
    status.is_standing_by = fields[6]
    return status


def to_microseconds(name: str, seconds: float | None) -> int:
    if seconds is not None and (isinstance(seconds, str) or not seconds > 0):
        raise ValueError(f"`{name}` must be more than 0 seconds, not {seconds!r}")
    return NO_LIMIT_US if seconds is None else math.ceil(min(seconds * 1e6, NO_LIMIT_US))


def _library_time_us() -> int:
    """The clock of the library's time-outs. Unlike time.monotonic(), it counts the time of a suspend."""
    return time.clock_gettime_ns(time.CLOCK_BOOTTIME) // 1000


def _overdue(is_read: bool) -> Error:
    code, rest = (_native.FL_EUNAVAILABLE, "nothing was done") if is_read else (
        _native.FL_EUNKNOWN, "the write is applied once or never")
    return error_for(code, f"the time-out came while a method or a snapshot kept this member busy; {rest}")


class _LoopCalls:
    """The open calls of one event loop. The loop wakes once for all results that have arrived."""

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        self.inbox, descriptor = _native.create_inbox(True)
        self.ids = itertools.count()
        self.open: dict[int, tuple[asyncio.Future[bytes], float, bool]] = {}  # With the deadline, and is_read.
        self.is_watched = False
        loop.add_reader(descriptor, self.deliver)

    def deliver(self) -> None:
        for number, code, data in _native.take(self.inbox, 0):
            call = self.open.pop(number, None)
            if call is None or call[0].done():
                continue
            if code == 0:
                call[0].set_result(data)
            else:
                call[0].set_exception(error_for(code))

    def watch(self) -> None:
        """One timer for all calls costs less than a timer for each."""
        self.deliver()
        now = time.monotonic()
        for number in [number for number, call in self.open.items() if call[1] < now]:
            future, _, is_read = self.open.pop(number)
            if not future.done():
                future.set_exception(_overdue(is_read))
        self.is_watched = bool(self.open)
        if self.is_watched:
            asyncio.get_running_loop().call_later(GRACE, self.watch)


_loops: "weakref.WeakKeyDictionary[asyncio.AbstractEventLoop, _LoopCalls]" = weakref.WeakKeyDictionary()


class Connection:
    def __init__(self, handle: "_native.Handle", reads: "dict[bytes, OpenRead]") -> None:
        self.reads = reads  # By their tickets. The Machine looks them up.
        self._handle: _native.Handle | None = handle

    def handle(self) -> "_native.Handle":
        handle = self._handle
        if handle is None:
            raise error_for(_native.FL_ESTOPPED)
        return handle

    def close(self) -> None:
        """The replica's memory is freed as soon as no call uses it."""
        self._handle = None

    def status(self, seen: int = 0) -> Status:
        """Blocks until `change` is above `seen`."""
        code, fields = _native.watch_status(self.handle(), seen)
        if code:
            raise error_for(code)
        return status_of(fields)

    def _explain(self, error: Error) -> Error:
        """The library has no code of its own for a call that has waited on a standby."""
        handle = self._handle
        if handle and error.code in ("FL_EUNAVAILABLE", "FL_EDAMAGED") and (why := _native.describe_standby(handle)):
            error.args = (f"nothing was done, because this member stands by: {why.decode(errors='replace')}",)
        return error

    def call(self, kind: int, data: bytes, timeout_us: int) -> bytes:
        inbox, _ = _native.create_inbox(False)
        deadline = time.monotonic() + timeout_us / 1e6 + GRACE
        if code := _native.submit(self.handle(), inbox, 0, kind, data, timeout_us):
            raise error_for(code)
        slice_ms = SLICE_MS
        while not (messages := _native.take(inbox, slice_ms)):
            if (left := deadline - time.monotonic()) < 0:
                raise _overdue(kind != _native.WRITE)
            if threading.get_ident() != threading.main_thread().ident:
                slice_ms = math.ceil(min(left, 3600) * 1000)
        _, code, result = messages[0]
        if code:
            raise self._explain(error_for(code))
        return result

    async def call_async(self, kind: int, data: bytes, timeout_us: int) -> bytes:
        loop = asyncio.get_running_loop()
        calls = _loops.get(loop) or _loops.setdefault(loop, _LoopCalls(loop))
        number = next(calls.ids)
        if code := _native.submit(self.handle(), calls.inbox, number, kind, data, timeout_us):
            raise error_for(code)
        future: asyncio.Future[bytes] = loop.create_future()
        calls.open[number] = (future, time.monotonic() + timeout_us / 1e6 + GRACE, kind != _native.WRITE)
        if not calls.is_watched:
            calls.is_watched = True
            loop.call_later(GRACE, calls.watch)
        try:
            return await future
        except Error as error:
            raise self._explain(error)
        finally:  # The future of a canceled call would keep its loop alive.
            calls.open.pop(number, None)

    def write(self, data: bytes, timeout_us: int) -> bytes:
        return self.call(_native.WRITE, data, timeout_us)

    def read(self, data: bytes, timeout_us: int, is_local: bool) -> tuple[bytes, float]:
        with OpenRead(self, data, timeout_us, is_local) as read:
            return read.call(), read.age

    async def write_async(self, data: bytes, timeout_us: int) -> bytes:
        return await self.call_async(_native.WRITE, data, timeout_us)

    async def read_async(self, data: bytes, timeout_us: int, is_local: bool) -> tuple[bytes, float]:
        with OpenRead(self, data, timeout_us, is_local) as read:
            return await read.call_async(), read.age


class OpenRead:
    """A read whose caller still waits. Its query begins with a ticket, by which the Machine finds this object.

    The library cannot cancel a read. If the caller has left, the Machine ends the read after the next write. In case
    no write comes, a long read is submitted for RENEWAL_US at a time.
    """

    def __init__(self, connection: Connection, data: bytes, timeout_us: int, is_local: bool) -> None:
        self.age = 0.0  # The Machine sets it.
        self._connection = connection
        self._kind = _native.LOCAL_READ if is_local else _native.READ
        self._ticket = next(_tickets).to_bytes(TICKET_SIZE)
        self._query = self._ticket + data
        self._deadline_us = _library_time_us() + timeout_us

    def __enter__(self) -> "OpenRead":
        self._connection.reads[self._ticket] = self
        return self

    def __exit__(self, *exception: object) -> None:
        del self._connection.reads[self._ticket]

    def _next_timeout_us(self) -> int:
        """The last time-out is no short rest, in which the read might not even be confirmed."""
        now_us = _library_time_us()
        left_us = max(self._deadline_us - now_us, 1)
        timeout_us = RENEWAL_US if left_us > 2 * RENEWAL_US else left_us
        self._renewal_us = now_us + timeout_us
        return timeout_us

    def call(self) -> bytes:
        while True:
            try:
                return self._connection.call(self._kind, self._query, self._next_timeout_us())
            except Error:
                if not self._renewal_us <= _library_time_us() < self._deadline_us:
                    raise

    async def call_async(self) -> bytes:
        while True:
            try:
                return await self._connection.call_async(self._kind, self._query, self._next_timeout_us())
            except Error:
                if not self._renewal_us <= _library_time_us() < self._deadline_us:
                    raise
