"""Compares the states of two members in memory.

Real members compare only their checksums. But what a checksum leaves out, such as the objects within a cycle, can
decide a later write that the test does not make. So this module also compares fingerprints, as a trial does.

A test of a correct program must pass. So a difference is a fault only if it is certain, and if it is more than the
order of a dict: a program may fill a dict from a set, and never look at that order.
"""
import warnings
from collections.abc import Callable

from ._fingerprint import Sample, View, differing_parts, hashes_of_parts, try_sample
from ._machine import Machine
from ._state import State


def _sample(make_view: Callable[[], View], ignores_dict_order: bool) -> Sample | None:
    return try_sample(lambda: make_view()._replace(ignores_dict_order=ignores_dict_order))


def _certainly_differ(one: State, other: State, is_loaded: bool, ignores_dict_order: bool) -> bool:
    """False: the states are equal, or that cannot be decided."""
    stored, other_stored = (_sample(state.stored_view, ignores_dict_order) for state in (one, other))
    if stored is None or other_stored is None or stored.equals(other_stored):
        return False
    if stored.fingerprint.has_ties or other_stored.fingerprint.has_ties:
        return False  # Members of a set look alike, so equal states may have different fingerprints.
    if not one.has_functions:
        return True  # The stored views show the objects exactly.

    objects, other_objects = (_sample(state.object_view, ignores_dict_order) for state in (one, other))
    if objects is None or other_objects is None or objects.equals(other_objects):
        return False
    # The objects may differ in just a cache. So the stored views decide, unless they can differ by chance.
    if objects.fingerprint.has_sets or objects.fingerprint.has_ties:
        return False  # A save function may list the members of a set in any order.
    if is_loaded and one.is_opaque:
        return False  # A serializer such as pickle gives other bytes after a load.
    return True


def _describe(names: list[str]) -> str:
    return ", ".join(names) or "their states"


def _differing_attributes(one: State, other: State, ignores_dict_order: bool) -> list[str]:
    views = [state.stored_view()._replace(ignores_dict_order=ignores_dict_order) for state in (one, other)]
    return differing_parts(*(hashes_of_parts(view, one.attribute_names_in(view.root)) for view in views))


def _fault(names: list[str], is_loaded: bool) -> AssertionError:
    cause = ("a snapshot loses data that the state depends on" if is_loaded else
             "a read or the deadline has changed what a write uses")
    return AssertionError(f"the members would differ in {_describe(names)}: a method is not deterministic, or {cause}")


def compare(idle: Machine, other: Machine, is_loaded: bool) -> None:
    """Both machines have just saved their states. `is_loaded`: the other machine has loaded its state before."""
    states = idle.state, other.state
    has_checksums = not idle.abstains and not other.abstains
    if has_checksums and idle.checksum != other.checksum:
        raise _fault(differing_parts(*(state.checksums_of_parts() for state in states)), is_loaded)
    if not _certainly_differ(*states, is_loaded, ignores_dict_order=False):
        return
    if _certainly_differ(*states, is_loaded, ignores_dict_order=True):
        raise _fault(_differing_attributes(*states, ignores_dict_order=True), is_loaded)
    names = _differing_attributes(*states, ignores_dict_order=False)
    warnings.warn(f"the members would differ in the order of a dict in {_describe(names)}. That is a fault if a method "
                  "depends on the order. If the dict is filled from a set, sort the set first", RuntimeWarning)
