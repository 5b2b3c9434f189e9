"""Loads a snapshot into scratch objects before the member trusts it.

A load can go wrong in two ways. Within a cycle of references, a load function or a __hash__() gets objects whose
attributes are still unset. And the program's own functions may lose data. A state with neither needs no rehearsal.

If the load certainly damages the state, the save is refused, and the log stays. If only the program's functions cause
a difference, the snapshot is kept, and the member names the attribute: no rule can tell a dropped cache from lost data.
"""
import collections
import functools
import traceback
from typing import Any, NamedTuple

from . import _codec, _native
from ._classes import Classes
from ._fingerprint import (Sample, View, differing_parts, exact_fingerprint, fingerprint_of, hashes_of_parts,
                           try_sample)
from ._library_types import StoredClass
from ._records import StateError
from ._state import Converted, NoScratch, State

# Reading the objects is slow, so larger states have them compared only if there is another sign of a difference.
OBJECTS_SIZE_MAX = 256 << 10  # Bytes of the snapshot.
CYCLE_REMEDY = "If its items refer back to their holder, let them hold the holder's key instead"
REPAIR_REMEDY = "Release a repair at once, alone and under the same release name, while the log still has the data"


class Doubt(NamedTuple):
    text: str
    is_likely: bool  # The snapshot probably loses data. Otherwise the difference is probably harmless.


class Report(NamedTuple):
    doubt: Doubt | None = None
    prefers_objects: bool = False  # Equal states are more likely to have equal objects than equal bytes.
    has_unstable_checksum: bool = False  # Equal objects have had different checksums.
    loads_other_state: bool = False  # After the load, both the objects and their stored bytes differ.


class _HasResources(Exception):
    """A second run of the constructor could disturb the instance, for example by making its file anew."""


def _text_of(error: Exception) -> str:
    """An exception may hold an unfinished object, whose repr() raises. The module traceback copes with that."""
    return traceback.format_exception_only(type(error), error)[0].strip()[:200]


class _WatchedLoad(dict[str, StoredClass]):
    """Takes the place of Classes for one load, and finds the loads that depend on unfinished objects."""
    load_int = staticmethod(Classes.load_int)

    def __init__(self, state: State, has_cycles: bool) -> None:
        self._state = state
        self._has_cycles = has_cycles
        self._calls: list[tuple[StoredClass, Any, Any]] = []  # Each with its content and its result.
        self._keys: list[tuple[list[Any], list[int]]] = []  # Of each OrderedDict, with their hashes at its load.

    def __missing__(self, name: str) -> StoredClass:
        stored = self._state.classes[name]
        if stored.has_functions:
            stored = stored._replace(load=functools.partial(self._call_load, stored))
        elif stored.cls is collections.OrderedDict and self._has_cycles:
            # The encoder refuses such keys in dicts and sets. It sees those of an OrderedDict as a mere list.
            stored = stored._replace(load=functools.partial(self._load_ordered_dict, stored))
        self[name] = stored
        return stored

    def _call_load(self, stored: StoredClass, content: Any) -> Any:
        try:
            result = stored.load(content)
        except MemoryError:
            raise
        except Exception as error:
            raise StateError(f"the load function of {stored.name} raises {_text_of(error)}",
                             CYCLE_REMEDY if self._has_cycles else "Correct that function") from None
        if self._has_cycles:
            self._calls.append((stored, content, result))
        return result

    def _load_ordered_dict(self, stored: StoredClass, content: Any, empty: Any) -> None:
        keys = content[0]
        self._keys.append((keys, [hash(key) for key in keys]))
        stored.load(content, empty)

    def _shallow_hash(self, value: object) -> int | None:
        """Records count as their addresses, so the cost is that of the value alone, and not of the whole cycle."""
        def class_of(cls: type) -> StoredClass:
            inspected = self._state.objects.class_of(cls)
            return inspected._replace(save=id) if cls in self._loaded_records else inspected

        sample = try_sample(lambda: View(value, class_of, _native.NEVER_LOADED))
        return sample.fingerprint.hash if sample else None

    @functools.cached_property
    def _loaded_records(self) -> set[type]:
        return {stored.cls for stored in self.values() if stored.is_record}

    def check(self) -> None:
        """Now all objects are complete. So each hash and each load function must give what it gave before."""
        for keys, hashes in self._keys:
            for key, earlier_hash in zip(keys, hashes):
                if hash(key) != earlier_hash:
                    raise StateError(f"a load would lose keys of an OrderedDict, because it hashes a "
                                     f"{type(key).__qualname__} before that object is complete", CYCLE_REMEDY)
        for stored, content, result in self._calls:
            if self._shallow_hash(result) == self._shallow_hash(stored.load(content)):
                continue
            # A function that never gives the same result twice, as with a new id, shows nothing about the cycle.
            first, second = stored.load(content), stored.load(content)
            if self._shallow_hash(first) == self._shallow_hash(second):
                raise StateError(f"the load function of {stored.name} uses objects before they are complete",
                                 CYCLE_REMEDY)


def _has_lost_keys(view: View) -> bool:
    try:
        exact_fingerprint(view._replace(options=view.options | _native.CHECKS_KEYS))
    except MemoryError:
        raise
    except Exception as error:
        return isinstance(error, KeyError)
    return False


def _describe(names: list[str]) -> str:
    return f"the attribute{'s' if names[1:] else ''} {', '.join(names)}" if names else "the state"


