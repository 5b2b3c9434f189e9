"""The waits for a change of a member's status. One thread watches for all callers."""
import contextlib
import threading
from collections.abc import Iterator
from concurrent.futures import Future, InvalidStateError

from ._errors import Error
from ._waiting import Connection, Status


class Watcher:
    def __init__(self, connection: Connection, name: str) -> None:
        self._connection = connection
        self._waiters: dict[Future[None], int] = {}  # With the `change` that each has seen.
        self._unstarted = [threading.Thread(target=self._run, name=f"fairlead-{name}-status", daemon=True)]

    def _wake(self, change: float) -> None:
        for waiter, seen in self._waiters.copy().items():
            if change > seen:
                with contextlib.suppress(InvalidStateError):  # The waiter is canceled, or already awake.
                    waiter.set_result(None)

    def _run(self) -> None:
        change = 0
        with contextlib.suppress(Error):  # The replica has stopped. Each waiter gets that error from status().
            while True:
                change = self._connection.status(change).change
                self._wake(change)
        self._wake(float("inf"))

    @contextlib.contextmanager
    def waiter(self, seen: Status) -> Iterator[Future[None]]:
        """The future is done once status() gives a later status, or an error."""
        waiter: Future[None] = Future()
        try:
            self._waiters[waiter] = seen.change  # Before the next line, so that no change is missed.
            if (change := self._connection.status().change) > seen.change:
                self._wake(change)
            with contextlib.suppress(IndexError):
                self._unstarted.pop().start()
            yield waiter
        finally:
            self._waiters.pop(waiter, None)
