"""A trial passes only on a proof that the states are equal, and finds that proof for a harmless edit."""
import dataclasses
import functools
import pickle
import threading
import types  # noqa: F401 (for the code that run() gets)

import pytest

import fairlead
from support import Machine

PASSES_AT_ONCE, PASSES = "passes at once", "passes"


@dataclasses.dataclass(eq=False)
class Order:
    net: int = 0
    customer: object = None

    @functools.cached_property
    def label(self):
        return f"{self.net} cents"


class Cart:
    """Fairlead stores it only if it is listed."""

    def __init__(self, price):
        self.price = price


class Bag(set):
    pass


class Stack(list):
    pass


def run(self, code):
    exec(code, globals() | {"self": self})


def shop(*listed, **body):
    return type("Shop", (), {"__fairlead_types__": [Order, *listed], "run": fairlead.write(run),
                             "look": fairlead.read(run), "__init__": lambda self: setattr(self, "data", []),
                             "total": functools.cached_property(lambda self: len(self.data)), **body})


def saved_as(save, load=dict, **body):
    return shop(__getstate__=lambda self: save(vars(self)),
                __setstate__=lambda self, state: vars(self).update(load(state)), **body)


SHOPS = {"attributes": shop(), "getstate": saved_as(dict), "pickle": saved_as(pickle.dumps, pickle.loads)}
each_shop = pytest.mark.parametrize("cls", SHOPS.values(), ids=SHOPS)


def after(cls, write, read="", level=18):
    machine = Machine(cls, level=level)
    machine.write("run", write)
    machine.read("look", read)
    return machine


def trial(old, new, has_stamp=True):
    """Follows the library. Returns one of the two constants, or the text of the verdict."""
    checkpoint = old.save()
    if new.has_fingerprint(old.fingerprint if has_stamp else 0):
        return PASSES_AT_ONCE
    replayed = new.fingerprint
    new.trial(False)
    if checkpoint is None:
        return "no file"
    assert new.load(checkpoint)
    is_proven = new.has_fingerprint(replayed)
    has_verdict, text = new.trial(True)
    return PASSES if is_proven else text if has_verdict else f"unknown: {text}"


CHANGES = {
    "in a cycle": ("self.data.append(Order(10, self.data))", "self.data.append(Order(12, self.data))"),
    "no field": ("self.data = Order(); self.data.total = 7", "self.data = Order(); self.data.total = 19"),
    "order of a list": ("self.data = [1, 2]", "self.data = [2, 1]"),
    "order of a dict": ("self.data = {1: 0, 2: 0}", "self.data = {2: 0, 1: 0}"),
    "sharing": ("self.data = [[]] * 2", "self.data = [[], []]"),
}


@each_shop
@pytest.mark.parametrize("old, new", CHANGES.values(), ids=CHANGES)
def test_a_change_that_the_checksum_may_miss_fails_the_trial(cls, old, new):
    assert trial(after(cls, old), after(cls, new)) == "the attribute data differs"
    assert trial(after(cls, old), after(cls, old)) == PASSES_AT_ONCE
    assert trial(after(cls, old), after(cls, old), has_stamp=False) == PASSES


def test_a_snapshot_in_format_1_has_the_same_fingerprint():
    write = "self.data = [[]] * 2"
    assert trial(after(shop(), write, level=15), after(shop(), write)) == PASSES_AT_ONCE


def test_a_large_snapshot_gets_its_fingerprint_with_or_without_a_thread(monkeypatch):
    def refuse(thread):
        raise RuntimeError("can't start new thread")

    write = "self.data = bytes(2 << 20)"
    assert trial(after(shop(), write), after(shop(), write)) == PASSES_AT_ONCE
    monkeypatch.setattr(threading.Thread, "start", refuse)
    assert trial(after(shop(), write), after(shop(), write)) == PASSES_AT_ONCE


# The orders are equal, so only their places tell them apart.
ORDERS = "self.data = [Order(), Order(), Order()]; first, second, third = self.data; "


@each_shop
@pytest.mark.parametrize("old, new, is_same", [
    ("first.label; self.total", "", True), ("", "first.label; self.total", True),
    ("first.label = 'a'; second.label = 'b'", "second.label = 'b'; third.label = 'c'", True),
    ("first.label = self.data", "second.label", True),
    ("first.label = 'a'; second.label = 'b'", "first.label = 'b'; second.label = 'a'", False),
    ("first.label = 'a'; second.label", "first.label = 'b'; third.label", False),
    ("first.label = self.data", "first.label = list(self.data)", False),
    ("self.total = 1", "self.total = 2", False)])
