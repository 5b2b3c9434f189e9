"""Which classes are found, how their stored objects follow a changed class, and what level 16 begins."""
import collections
import copy
import dataclasses
import enum
import functools
import pathlib
import sys
import typing

import attrs
import pytest

import fairlead
from fairlead import _codec
from fairlead._classes import Classes
from support import Machine
from test_discovery import module


def holder(*listed, **body):
    def run(self, code, *args):
        return eval(code, globals() | {"self": self, "args": args})

    return type("Holder", (), {"__module__": "nowhere", "__fairlead_types__": listed, "run": fairlead.write(run),
                               "look": fairlead.read(run), "__init__": lambda self: setattr(self, "data", []), **body})


def reload(value, cls, name="Job"):
    """Stores the value, and loads it as an object of the other class."""
    old, new = (Classes(holder(fairlead.Stored(one, name=name))) for one in (type(value), cls))
    return _codec.decode(_codec.encode(value, "", old), new)


def record(*fields, slots=False, **body):
    return dataclasses.make_dataclass("Job", [field if type(field) is str else (field[0], object, field[1])
                                              for field in fields], namespace=body, slots=slots)


MODELS = """
import enum, typing
class State(enum.Enum): OPEN = 1
@dataclass
class Job:
    class Step(typing.NamedTuple): name: str
@dataclass
class Urgent(Job): pass
"""


@pytest.mark.parametrize("source", [
    "Job = models.Job\nclass Store: pass",
    "class Store:\n def add(self, job: models.Job | None): pass",
    "class Store:\n @fairlead.read\n def all(self) -> 'dict[str, list[models.Job]]': pass",
    "class Store:\n @fairlead.write\n def add(self): self.jobs = [models.Job() for _ in 'a']",
    "class Base:\n jobs: list['models.Job']\nclass Store(Base): pass",
    "def make(cls):\n class Store:\n  def add(self): return cls()\n return Store\nStore = make(models.Job)"])
def test_the_classes_that_a_class_names_are_found(source):
    models = module(MODELS)
    value = [models.Job(), models.Job.Step("a"), models.Urgent(), models.State.OPEN]
    classes = Classes(module(source, models=models).Store)
    assert _codec.decode(_codec.encode(value, "", classes), classes) == value


def test_two_classes_of_one_name_are_never_confused():
    one, other = module(MODELS), module(MODELS)
    own = module("@dataclass\nclass Status: pass\nclass Store: pass", TLS=fairlead.TLS)  # Its package has a Status too.
    assert Classes(own.Store)["Status"].cls is own.Status
    store = module("class Store: pass", A=one.State, B=other.State).Store
    with pytest.raises(TypeError, match="another class has that name too"):
        _codec.encode(one.State.OPEN, "", Classes(store))
    with pytest.raises(TypeError, match="two classes of __fairlead_types__ are named State"):
        Classes(holder(one.State, other.State))
    store.__fairlead_types__ = [one.State, fairlead.Stored(other.State, name="OtherState")]
    value = [one.State.OPEN, other.State.OPEN]
    assert _codec.decode(_codec.encode(value, "", Classes(store)), Classes(store)) == value


@pytest.mark.parametrize("name", ["os.system", "antigravity.fly", "subprocess.Popen", "builtins.eval", "Holder"])
def test_a_stored_name_imports_and_calls_nothing(name):
    classes, cls = Classes(holder()), record("command")
    imported = set(sys.modules)
    writer = Classes(holder(fairlead.Stored(cls, name=name)))
    for value in (cls("true"), collections.defaultdict(cls)):
        with pytest.raises(TypeError, match=f"the stored class {name} is unknown"):
            _codec.decode(_codec.encode(value, "", writer), classes)
    writer[cls] = writer[cls]._replace(name="zoneinfo.ZoneInfo", save=lambda _: name.replace(".", "/"))
    with pytest.raises(ValueError, match="lacks the time zone"):
        _codec.decode(_codec.encode(cls(0), "", writer), classes)
    assert not {name for name in set(sys.modules) - imported if not name.startswith(("importlib", "zip"))}


