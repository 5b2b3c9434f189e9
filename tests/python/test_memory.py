"""in_memory() behaves like a member, and raises where a member would log a fault."""
import asyncio
import collections
import decimal
import enum
import itertools
import logging
import math
import pickle
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime
from unittest import mock

import pytest

import fairlead
from support import PATIENCE, wait_for

SEEN = []


class Shop:
    PRICE = 10

    def __init__(self, orders=()):
        self.orders, self.alarms, self.rung = dict(orders), [], []

    @fairlead.write(since=2)
    def place(self, items):
        self.orders[fairlead.command().uuid4()] = items
        return self.PRICE // len(items)

    @fairlead.read
    def placed(self, count=0):
        if len(self.orders) < count:
            raise fairlead.NotYet
        return self.orders.values()

    @fairlead.write
    def alarm(self, seconds):
        self.alarms = sorted([*self.alarms, fairlead.command().monotonic + seconds])

    @fairlead.read
    def rings(self):
        if not self.rung:
            raise fairlead.NotYet
        return self.rung

    @fairlead.deadline
    def due(self):
        return min(self.alarms, default=None)

    @fairlead.timer
    def ring(self):
        del self.alarms[0]
        self.rung.append(f"{fairlead.command().now():%Y %M:%S}")


def shop_with(**body):
    return fairlead.in_memory(type("Variant", (Shop,), body))


def test_calls_are_encoded_and_have_all_forms():
    shop, items = fairlead.in_memory(Shop, kwargs={"orders": {0: ["first"]}}), ["tea"]
    assert shop.place(items) == asyncio.run(shop.place.aio(items)) == 10
    items.clear()
    with pytest.raises(ZeroDivisionError):
        shop.place(items)
    with pytest.raises(TypeError, match="range"):
        shop.place(range(3))
    shop.placed()[0].clear()
    assert shop.placed.local() == ([["first"], ["tea"], ["tea"], []], 0) and not hasattr(shop, "orders")


def test_a_marked_setter_is_a_write():
    shop = shop_with(last=property(lambda self: self.rung[-1], fairlead.setter(lambda self, it: self.rung.append(it))))
    shop.last = 5
    assert shop.last == 5


def test_two_commands_of_a_plain_instance_get_different_uuids():
    shop = Shop()
    for _ in range(2):
        with fairlead.Command():
            shop.place(["tea"])
    assert len(shop.orders) == 2
    assert fairlead.Command().random.random() == fairlead.Command(seed=0).random.random()


def test_each_timer_runs_at_its_deadline():
    shop = fairlead.in_memory(Shop, now=datetime(2030, 1, 1, tzinfo=UTC))
    for seconds in (0, 5, 70, 200):
        shop.alarm(seconds)
    assert shop.rings() == ["2030 00:00"]
    fairlead.advance(shop, 199.999)
    assert shop.rings() == ["2030 00:00", "2030 00:05", "2030 01:10"]
    fairlead.advance(shop, 0.001)
    for count in range(5, 25):
        shop.alarm(count / 7)
        fairlead.advance(shop, count / 7)
        assert len(shop.rings()) == count
    for seconds in (-1, math.nan, math.inf):
        with pytest.raises(ValueError, match="`seconds`"):
            fairlead.advance(shop, seconds)
    with pytest.raises(TypeError, match="in_memory"):
        fairlead.advance(Shop(), 1)


def test_a_read_waits_for_a_write_or_a_timer_until_its_time_out():
    async def wait():
        canceled, rings = asyncio.create_task(shop.rings.aio()), asyncio.create_task(shop.rings.aio())
        with pytest.raises(fairlead.WaitTimeoutError):
            await shop.rings.with_timeout(0.01).aio()
        canceled.cancel()
        await shop.alarm.aio(1)
        fairlead.advance(shop, 1)
        assert len(await rings) == 1

    shop = fairlead.in_memory(Shop, timeout=PATIENCE)
    asyncio.run(wait())
    with pytest.raises(fairlead.WaitTimeoutError):
        shop.placed.with_timeout(0.01)(1)
    assert shop.placed.with_timeout(None)() == [] and not shop.__fairlead_connection__._waiting
    with ThreadPoolExecutor() as pool:
        placed = pool.submit(shop.placed, 2)
        wait_for(lambda: shop.__fairlead_connection__._waiting)
        for item in "abc":
            shop.place(item)
        assert placed.result() == ["a", "b"]


