"""One member in this process: results, exceptions, snapshots, time-outs, and wrong uses."""
import asyncio
import collections
import dataclasses
import enum
import gc
import inspect
import json
import logging
import os
import random
import re
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest

import fairlead
import values
from fairlead import _codec, _initial_values, _machine, _outcomes, _waiting
from support import PATIENCE, program, take_snapshot, wait_for

PORT = 24210
ADMIN = "127.0.0.1:24211"
ACTIONS = {}  # Code that the tests run within a method.


class Store:
    def __init__(self):
        self.data = {}
        self.count = 0

    @fairlead.write
    def __setitem__(self, key, value):
        self.data[key] = value

    @fairlead.read
    def __getitem__(self, key):
        return self.data[key]

    @fairlead.write
    def add(self, amount=1):
        """Returns the new count."""
        self.count += amount
        return self.count

    @fairlead.write
    def run(self, action):
        return ACTIONS[action](self)

    @fairlead.read
    def look(self, action):
        return ACTIONS[action](self)


def action(function):
    ACTIONS[name := str(len(ACTIONS))] = function
    return name


def raising(error):
    def fail(store):
        store.add()
        raise error
    return action(fail)


class Overdrawn(ValueError):
    def __init__(self, account, *, missing):
        super().__init__(f"{account} lacks {missing}")
        self.missing = missing


class Color(enum.StrEnum):
    RED = "red"


@dataclasses.dataclass(frozen=True)
class Frozen(Exception):
    size: int


class WithEnum(Exception):
    def __init__(self):
        self.color = Color.RED

    def __str__(self):
        return self.color


class Needy(OSError):
    def __init__(self, number):
        self.number = number

    def __str__(self):
        return f"{self.number.stop} too many"


def test_threads_and_tasks_each_get_their_own_result(open_one):
    store = open_one(Store).proxy

    async def add_many():
        return await asyncio.gather(*(store.add.aio(amount=1) for _ in range(500)))

    with ThreadPoolExecutor(16) as pool:
        loops = [pool.submit(asyncio.run, add_many()) for _ in range(2)]
        results = list(pool.map(store.add, [1] * 500))
    assert all(loop.result() == sorted(loop.result()) for loop in loops)
    assert sorted(results + loops[0].result() + loops[1].result()) == list(range(1, 1501))


def test_python_is_entered_once_for_each_pack(open_one, monkeypatch):
    sizes, apply = [], _machine.Machine.apply
    monkeypatch.setattr(_machine.Machine, "apply", lambda *args: sizes.append(len(args[1])) or apply(*args))
    store = open_one(Store, bootstrap_delay=0.5).proxy  # The calls wait together until the cluster has started.

    async def add_many():
        await asyncio.gather(*(store.add.aio() for _ in range(200)))

    asyncio.run(add_many())
    assert sum(sizes) == 1 + 200 and len(sizes) < 100  # The first command has the initial values.


@pytest.mark.parametrize("error", [
    KeyError((1, "a")), Overdrawn("alice", missing=3), FileNotFoundError(2, "No such file", "name"),
    json.JSONDecodeError("bad", "text", 1), UnicodeDecodeError("utf-8", b"\xff", 0, 1, "bad"), Frozen(1)])
def test_an_exception_is_the_result_and_the_changes_before_it_stay(open_one, error):
    store = open_one(Store).proxy
    expected = (type(error), error.args, str(error), vars(error).copy())
    with pytest.raises(type(error)) as raised:
        store.run(raising(error))
    assert "in fail" in vars(raised.value).pop("__notes__")[0]
    assert (type(raised.value), raised.value.args, str(raised.value), vars(raised.value)) == expected
    assert raised.value is not error and store.add() == 2


def test_an_exception_of_another_process_keeps_its_bases_and_attributes():
    data = _outcomes.of_exception(Overdrawn("bob", missing=1), _codec.BUILT_IN, 1)
    _outcomes._raised.clear()
    with pytest.raises(Overdrawn):
        _outcomes.deliver(data, _codec.BUILT_IN)
    with pytest.raises(ValueError, match="bob lacks 1") as raised:
        _outcomes.deliver(data.replace(b"Overdrawn", b"Overdrown"), _codec.BUILT_IN)
    assert (type(raised.value).__name__, raised.value.missing) == ("Overdrown", 1)
    with pytest.raises(Overdrawn):  # As version 0.8.0 has stored it.
        _outcomes.deliver(b"E" + _codec.encode(_codec.decode(data[1:])[:6], ""), _codec.BUILT_IN)


