"""Which of several classes gets a stored name, and annotations that cannot be evaluated."""
import dataclasses
import inspect
import itertools
import sys
import types
from typing import Any

import pytest

import fairlead
from fairlead._classes import Classes
from support import Machine

PORT = 24314
MODELS = "@dataclass\nclass Job: pass\n@dataclass\nclass Queue: jobs: list[Job]\n@dataclass\nclass Other: pass"
# From the nearest to the farthest: a line of the module, and a line of the class. M is a module with MODELS.
WAYS = [("", "__fairlead_types__ = [M.Job]"),
        ("", "def put_M(self, job: M.Job): pass"),
        ("@dataclass\nclass Job: pass\nM.Job = Job", ""),
        ("", "def make_M(self): return [M.Job() for _ in 'a']"),
        ("", "other_M: M.Other"),
        ("Job_M = M.Job", "")]
IMPORTS = [WAYS[-1], ("Other_M = M.Other", "")]
SPELLINGS = [("", "job: 'list[M.Job] | None'"), ("", "job: typing.Optional['M.Job']"), ("", "queue: M.Queue"),
             ("", "job: M.Job; kind: typing.Literal['Job']; size: typing.Annotated[int, 'Job']"),
             ("", """job: M.Job; kind: 'Literal["Job"]'; size: 'Annotated[int, Field(title="Job")]'""")]
ALIASES = []
if sys.version_info >= (3, 14):
    SPELLINGS += [("", "job: Absent[M.Job]"), ("", "@fairlead.write\n def put(self, a: M.absent, job: M.Job): pass")]
    ALIASES = [(f"type Tree = {value}", "tree: Tree") for value in ("M.Job | list[Tree]", "Absent[M.Job]", "'M.Job'")]
    ALIASES += [("type Pair[T] = tuple[T, M.Queue]", "pair: 'Pair[int]'"), ("", "def help(self, a: Absent[M.Job]): 0")]


def module(source: str, **names: Any) -> Any:
    """Imports the source, with `dataclass`, `fairlead` and these names."""
    made = sys.modules[name] = types.ModuleType(name := f"module{len(sys.modules)}")
    vars(made).update(names, dataclass=dataclasses.dataclass, fairlead=fairlead)
    exec(source, vars(made))
    return made


def program(a: tuple[str, str], b: tuple[str, str]) -> Any:
    """Its class Store reaches the modules `a` and `b` in these ways."""
    head, body = ([one.replace("M", "a"), other.replace("M", "b")] for one, other in zip(a, b))
    lines = ["class Store:", *body, "@fairlead.write", "def echo(self, value): return value"]
    return module("\n".join(["import typing", *head, "\n ".join(lines)]), a=module(MODELS), b=module(MODELS))


@pytest.mark.parametrize("near, far", [*itertools.combinations(WAYS, 2), *itertools.product(SPELLINGS, WAYS[2:3])])
def test_the_nearest_class_gets_the_name(near: Any, far: Any) -> None:
    alone, both = program(far, ("", "")), program(near, far)
    assert Classes(alone.Store)["Job"].cls is alone.a.Job
    classes = Classes(both.Store)
    assert classes["Job"].cls is both.a.Job and "Job" not in str(classes.ties)
    with pytest.raises(TypeError, match="another class has that name too"):
        classes[both.b.Job]


@pytest.mark.parametrize("way", [WAYS[1], *WAYS[3:5], *SPELLINGS])
def test_an_import_does_not_take_the_name(way: Any) -> None:
    for name in ("Job", "Queue", "Other"):
        made = program(way, (f"{name} = M.{name}", ""))
        assert Classes(made.Store)["Job"].cls is made.a.Job


@pytest.mark.parametrize("a, b", list(itertools.product(IMPORTS + ALIASES, IMPORTS)))
def test_stored_data_never_loads_as_the_class_of_a_new_import_or_alias(a: Any, b: Any, caplog: Any) -> None:
    before = Machine((made := program(a, ("", ""))).Store)
    before.state.instance.job = made.a.Job()
    assert not Machine(program(a, b).Store).load(before.save()) and "Job is ambiguous" in caplog.text


