"""Loads a snapshot into scratch objects before the member trusts it.

A load can go wrong in two ways. Within a cycle of references, a load function or a __hash__() gets objects whose
attributes are still unset. And the program's own functions may lose data. A state with neither needs no rehearsal.

A member writes no file that the rehearsal doubts: no rule can tell a dropped cache from lost data. So the loaded
objects must equal the state's objects, in all that the program can see.
"""
import collections
import functools
import traceback
from collections.abc import Callable, Collection, Mapping
from typing import Any, NamedTuple

from . import _codec, _native
from ._classes import Classes
from ._fingerprint import (Sample, View, differing_parts, exact_fingerprint, fingerprint_of, hashes_of_parts,
                           try_sample)
from ._library_types import StoredClass
from ._records import StateError
from ._state import Converted, NoScratch, State

CYCLE_REMEDY = "If its items refer back to their holder, let them hold the holder's key instead"
CLAIM_REMEDY = "If __getstate__() keeps all data, set `__fairlead_lossless__ = True` in the class's body"


class Report(NamedTuple):
    doubt: StateError | None = None  # The snapshot may lose data.
    has_unstable_checksum: bool = False  # Equal states have had different checksums.
    unread: tuple[str, ...] = ()  # A load does not restore these attributes, but no method can read them.


class SaveChangedState(StateError):
    """The state is no longer the result of its log, so even a faithful snapshot of it would lose data."""

    def __init__(self) -> None:
        super().__init__("its save functions have changed the state",
                         "Let them only read. If they only fill a cache, list that in `__fairlead_local__`, or give "
                         "the fairlead.Stored of its class the option `is_lossless=True`")


def _text_of(error: Exception) -> str:
    """An exception may hold an unfinished object, whose repr() raises. The module traceback copes with that."""
    return traceback.format_exception_only(type(error), error)[0].strip()[:200]


class _WatchedLoad(dict[str, StoredClass]):
    """Takes the place of Classes for one load, and finds the loads that depend on unfinished objects."""
    load_int = staticmethod(Classes.load_int)

    def __init__(self, state: State, has_cycles: bool, lists_records: bool = False) -> None:
        self.records: list[object] = []  # In the order of the bytes.
        self._lists_records = lists_records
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
        elif stored.is_record and stored.new and self._lists_records:
            stored = stored._replace(new=functools.partial(self._new_record, stored.new))
        self[name] = stored
        return stored

    def _new_record(self, new: Callable[[], object]) -> object:
        self.records.append(new())
        return self.records[-1]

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


def sample_before_save(state: State) -> Sample | None:
    """A save function may change what it reads, as dict() changes the order of an LRU cache."""
    if not state.may_call_functions or state.is_lossless:
        return None
    return try_sample(lambda: state.objects.view_of(state.instance, lossless=state.classes.lossless))


def _load(state: State, saved: _codec.Encoded, lists_records: bool = False) -> tuple[list[Any], list[object]]:
    """Returns the three parts of the snapshot, and its records."""
    load = _WatchedLoad(state, saved.has_cycles, lists_records)
    try:
        parts = _native.decode(saved.data, load)
        load.check()
        return parts, load.records
    finally:
        load.clear()  # Its functions refer to it, and that cycle would keep the scratch objects alive.


def _records_of(state: State) -> list[object]:
    """The state's records, in the order of a snapshot's bytes."""
    records: list[object] = []

    def class_of(cls: type) -> StoredClass:
        def save(record: object) -> Any:
            records.append(record)
            return stored.save(record)

        stored = state.classes[cls]
        return stored._replace(save=save) if stored.is_record and stored.new else stored

    exact_fingerprint(state.stored_view()._replace(class_of=class_of))
    return records


def _numbered(view: View, records: list[object]) -> View:
    """Gives each of these records its place as a further attribute, so that no two of them look alike."""
    places = {id(record): place for place, record in enumerate(records)}

    def class_of(cls: type) -> StoredClass:
        def save(value: object) -> Any:
            content = stored.save(value)
            return content | {"(place)": places.get(id(value))} if type(content) is dict else content

        stored = view.class_of(cls)
        return stored._replace(save=save)

    return view._replace(class_of=class_of)


