"""The clocks and random numbers that all members share."""
import hashlib
import uuid
from contextvars import ContextVar
from datetime import UTC, datetime
from random import Random
from types import EllipsisType


class Command:
    """What methods use in place of `time`, `datetime`, `random` and `uuid`. A write gets the same on all members.

    A unit test of a plain instance makes its own: `with fairlead.Command(monotonic=5.0): lock.acquire("a")`.
    """

    def __init__(self, monotonic: float = 0.0, time: float = 0.0, index: int = 0, lowest_version: int = 1,
                 seed: int | None | EllipsisType = ..., restored_us: int = 0) -> None:
        self.monotonic = monotonic  # Seconds, for durations. It never goes back along the log, and is no date.
        self.time = time  # Seconds since 1970, UTC.
        self.index = index  # Of the log entry. Several writes may share one.
        self.lowest_version = lowest_version  # With which the members have last started.
        self.restored_us = restored_us  # The date of the last restore, in microseconds. 0: none, or this is a read.
        self._seed = None if seed is ... else seed  # By default, UUIDs are new, but random numbers are repeatable.
        self._random: Random | None = Random(0) if seed is ... else None
        self._uuid_count = 0

    @property
    def random(self) -> Random:
        """A generator for this write alone."""
        self._random = self._random or Random(self._seed)
        return self._random

    def now(self) -> datetime:
        """`time` as a datetime in UTC."""
        return datetime.fromtimestamp(self.time, UTC)

    def uuid4(self) -> uuid.UUID:
        """Another UUID at each call. A replay must give the same ones, so this formula never changes."""
        if self._seed is None:  # A read, or a unit test's own Command.
            return uuid.uuid4()
        self._uuid_count += 1
        digest = hashlib.sha256(f"{self._seed} {self.index} {self._uuid_count}".encode()).digest()
        return uuid.UUID(bytes=digest[:16], version=4)

    def __enter__(self) -> "Command":
        self._token = current.set(self)
        return self

    def __exit__(self, *exception: object) -> None:
        current.reset(self._token)


current: ContextVar[Command | None] = ContextVar("fairlead.command", default=None)


def command() -> Command:
    """The write, read or timer that is running."""
    found = current.get()
    if found is None:
        raise RuntimeError("fairlead.command() works only within a method that is marked with @fairlead.write, "
                           "@fairlead.read or @fairlead.timer. In a unit test, use fairlead.in_memory(), or call the "
                           "method within `with fairlead.Command():`")
    return found