def test_a_cached_property_counts_only_if_both_states_have_it(cls, old, new, is_same):
    verdict = trial(after(cls, ORDERS + old), after(cls, ORDERS + new))
    assert verdict == (PASSES if is_same else "the state differs")


def test_a_set_that_is_saved_as_a_list_passes_in_any_order():
    cls = shop(fairlead.Stored(Bag, list, Bag))
    old = after(cls, "self.data = Bag([0, 8])")
    assert trial(old, after(cls, "self.data = Bag([8, 0])")) == PASSES_AT_ONCE
    assert trial(old, after(cls, "self.data = Bag([8, 0])"), has_stamp=False) == PASSES
    assert trial(old, after(cls, "self.data = Bag([8, 1])")) == "the attribute data differs"


def test_a_load_that_resets_a_cache_does_not_fail_the_trial():
    cls = saved_as(dict, lambda state: state | {"cache": None})
    assert trial(after(cls, "self.cache = 1"), after(cls, "self.cache = 1"), has_stamp=False) == PASSES


def test_a_faulty_load_does_not_make_another_state_pass():
    cls = shop(fairlead.Stored(Stack, list, lambda items: Stack(reversed(items))))
    assert trial(after(cls, "self.data = Stack([1, 2])"), after(cls, "self.data = Stack([2, 1])")) != PASSES


def test_the_same_value_in_another_form_of_getstate_is_no_proof():
    def in_cents(self, state, state_version=2):
        self.data = state * 100 if state_version == 1 else state

    dollars = shop(__getstate__=lambda self: self.data or 0,
                   __setstate__=lambda self, data: setattr(self, "data", data))
    cents = shop(__getstate__=lambda self: self.data or 0, __setstate__=in_cents)
    assert trial(after(dollars, "self.data = 5"), after(cents, "self.data = 5")).startswith("unknown: the form")


def test_a_difference_among_members_that_look_alike_is_unknown():
    write = "self.data = {{Order(0, shared) for shared in [[{}]] * 2}}"
    assert trial(after(shop(), write.format(1)), after(shop(), write.format(2))).startswith("unknown: a set")


@pytest.mark.parametrize("repaired", [
    shop(Cart), shop(fairlead.Stored(Cart, lambda cart: cart.price, Cart)), saved_as(pickle.dumps, pickle.loads),
    shop(__fairlead_local__=["cart"]), shop()])
def test_the_repair_of_an_unsavable_state_passes_unless_it_changes_the_logic(repaired):
    old = after(shop(), "self.cart = Cart(10)")
    assert old.save() is None
    assert trial(old, after(repaired, "self.cart = Cart(10)")) == PASSES_AT_ONCE
    assert trial(old, after(repaired, "self.cart = Cart(12)")) == "no file"


def test_a_class_attribute_that_has_moved_into_the_instance_passes():
    old = after(shop(prices=[]), "self.prices.append(10)")
    repaired = shop(__init__=lambda self: vars(self).update(data=[], prices=[]))
    assert trial(old, after(repaired, "self.prices.append(10)")) == PASSES_AT_ONCE
    assert trial(old, after(repaired, "self.prices.append(12)")) == "no file"


@pytest.mark.parametrize("one, other", [
    ("(lambda price: lambda: price)(1)", "(lambda price: lambda: price)(2)"), ("lambda: 1", "lambda: 2"),
    ("[1].append", "[2].append"), ("range(1)", "range(2)"),
    ("types.SimpleNamespace(a=1)", "types.SimpleNamespace(a=2)"),
    ("ValueError(1)", "ValueError(2)"), ("Stack([1])", "Stack([2])"), ("Cart", "Order")])
def test_the_objects_are_read_whatever_their_class(one, other):
    old = after(shop(), f"self.data = {one}")
    assert trial(old, after(shop(), f"self.data = {one}")) == PASSES_AT_ONCE
    assert trial(old, after(shop(), f"self.data = {other}")) == "no file"


@pytest.mark.parametrize("value", ["(n for n in [1])", "{1: 2}.keys()", "object()"])
def test_an_object_that_cannot_be_read_gives_no_fingerprint(value):
    machine = after(shop(), f"self.data = {value}")
    assert machine.save() is None and machine.fingerprint == 0


def test_a_replay_that_was_remembered_earlier_proves_nothing_about_a_later_one():
    old, new = after(shop(), "self.data = 1"), after(shop(), "self.data = 2")
    assert old.save() and not new.has_fingerprint(old.fingerprint)
    new.trial(False)
    assert not new.has_fingerprint(old.fingerprint)
