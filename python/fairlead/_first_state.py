"""Keeps initial values that a member has used before the log had them, in a file of its directory.

A restart replays the log. If __init__() or its arguments have changed meanwhile, that replay would give old writes
another effect. So it begins from the recorded values. A cluster that begins at level 18 needs no such file until an
attribute is added: see _initial_values.py.
"""
import os
import threading
from collections.abc import Callable
from pathlib import Path

from ._codec import NEWEST
from ._initial_comparison import compare
from ._records import cause_of
from ._state import Attributes, State

DISK_WAIT_S = 1.0


def keeps_values(names: list[str]) -> str:
    return (f"keeps the state's values of {', '.join(names)}, although __init__() now sets others. "
            "Change them with a write")


class FirstState:
    def __init__(self, directory: Path, state: State) -> None:
        """Gives the state the recorded values. Attributes that were added since then keep their own."""
        self._path = directory / "python-first-state"
        self._recorded = b""
        self._is_damaged = False  # The file cannot be loaded, and must stay for its repair.
        self.data, own_checksum = state.save(NEWEST), state.checksum  # A snapshot of the state that it leaves.
        self.warning = ""
        self.differing: list[str] = []  # The attributes for which __init__() now sets other values than the file has.
        own = self.data
        try:
            recorded = self._path.read_bytes()
            state.load(recorded)
            data = state.save(NEWEST)
            if state.checksum != own_checksum:
                self.differing = compare(state, (own, data), state.initial_names).differing
            self.data, self._recorded = data, recorded
        except FileNotFoundError:
            return
        except Exception as error:
            self._is_damaged = True
            state.load(self.data)
            self.warning = (f"cannot load {self._path}: {cause_of(error)}. Unless it has a snapshot, it replays its "
                            "log from the values that __init__() sets now. If those have changed, restart with the "
                            "earlier ones; then delete the file")
            return
        if isinstance(state, Attributes):
            state.first = self.data
        if self.differing:
            self.warning = keeps_values(self.differing)

    @property
    def has_values(self) -> bool:
        return bool(self._recorded)

    def record(self, data: bytes, warn: Callable[[str], None]) -> None:
        """Neither a full nor a hung disk may stop the write or the save that follows."""
        if self._is_damaged or data == self._recorded:
            return
        self._recorded = data
        writer = threading.Thread(target=self._write, args=[data, warn], name="fairlead-first-state", daemon=False)
        try:
            writer.start()
            writer.join(DISK_WAIT_S)
        except RuntimeError:  # The process can start no more threads.
            self._write(data, warn)

    def _write(self, data: bytes, warn: Callable[[str], None]) -> None:
        try:
            new = self._path.with_suffix(".new")
            with open(new, "wb", opener=lambda name, flags: os.open(name, flags, 0o600)) as file:
                file.write(data)
                file.flush()
                os.fsync(file.fileno())
            new.replace(self._path)
        except OSError as error:
            warn(f"cannot write {self._path}: {error.strerror}. Keep the values that __init__() sets until this "
                 "member has a snapshot, or has restarted without this warning")
