"""Submits encoded calls to a replica, and waits for their outcomes: in a thread, or in an event loop."""
import asyncio
import itertools
import math
import threading
import time
import weakref
from collections.abc import Callable
from typing import NamedTuple

from . import _native
from ._errors import Error, error_for

NO_LIMIT_US = 2**64 - 1
SLICE_MS = 100  # Between two slices of a wait, Python runs signal handlers. It does so only on the main thread.
# The replica ends a call at its timeout, and knows whether the outcome is definite. If a slow method blocks the
# replica's thread, the caller gives up this much later. That limit omits suspends, in which no thread can answer.
GRACE = 0.25
TICKET_SIZE = 8
_tickets = itertools.count()


class Status(NamedTuple):
    """What a member believes. Leading is no lock: a leader that was paused still believes that it leads."""
    change: int  # Rises whenever another field changes.
    term: int
    leader: str | None  # Its name. None: no leader is known.
    is_leader: bool  # This member leads, and is ready.
    is_ready: bool  # Its state was recently current, and no method is stuck.
    is_removed: bool
    is_standing_by: bool = False  # Its build waits only for a majority, so a rollout may restart the next member.


def to_microseconds(name: str, seconds: float | None) -> int:
    if seconds is not None and (isinstance(seconds, str) or not seconds > 0):
        raise ValueError(f"`{name}` must be more than 0 seconds, not {seconds!r}")
    return NO_LIMIT_US if seconds is None else math.ceil(min(seconds * 1e6, NO_LIMIT_US))


def _overdue(is_read: bool) -> Error:
    code, rest = (_native.FL_EUNAVAILABLE, "nothing was done") if is_read else (
        _native.FL_EUNKNOWN, "the write is applied once or never")
    return error_for(code, f"the timeout came while a method or a snapshot kept this member busy; {rest}")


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
        self.before_write: Callable[[], None] = lambda: None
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
        return Status(*fields)

    def _explain(self, error: Error) -> Error:
        """The library has no code of its own for a call that has waited on a standby."""
        handle = self._handle
        if handle and error.code in ("FL_EUNAVAILABLE", "FL_EDAMAGED") and (why := _native.describe_standby(handle)):
            error.args = (f"nothing was done, because this member stands by: {why.decode(errors='replace')}",)
        return error

    def _submit(self, inbox: "_native.Inbox", number: int, kind: int, data: bytes,
                timeout_us: int) -> "_native.Read | None":
        code, read = _native.submit(self.handle(), inbox, number, kind, data, timeout_us)
        if code:
            raise error_for(code)
        return read

    def _abandon(self, read: "_native.Read | None") -> None:
        """The caller leaves without an outcome. A write, whose `read` is None, cannot be taken back."""
        handle = self._handle
        if read is not None and handle is not None:
            _native.cancel_read(handle, read)  # OpenRead covers the cases in which this fails.

    def call(self, kind: int, data: bytes, timeout_us: int) -> bytes:
        inbox, _ = _native.create_inbox(False)
        deadline = time.monotonic() + timeout_us / 1e6 + GRACE
        slice_ms = SLICE_MS
        read = self._submit(inbox, 0, kind, data, timeout_us)
        try:
            while not (messages := _native.take(inbox, slice_ms)):
                if (left := deadline - time.monotonic()) < 0:
                    raise _overdue(kind != _native.WRITE)
                if threading.get_ident() != threading.main_thread().ident:
                    slice_ms = math.ceil(min(left, 3600) * 1000)
        except BaseException:  # Such as KeyboardInterrupt, or the exception of another signal handler.
            self._abandon(read)
            raise
        _, code, result = messages[0]
        if code:
            raise self._explain(error_for(code))
        return result

    async def call_async(self, kind: int, data: bytes, timeout_us: int) -> bytes:
        loop = asyncio.get_running_loop()
        calls = _loops.get(loop) or _loops.setdefault(loop, _LoopCalls(loop))
        number = next(calls.ids)
        read = self._submit(calls.inbox, number, kind, data, timeout_us)
        future: asyncio.Future[bytes] = loop.create_future()
        calls.open[number] = (future, time.monotonic() + timeout_us / 1e6 + GRACE, kind != _native.WRITE)
        if not calls.is_watched:
            calls.is_watched = True
            loop.call_later(GRACE, calls.watch)
        try:
            return await future
        except Error as error:
            raise self._explain(error)
        except BaseException:  # The task is canceled, or its coroutine is closed.
            self._abandon(read)
            raise
        finally:  # The future of a canceled call would keep its loop alive.
            calls.open.pop(number, None)

    def write(self, data: bytes, timeout_us: int) -> bytes:
        self.before_write()
        return self.call(_native.WRITE, data, timeout_us)

    def read(self, data: bytes, timeout_us: int, is_local: bool) -> tuple[bytes, float]:
        with OpenRead(self.reads, is_local) as read:
            return self.call(read.kind, read.ticket + data, timeout_us), read.age

    async def write_async(self, data: bytes, timeout_us: int) -> bytes:
        self.before_write()
        return await self.call_async(_native.WRITE, data, timeout_us)

    async def read_async(self, data: bytes, timeout_us: int, is_local: bool) -> tuple[bytes, float]:
        with OpenRead(self.reads, is_local) as read:
            return await self.call_async(read.kind, read.ticket + data, timeout_us), read.age


class OpenRead:
    """A read whose caller still waits. Its query begins with a ticket, by which the Machine finds this object.

    The Machine ends a read whose ticket it does not find. That covers a caller that has left without canceling its
    read, as when the garbage collector closes its coroutine within a method.
    """

    def __init__(self, reads: "dict[bytes, OpenRead]", is_local: bool) -> None:
        self.age = 0.0  # The Machine sets it.
        self.kind = _native.LOCAL_READ if is_local else _native.READ
        self.ticket = next(_tickets).to_bytes(TICKET_SIZE)
        self._reads = reads

    def __enter__(self) -> "OpenRead":
        self._reads[self.ticket] = self
        return self

    def __exit__(self, *exception: object) -> None:
        del self._reads[self.ticket]