def test_an_exception_keeps_its_slots_its_objects_and_its_group(open_one):
    slotted = type("Slotted", (LookupError,), {"__slots__": ("place",)})()
    slotted.place = range(3)
    group = ExceptionGroup("four", [WithEnum(), slotted, ImportError("no", name="yaml"), Needy(range(1))])
    with pytest.raises(ExceptionGroup, match="four") as raised:
        open_one(Store).proxy.run(raising(group))
    with_enum, with_slot, built_in, needy = raised.value.exceptions
    assert (type(with_enum), type(with_slot), type(built_in)) == (WithEnum, type(slotted), ImportError)
    assert with_enum.color is Color.RED and (with_slot.place, built_in.name) == ("range(0, 3)", "yaml")
    assert isinstance(needy, Needy) and (needy.number, str(needy)) == ("range(0, 1)", "1 too many")


@pytest.mark.parametrize("error, kind", [
    (SystemExit(3), fairlead.MethodError), (fairlead.RefusedError("inner"), fairlead.MethodError),
    (ValueError(object()), ValueError), (StopIteration(1), fairlead.MethodError)])
def test_an_exception_that_would_mislead_or_cannot_be_copied_keeps_its_text(open_one, error, kind):
    with pytest.raises(kind) as raised:
        open_one(Store).proxy.run(raising(error))
    assert str(error) in str(raised.value)


def test_an_exception_that_cannot_be_rebuilt_is_a_method_error_with_its_usable_bases():
    class Final(KeyError):
        def __init_subclass__(cls):
            raise TypeError("it allows no subclass")

        def __str__(self):
            return f"{self.args[0].stop} too many"

    with pytest.raises(KeyError, match="Final: 3 too many") as raised:
        _outcomes.deliver(_outcomes.of_exception(Final(range(3)), _codec.BUILT_IN, 2), _codec.BUILT_IN)
    assert isinstance(raised.value, fairlead.MethodError) and raised.value.args == ("range(0, 3)",)


def test_random_values_survive_a_call_a_snapshot_and_a_restart(open_one):
    drawn = [values.draw_value(random.Random(seed), 3, [], has_cycles=False) for seed in range(300)]

    def check(results):
        assert [values.describe(one, {}) for one in results] == [values.describe(one, {}) for one in drawn]
        assert results == drawn

    async def call_all(call, *columns):
        return await asyncio.gather(*map(call.aio, *columns))

    with open_one(values.Shelf, admin=ADMIN) as shelf:
        saved = asyncio.run(call_all(shelf.put, range(200), drawn))
        take_snapshot(ADMIN)
        check(saved + asyncio.run(call_all(shelf.put, range(200, 300), drawn[200:])))
    with open_one(values.Shelf) as shelf:
        check(asyncio.run(call_all(shelf.get, range(300))))


def test_a_proxy_has_properties_and_iterates_and_its_class_takes_arguments(open_one):
    class Queue:
        __fairlead_local__ = ["log"]

        def __init__(self, log, *, limit):
            self.log, self.jobs, self._limit = log, collections.defaultdict(list), limit

        @property
        def limit(self):
            self.log.append("read")
            return self._limit

        @limit.setter
        @fairlead.write
        def limit(self, limit):
            self._limit = limit
            self.jobs[limit].append("set")

        def __iter__(self):
            yield from self.jobs

        @fairlead.read
        def items(self, key):
            return self.jobs[key] or self.jobs.items()

    with pytest.raises(TypeError, match=r"Queue\(\): missing a required argument: 'log'. Pass its arguments"):
        open_one(Queue)
    for expected in (1, 5):
        with open_one(Queue, admin=ADMIN, args=[log := []], kwargs={"limit": 1}) as queue:
            assert (queue.limit, log) == (expected, ["read"])
            queue.limit = 5
            assert queue.items("absent")[0][0] == 5 and list(queue) == [5] and 5 in queue
            take_snapshot(ADMIN)