class _Rehearsal:
    """With `numbers_records`, it compares each record with the one that the load has made of it."""

    def __init__(self, state: State, saved: _codec.Encoded, numbers_records: bool = False) -> None:
        self.has_ties = False  # Members of a set look alike, so equal states may have seemed to differ.
        self._state = state
        self._saved = saved
        self._live_records = _records_of(state) if numbers_records else []
        (*head, value), self._loaded_records = _load(state, saved, numbers_records)
        self._scratch = state.new_scratch(value)
        self._again = state.encode([*head, state.value_of(self._scratch)])

    def _has_equal_bytes(self) -> bool:
        if self._again.data == self._saved.data:
            return True
        classes = self._state.classes.used()
        return fingerprint_of(self._saved.data, classes).hash == fingerprint_of(self._again.data, classes).hash

    def _views(self, lossless: Mapping[type, StoredClass], ignored: Collection[str] = ()) -> list[View]:
        """Of the state's objects, and of the loaded ones."""
        views = []
        for instance, records in (self._state.instance, self._live_records), (self._scratch, self._loaded_records):
            view = self._state.objects.view_of(instance, lossless=lossless)
            view = view._replace(root={name: value for name, value in view.root.items() if name not in ignored})
            views.append(_numbered(view, records) if records else view)
        return views

    def _are_equal(self, views: list[View]) -> bool:
        live, loaded = (try_sample(lambda: view) for view in views)
        self.has_ties |= any(sample and sample.fingerprint.has_ties for sample in (live, loaded))
        return live is not None and loaded is not None and live.equals(loaded)

    def _has_equal_objects(self, ignored: Collection[str]) -> bool:
        """Equal objects of a lossless class may be saved differently, as a set is, so either view is enough."""
        lossless = self._state.classes.lossless
        return self._are_equal(self._views(lossless, ignored)) or (
            bool(lossless) and self._are_equal(self._views({}, ignored)))

    def _check_keys(self) -> None:
        """Opaque bytes may hide a cycle. A key that the live state has lost already is no fault of the load."""
        if self._saved.has_cycles or self._state.is_opaque:
            live, loaded = self._views(self._state.classes.lossless)
            if _has_lost_keys(loaded) and not _has_lost_keys(live):
                raise StateError("after a load, a dict or set would not find its own keys", CYCLE_REMEDY)

    def _remedy(self) -> str:
        if not self._state.has_functions:
            return CYCLE_REMEDY
        claim = (CLAIM_REMEDY if isinstance(self._state, Converted) else
                 "If the functions of a fairlead.Stored keep all data, give it the option `is_lossless=True`")
        return ("Correct the functions that save and load it. If the attribute is only a cache, list it in "
                f"`__fairlead_local__`. {claim}")

    def _restores(self, before: Sample) -> bool:
        live, loaded = self._views(self._state.classes.lossless)
        if (sample := try_sample(lambda: loaded)) and before.equals(sample):
            return True
        after, again = (try_sample(lambda: live) for _ in range(2))
        # The save function of a lossless class is part of the view, and may never give the same result twice.
        if after and again and after.equals(again) and not after.equals(before):
            raise SaveChangedState
        return False

    def judge(self, before: Sample | None) -> Report:
        if not self._state.has_functions and self._has_equal_bytes():
            return Report()  # Without functions of the program, the bytes show the objects exactly.
        self._check_keys()
        has_unstable_checksum = self._again.checksum != self._saved.checksum
        if (before and self._restores(before)) or self._has_equal_objects(ignored=()):
            return Report(None, has_unstable_checksum)

        live, loaded = (hashes_of_parts(view, view.root) for view in self._views(self._state.classes.lossless))
        unknown = [name for name, part in live.items() if part is None]
        suspects = sorted({*differing_parts(live, loaded), *unknown})
        unread = tuple(filter(self._state.is_unread, suspects))
        if unread and self._has_equal_objects(ignored=unread):
            return Report(None, has_unstable_checksum, unread)

        names = [name for name in suspects if name not in unread]
        if names and set(names) <= set(unknown):
            finding = f"an object in {_describe(names)} cannot be inspected, so a load may not restore it"
        elif names:
            finding = f"after a load, {_describe(names)} would differ"
        else:
            finding = f"after a load, objects that {_describe(self._sharing(unread))} share would differ"
        return Report(StateError(finding, self._remedy()))

    def _sharing(self, ignored: Collection[str]) -> list[str]:
        """Each attribute is equal by itself. Returns a few that differ together."""
        views = self._views(self._state.classes.lossless, ignored)
        names = [name for name in views[0].root if name in views[1].root and name not in views[0].cached_keys]
        for name in list(names):
            others = [other for other in names if other != name]
            if not self._are_equal([view._replace(root={key: view.root[key] for key in others}) for view in views]):
                names = others
        return names


def _rehearse(state: State, saved: _codec.Encoded, before: Sample | None) -> Report:
    if isinstance(state, Converted) and (state.is_lossless or state.objects.resources):
        _load(state, saved)
        if state.is_lossless:
            return Report()
        # A second run of the constructor could disturb the instance, for example by making its file anew.
        return Report(StateError(f"it cannot be checked, because {_describe(state.objects.resources)} may hold a file "
                                 "or a connection, which a second instance could disturb", CLAIM_REMEDY))
    rehearsal = _Rehearsal(state, saved)
    report = rehearsal.judge(before)
    if report.doubt and rehearsal.has_ties:
        del rehearsal  # Frees the first scratch objects.
        return _Rehearsal(state, saved, numbers_records=True).judge(None)
    return report


def rehearse(state: State, saved: _codec.Encoded, before: Sample | None) -> Report:
    """Raises StateError if a load of this snapshot would certainly fail, or damage a cycle.

    `before` comes from sample_before_save()."""
    if not saved.has_cycles and not state.has_functions:
        return Report()
    if saved.has_copies:  # The bytes hold two objects already, so a load of them shows nothing.
        try:
            state.encode([[], [], state.value_of(state.instance)], refuses_splits=True)
        except TypeError as error:
            raise StateError(str(error)) from None
    try:
        return _rehearse(state, saved, before)
    except (MemoryError, StateError):
        raise
    except NoScratch as error:
        return Report(StateError(f"it cannot be checked, because __init__() raises {error} while another instance "
                                 "exists", CLAIM_REMEDY))
    except Exception as error:
        raise StateError(f"the state cannot be loaded and saved again: {_text_of(error)}",
                         CYCLE_REMEDY if saved.has_cycles else "Correct the functions that save and load it") from None
