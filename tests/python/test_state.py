"""A snapshot keeps what writes have changed, or an error names the attribute. Equal states have equal checksums."""
import collections
import copy
import dataclasses
import functools
import logging
import pickle
import re
import threading

import pytest

import fairlead
from fairlead._codec import decode, encode
from support import Machine


class Base:
    @fairlead.write
    def run(self, code):
        exec(code, {"self": self, "cls": type(self)})


def with_attributes(initial, **body):
    return type("Store", (Base,), {"__init__": lambda self: vars(self).update(decode(encode(initial, ""))), **body})


def after(cls, code):
    machine = Machine(cls)
    machine.write("run", code)
    return machine


def load(cls, data):
    """The attributes, or None if the snapshot is refused."""
    machine = Machine(cls)
    return vars(machine.state.instance) if machine.load(data) else None


def as_saved_by_0_8_0(data):
    declared, unchanged, state = decode(data)
    return encode([declared, unchanged[:-1], state], "")


@dataclasses.dataclass
class Totals:
    count: int = 0


@pytest.mark.parametrize("value, code", [
    ({}, "self.data['a'] = 1"), (([],), "self.data[0].append(1)"), (0, "cls.__base__.data += 1"),
    (collections.defaultdict(lambda: 0), "self.data['a'] += 1"), (collections.deque(), "self.data.append(1)"),
    (Totals(), "self.data.count += 1"), (0, "del cls.__base__.data"), (0, "cls.data = 1")])
@pytest.mark.parametrize("loads", [False, True])  # Loading does not undo the change.
def test_a_changed_class_attribute_fails_the_snapshot(caplog, value, code, loads):
    machine = Machine(type("Store", (type("Parent", (Base,), {"data": copy.deepcopy(value)}),), {}))
    initial = machine.save()
    machine.write("run", code)
    assert not loads or machine.load(initial)
    assert machine.save() is None and re.search(r"class attribute (Parent|Store)\.data has changed", caplog.text)


def test_constants_and_resources_of_a_class_do_not_fail_the_snapshot(caplog):
    class Store(Base):
        ROLES, PATTERN, TOTALS = ["reader"], re.compile("a"), Totals()
        log, lock, listeners = logging.getLogger("store"), threading.Lock(), []
        instances, latest = 0, None

        def __init__(self):
            Store.instances, Store.latest = Store.instances + 1, self

    machine = after(Store, "self.log.debug(self.PATTERN.match('a')); self.lock.acquire(); self.roles = self.ROLES")
    Store.listeners.append(lambda: None)
    assert machine.load(machine.save()) and machine.save() and not caplog.text


def test_an_attribute_that_began_as_a_global_is_a_copy():
    shared = {}
    cls = type("Store", (Base,), {"__init__": lambda self: setattr(self, "data", shared)})
    machine = Machine(cls)
    assert machine.load(Machine(with_attributes({})).save())
    machine.write("run", "self.data['a'] = 1")
    assert load(cls, machine.save()) == {"data": {"a": 1}} and shared == {}


@pytest.mark.parametrize("convert", [bytes, as_saved_by_0_8_0])
@pytest.mark.parametrize("initial, renamed, expected", [
    ({"new": 0}, {}, None), ({}, {}, None), ({"new": 0}, {"old": "typo"}, None),
    ({"other": 0}, {"old": "other"}, None),  # It has data too.
    ({"new": 0}, {"old": "new"}, {"new": 1}), ({}, {"old": None}, {}), ({}, {"old": "old"}, {"old": 1}),
    ({"idle": 0}, {"old": "idle"}, {"idle": 1}), ({"old": 0, "added": 3}, {}, {"old": 1, "added": 3}),
    ({"old": 0, "new": 0}, {"deleted": "new"}, {"old": 1})])
def test_a_changed_attribute_needs_a_place_in_the_next_class(caplog, convert, initial, renamed, expected):
    first = with_attributes({"old": 0, "other": 0, "idle": 0, "deleted": 0})
    data = convert(after(first, "self.old = 1; self.other = self.created = 2; del self.deleted").save())
    second = with_attributes(initial | {"other": 0}, __fairlead_renamed__=renamed)
    assert load(second, data) == (expected if expected is None else expected | {"other": 2, "created": 2})
    assert bool(re.search(r"data in the attributes \['(old|other)'\]", caplog.text)) == (expected is None)


def test_a_default_in_the_body_is_declared_too_and_a_property_is_no_place():
    data = after(with_attributes({}, owner=None), "self.owner = 'a'").save()
    assert load(with_attributes({}, owner=None), data) == {"owner": "a"}
    assert load(with_attributes({}, holder=None), data) is None
    assert load(with_attributes({"_owner": None}, owner=property(lambda self: self._owner)), data) is None
    assert load(with_attributes({}, holder=None, __fairlead_renamed__={"owner": "holder"}), data) == {"holder": "a"}