def test_a_replay_begins_with_the_values_with_which_the_log_began(open_one, caplog):
    class Priced(Store):
        def __init__(self, price, **added):
            vars(self).update(added, price=price, count=0)

    buy = action(lambda self: self.add(self.price))
    with open_one(Priced, args=[9]) as store:
        store.run(buy)
    for added in ({"tax": 1}, {"tax": 2}):
        assert ("keeps the state's values" in caplog.text) == (added["tax"] == 2)
        with open_one(Priced, args=[20], kwargs=added) as store:
            assert store.look(action(vars)) == {"price": 9, "count": 9, "tax": 1}


def test_a_member_that_does_not_stop_reports_a_replay_that_raises(open_one, caplog):
    with open_one(Store) as store:
        store.run(name := action(lambda self: None))
        store.add()
    ACTIONS[name] = lambda self: 1 / 0
    with open_one(Store, stops_if_results_differ=False) as store:
        assert store.add() == 2
        wait_for(lambda: "ZeroDivisionError" in caplog.text)


def open_with_added_attribute(open_one):
    """The replay precedes the logging of the attribute's value, so the member records its first state."""
    class Grown(Store):
        def __init__(self):
            super().__init__()
            self.added = 0

    return open_one(Grown, application="Store")


def test_a_first_state_that_cannot_be_loaded_is_named_and_kept(open_one, tmp_path, caplog):
    path = tmp_path / "data" / "python-first-state"
    with open_one(Store) as store:
        store.add()
    with open_with_added_attribute(open_one) as store:
        store.add()
    assert not caplog.text
    path.write_bytes(damaged := path.read_bytes()[:-1])
    with open_with_added_attribute(open_one) as store:
        assert store.add() == 3
    assert f"cannot load {path}: " in caplog.text and path.read_bytes() == damaged
    path.unlink()
    caplog.clear()
    with open_with_added_attribute(open_one) as store:
        assert store.add() == 4
    assert not caplog.text and path.read_bytes()[:-1] == damaged


@pytest.mark.parametrize("suffix, verb", [("", "load"), (".new", "write")])
def test_a_first_state_that_the_disk_refuses_is_reported(open_one, tmp_path, caplog, suffix, verb):
    path = tmp_path / "data" / "python-first-state"
    with open_one(Store) as store:
        store.add()
    path.with_suffix(suffix).mkdir()
    with open_with_added_attribute(open_one) as store:
        assert store.add() == 2
    assert f"cannot {verb} {path}: " in caplog.text and "Is a directory" in caplog.text


def test_a_write_does_not_wait_for_the_first_state_on_a_hung_disk(open_one, tmp_path, monkeypatch):
    with open_one(Store) as store:
        store.add()
    thawed = threading.Event()
    monkeypatch.setattr(os, "fsync", lambda file: thawed.wait())
    with open_with_added_attribute(open_one) as store:
        try:
            assert store.add() == 2
        finally:
            thawed.set()
        wait_for((tmp_path / "data" / "python-first-state").exists)


def test_a_member_that_has_waited_for_its_predecessor_replays_from_the_first_state(open_one, caplog):
    class Priced(Store):
        def __init__(self, price):
            self.price, self.count = price, 0

    with ThreadPoolExecutor(1) as pool:
        with open_one(Priced, args=[9]) as store:
            successor = pool.submit(open_one, Priced, args=[20], open_timeout=PATIENCE)
            wait_for(lambda: "for a predecessor" in caplog.text)
            store.run(action(lambda self: self.add(self.price)))
        assert successor.result().proxy.look(action(vars)) == {"price": 9, "count": 9}
    assert caplog.text.count("keeps the state's values") == 1


def test_the_first_state_is_not_read_while_a_predecessor_may_still_write_it(open_one, monkeypatch):
    reads = []
    with open_one(Store):
        monkeypatch.setattr(_initial_values, "FirstState", lambda *arguments: reads.append(arguments))
        with pytest.raises(fairlead.OpenError, match="in use by another process"):
            open_one(Store, open_timeout=0)
    assert not reads