@pytest.mark.parametrize("mark, function, text", [
    (fairlead.write, lambda self: time.time(), "calls time"),
    (fairlead.write, lambda self: SEEN.append(1), "the global `SEEN`"),
    (fairlead.write, lambda self: self.rung.append(id(self)), "differ in rung"),
    (fairlead.write, lambda self: self.rung.append(range(3)), "cannot take a snapshot"),
    (fairlead.write, lambda self: setattr(type(self), "PRICE", 1), "Variant.PRICE has changed"),
    (fairlead.write, lambda self: self.alarm(math.nan), "invalid deadline"),
    (fairlead.write, lambda self: self.alarm(0) or self.alarm(0), "deadline in the past"),
    (fairlead.write, lambda self: self.alarm(0) or delattr(self, "rung"), "no attribute 'rung'"),
    (fairlead.read, lambda self: self.rung.append(1), "is a read, and has changed")])
def test_a_fault_raises_even_if_logging_is_disabled(request, mark, function, text):
    logging.disable()
    request.addfinalizer(lambda: logging.disable(logging.NOTSET))
    shop = shop_with(run=mark(function))
    with pytest.raises(AssertionError, match=text):
        shop.run()


def test_faults_are_found_that_occur_only_with_or_only_without_a_snapshot():
    shop = shop_with(__getstate__=lambda self: [self.orders], __setstate__=lambda self, state: self.orders.clear())
    with pytest.raises(AssertionError, match="would differ"):
        shop.place("a")
    shop = shop_with(reset=fairlead.write(lambda self: setattr(self, "orders", collections.defaultdict(list))),
                     look=fairlead.read(lambda self: self.orders["a"]))
    shop.reset()
    with pytest.raises(AssertionError, match="is a read"):
        shop.look()


def test_the_callers_decimal_context_does_not_reach_a_method():
    with decimal.localcontext(rounding=decimal.ROUND_HALF_UP):
        assert shop_with(run=fairlead.write(lambda self: str(round(decimal.Decimal("0.125"), 2)))).run() == "0.12"


def test_a_test_may_patch_the_class_and_the_proxys_methods(monkeypatch):
    shop = fairlead.in_memory(Shop)
    monkeypatch.setattr(Shop, "PRICE", 12)
    with mock.patch.object(shop, "place", return_value=1):
        assert shop.place("a") == 1
    assert shop.place("a") == 12
    monkeypatch.setattr(shop, "place", lambda items: 2)
    assert shop.place("a") == 2
    monkeypatch.undo()
    assert shop.place("a") == 10 and isinstance(shop.place, fairlead.Call)
    with pytest.raises(AttributeError, match="cannot set"):
        shop.placed = []


def test_all_forms_of_a_call_reach_its_replacement(monkeypatch):
    shop = fairlead.in_memory(Shop)
    for fake in (lambda count: 7, mock.AsyncMock(return_value=7), mock.Mock(return_value=7)):
        monkeypatch.setattr(shop, "placed", fake)
        assert asyncio.run(shop.placed.with_timeout(1).aio(3)) == asyncio.run(shop.placed.local.aio(3)).value == 7
    assert shop.placed.local(count=4) == (7, 0)
    shop.placed.assert_called_with(count=4)
    shop.placed.side_effect = fairlead.RefusedError
    with pytest.raises(fairlead.RefusedError):
        asyncio.run(shop.placed.aio())


def test_calls_are_refused_that_a_member_refuses():
    shop = shop_with(run=fairlead.write(lambda self, name: getattr(shop, name)("a")))
    for name in ("place", "placed"):
        with pytest.raises(fairlead.MethodError, match="through `self`"):
            shop.run(name)
    with pytest.raises(fairlead.RefusedError, match="64 MiB"):
        shop.place(bytes(64 << 20))
    assert shop.placed() == []


def test_a_readiness_probe_finds_the_proxy_ready():
    assert fairlead.status(fairlead.in_memory(Shop)).is_ready


