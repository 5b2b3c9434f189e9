"""A snapshot is loaded before it is trusted, and code outside a write may not change the state."""
import collections  # noqa: F401 (for the code that run() gets)
import dataclasses
import functools
import heapq
import itertools
import pickle
import weakref

import pytest

import fairlead
from support import Machine
from test_proofs import Bag, Stack

sortedcontainers = pytest.importorskip("sortedcontainers")


@dataclasses.dataclass(unsafe_hash=True)
class Job:
    when: int = 0
    queue: object = dataclasses.field(default=None, compare=False)

    @functools.cached_property
    def label(self):
        return str(self.when)


@dataclasses.dataclass(eq=False)
class Queue:
    jobs: object = None


class Lru:
    """Each look at an item counts as a use, also in `==`."""

    def __init__(self, keys=()):
        self.keys = list(keys)

    def use_oldest(self):
        self.keys = self.keys[1:] + self.keys[:1]
        return list(self.keys)

    def __eq__(self, other):
        return self.use_oldest() == other.keys


def run(self, code):
    exec(code, globals() | {"self": self})


def scheduler(*listed, **body):
    return type("Scheduler", (), {"__fairlead_types__": [Job, Queue, *listed], "run": fairlead.write(run),
                                  "look": fairlead.read(run), "__init__": lambda self: setattr(self, "data", []),
                                  **body})


def after(cls, code):
    machine = Machine(cls)
    machine.write("run", code)
    return machine


def sorted_by(key):
    return fairlead.Stored(Stack, list, lambda jobs: Stack(sorted(jobs, key=key)))


# The save begins at a job, so the queue's container is loaded while that job has no attributes.
CYCLE = "queue = Queue(); self.data = [Job(when, queue) for when in (9, 1, 5)]; queue.jobs = {}"
SORTED = "Stack(sorted(self.data, key=lambda job: job.when))"


@pytest.mark.parametrize("listed, container, text", [
    ([], "collections.OrderedDict.fromkeys(self.data)", "would lose keys of an OrderedDict"),
    ([sorted_by(lambda job: job.when)], SORTED, "uses objects before they are complete"),
    ([sorted_by(lambda job: vars(job)["when"])], SORTED, "the load function of Stack raises KeyError"),
    ([sorted_by({None: 0}.pop)], SORTED, "the load function of Stack raises KeyError"),
    ([fairlead.Stored(Bag, list, Bag)], "Bag(self.data)", "If its items refer back"),
    ([fairlead.Stored(Stack, list, Stack)], "self.alias = Stack(self.data)", "['alias'] is made by a load function")])
def test_a_save_is_refused_if_its_load_would_damage_a_cycle(caplog, listed, container, text):
    machine = after(scheduler(*listed), CYCLE.format(container))
    assert machine.save() is None and text in caplog.text
    assert machine.fingerprint != 0


@pytest.mark.parametrize("listed, container", [
    ([], "collections.OrderedDict(enumerate(self.data))"), ([fairlead.Stored(Stack, list, Stack)], "Stack(self.data)"),
    ([], "self.alias = tuple(self.data)")])
def test_a_cycle_that_loads_rightly_is_saved_without_a_message(caplog, listed, container):
    assert after(scheduler(*listed), CYCLE.format(container)).save() and not caplog.text


def test_keys_that_pickle_loses_within_a_cycle_refuse_the_save(caplog):
    cls = scheduler(__getstate__=lambda self: pickle.dumps(self.data),
                    __setstate__=lambda self, data: setattr(self, "data", pickle.loads(data)))
    assert after(cls, CYCLE.format("dict.fromkeys(self.data)")).save() is None
    assert "would not find its own keys" in caplog.text


def test_a_load_function_that_raises_refuses_even_a_large_save(caplog):
    machine = after(scheduler(fairlead.Stored(Stack, list, int)), "self.data = Stack([bytes(1 << 20)])")
    assert machine.save() is None and "the load function of Stack raises TypeError" in caplog.text


def test_a_constructor_that_allows_only_one_instance_does_not_refuse_the_save(caplog):
    instances = weakref.WeakSet()

    def construct(self):
        if instances:
            raise OSError("the port is in use")
        instances.add(self)
        self.data = []

    def restore(self, data):
        self.data = data

    machine = after(scheduler(__init__=construct, __getstate__=lambda self: self.data, __setstate__=restore),
                    "self.data.append(1)")
    assert machine.load(machine.save()) and "cannot check its snapshots" in caplog.text


def test_a_constructor_that_opens_a_file_does_not_run_beside_the_instance(caplog, tmp_path):
    def construct(self):
        self.file = open(tmp_path / "scratch", "w+")

    def dump(self):
        self.file.seek(0)
        return self.file.read()

    machine = after(scheduler(__init__=construct, __getstate__=dump, __setstate__=lambda self, _: None),
                    "self.file.write('kept')")
    assert machine.save() and dump(machine.state.instance) == "kept"
    assert "cannot check its snapshots, because the attribute file" in caplog.text