@pytest.mark.parametrize("slots", [False, True])
def test_a_stored_record_follows_its_class_or_is_refused_with_a_remedy(slots):
    job, added = record("name", "owner")("a", "b"), ("tags", dataclasses.field(default_factory=list))
    new = functools.partial(record, slots=slots)
    assert dataclasses.asdict(reload(job, new("owner", "name", added))) == {"name": "a", "owner": "b", "tags": []}
    with pytest.raises(TypeError, match=r"lacks the fields \['size'\]. Restart with a default"):
        reload(job, new("name", "owner", "size"))
    with pytest.raises(TypeError, match="`__fairlead_renamed__ = {'owner': 'NEW'}`"):
        reload(job, new("name", ("user", None)))
    assert reload(job, new("name", ("user", None), __fairlead_renamed__={"owner": "user"})).user == "b"
    assert not hasattr(reload(job, new("name", __fairlead_renamed__={"owner": None})), "owner")
    if slots:
        with pytest.raises(TypeError, match="no place for its stored fields"):
            reload(job, new("name"))
    else:  # An older member passes a newer field on.
        assert reload(reload(job, new("name")), type(job)) == job


def test_tuples_enums_and_attrs_follow_their_classes_too():
    old, new = collections.namedtuple("Job", "a b"), collections.namedtuple("Job", "b a c", defaults=[3])
    assert reload(old(1, 2), new) == new(a=1, b=2, c=3)
    for kind in (enum.Enum, enum.Flag):
        first, second = kind("State", "OPEN DONE"), kind("State", "NEW OPEN")
        assert reload(first.OPEN, second) is second.OPEN
        with pytest.raises(TypeError, match="no member DONE. Restart with it, or with an alias"):
            reload(first.DONE, second)

    @attrs.frozen
    class Job:
        name: str
        tags: list = attrs.Factory(list)
        title: str = attrs.Factory(lambda self: self.name.upper(), takes_self=True)

    assert reload(record("name")("a"), Job) == Job("a") == reload(Job("a"), Job)


def test_a_listed_class_is_stored_by_its_attributes_or_by_two_functions():
    plain = type("Plain", (), {})
    value = plain()
    value.me, value.path = value, pathlib.PosixPath("/a")
    classes = Classes(holder(plain, fairlead.Stored(pathlib.PosixPath, str, pathlib.Path)))
    loaded = _codec.decode(_codec.encode(value, "", classes), classes)
    assert (type(loaded), loaded.me, loaded.path) == (plain, loaded, value.path)
    with pytest.raises(TypeError, match="needs both functions"):
        Classes(holder(type("Names", (list,), {})))


def test_no_constructor_runs_and_a_cache_does_not_count_for_the_checksum():
    @dataclasses.dataclass
    class Job(typing.Generic[typing.AnyStr]):
        size: int
        done: bool = dataclasses.field(default=False, init=False)

        def __post_init__(self):
            self.size *= 2

        @functools.cached_property
        def notes(self):
            return []

    classes, job = Classes(holder(Job)), Job[str](1)
    before = _codec.encode_with_checksum(job, "", classes).checksum
    job.notes.append("kept")
    data, after, *_ = _codec.encode_with_checksum(job, "", classes)
    loaded = _codec.decode(data, classes)
    assert vars(loaded) == {"size": 2, "done": False, "notes": ["kept"]}
    assert before == after == _codec.encode_with_checksum(loaded, "", classes).checksum


def test_a_cached_value_that_closes_a_cycle_does_not_count_either():
    node = record("parent", children=(cached := functools.cached_property(lambda self: [child])))
    cached.__set_name__(node, "children")
    child = node(parent := node(None))
    classes = Classes(holder(node))
    before = _codec.encode_with_checksum([[[parent, child]]], "", classes).checksum
    assert parent.children and _codec.encode_with_checksum([[[parent, child]]], "", classes).checksum == before


def test_what_is_saved_can_be_loaded():
    point = type("Point", (collections.namedtuple("Point", "x"),), {})(1)
    point.note = "kept"
    assert vars(reload(point, type(point))) == {"note": "kept"}
    key = attrs.make_class("Key", ["name"], frozen=True, cache_hash=True)("a")
    assert reload(key, type(key)) in {key} and reload(key, type(key)) in {key}

    class Open(enum.Enum):
        KNOWN = 1

        @classmethod
        def _missing_(cls, value):
            member = object.__new__(cls)
            member._name_, member._value_ = "OTHER", value
            return member

    with pytest.raises(TypeError, match="Open does not declare"):
        _codec.encode(Open(2), "", Classes(holder(Open)))