@pytest.mark.parametrize("renamed", [["a"], {"b": 1}, {"a": "b"}])
def test_a_wrong_rename_is_refused_at_once(renamed):
    with pytest.raises(TypeError, match="__fairlead_renamed__ must be like"):
        Machine(with_attributes({"a": 0}, __fairlead_renamed__=renamed))


def converting(get, put=lambda self, state: setattr(self, "got", state)):
    return with_attributes({"data": {}}, __getstate__=get, __setstate__=put)


def versioned(get, version):
    return converting(get, lambda self, state, state_version=version: setattr(self, "got", (state, state_version)))


def test_setstate_gets_another_form_only_with_its_version(caplog):
    def pair(self):
        return self.data, 0

    plain = after(with_attributes({"data": {}}), "self.data['a'] = 1").save()
    first = after(converting(lambda self: self.data), "self.data['a'] = 1").save()
    second = Machine(versioned(pair, 2)).save()
    assert load(converting(lambda self: self.data), first)["got"] == {"a": 1}
    for data in (plain, first, second):
        assert load(converting(pair), data) is None
    assert "dict of the attributes ['data']" in caplog.text and "state, state_version=2)`" in caplog.text
    assert load(versioned(pair, 1), first) is None and load(versioned(pair, 1), second) is None
    for convert in (bytes, as_saved_by_0_8_0):
        assert load(versioned(pair, 2), convert(plain))["got"] == ({"data": {"a": 1}}, 0)
        assert load(versioned(pair, 2), convert(first))["got"] == ({"a": 1}, 1)
        assert load(with_attributes({"data": {}}), convert(first)) is None
    caplog.clear()
    assert load(converting(pair), as_saved_by_0_8_0(plain))["got"] == {"data": {"a": 1}}
    assert "passes a dict of the attributes ['data'] to __setstate__()" in caplog.text


@pytest.mark.parametrize("slots", [(), ("forgotten",)])
def test_an_attribute_that_getstate_leaves_out_is_reported_once(caplog, slots):
    class Store(Base):
        __slots__ = slots

        def __init__(self):
            self.jobs, self.cache, self.forgotten, self.lock = collections.deque(), {}, 0, threading.Lock()

        def __getstate__(self):
            return list(self.jobs)

        def __setstate__(self, state):
            self.cache = {}
            self.add_all(state)

        def add_all(self, jobs):
            self.jobs.extend(jobs)

    machine = after(Store, "self.jobs.append(1); self.cache[1] = self.forgotten = 1")
    assert machine.save() and machine.save()
    assert re.findall(r"loses the changes of the attributes (.*?)\.", caplog.text) == ["['forgotten']"]


def test_a_container_as_a_base_needs_getstate():
    with pytest.raises(TypeError, match="outside of its __dict__"):
        Machine(type("Store", (Base, dict), {"__setstate__": lambda self, state: None}))


def test_version_0_8_0_can_load_a_snapshot():
    """It unpacks three parts, and only looks names up in the first two."""
    data = after(with_attributes({"a": 0, "b": 0}), "self.a = 1").save()
    assert decode(data) == [["a", "b"], ["b", [0, 0]], {"a": 1, "b": 0}]


def checksum(cls, code):
    machine = after(cls, code)
    assert machine.save()
    return machine.checksum


@pytest.mark.parametrize("cls, one, equal, other", [
    (with_attributes({}), "self.a = {1: 0, 2: 0}", "self.a = {2: 0, 1: 0}", "self.a = {1: 0}"),
    (with_attributes({}), "self.a = [[1]] * 2", "self.a = [[1], [1]]", "self.a = [[1]]"),
    (with_attributes({}, total=functools.cached_property(lambda self: 1)), "", "self.total", "self.a = 1"),
    (converting(lambda self: list(self.data)), "self.data = {0}; self.data.add(8)", "self.data = {8}; self.data.add(0)",
     "self.data = {8}")])
def test_equal_states_have_equal_checksums(cls, one, equal, other):
    assert checksum(cls, one) == checksum(cls, equal) != checksum(cls, other)


def test_the_initial_values_do_not_count_for_the_checksum():
    assert checksum(with_attributes({"a": 0}), "self.a = 1") == checksum(with_attributes({"a": 1}), "")


def test_only_states_of_one_layout_and_without_opaque_bytes_are_compared():
    def format_of(cls):
        return Machine(cls).state.checksum_format

    assert format_of(with_attributes({"a": 0, "b": 0})) == format_of(with_attributes({"b": 0, "a": 0}))
    classes = [with_attributes({"a": 0}), with_attributes({"b": 0}), converting(lambda self: [b""]),
               converting(lambda self: self.data), versioned(lambda self: self.data, 2)]
    assert len({0, *map(format_of, classes)}) == 1 + len(classes)
    for wrap in (bytes, lambda data: (1, data), lambda data: {"model": data}):
        assert format_of(converting(lambda self: wrap(pickle.dumps(self.data)))) == 0
