"""A member's status, and the waits for its change. One thread watches for all callers."""
import contextlib
import threading
from collections.abc import Iterator
from concurrent.futures import Future, InvalidStateError
from typing import NamedTuple

from . import _native
from ._errors import Error, error_for
from ._waiting import Connection


class Status(NamedTuple):
    """What a member believes. Leading is no lock: a leader that was paused still believes that it leads."""
    change: int  # Rises whenever another field changes.
    term: int
    leader: str | None  # Its name. None: no leader is known.
    is_leader: bool  # This member leads, and is ready.
    is_ready: bool  # Its state was recently current, and no method is stuck.
    is_removed: bool


class Watcher:
    def __init__(self, connection: Connection, name: str) -> None:
        self._connection = connection
        self._waiters: dict[Future[None], int] = {}  # With the `change` that each has seen.
        self._unstarted = [threading.Thread(target=self._run, name=f"fairlead-{name}-status", daemon=True)]

    def status(self, seen: int = 0) -> Status:
        """Blocks until `change` is above `seen`."""
        code, fields = _native.watch_status(self._connection.handle(), seen)
        if code:
            raise error_for(code)
        return Status(*fields)

    def _wake(self, change: float) -> None:
        for waiter, seen in self._waiters.copy().items():
            if change > seen:
                with contextlib.suppress(InvalidStateError):  # The waiter is canceled, or already awake.
                    waiter.set_result(None)

    def _run(self) -> None:
        change = 0
        with contextlib.suppress(Error):  # The replica has stopped. Each waiter gets that error from status().
            while True:
                change = self.status(change).change
                self._wake(change)
        self._wake(float("inf"))

    @contextlib.contextmanager
    def waiter(self, seen: Status) -> Iterator[Future[None]]:
        """The future is done once status() gives a later status, or an error."""
        waiter: Future[None] = Future()
        try:
            self._waiters[waiter] = seen.change  # Before the next line, so that no change is missed.
            if (change := self.status().change) > seen.change:
                self._wake(change)
            with contextlib.suppress(IndexError):
                self._unstarted.pop().start()
            yield waiter
        finally:
            self._waiters.pop(waiter, None)