@pytest.mark.parametrize("a, b", [(WAYS[1], WAYS[-1]), *((alias, ("", "")) for alias in ALIASES[:1])])
def test_a_class_that_level_16_could_not_store_is_refused_in_its_entries(a: Any, b: Any) -> None:
    made, listed = program(a, b), program(WAYS[0], b)
    with pytest.raises(fairlead.RefusedError, match="needs level 17"):
        Machine(made.Store, level=16).write("echo", made.a.Job())
    assert Machine(made.Store).write("echo", made.a.Job()) == made.a.Job()
    assert Machine(listed.Store, level=16).write("echo", listed.a.Job()) == listed.a.Job()


def test_an_enum_may_have_the_name_of_a_class_of_fairlead() -> None:
    made = module("import enum\nclass Status(enum.Enum): OPEN = 1\nclass Store:\n @fairlead.write\n"
                  " def add(self): return fairlead.command() and Status.OPEN")
    assert Machine(made.Store).write("add") is made.Status.OPEN
    importer = module("class Store:\n def add(self): return fairlead.command().Status", Imported=made.Status)
    assert Classes(importer.Store)["Status"].cls is made.Status


def test_a_class_that_version_0_9_0_has_guessed_is_found() -> None:
    made = program(("", "def make(self): models = M; return models.Job()"), ("", ""))
    assert Classes(made.Store)["Job"].cls is made.a.Job


@pytest.mark.parametrize("a, b", [(WAYS[1], WAYS[1]), (WAYS[5], ("Queue = M.Queue", ""))])
def test_a_tie_is_logged_at_the_open_and_neither_class_is_stored(a: Any, b: Any, open_one: Any, caplog: Any) -> None:
    made = program(a, b)
    store = open_one(made.Store).proxy
    assert caplog.text.count("several classes named Job") == 1 and f"{made.b.__name__}.Job" in caplog.text
    for job in (made.a.Job(), made.b.Job()):
        with pytest.raises(TypeError, match="another class has that name too"):
            store.echo(job)
    assert store.echo(1) == 1


def test_a_failed_open_leaves_no_member_open(open_one: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    cls = program(("", ""), ("", "")).Store
    with monkeypatch.context() as patch, pytest.raises(ZeroDivisionError):
        patch.setattr("fairlead._replica.make_proxy", lambda *_: 1 / 0)
        open_one(cls)
    assert open_one(cls, open_timeout=0).proxy.echo(1) == 1


if sys.version_info >= (3, 14):  # test_install.py runs this file with such versions.
    @pytest.mark.parametrize("way, alias", list(itertools.product(WAYS[1:5], ALIASES)))
    def test_an_alias_does_not_take_a_name_that_version_0_9_0_has_used(way: Any, alias: Any) -> None:
        classes = Classes((made := program(way, alias)).Store)
        assert classes["Job"].cls is made.a.Job and f"only {made.a.Job.__module__}.Job" in str(classes.ties)

    def test_a_neighbor_of_an_aliased_class_takes_no_name() -> None:
        made = program(IMPORTS[1], ("type Item = M.Other", "item: Item"))
        assert Classes(made.Store)["Job"].cls is made.a.Job

    def test_no_signature_evaluates_an_annotation(open_one: Any) -> None:
        made = module("""class Store:
            def __init__(self, size: Absent = 1): pass
            def __setstate__(self, state: Absent, state_version=2): pass
            @fairlead.deadline
            def due(self) -> Absent: pass
            @fairlead.timer
            def expire(self) -> seen.append(1): pass
            @fairlead.write
            def echo(self, value: Absent, *, size=1): return value
            @fairlead.read
            def get(self, key: str) -> int: pass""", seen=[])
        assert not made.seen
        store = open_one(made.Store).proxy
        assert store.echo(1) == 1 and str(inspect.signature(store.get)) == "(key: str) -> int"
        with pytest.raises(TypeError, match="missing a required argument: 'value'"):
            store.echo()
