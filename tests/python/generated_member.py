"""Drives the package's Machine as the C library does, without a cluster. See test_generated.py.

No other file of the generator knows the package's internals.
"""
import logging
import sys

from fairlead import _codec, _outcomes
from fairlead._machine import Machine
from fairlead._waiting import NO_LIMIT_US, TICKET_SIZE, OpenRead
from generated_oracle import READ, TIMER, Step

LEVEL = 18
TICKET = bytes(TICKET_SIZE)
SAVE_TRIAL = 3  # FL_SAVE_TRIAL.


class Member(logging.Handler):
    """One process of a member. Without `directory`, it has an empty directory that no later process gets."""

    def __init__(self, cls, directory=None):
        super().__init__(logging.WARNING)
        self.messages = []  # The warnings and errors that the member has logged.
        self.log = []  # The step and the command of each entry that the member has applied.
        logger = logging.Logger("fairlead")
        logger.addHandler(self)
        self._machine = Machine(cls, logger)
        self._machine.reads[TICKET] = object.__new__(OpenRead)
        if directory:
            self._machine.initial_values.open_file(directory, sys.maxsize)

    def emit(self, record):
        self.messages.append(record.getMessage())

    def _entry(self, step):
        return step.second * 10**6, 0, len(self.log), 1, 0, 0, LEVEL

    def _deliver(self, results):
        """A member that has stopped, and a method that has raised, give answers that the oracle never gives."""
        if isinstance(results, str):
            return f"stopped: {results}"
        if isinstance(results[0], tuple):
            return f"raised: {results[0][1]}"
        return _outcomes.deliver(results[0], _codec.BUILT_IN)

    def _apply(self, step, command):
        self.log.append((step, command))
        if step.method != TIMER:
            return self._deliver(self._machine.apply([(command, 0)], self._entry(step)))
        deadline_us = self._machine.next_timer()
        if not self._machine.timer(self._entry(step), 0):
            return "stopped at a timer"
        return None if deadline_us == NO_LIMIT_US else deadline_us / 10**6

    def answer(self, step):
        """Answers as Oracle.answer() should."""
        command = None if step.method == TIMER else _codec.encode_call(step.method, 1, step.args, {})
        if step.method == READ:
            return self._deliver(self._machine.query([(TICKET + command, 0)], self._entry(step)))
        if self._machine.initial_values.can_send:  # The package sends them before a write or a timer.
            self._apply(Step(step.second, "initial values"), self._machine.initial_values.command())
        return self._apply(step, command)

    def follow(self, steps):
        return [self.answer(step) for step in steps]

    def replay(self, log):
        """Applies another member's log. Returns False if the library would notice a difference in an entry."""
        for step, command in log:
            answer = self._apply(step, command)
            # A timer's entry has the leader's deadline, and each member compares its own with that.
            has_other_deadline = step.method == TIMER and answer != step.deadline
            has_failed = isinstance(answer, str)
            if has_other_deadline or has_failed:
                return False
        return True

    def save(self):
        """The bytes of a snapshot, or None if the member refuses to take one."""
        return self._machine.save(LEVEL)

    def save_unchecked(self):
        """The bytes that save() has refused, or None if the encoder cannot store the state at all."""
        try:
            return self._machine.state.save(_codec.format_at(LEVEL))
        except TypeError:
            return None

    def load(self, snapshot):
        return self._machine.load(snapshot)

    def checkpoint(self):
        """What a clean stop leaves for the next build's trial: the bytes, or None for a refused save, and a number.

        None: it leaves nothing."""
        snapshot = self.save()
        return (snapshot, self._machine.fingerprint) if snapshot or self._machine.fingerprint else None

    def _has_fingerprint(self, expected):
        is_saved = self._machine.save(LEVEL, SAVE_TRIAL, expected) is not None
        return is_saved and self._machine.fingerprint == expected != 0

    def try_build(self, log, checkpoint):
        """Follows src/host/release/trial.c. Returns "passes", "switches" or "no verdict"."""
        machine, (snapshot, reference_fingerprint) = self._machine, checkpoint
        if not self.replay(log):
            return "switches"
        if self._has_fingerprint(reference_fingerprint):
            return "passes"
        replayed_fingerprint = machine.fingerprint
        machine.trial(False)
        if snapshot is None or not self.load(snapshot):
            return "switches"
        is_proven = self._has_fingerprint(replayed_fingerprint)
        has_verdict, _ = machine.trial(True)
        if is_proven:
            return "passes"
        return "switches" if has_verdict else "no verdict"