def test_a_wrong_argument_is_refused_before_it_is_sent(open_one):
    store = open_one(Store).proxy
    with pytest.raises(TypeError, match=r"add\(\): kwargs\['amount'\] has the type range"):
        store.add(amount=range(3))
    with pytest.raises(TypeError, match=r"add\(\): too many positional arguments"):
        store.add(1, 2)
    with pytest.raises(fairlead.RefusedError, match="64 MiB") as raised:
        store["large"] = bytes(64 << 20)
    assert raised.value.code == "FL_ETOOBIG" and store.add() == 1
    with pytest.raises(TypeError, match="unsupported operand"):  # The method's own.
        store.add("text")
    assert store.add() == 2


def test_a_result_that_cannot_be_copied_is_no_refusal(open_one):
    store = open_one(Store).proxy
    with pytest.raises(fairlead.NoResultError, match=r"run\(\) has run, but its result has the type dict_keys"):
        store.run(action(lambda self: self.add() and self.data.keys()))
    assert store.add() == 2


def test_the_caller_shares_nothing_with_the_state(open_one):
    store, value = open_one(Store).proxy, [1]
    store["a"] = value
    value.append(2)
    store["a"].append(3)
    assert store["a"] == [1]
    for misuse in (lambda: store.data, lambda: setattr(store, "count", 1)):
        with pytest.raises(AttributeError, match="@fairlead.write"):
            misuse()


def test_a_read_without_memory_fails_alone(open_one):
    store = open_one(Store).proxy
    with pytest.raises(MemoryError):
        store.look(action(lambda self: bytearray(1 << 60)))
    assert store.add() == 1


def test_a_snapshot_keeps_types_order_shared_lists_and_deleted_attributes(open_one):
    def change(self):
        self.data.update({"z": (1, {2}), 5: [], (1, 2): b"x", "a": None})
        self.alias = self.data[5]
        del self.count

    with open_one(Store, admin=ADMIN) as store:
        store.run(action(change))
        take_snapshot(ADMIN)
    ACTIONS.clear()  # A replay of the log would fail now.
    with open_one(Store) as store:
        store.run(action(lambda self: self.alias.append(1)))
        assert repr(store.look(action(vars))) == repr({"alias": [1], "data": {"z": (1, {2}), 5: [1], (1, 2): b"x",
                                                                              "a": None}})


def test_a_state_that_cannot_be_saved_loses_nothing_and_can_be_saved_later(open_one, caplog):
    class Listing(Store):
        __fairlead_types__ = [fairlead.Stored(range, lambda steps: steps.stop, range)]

    class Converting(Listing):
        def __getstate__(self):
            return {key: list(steps) for key, steps in self.data.items()}

        def __setstate__(self, state, state_version=1):
            state = state["data"] if state_version == 0 else state
            self.data = {key: range(len(items)) for key, items in state.items()}

    with open_one(Store, log_size_max=256 << 10) as store:
        store.run(action(lambda self: self.data.update(jobs=range(2))))
        wait_for(lambda: store.add() and "the state['data']['jobs'] has the type range" in caplog.text)
    for cls in (Listing, Converting, Converting):
        with open_one(cls, application="Store", admin=ADMIN) as store:
            assert store["jobs"] == range(2)
            take_snapshot(ADMIN)


def test_a_renamed_attribute_is_refused_until_the_class_names_it(open_one, caplog):
    class Renamed:
        def __init__(self):
            self.data, self.total = {}, 0

        look = Store.look  # Without add(), a replay of the log cannot take the place of the snapshot.

    with open_one(Store, admin=ADMIN) as store:
        store.add(5)
        take_snapshot(ADMIN)
    with open_one(Renamed, application="Store") as store:
        wait_for(lambda: "`__fairlead_renamed__ = {'count': 'NEW'}`" in caplog.text)
        with pytest.raises(fairlead.RefusedError):
            store.look.with_timeout(0.1)(action(vars))
    Renamed.__fairlead_renamed__ = {"count": "total"}
    for _ in range(2):
        with open_one(Renamed, application="Store", admin=ADMIN) as store:
            assert store.look(action(vars)) == {"data": {}, "total": 5}
            take_snapshot(ADMIN)