def test_an_instance_and_a_tie_of_classes_are_reported_at_the_open():
    with pytest.raises(TypeError, match="takes a class"):
        fairlead.in_memory(Shop())
    with pytest.raises(AssertionError, match="several classes named Kind"):
        shop_with(__annotations__={name: enum.Enum("Kind", "ONE", module=name) for name in "ab"})


class Journal:
    def __init__(self):
        self.indexes = []

    @fairlead.write
    def add(self):
        self.indexes.append(fairlead.command().index)
        return fairlead.command().index, fairlead.command().uuid4(), fairlead.command().random.random()

    @fairlead.read
    def count(self, at_least=0):
        if len(self.indexes) < at_least:
            raise fairlead.NotYet
        return len(self.indexes)


def test_the_writes_of_concurrent_tasks_share_an_index_but_no_random_numbers():
    async def rush():
        return await asyncio.gather(journal.add.aio(), journal.add.aio(), asyncio.wait_for(journal.add.aio(), PATIENCE))

    journal = fairlead.in_memory(Journal)
    indexes, uuids, numbers = map(set, zip(*asyncio.run(rush())))
    assert (len(indexes), len(uuids), len(numbers)) == (1, 3, 3)


def test_the_writes_of_concurrent_threads_share_an_index(monkeypatch):
    monkeypatch.setattr(fairlead._memory, "GATHER_SECONDS", PATIENCE)
    journal = fairlead.in_memory(Journal)
    with ThreadPoolExecutor() as pool:
        calls = [pool.submit(journal.add) for _ in range(3)]
        wait_for(lambda: len(journal.__fairlead_connection__._open_pack.writes) == 3)
        index = asyncio.run(journal.add.aio())[0]
    assert [call.result()[0] for call in calls] == [index] * 3


def test_a_write_that_follows_another_has_a_higher_index_but_not_the_next():
    journal = fairlead.in_memory(Journal)
    indexes = [0, journal.add()[0], asyncio.run(journal.add.aio())[0], journal.add()[0], journal.add()[0]]
    assert all(later > earlier + 1 for earlier, later in itertools.pairwise(indexes))


def test_waiting_reads_and_timers_do_not_run_between_concurrent_writes():
    async def rush():
        count = asyncio.create_task(journal.count.aio(1))
        await asyncio.gather(journal.add.aio(), journal.add.aio())
        assert await count == 2
        assert await asyncio.gather(shop.alarm.aio(0), shop.has_rung.aio()) == [None, False]

    journal, shop = fairlead.in_memory(Journal), shop_with(has_rung=fairlead.write(lambda self: bool(self.rung)))
    asyncio.run(rush())
    assert shop.has_rung()


def test_a_write_is_applied_although_its_task_is_canceled():
    async def cancel():
        task = asyncio.create_task(journal.add.aio())
        await asyncio.sleep(0)
        task.cancel()
        with pytest.raises(asyncio.CancelledError):
            await task

    journal = fairlead.in_memory(Journal)
    asyncio.run(cancel())
    assert journal.count() == 1


def test_each_caller_of_an_entry_gets_its_fault():
    async def rush():
        return await asyncio.gather(shop.place.aio("a"), shop.run.aio(), return_exceptions=True)

    shop = shop_with(run=fairlead.write(lambda self: self.rung.append(id(self))))
    assert list(map(type, asyncio.run(rush()))) == [AssertionError] * 2


class Cached:
    """`cache` is in no snapshot, so no check of a single call sees it change."""
    __fairlead_local__ = ["cache"]

    def __init__(self):
        self.cache, self.seen = [], 0

    @fairlead.write
    def fill(self):
        self.cache.append(1)

    @fairlead.read
    def look(self):
        self.cache.append(1)

    @fairlead.write
    def use(self):
        self.seen = len(self.cache)

    @fairlead.write
    def pop(self):
        self.cache.pop()


def cached_with_deadline(function):
    return fairlead.in_memory(type("Variant", (Cached,), {"due": fairlead.deadline(function),
                                                          "ring": fairlead.timer(lambda self: None)}))


def test_one_member_runs_no_read():
    cached = fairlead.in_memory(Cached)
    cached.look()
    with pytest.raises(AssertionError, match="differ in seen: .* a read or the deadline"):
        cached.use()


