"""Proves that a trial's replay has reached the state of a checkpoint. Equal checksums are no such proof.

There are two proofs, and either is enough: the stored views are equal, or the objects are (see _fingerprint.py).

Each file's stamp has one number, made by the proof that is more likely to hold in another process. The two lowest
bits of the number name that proof, so a trial computes only this one. If the numbers differ, the library loads the
checkpoint, and Replay compares the two states directly. That comparison tries both proofs, and forgives a
cached_property that only one state has filled.
"""
import contextlib
import enum
import threading
from collections.abc import Callable, Iterator, Mapping

from . import _codec
from ._fingerprint import Sample, differing_parts, exact_fingerprint, fingerprint_of, hashes_of_parts, try_sample
from ._records import StateError
from ._rehearsal import rehearse
from ._state import State

UNKNOWN = 0  # As a fingerprint. It proves nothing.
PROOF_BITS = 3
BACKGROUND_SIZE_MIN = 1 << 20  # Bytes of a snapshot whose fingerprint is computed while the library writes it.


class Proof(enum.IntEnum):
    STORED = 1
    OBJECTS = 2
    UNSAVED_OBJECTS = 3  # The save was refused, so the next build may have changed what belongs to the state.


def _number_of(proof: Proof, compute_hash: Callable[[], int]) -> int:
    """UNKNOWN: the state cannot be read in this way."""
    with contextlib.suppress(Exception):
        return compute_hash() & ~PROOF_BITS | proof
    return UNKNOWN


def stored_number(state: State, data: bytes) -> int:
    """`data` is the state's snapshot in format 2 or later."""
    # Two versions of __getstate__() may mean different states by the same value.
    return _number_of(Proof.STORED, lambda: fingerprint_of(data, state.classes.used()).hash ^ state.form_hash)


def objects_number(state: State, proof: Proof = Proof.OBJECTS, more: Mapping[str, object] = {}) -> int:
    return _number_of(proof, lambda: exact_fingerprint(state.object_view(more)).hash)


def _attributes_named(state: State, names: set[str]) -> dict[str, object]:
    return {name: getattr(state.instance, name) for name in names if hasattr(state.instance, name)}


def _changed_class_data(state: State) -> dict[str, object]:
    """A class attribute that writes have changed is state too. The repair moves it into the instance."""
    return _attributes_named(state, {name.rpartition(".")[2] for name in state.class_data.find_changed()})


def unsaved_number(state: State) -> int:
    """For a state whose save was refused. The build that repairs the save computes the same number."""
    return objects_number(state, Proof.UNSAVED_OBJECTS, _changed_class_data(state))


def _unsaved_numbers(state: State) -> Iterator[int]:
    """The repair may also have listed one attribute as local, or the first local attributes of the class."""
    local = _attributes_named(state, state.local)
    yield unsaved_number(state)
    for more in (*({name: value} for name, value in local.items()), local):
        yield objects_number(state, Proof.UNSAVED_OBJECTS, _changed_class_data(state) | more)


def number_for_trial(state: State, saved: _codec.Encoded | None, expected: int) -> int:
    """Returns `expected` if the state has that fingerprint, and else its own. Without `saved`, it is unsavable."""
    proof = expected & PROOF_BITS
    if proof == Proof.OBJECTS and objects_number(state) == expected:
        return expected
    if proof == Proof.UNSAVED_OBJECTS and expected in _unsaved_numbers(state):
        return expected
    return unsaved_number(state) if saved is None else stored_number(state, saved.data)


class FileNumber:
    """The fingerprint of a snapshot. Callers wait while a snapshot is written, so a large one gets a thread for it."""

    def __init__(self, state: State, data: bytes, form: int, prefers_objects: bool) -> None:
        self._thread: threading.Thread | None = None
        self._number = objects_number(state) if prefers_objects else UNKNOWN
        if self._number != UNKNOWN:
            return
        if form == 1:  # Format 1 has no fingerprint.
            data = state.save(_codec.NEWEST)
        if len(data) >= BACKGROUND_SIZE_MIN:
            thread = threading.Thread(target=self._compute, args=(state, data), name="fairlead-fingerprint")
            with contextlib.suppress(RuntimeError):  # The process exits, or can start no more threads.
                thread.start()
                self._thread = thread
        if not self._thread:
            self._compute(state, data)

    def _compute(self, state: State, data: bytes) -> None:
        self._number = stored_number(state, data)

    def wait(self) -> int:
        if self._thread:
            self._thread.join()
        return self._number


def _are_equal(replayed: Sample | None, loaded: Sample | None) -> bool:
    return replayed is not None and loaded is not None and replayed.equals(loaded)


def _hashes_of_attributes(state: State) -> dict[str, int | None]:
    """Uses the stored view where that has attributes, because the objects may have data that is never saved."""
    with contextlib.suppress(Exception):
        view = state.stored_view()
        if names := state.attribute_names_in(view.root):
            return hashes_of_parts(view, names)
    with contextlib.suppress(Exception):
        view = state.object_view()
        return hashes_of_parts(view, view.root)
    return {}


def _is_distorted_by_loads(state: State, saved: _codec.Encoded | None) -> bool:
    """A faulty load function, such as one that reverses a list, can make a checkpoint look like another state."""
    try:
        return saved is not None and state.has_functions and rehearse(state, saved).loads_other_state
    except StateError:
        return True


class Replay:
    """What a trial remembers of the replayed state, while the library loads the checkpoint in its place."""

    def __init__(self, state: State, number: int) -> None:
        self.number = number
        self._gaps = state.gaps
        self._stored = try_sample(state.stored_view)
        # Without functions of the program, the stored view shows the objects exactly.
        self._objects = try_sample(state.object_view) if state.has_functions or not self._stored else None
        self._attributes = _hashes_of_attributes(state)
        self._has_equal_file = False
        self.has_equaled = False  # The result of equals().

    def note_load(self, state: State, data: bytes) -> None:
        """The file's own bytes count too, because a load may change what the program does not depend on."""
        self._has_equal_file = not state.has_converted and stored_number(state, data) == self.number != UNKNOWN

    def equals(self, state: State, saved: _codec.Encoded | None) -> bool:
        """Compares with the loaded checkpoint."""
        if self._has_equal_file:
            self.has_equaled = True
        else:
            self.has_equaled = self._has_equal_view(state) and not _is_distorted_by_loads(state, saved)
        return self.has_equaled

    def _has_equal_view(self, state: State) -> bool:
        if self._stored and _are_equal(self._stored, try_sample(state.stored_view)):
            return True
        return self._objects is not None and _are_equal(self._objects, try_sample(state.object_view))

    def explain(self, state: State) -> tuple[bool, str]:
        """Returns True and what differs from the loaded checkpoint, or False and why nothing is proven either way."""
        if self.has_equaled:
            return True, ""
        samples = [sample for sample in (self._stored, self._objects) if sample]
        if not samples:
            return False, "the replayed state cannot be saved or read"
        if state.has_converted:
            return False, "the form of __getstate__() has changed"
        if gaps := self._gaps.items() ^ state.gaps.items():
            return False, f"an earlier build has applied calls without the field {min(gaps)[0]}"
        if all(sample.fingerprint.has_ties for sample in samples):
            return False, "a set has members that look alike, so the states cannot be matched"
        names = differing_parts(self._attributes, _hashes_of_attributes(state))
        if len(names) > 1:
            return True, f"the attributes {', '.join(names)} differ"
        return True, f"the attribute {names[0]} differs" if names else "the state differs"