def test_a_changed_class_attribute_keeps_the_log_also_for_the_next_replica(open_one, caplog):
    class Careless(Store):
        data = {}

        def __init__(self):
            self.count = 0

    with open_one(Careless, application="Store") as store:
        store["a"] = 1
    caplog.clear()
    with open_one(Careless, application="Store") as store:  # Its writes leave the dict as it has found it.
        store["a"] = 1
        wait_for(lambda: "class attribute Careless.data has changed" in caplog.text)
    with open_one(Store) as store:
        assert store["a"] == 1


def test_a_write_has_replicated_clocks_and_random_numbers(open_one):
    def note(self):
        now = fairlead.command()
        self.data[len(self.data)] = (now.monotonic, now.time, now.index, now.random.random(), now.random.random())

    with open_one(Store) as store:
        store.run(name := action(note))
        store.run(name)
        first, second = store[0], store[1]
        monotonic, date, index = store.look(action(lambda self: (
            fairlead.command().monotonic, fairlead.command().time, fairlead.command().index)))
    assert monotonic >= second[0] and abs(date - time.time()) < PATIENCE and index >= second[2]
    with pytest.raises(RuntimeError, match="only within a method that is marked with @fairlead.write"):
        fairlead.command()
    assert first[0] < second[0] and abs(first[1] - time.time()) < PATIENCE and first[2] < second[2]
    assert len({*first[3:], *second[3:]}) == 4
    with open_one(Store) as store:
        assert (store[0], store[1]) == (first, second)


def test_a_plain_instance_works_without_a_cluster():
    store = Store()
    with fairlead.Command(monotonic=5.0):
        assert store.run(action(lambda self: (self.add(2), fairlead.command().monotonic))) == (2, 5.0)
    assert Store.add(store) == 3


def test_a_proxy_shows_the_signature_and_the_text_of_a_method(open_one):
    add = open_one(Store).proxy.add
    assert (str(inspect.signature(add)), add.__doc__) == ("(amount=1)", "Returns the new count.")


def test_without_a_majority_calls_are_refused_at_their_time_out(open_one, monkeypatch):
    monkeypatch.setattr(_waiting, "GRACE", PATIENCE)  # On a busy machine, the replica may answer late.
    store = open_one(Store, f"n1=127.0.0.1:{PORT},n2=127.0.0.1:24212", timeout=0.1).proxy
    for call in (store.add, lambda: store["a"], lambda: asyncio.run(store.add.aio())):
        with pytest.raises(fairlead.RefusedError, match="did not reach a majority"):
            call()


def test_callers_leave_a_blocked_method_at_their_time_out(open_one):
    store, release = open_one(Store).proxy, threading.Event()
    store.add()
    try:
        with pytest.raises(fairlead.UnknownOutcomeError):
            store.run.with_timeout(0.2)(action(lambda self: release.wait(PATIENCE)))
        with pytest.raises(fairlead.UnknownOutcomeError):
            asyncio.run(store.add.with_timeout(0.05).aio())
        with pytest.raises(fairlead.RefusedError):
            store.__getitem__.with_timeout(0.05)("a")
        with pytest.raises(TimeoutError):  # The task is canceled, and its loop is gone when the result comes.
            asyncio.run(asyncio.wait_for(store.add.aio(), 0.05))
    finally:
        release.set()
    assert store.add() in (2, 3, 4)


def test_a_method_that_calls_its_own_replica_does_not_hang(open_one):
    replica = open_one(Store)
    with pytest.raises(fairlead.MethodError, match="would never return"):
        replica.proxy.run(action(lambda self: replica.proxy.add()))
    replica.proxy.run(action(lambda self: replica.close()))
    replica.close()
    with pytest.raises(fairlead.RefusedError, match="has stopped"):
        replica.proxy.add()