def test_a_lossy_load_function_is_named_once_and_the_snapshot_is_kept(caplog):
    machine = after(scheduler(fairlead.Stored(Stack, list, lambda items: Stack(items[1:]))), "self.data = Stack('ab')")
    assert machine.save() and machine.save()
    assert [(record.levelname, record.message.partition(".")[0]) for record in caplog.records] == [
        ("ERROR", "after a load, the attribute data would differ")]


@pytest.mark.parametrize("is_lossless", [False, True])
def test_a_class_that_loads_as_other_objects_warns_unless_it_is_declared_lossless(caplog, is_lossless):
    cls = scheduler(fairlead.Stored(sortedcontainers.SortedDict, dict, sortedcontainers.SortedDict,
                                    is_lossless=is_lossless))
    write = "self.data = sortedcontainers.SortedDict(b=1, a=2)"
    assert after(cls, write).save()
    assert ("a load makes other objects in the attribute data" in caplog.text) == (not is_lossless)
    fairlead.in_memory(cls).run(write)  # The warning fails no unit test.


@pytest.mark.parametrize("save, load, abstains", [
    (lambda stack: pickle.dumps(list(stack)), lambda data: Stack(pickle.loads(data)), True), (list, Stack, False)])
def test_a_member_abstains_if_a_save_function_returns_bytes(save, load, abstains):
    machine = after(scheduler(fairlead.Stored(Stack, save, load)), "self.data = Stack('ab')")
    assert machine.save() and machine.abstains == abstains


def test_a_member_abstains_once_equal_objects_have_had_different_checksums():
    machine = after(scheduler(fairlead.Stored(Bag, list, lambda items: Bag(items[::-1]))), "self.data = Bag([0, 8])")
    assert machine.save() and machine.abstains


def test_a_save_does_not_compare_attributes():
    machine = after(scheduler(Lru, __init__=lambda self: setattr(self, "data", Lru())), "self.data.keys = [1, 2]")
    assert machine.save() and machine.state.instance.data.keys == [1, 2]


def test_a_large_attribute_is_encoded_only_once_in_a_save():
    calls = itertools.count()
    cls = scheduler(fairlead.Stored(Stack, lambda stack: next(calls) * 0, lambda _: Stack()))
    machine = after(cls, "self.data = [Stack() for _ in range(30_000)]")
    assert machine.state.save(3) and next(calls) < 33_000


@pytest.mark.parametrize("step", [Machine.save, lambda machine: machine.read("look", "")])
def test_a_save_function_that_changes_the_state_is_named(caplog, step):
    step(after(scheduler(fairlead.Stored(Lru, Lru.use_oldest, Lru)), "self.data = Lru('abc')"))
    assert "a save function or __getstate__() has changed the state" in caplog.text and "is a read" not in caplog.text


PICKLED = {"__getstate__": lambda self: pickle.dumps(self.data),
           "__setstate__": lambda self, data: setattr(self, "data", pickle.loads(data))}


@pytest.mark.parametrize("body", [{}, PICKLED])
@pytest.mark.parametrize("code, is_change", [
    ("self.data['a'] = self.data.pop('a')", True), ("self.data['a'].when += 1", True),
    ("self.data['a'].seen = 1", True), ("self.data['a'].label", False)])
def test_a_read_may_only_fill_a_cached_property(caplog, body, code, is_change):
    machine = after(scheduler(**body), "self.data = {}; self.data.update(a=Job(1, self.data), b=None)")
    machine.read("look", code)
    assert ("look() is a read, and has changed the state" in caplog.text) == is_change


def test_a_read_may_fill_a_cache_that_getstate_leaves_out(caplog):
    after(scheduler(**PICKLED), "").read("look", "self.cache = 1")
    assert not caplog.text


def test_a_member_checks_ever_fewer_reads_and_a_unit_test_checks_all(caplog):
    machine, proxy = after(scheduler(), ""), fairlead.in_memory(scheduler())
    for _ in range(30):
        machine.read("look", "")
        proxy.look("")
    machine.read("look", "self.data.append(1)")
    assert not caplog.text
    machine.read("look", "self.data.append(1)")
    assert "is a read" in caplog.text
    with pytest.raises(AssertionError, match="is a read"):
        proxy.look("self.data.append(1)")


def test_a_member_does_not_check_the_reads_of_a_large_state(caplog):
    after(scheduler(), "self.data = list(range(100_000))").read("look", "self.data.pop()")
    assert not caplog.text


def test_a_deadline_that_changes_the_state_is_named(caplog):
    def next_end(self):
        while self.data and self.data[0] < 0:
            heapq.heappop(self.data)

    cls = scheduler(next_end=fairlead.deadline(next_end), expire=fairlead.timer(lambda self: None))
    after(cls, "self.data.append(-1)").next_timer()
    assert "next_end() is a deadline, and has changed the state" in caplog.text
    with pytest.raises(AssertionError, match="next_end"):
        fairlead.in_memory(cls).run("self.data.append(-1)")
