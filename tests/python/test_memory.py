"""in_memory() behaves like a member, and raises where a member would log a fault."""
import asyncio
import collections
import decimal
import enum
import logging
import math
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