def test_closing_ends_open_calls_and_frees_threads_and_descriptors(open_one):
    def usage():
        gc.collect()
        return len(os.listdir("/proc/self/fd")), len(os.listdir("/proc/self/task"))

    async def use():
        replica = open_one(Store, f"n1=127.0.0.1:{PORT},n2=127.0.0.1:24212", timeout=None)
        async with replica as store:
            call = asyncio.create_task(store.add.aio())
            await asyncio.sleep(0)
        with pytest.raises(fairlead.RefusedError, match="has stopped"):
            await call
        with open_one(Store, f"n1=127.0.0.1:{PORT},n2=127.0.0.1:24212") as store:  # Its loop never gets the outcome.
            await asyncio.to_thread(abandon, store)

    def abandon(store):
        with pytest.raises(TimeoutError):
            asyncio.run(asyncio.wait_for(store.add.aio(), 0.01))

    asyncio.run(use())  # libuv keeps threads and descriptors for the process.
    before = usage()
    for _ in range(3):
        asyncio.run(use())
    wait_for(lambda: all(now <= then for now, then in zip(usage(), before)))


def test_log_lines_and_metrics_name_the_member(open_one, caplog):
    caplog.set_level(logging.INFO, "fairlead")
    replica = open_one(Store)
    replica.proxy.add()
    assert "fairlead_" in replica.metrics()
    replica.close()
    assert any((record.name, record.member, record.levelname) == ("fairlead", "n1", "INFO") and
               record.getMessage().startswith("n1: became leader") for record in caplog.records)


def test_opening_names_what_is_wrong(open_one):
    @dataclasses.dataclass(slots=True)
    class Slots:
        count: int = 0
        add = Store.add

    class Mapping(dict):
        add = Store.add

    class Counter(Store):
        def __init__(self):
            self.counts = range(3)

    for cls, options, kind, text in [
            (Store(), {}, TypeError, "takes a class"), (object, {}, TypeError, "has no method with"),
            (Slots, {}, TypeError, "outside of its __dict__"), (Mapping, {}, TypeError, "outside of its __dict__"),
            (Counter, {}, TypeError, r"\['counts'\] has the type range.*__fairlead_local__"),
            (Store, {"admin": 7801}, TypeError, "`admin` must be a str"),
            (Store, {"members": {"n1": ("127.0.0.1", 7000)}}, TypeError, "`members` must be"),
            (Store, {"timeout": 0}, ValueError, "more than 0 seconds"), (Store, {"version": 0}, ValueError, "version"),
            (Store, {"members": {"n1": "192.0.2.1:7000"}}, fairlead.OpenError, "insecure"),
            (Store, {"members": {"n2": "127.0.0.1:7000"}}, fairlead.OpenError, "n1"),
            (Store, {"tls": ("no.crt", "no.key", "no-ca.crt")}, fairlead.OpenError, "no.*crt")]:
        with pytest.raises(kind, match=text):
            open_one(cls, **options)
    with open_one(Store) as store:
        store.add()
        with pytest.raises(fairlead.OpenError) as raised:
            open_one(Store, open_timeout=0)
        assert raised.value.code == "FL_ELOCKED" and "fairlead.connect()" in str(raised.value)
    with pytest.raises(fairlead.OpenError, match="(?s)Other.*old name as the option `application`"):
        open_one(Store, application="Other")


def test_a_certificate_for_another_cluster_is_reported_with_the_id_that_it_needs(open_one, tmp_path, caplog):
    def open_with_tls(*words):
        keys = tmp_path / f"keys{len(words)}"
        program("tls", "init", "n1", "--dir", keys, *words)
        open_one(Store, tls=fairlead.TLS(keys / "n1.crt", keys / "n1.key", keys / "ca.crt")).close()
        return re.findall(r"tls init --cluster-id (\w+)", caplog.text)

    with open_one(Store) as store:
        store.add()
    ids = open_with_tls()
    assert len(ids) == 1 and open_with_tls("--cluster-id", ids[0]) == ids


def test_a_method_that_would_run_later_cannot_be_marked():
    async def coroutine(self):
        pass

    def generator(self):
        yield

    for function in (coroutine, generator, staticmethod(len)):
        with pytest.raises(TypeError, match="mark an ordinary method"):
            fairlead.write(function)


def test_an_option_selects_libuv(open_one: Callable[..., fairlead.Replica[Store]]) -> None:
    def count_rings() -> int:
        with open("/proc/self/maps") as maps:
            return maps.read().count("[io_uring]")

    before = count_rings()
    with open_one(Store, never_uses_io_uring=True) as store:
        store.add()
        assert count_rings() <= before
