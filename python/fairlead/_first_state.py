"""Keeps the state with which a member's log began, in a file of its directory.

Until there is a snapshot, a restart replays the log. If __init__() or its arguments have changed meanwhile, that
replay would give old writes another effect. So it begins from the recorded state, as it would from a snapshot.
An attribute that was added after a snapshot begins from its recorded value too.
"""
import os
import threading
from collections.abc import Callable
from pathlib import Path

from ._codec import NEWEST
from ._records import cause_of
from ._state import Attributes, Converted

DISK_WAIT_S = 1.0


class FirstState:
    def __init__(self, directory: Path, state: Attributes | Converted) -> None:
        """Gives the state the recorded values. Attributes that were added since then keep their own."""
        self._path = directory / "python-first-state"
        self._recorded: bytes | None = b""  # None: the file cannot be loaded, and must stay.
        self._data, checksum = state.save(NEWEST), state.checksum
        self.warning = ""
        try:
            self._recorded = self._path.read_bytes()
            state.load(self._recorded)
            self._data = state.save(NEWEST)
            if isinstance(state, Attributes):
                state.first = self._data
        except FileNotFoundError:
            return
        except Exception as error:
            self._recorded = None
            state.load(self._data)
            self.warning = (f"cannot load {self._path}: {cause_of(error)}. Unless it has a snapshot, it replays its "
                            "log from the values that __init__() sets now. If those have changed, restart with the "
                            "earlier ones; then delete the file")
        if state.checksum != checksum and not self.warning:
            self.warning = "keeps the state's values, although __init__() now sets others. Change them with a write"

    def record(self, warn: Callable[[str], None]) -> None:
        """Before the first write or save. Neither a full nor a hung disk may stop these."""
        if self._recorded in (self._data, None):
            return
        self._recorded = self._data
        writer = threading.Thread(target=self._write, args=[warn], name="fairlead-first-state", daemon=False)
        try:
            writer.start()
            writer.join(DISK_WAIT_S)
        except RuntimeError:  # The process can start no more threads.
            self._write(warn)

    def _write(self, warn: Callable[[str], None]) -> None:
        try:
            new = self._path.with_suffix(".new")
            with open(new, "wb", opener=lambda name, flags: os.open(name, flags, 0o600)) as file:
                file.write(self._data)
                file.flush()
                os.fsync(file.fileno())
            new.replace(self._path)
        except OSError as error:
            warn(f"cannot write {self._path}: {error.strerror}. Keep the values that __init__() sets until this "
                 "member has a snapshot, or has restarted without this warning")