def test_one_member_is_not_asked_for_the_deadline():
    cached = cached_with_deadline(lambda self: self.cache.append(1))
    with pytest.raises(AssertionError, match="differ in seen: .* a read or the deadline"):
        cached.use()


def test_a_deadline_that_a_restart_loses_is_a_fault():
    cached = cached_with_deadline(lambda self: 1e12 if self.cache else None)
    with pytest.raises(AssertionError, match="different deadlines"):
        cached.fill()


def test_a_write_that_raises_on_only_one_member_is_a_fault():
    cached = fairlead.in_memory(Cached)
    cached.fill()
    with pytest.raises(AssertionError, match=r"different outcomes .* it returned, and pop\(\) raised IndexError"):
        cached.pop()


def cached_after_fill(function):
    """In the write `run`, only the restarted member has an empty cache."""
    cached = fairlead.in_memory(type("Variant", (Cached,), {"run": fairlead.write(function)}))
    cached.fill()
    return cached


def test_shared_objects_and_the_content_of_cycles_are_compared():
    def share(self):
        self.orders = {"a": (items := []), "b": items if self.cache else []}

    def link(self):
        self.orders = {"count": len(self.cache)}
        self.orders["self"] = self.orders

    def swap(self):
        self.lists = [1], [2]
        self.orders = dict(zip("ab" if self.cache else "ba", self.lists))
        self.orders["self"] = self.orders

    for function in (share, link, swap):
        with pytest.raises(AssertionError, match="differ in orders: .* a snapshot loses data"):
            cached_after_fill(function).run()


def test_another_order_of_a_dict_causes_only_a_warning():
    def reorder(self):
        self.lists = {"a": [1], "b": [2]}
        self.orders = {key: self.lists[key] for key in ("ab" if self.cache else "ba")}

    with pytest.warns(RuntimeWarning, match="order of a dict in orders"):
        cached_after_fill(reorder).run()


def test_states_that_real_members_do_not_compare_are_compared():
    shop = shop_with(__getstate__=lambda self: pickle.dumps(vars(self)),
                     __setstate__=lambda self, state: vars(self).update(pickle.loads(state)),
                     run=fairlead.write(lambda self: self.rung.append(id(self))))
    for _ in range(3):
        shop.place(["tea", "tea"])
    with pytest.raises(AssertionError, match="would differ"):
        shop.run()


def test_a_read_that_changes_a_large_state_is_found_at_any_call():
    def look(self, key):
        if key is not None:
            self.orders[key] = self.orders.pop(key)

    shop = fairlead.in_memory(type("Variant", (Shop,), {"look": fairlead.read(look)}), args=[{0: bytes(99999), 1: 1}])
    for _ in range(34):
        shop.look(None)
    with pytest.raises(AssertionError, match=r"look\(\) is a read, and has changed"):
        shop.look(0)


def test_a_deadline_that_changes_the_state_is_named():
    def prune(self):
        self.alarms.clear()

    with pytest.raises(AssertionError, match=r"prune\(\) is a deadline, and has changed"):
        shop_with(due=fairlead.deadline(prune)).alarm(5)


class Index:
    """Its save functions leave out `last_added`, which is a cache."""

    def __init__(self, items):
        self.items, self.last_added = items, None


def fill_sparsely(items):
    """A set keeps its large table, in which the members have another order than in a new set."""
    items.update(range(100))
    for number in set(range(100)) - {0, 31, 62, 93}:
        items.discard(number)


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("save, load, empty, add", [
    (list, set, set, fill_sparsely),
    (pickle.dumps, pickle.loads, list, lambda items: items.append("a constant"))], ids=["set", "pickle"])
def test_a_correct_program_passes_although_a_load_changes_its_bytes_and_its_objects(save, load, empty, add):
    class Catalog:
        def __init__(self):
            self.index = Index(empty())

        def __getstate__(self):
            return {"index": save(self.index.items)}

        def __setstate__(self, state):
            self.index = Index(load(state["index"]))

        @fairlead.write
        def add(self):
            add(self.index.items)
            self.index.last_added = "something"

    catalog = fairlead.in_memory(Catalog)
    for _ in range(3):
        catalog.add()