def test_a_change_that_equality_ignores_needs_a_place_too():
    account = record(("balance", dataclasses.field(default=0, compare=False)))
    old, new = (Machine(holder(account, __init__=lambda self, name=name: setattr(self, name, account())))
                for name in ("old", "new"))
    assert new.load(old.save())
    old.write("run", "setattr(self.old, 'balance', 100)")
    assert not new.load(old.save())


def test_a_read_that_changes_a_small_state_is_logged(caplog):
    machine = Machine(holder())
    machine.read("look", "len(self.data)")
    assert not caplog.text
    machine.read("look", "self.data.append(1)")
    assert "look() is a read, and has changed the state" in caplog.text


def test_a_write_that_counts_in_a_stored_class_is_logged(caplog):
    source = "@dataclass\nclass Job: last = 0\nclass Store:\n @fairlead.write\n def add(self): Job.last += 1"
    Machine(module(source).Store).write("add")
    assert "add() changes the global `Job`" in caplog.text


def test_a_cycle_that_could_not_be_loaded_is_refused():
    for eq in (False, True):
        node = dataclasses.make_dataclass("Node", ["links", "name"], eq=eq, namespace={
            "__hash__": (lambda self: hash(self.name)) if eq else object.__hash__})(set(), "a")
        node.links.add(node)
        if eq:
            with pytest.raises(TypeError, match=r"\.links \(a key\) has a __hash__\(\) and contains a cycle"):
                reload(node, type(node))
        else:
            assert (loaded := reload(node, type(node))).links == {loaded}


def test_a_read_adds_no_key_to_a_defaultdict():
    machine = Machine(holder(__init__=lambda self: setattr(
        self, "data", collections.defaultdict(lambda: collections.defaultdict(list)))))
    machine.write("run", "self.data['a']['b'].append(1)")
    assert machine.load(machine.save())
    assert machine.read("look", "self.data['x']['y'], self.data['a']['y']") == ([], [])
    assert machine.read("look", "(own := copy.copy(self.data))['z'], len(own)")[1] == 2
    result = machine.read("look", "copy.deepcopy(self.data)")
    assert type(result) is collections.defaultdict and result == {"a": {"b": [1]}} and result["c"]["d"] == []
    with pytest.raises(TypeError, match="default_factory that cannot be stored"):
        _codec.encode(collections.defaultdict(lambda: copy.copy(1)), "")


def test_entries_and_snapshots_below_level_16_have_only_format_1(caplog):
    job = record("name")
    machine = Machine(holder(job), level=15)
    with pytest.raises(fairlead.RefusedError, match="needs level 16"):
        machine.write("run", "self.data.append(args)", job("a"))
    name, since, args, _ = _codec.decode(_codec.encode_call("run", 1, (job("a"),), {}, machine.classes))
    assert (name, type(args[0])) == ("run", bytes) and since > 2**32
    with pytest.raises(fairlead.NoResultError, match="its result has a type that needs level 16"):
        machine.write("run", "collections.deque()")
    machine.write("run", "self.data.extend(['text'] * 2)")
    assert machine.save()[0] == 0x91 and machine.read("look", "args[0]", job("a")) == job("a")
    machine.write("run", "self.data.append(collections.deque())")
    assert machine.save() is None and "the state['data'][2] has a type that needs level 16" in caplog.text
    machine.level = 16
    assert machine.save()[0] == 2


def test_a_member_that_lacks_a_class_stops_and_loses_nothing(caplog):
    job = record("name")
    knowing, lacking = Machine(holder(job)), Machine(holder())
    call = _codec.encode_call("run", 1, ("self.data.extend(args)", job("a")), {}, knowing.classes)
    assert "do not fit the arguments of run()" in lacking.apply([(call, 0)], (0, 0, 7, 1, 0, 0, 16))
    assert "the stored class Job is unknown" in caplog.text
    with pytest.raises(fairlead.RefusedError, match="the stored class Job is unknown"):
        lacking.check_call(call, False)
    knowing.write("run", "self.data.extend(args)", job("a"))
    assert not lacking.load(knowing.save()) and 'fairlead.Stored(NEW, name="Job")' in caplog.text
    formats = {Machine(holder(cls)).state.checksum_format for cls in (job, record("name"), record("name", "size"))}
    assert len(formats) == 2