class _Rehearsal:
    def __init__(self, state: State, saved: _codec.Encoded) -> None:
        self._state = state
        self._saved = saved
        load = _WatchedLoad(state, saved.has_cycles)
        try:
            *head, value = _native.decode(saved.data, load)
            load.check()
            if isinstance(state, Converted) and state.objects.resources:
                raise _HasResources
            self._scratch = state.new_scratch(value)
            self._again = state.encode([*head, state.value_of(self._scratch)])
        except (MemoryError, NoScratch, StateError, _HasResources):
            raise
        except Exception as error:
            raise StateError(f"the state cannot be loaded and saved again: {_text_of(error)}",
                             CYCLE_REMEDY if saved.has_cycles else "Correct the functions that save and load it"
                             ) from None
        finally:
            load.clear()  # Its functions refer to it, and that cycle would keep the scratch objects alive.
        self._has_ties = saved.has_copies
        self._has_equal_bytes = self._again.data == saved.data or self._have_equal_fingerprints()

    def _have_equal_fingerprints(self) -> bool:
        classes = self._state.classes.used()
        before, after = fingerprint_of(self._saved.data, classes), fingerprint_of(self._again.data, classes)
        self._has_ties |= before.has_ties or after.has_ties
        return before.hash == after.hash

    def _object_view(self, instance: object) -> View:
        return self._state.objects.view_of(instance, lossless=self._state.classes.lossless)

    def _differing_objects(self) -> list[str]:
        live, loaded = self._object_view(self._state.instance), self._object_view(self._scratch)
        return differing_parts(hashes_of_parts(live, live.root), hashes_of_parts(loaded, loaded.root))

    def _differing_stored(self) -> list[str]:
        live, loaded = (self._state.stored_view(instance) for instance in (self._state.instance, self._scratch))
        return differing_parts(*(hashes_of_parts(view, self._state.attribute_names_in(view.root))
                                 for view in (live, loaded)))

    def _judge_without_functions(self) -> Report:
        if self._has_equal_bytes:
            return Report()
        what = _describe(self._differing_stored())
        if self._has_ties:
            return Report(Doubt(f"cannot confirm that a load restores {what}, where objects look alike", False))
        raise StateError(f"a load would change {what}", CYCLE_REMEDY)

    def _check_keys(self) -> None:
        """Opaque bytes may hide a cycle. A key that the live state has lost already is no fault of the load."""
        may_have_cycles = self._saved.has_cycles or self._state.is_opaque
        if may_have_cycles and _has_lost_keys(self._object_view(self._scratch)):
            if not _has_lost_keys(self._object_view(self._state.instance)):
                raise StateError("after a load, a dict or set would not find its own keys", CYCLE_REMEDY)

    def _doubt_about(self, live: Sample | None, loaded: Sample | None) -> Doubt | None:
        """The objects are not known to be equal."""
        in_objects = self._differing_objects()
        if self._has_equal_bytes:
            if not in_objects and not (live and loaded):
                return None  # All parts that can be read are equal.
            return Doubt(f"a load makes other objects in {_describe(in_objects)} than were saved. If they differ only "
                         "in caches, list the attribute in `__fairlead_local__`, or give its class's fairlead.Stored "
                         f"the option `is_lossless=True`. Otherwise the snapshot loses data. {REPAIR_REMEDY}", False)
        in_bytes = self._differing_stored()
        in_both = [name for name in in_bytes if name in in_objects]
        # __getstate__() may list a set, whose order a load changes. The checksum of its result ignores that order.
        may_list_set = live is not None and live.fingerprint.has_sets and not self._state.is_ordered
        if in_bytes and not may_list_set:
            has_other_content = bool(in_both)
        else:
            has_other_content = self._again.checksum != self._saved.checksum
        is_likely = has_other_content and not self._has_ties and not self._state.is_opaque
        what = _describe(in_both or in_objects or in_bytes)
        finding = f"after a load, {what} would differ" if is_likely else f"cannot confirm that a load restores {what}"
        return Doubt(f"{finding}. Check the functions that save and load it. {REPAIR_REMEDY}", is_likely)

    def judge(self) -> Report:
        state = self._state
        if not state.has_functions:
            return self._judge_without_functions()
        self._check_keys()
        if self._has_equal_bytes and len(self._saved.data) > OBJECTS_SIZE_MAX:
            return Report()
        live = try_sample(lambda: self._object_view(state.instance))
        loaded = try_sample(lambda: self._object_view(self._scratch))
        if not (live and loaded and live.equals(loaded)):
            # The objects have what the bytes may lack. So a build that repairs the functions can pass its trial, and
            # its replay then brings the lost data back.
            doubt = self._doubt_about(live, loaded)
            return Report(doubt, prefers_objects=doubt is not None, loads_other_state=not self._has_equal_bytes)
        # A save function may list a set in the order of this process, which one rehearsal need not reveal.
        may_vary = state.is_opaque or live.fingerprint.has_sets or not self._has_equal_bytes
        return Report(prefers_objects=may_vary, has_unstable_checksum=self._again.checksum != self._saved.checksum)


def rehearse(state: State, saved: _codec.Encoded) -> Report:
    """Raises StateError if a load of this snapshot would certainly damage the state."""
    if not saved.has_cycles and not state.has_functions:
        return Report()
    if saved.has_copies:  # The bytes hold two objects already, so a load of them shows nothing.
        try:
            state.encode([[], [], state.value_of(state.instance)], refuses_splits=True)
        except TypeError as error:
            raise StateError(str(error)) from None
    try:
        return _Rehearsal(state, saved).judge()
    except _HasResources:
        return Report(Doubt(f"cannot check its snapshots, because {_describe(state.objects.resources)} may hold a file "
                            "or a connection, which a second instance could disturb. Check with fairlead.in_memory() "
                            "that __getstate__() keeps all data", False))
    except NoScratch as error:
        return Report(Doubt(f"cannot check its snapshots, because __init__() raises {error} while another instance "
                            "exists. Open such a resource outside the class, and pass it in `args`", False))
