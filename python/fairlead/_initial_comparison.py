"""Compares the values that two snapshots of an initial state have for some attributes.

As in _proofs.py, the values are equal if their stored views are equal, or if their objects are. The objects matter
where a save function returns other bytes in each process, and where only __getstate__() has changed.
"""
from collections.abc import Collection
from typing import NamedTuple

from . import _native
from ._fingerprint import View, differing_parts, exact_fingerprint, fingerprint_of, hashes_of_parts
from ._state import State


class Comparison(NamedTuple):
    is_equal: bool  # False also if nothing is proven either way.
    differing: list[str]  # For messages: the attributes that are known to differ.


def _hashes_by_name(view: View) -> dict[str, int | None]:
    """The result of __getstate__() may have no parts with names."""
    return hashes_of_parts(view, [key for key in view.root if type(key) is str]) if type(view.root) is dict else {}


def _stored_hash(state: State, view: View) -> int:
    return fingerprint_of(state.encode([view.root]).data, state.classes.used()).hash


def compare(state: State, snapshots: tuple[bytes, bytes], names: Collection[str]) -> Comparison:
    """Raises what a load of these attributes raises."""
    stored = [View(state.parts_in(data, names), state.classes.__getitem__, _native.NEVER_LOADED) for data in snapshots]
    if _stored_hash(state, stored[0]) == _stored_hash(state, stored[1]):
        return Comparison(True, [])
    try:
        left, right = (state.objects_in(data, names) for data in snapshots)
        if exact_fingerprint(left).hash == exact_fingerprint(right).hash:
            return Comparison(True, [])
    except MemoryError:
        raise
    except Exception:
        if state.is_opaque:
            return Comparison(False, [])
        left, right = stored  # The objects cannot be read, so the stored views name the attributes.
    differing = differing_parts(_hashes_by_name(left), _hashes_by_name(right))
    stored_alike = dict(_hashes_by_name(stored[0]).items() & _hashes_by_name(stored[1]).items())
    return Comparison(False, [name for name in differing if name not in stored_alike])
