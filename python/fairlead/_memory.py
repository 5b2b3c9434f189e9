"""A cluster for unit tests: two Machines in memory, of which the second loads its snapshot after each change."""
import asyncio
import contextlib
import logging.handlers
import sys
import threading
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import Future, InvalidStateError
from contextvars import Context
from datetime import UTC, datetime
from types import SimpleNamespace
from typing import Any, cast

from . import _native
from ._errors import RefusedError, error_for
from ._machine import EMPTY_STATE_LEVEL as LEVEL, Entry, Machine
from ._methods import check_version
from ._proxy import T, make_proxy
from ._socket import REQUEST_SIZE_MAX
from ._waiting import TICKET_SIZE, OpenRead

START_US = 10**15  # Far from 0 and from the date, so that a test fails if it mixes the clocks.
TICKET = bytes(TICKET_SIZE)


class Memory:
    def __init__(self, make_machine: Callable[[Any], Machine], now: datetime, version: int) -> None:
        self._lock = threading.RLock()
        self._running_thread = 0  # It is within a method.
        self._waiting: dict[Future[bytes], bytes] = {}
        self._index, self._time_us, self._date_offset_us = 0, START_US, round(now.timestamp() * 1e6) - START_US
        self._logged = logging.handlers.BufferingHandler(sys.maxsize)
        log = logging.Logger("fairlead")
        log.addHandler(self._logged)
        setattr(log, "isEnabledFor", lambda level: level >= logging.WARNING)  # Even after logging.disable().
        # Like a member's thread, a new Context lacks the caller's context variables and decimal context.
        self._members = {make_machine(log): Context() for _ in range(2)}
        self._first, self._second = self._members
        self._first.reads[TICKET] = self._second.reads[TICKET] = cast(OpenRead, SimpleNamespace())
        self._version = max(version, *(method.since for method in self._first.methods.values()))
        self._first.state.report_ties()
        self._on_both(lambda machine, _: (data := machine.save(LEVEL)) and machine.load(data))
        self.advance(0)

    def _on_both(self, step: Callable[[Machine, Entry], Any]) -> Any:
        """Returns the second member's result, or raises what a member has logged."""
        entry = (self._time_us, self._time_us + self._date_offset_us, self._index, self._version, 0, 0, LEVEL)
        for machine, context in self._members.items():
            machine.state.class_data._expected = machine.state.class_data._read()  # The test may patch the class.
            try:
                self._running_thread = threading.get_ident()
                result = context.run(step, machine, entry)
            finally:
                self._running_thread = 0
        records, self._logged.buffer = self._logged.buffer, []
        if records:
            raise AssertionError("a member would log: " + self._logged.format(records[0]))
        return result

    def _change(self, apply: Callable[[Machine, Entry], Any]) -> Any:
        def step(machine: Machine, entry: Entry) -> Any:
            result = apply(machine, entry)
            if (data := machine.save(LEVEL)) and machine is self._second and machine.load(data):
                machine.save(LEVEL)  # For the checksum of the loaded state.
            return result

        self._index += 1
        if isinstance(result := self._on_both(step), str):
            raise AssertionError(f"a member would stop, because {result}")
        if self._first.state.checksum_format and self._first.checksum != self._second.checksum:
            parts = self._first.state.checksums_of_parts().items() ^ self._second.state.checksums_of_parts().items()
            raise AssertionError(f"the members would differ in {', '.join(sorted(dict(parts))) or 'their states'}: a "
                                 "method is not deterministic, or a snapshot loses data that the state depends on")
        for future, data in self._waiting.copy().items():
            self._try_read(future, data)
        return result

    def _is_due(self, time_us: int) -> bool:
        """If a deadline is no later than `time_us`, this moves the clock to it."""
        if not self._first.timer_methods or (due := self._on_both(lambda machine, _: machine.next_timer())) > time_us:
            return False
        self._time_us = max(self._time_us, due)
        return True

    def advance(self, duration_us: int) -> None:
        with self._lock:
            end_us = self._time_us + duration_us
            while self._is_due(end_us + 1):  # Deadlines are rounded up.
                self._change(lambda machine, entry: machine.timer(entry, self._index))
                if self._is_due(self._time_us):
                    raise AssertionError("the timer has left its deadline in the past; it must handle all that is due")
            self._time_us = max(self._time_us, end_us)

    def _check_call(self, data: bytes) -> None:
        if self._running_thread == threading.get_ident():
            raise RefusedError("a method cannot call its own proxy; call through `self`", "FL_EDEADLOCK")
        if len(data) > REQUEST_SIZE_MAX:
            raise RefusedError(f"the call is larger than {REQUEST_SIZE_MAX >> 20} MiB; nothing was done", "FL_ETOOBIG")

    def write(self, data: bytes, timeout_us: int) -> bytes:
        self._check_call(data)
        with self._lock:
            [result] = self._change(lambda machine, entry: machine.apply([(data, self._index)], entry))
            self.advance(0)
        return bytes(result[0] if type(result) is tuple else result)

    async def write_async(self, data: bytes, timeout_us: int) -> bytes:
        await asyncio.sleep(0)  # As in a cluster, other tasks run during a call.
        return self.write(data, timeout_us)

    def _try_read(self, future: Future[bytes], data: bytes) -> None:
        if result := self._on_both(lambda machine, entry: machine.query([(TICKET + data, 0)], entry))[0]:
            with contextlib.suppress(InvalidStateError):  # The read is canceled, or already has its result.
                future.set_result(result[0] if type(result) is tuple else result)

    @contextlib.contextmanager
    def _open_read(self, data: bytes) -> Iterator[Future[bytes]]:
        self._check_call(data)
        with self._lock:
            self._try_read(future := Future[bytes](), data)
            self._waiting[future] = data
        try:
            yield future
        except TimeoutError:
            raise error_for(_native.FL_ETIMEOUT) from None
        finally:
            del self._waiting[future]

    def read(self, data: bytes, timeout_us: int, is_local: bool) -> tuple[bytes, float]:
        with self._open_read(data) as future:
            return future.result(min(timeout_us / 1e6, threading.TIMEOUT_MAX)), 0.0

    async def read_async(self, data: bytes, timeout_us: int, is_local: bool) -> tuple[bytes, float]:
        await asyncio.sleep(0)
        with self._open_read(data) as future:
            return await asyncio.wait_for(asyncio.wrap_future(future), timeout_us / 1e6), 0.0


def in_memory(cls: type[T], *, args: Sequence[object] = (), kwargs: Mapping[str, object] | None = None,
              version: int = 1, timeout: float | None = 30.0, now: datetime | None = None) -> T:
    """A proxy for unit tests, whose date begins at `now`. It raises AssertionError where a member would log a fault."""
    if not isinstance(cls, type):
        raise TypeError(f"in_memory() takes a class, not {cls!r}. Pass its arguments as `args` and `kwargs`")
    return make_proxy(cls, Memory(lambda log: Machine(cls, log, args, kwargs or {}), now or datetime.now(UTC),
                                  check_version("version", version)), timeout)


def advance(proxy: object, seconds: float) -> None:
    """Moves the clocks of a proxy of in_memory(), and runs each timer at its deadline."""
    if not isinstance(memory := getattr(proxy, "__fairlead_connection__", None), Memory):
        raise TypeError("advance() takes the result of fairlead.in_memory()")
    if not 0 <= seconds < 1e11:
        raise ValueError(f"`seconds` must be at least 0 and less than 1e11, not {seconds!r}")
    memory.advance(round(seconds * 1e6))
