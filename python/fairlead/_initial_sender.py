"""Decides when a process puts its initial values into the log. _initial_values.py says what that command does.

The command goes directly before the process's first write, in the same session. It goes by itself only if a timer
waits for it, or if writes have been applied without it. So a restart adds no write to the log, and the log of a new
cluster has no write until the program makes one.
"""
import contextlib

from . import _native
from ._errors import Error
from ._initial_values import InitialValues
from ._waiting import NO_LIMIT_US, Connection

STARTING_PAUSE_MS = 100  # Between two looks at a member that is not ready.
WAITING_PAUSE_MS = 1000  # Between two attempts.
IDLE_PAUSE_MS = 60000


class Sender:
    """Several threads use it without a lock, which a forked child could inherit. A race only repeats the command."""

    def __init__(self, connection: Connection, values: InitialValues) -> None:
        self._connection = connection
        self._values = values
        self._inbox, _ = _native.create_inbox(False)
        self._is_sent = False  # The outcome has not been taken from the inbox.

    def _take_outcome(self) -> None:
        if _native.take(self._inbox, 0):
            self._is_sent = False

    def _send(self) -> None:
        """The command has no timeout, so that it cannot expire while a later write goes on."""
        if not self._is_sent:
            code, _ = _native.submit(self._connection.handle(), self._inbox, 0, _native.WRITE, self._values.command(),
                                     NO_LIMIT_US)
            self._is_sent = code == 0

    def before_write(self) -> None:
        if self._values.can_send:
            self._take_outcome()
            if self._values.can_send:  # The outcome may have arrived just now.
                self._send()

    def look(self) -> int:
        """Sends the command if that is due. Returns the milliseconds until the next look."""
        self._take_outcome()
        if not self._values.unlogged:
            return IDLE_PAUSE_MS
        with contextlib.suppress(Error):  # The replica has failed, or still looks for its cluster.
            if (status := self._connection.status()).is_ready:
                return self._look_while_ready(status.is_leader)
        return STARTING_PAUSE_MS

    def _look_while_ready(self, is_leader: bool) -> int:
        values = self._values
        holds_timer = values.is_timer_waiting and values.can_send
        if values.is_overdue or (holds_timer and is_leader):
            self._send()
        return WAITING_PAUSE_MS if values.is_overdue or holds_timer else IDLE_PAUSE_MS
