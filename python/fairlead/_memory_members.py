"""The members of a cluster in memory. They apply the same entries, and raise AssertionError for any fault.

A correct program gives the same state on each member, whatever else the member has done. So the members are as unlike
as those of a real cluster can be:

    idle        only applies entries
    busy        also runs each read, and is asked for the deadline after each entry
    restarted   does the same, and loads its own snapshot after each change. Callers get the results of this member.

_memory.py decides which entries exist, and when.
"""
import logging.handlers
import sys
import threading
from collections.abc import Callable
from contextvars import Context
from types import SimpleNamespace
from typing import Any, TypeVar, cast

from ._machine import EMPTY_STATE_LEVEL, UNKNOWN_DEADLINE, Entry, Machine, Result
from ._memory_comparison import compare
from ._saver import Purpose
from ._waiting import TICKET_SIZE, OpenRead

R = TypeVar("R")
LEVEL = EMPTY_STATE_LEVEL  # It is above all others, so the members use the newest formats.
TICKET = bytes(TICKET_SIZE)  # All reads share it, because no read is open for longer than one call of query().


def _bytes_of(result: Result) -> bytes | None:
    return result[0] if isinstance(result, tuple) else result


def _summary_of(result: Result) -> str:
    """The part of a write's result that real members compare."""
    return result[1].partition(":")[0] if isinstance(result, tuple) else "it returned"


class Members:
    def __init__(self, make_machine: Callable[[Any], Machine]) -> None:
        self.running_thread = 0  # The thread that is within a method, or 0.
        self._logged = logging.handlers.BufferingHandler(sys.maxsize)
        log = logging.Logger("fairlead")
        log.addHandler(self._logged)
        setattr(log, "isEnabledFor", lambda level: level >= logging.WARNING)  # Even after logging.disable().

        self._all = self._idle, self._busy, self._restarted = [make_machine(log) for _ in range(3)]
        for machine in self._all:
            machine.check_every_call()
        self._serving = [self._busy, self._restarted]
        # Like a member's thread, a new Context lacks the caller's context variables and decimal context.
        self._contexts = {machine: Context() for machine in self._all}
        for machine in self._serving:
            machine.reads[TICKET] = cast(OpenRead, SimpleNamespace())
        self.newest_since = max(method.since for method in self._idle.methods.values())
        self._idle.state.report_ties()
        self._run(self._all, self._restart)

    def _run(self, machines: list[Machine], step: Callable[[Machine], R]) -> list[R]:
        """Returns the result of each machine, or raises what a machine has logged."""
        results = []
        for machine in machines:
            machine.state.class_data._expected = machine.state.class_data._read()  # The test may patch the class.
            self.running_thread = threading.get_ident()
            try:
                results.append(self._contexts[machine].run(step, machine))
            finally:
                self.running_thread = 0
        records, self._logged.buffer = self._logged.buffer, []
        if records:
            raise AssertionError("a member would log: " + self._logged.format(records[0]))
        return results

    @staticmethod
    def _restart(machine: Machine) -> None:
        if (data := machine.save(LEVEL)) and machine.load(data):
            machine.save(LEVEL, Purpose.COMPARISON)  # For the checksum of the loaded state.

    def _change(self, apply: Callable[[Machine], R]) -> list[R]:
        def step(machine: Machine) -> R:
            result = apply(machine)
            if machine is self._restarted:
                self._restart(machine)
            else:
                machine.save(LEVEL, Purpose.COMPARISON)
            return result

        return self._run(self._all, step)

    def _compare_states(self) -> None:
        compare(self._idle, self._busy, is_loaded=False)
        compare(self._idle, self._restarted, is_loaded=True)

    def write(self, data: bytes, seed: int, entry: Entry) -> bytes:
        results = []
        for outcome in self._change(lambda machine: machine.apply([(data, seed)], entry)):
            if isinstance(outcome, str):
                raise AssertionError(f"a member would stop, because {outcome}")
            results += outcome
        self._compare_states()
        if len(summaries := set(map(_summary_of, results))) > 1:
            raise AssertionError("a member would stop, because a write has different outcomes on the members: " +
                                 ", and ".join(sorted(summaries)))
        return cast(bytes, _bytes_of(results[-1]))

    def run_timer(self, seed: int, entry: Entry) -> None:
        self._change(lambda machine: machine.timer(entry, seed))
        self._compare_states()

    def read(self, data: bytes, entry: Entry) -> bytes | None:
        """None: the read waits. The results are not compared, because a read need not be deterministic."""
        _, [result] = self._run(self._serving, lambda machine: machine.query([(TICKET + data, 0)], entry))
        return _bytes_of(result)

    def deadline_us(self) -> int | None:
        """None: the class has no timer."""
        if not self._idle.timer_methods:
            return None
        busy_us, restarted_us = self._run(self._serving, Machine.next_timer)
        if UNKNOWN_DEADLINE in (busy_us, restarted_us):
            raise MemoryError("memory has run out in the method with @fairlead.deadline")
        if busy_us != restarted_us:
            raise AssertionError("the members would have different deadlines: the method with @fairlead.deadline is "
                                 "not deterministic, or uses data that a snapshot lacks")
        return restarted_us
