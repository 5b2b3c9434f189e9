"""Notices if the program changes its state outside a write: in a read, in the deadline, or in a save function.

Each member runs that code at other times, so such a change makes the members differ. A check walks the whole state
twice. So a member checks only small states, and only the first calls of each method, and then ever fewer.
"""
import collections
import contextlib
import logging
import sys
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from ._fingerprint import Sample, View
from ._state import State

FIRST_CALL_COUNT = 20  # After these, the calls are checked whose number is a power of two.
SIZE_MAX = 64 << 10  # Bytes of the state.
OBJECTS_SIZE_MAX = 4 * SIZE_MAX  # Objects have longer names, and attributes that are never saved.
SAVE = "(save)"  # In place of a method's name.


class Hashes(NamedTuple):
    """Of the two views of a state, without cached values."""
    stored: int
    objects: int | None  # None: they cannot be read, or the stored view shows them exactly.


class ChangeCheck:
    def __init__(self, state: State, log: "logging.LoggerAdapter[Any]") -> None:
        self.checks_every_call = False  # Whatever the size of the state.
        self.is_small = True  # As of the last save, load or check.
        self._state = state
        self._log = log
        self._call_counts = collections.Counter[str]()
        self._reported: set[str] = set()

    def _may_check(self, name: str) -> bool:
        return self.checks_every_call or (self.is_small and name not in self._reported)

    def _hash_of(self, make_view: Callable[[], View], size_max: int) -> int | None:
        """None: the view cannot be read, or is too large. A check must never fail the call."""
        with contextlib.suppress(Exception):
            return Sample(make_view(), sys.maxsize if self.checks_every_call else size_max).fingerprint.hash
        return None

    def _stored_hash(self) -> int | None:
        return self._hash_of(self._state.stored_view, SIZE_MAX)

    def _objects_hash(self) -> int | None:
        return self._hash_of(self._state.object_view, OBJECTS_SIZE_MAX) if self._state.may_call_functions else None

    def _has_save_changed(self, objects_before: int | None) -> bool:
        if objects_before is None or self._objects_hash() in (objects_before, None):
            return False
        self._reported.add(SAVE)
        self._log.error("a save function or __getstate__() has changed the state on this member only. Let it only "
                        "read; if it changes an attribute that is no state, list that in `__fairlead_local__`")
        return True

    def before_call(self, name: str) -> Hashes | None:
        """None: this call of a read or of the deadline is not checked."""
        count = self._call_counts[name] = self._call_counts[name] + 1
        is_sampled = count <= FIRST_CALL_COUNT or count.bit_count() == 1 or self.checks_every_call
        # The check calls the save functions, so it would do harm if these change the state.
        if not is_sampled or not self._may_check(name) or not self._may_check(SAVE):
            return None
        objects = self._objects_hash()
        stored = self._stored_hash()
        if self._has_save_changed(objects):
            return None
        if stored is None:
            self.is_small = False  # Until the next save shows otherwise, further checks would fail too.
            return None
        return Hashes(stored, objects)

    def _has_changed(self, before: Hashes) -> bool:
        """Both views must have changed. The objects may have a cache that is never saved, and a save function may
        give other bytes for the same objects."""
        if before.objects is not None and self._objects_hash() == before.objects:
            return False
        if before.objects is None and self._state.is_opaque:
            return False
        stored = self._stored_hash()
        # A save function that never gives the same result twice shows nothing about the method.
        return stored not in (before.stored, None) and stored == self._stored_hash()

    def after_read(self, name: str, before: Hashes) -> None:
        if self._has_changed(before):
            self._reported.add(name)
            self._log.error("%s() is a read, and has changed the state on this member only. Mark it with "
                            "@fairlead.write. For a cache, use `__fairlead_local__` or functools.cached_property", name)

    def after_deadline(self, name: str, before: Hashes) -> None:
        if self._has_changed(before):
            self._reported.add(name)
            self._log.error("%s() is a deadline, and has changed the state on this member only. Move that change into "
                            "the writes and the timer", name)

    @contextlib.contextmanager
    def around_save(self) -> Iterator[None]:
        before = self._objects_hash() if self._may_check(SAVE) else None
        yield
        self._has_save_changed(before)
