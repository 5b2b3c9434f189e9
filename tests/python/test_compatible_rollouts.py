"""Releases that keep the logic: those that the manual allows, and upgrades of Fairlead itself.

None of them may make a member stand by, or a call fail, until a test also changes the price."""
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

import pytest

from shops import CTRL_C, IS_LONG, KILL, Edits, Shops, after, attribute, in_class, long_only, method, price
from support import ROOT

PORT = 24400
PREVIOUS_RELEASE, PREVIOUS_COMMIT = "0.11.0", "7643f628"


class Change(NamedTuple):
    edits: Edits
    new_write: str = ""  # An expression that is refused until all members are upgraded.
    holds: str = ""  # An expression that is true in the end.
    base: Edits = []  # The release before the change.


def converted(state: str, version: str, attributes: str) -> Edits:
    return in_class(f"def __getstate__(self): return {state}",
                    f"def __setstate__(self, state{version}): vars(self).update({attributes})")


def in_cart(line: str) -> Edits:
    return after("class Cart:\n", f"    {line}\n")


NEW = "write(since=2)"
FIRST = "shop.await_order(min(shop.receipts()))"
GIFT = after('note: str = ""\n', "    is_gift: bool = False\n")
CHANGES = {
    "comment": Change(after("COUNT_MAX = 4", "  # For each cart.")),
    "new_write": Change(method(NEW, "visit(self, name)", "self.visitors.add(name)"), "shop.visit('Ann')"),
    "new_attribute": Change(
        attribute("self.stock = 7") + method(NEW, "restock(self)", "self.stock += 1") +
        method("read", "in_stock(self)", "return self.stock"), "shop.restock()", "shop.in_stock() == 8"),
    "initial_value": Change([("self.__revenue = 0", "self.__revenue = 500")]),
    "constructor_argument": Change([("**options)", "args=[1000], **options)")]),
    "new_write_for_another_effect": Change(
        method(NEW, "buy_quietly(self, cart, is_checked)", "if is_checked and cart.count > COUNT_MAX: return None",
               "return self.buy(cart)"), "shop.buy_quietly(Cart('full', Size(1), 9), True)"),
    "new_field": Change(GIFT, holds=f"{FIRST}.cart.is_gift is False"),
    "new_field_in_use": Change(
        GIFT + [('"by post"', '"wrapped", True')] +
        method("read", "gifts(self)", "return {(one.cart.note, one.cart.is_gift) for one in self.orders.values()}"),
        holds="shop.gifts() == {('by post', False), ('wrapped', True)}"),
    "new_field_with_slots": Change(after("    entry: int\n", "    rating: int = 3\n"), holds=f"{FIRST}.rating == 3"),
    "new_field_of_a_tuple": Change(after("    revenue: int\n", "    tip: int = 2\n"),
                                   holds=f"{FIRST}.payment.tip == 2"),
    "new_stored_class": Change(
        [("class Size(", "@dataclasses.dataclass(frozen=True)\nclass Guest:\n    name: str\n\n\nclass Size(")] +
        method(NEW, "greet(self, guest)", "self.visitors.add(guest)"), "shop.greet(Guest('Ann'))"),
    "new_enum_member": Change(after("LARGE = 2\n", "    HUGE = 3\n") +
                              method(NEW, "wish(self, size)", "self.visitors.add(size)"), "shop.wish(Size.HUGE)"),
    "new_read": Change(method("read", "size(self)", "return len(self.orders)"), holds="shop.size() > 0"),
    "first_timer": Change(
        attribute("self.closes_at, self.closings = None, 0") +
        method(NEW, "close_soon(self)", "self.closes_at = fairlead.command().monotonic + 0.05") +
        method("deadline", "closing_time(self)", "return self.closes_at") +
        method("timer", "close(self)", "self.closes_at, self.closings = None, self.closings + 1") +
        method("read", "await_closing(self)", "if not self.closings: raise fairlead.NotYet", "return self.closings"),
        "shop.close_soon()", "shop.await_closing() == 1"),
    "renamed_attribute": Change(in_class("__fairlead_renamed__ = {'orders': 'sales'}") +
                                [("self.orders", "self.sales")]),
    "removed_attribute": Change(in_class("__fairlead_renamed__ = {'visitors': None}") + [("self.visitors", "# ")]),
    "renamed_field": Change(in_cart("__fairlead_renamed__ = {'count': 'amount'}") +
                            [("    count: int", "    amount: int"), ("cart.count", "cart.amount")]),
    "removed_field": Change(in_cart("__fairlead_renamed__ = {'note': None}") +
                            [('    note: str = ""\n', ""), (', "by post"', "")]),
    "renamed_stored_class": Change([("Cart", "Basket")] +
                                   in_class("__fairlead_types__ = [fairlead.Stored(Basket, name='Cart')]")),
    "renamed_enum_member": Change([("    LARGE = 2\n", "    BIG = 2\n    LARGE = 2\n")]),
    "renamed_replicated_class": Change(
        in_class("RENAMED") + [("Shop", "Store"), ("**options)", "application='Shop', **options)"),
                               ("RENAMED", "__fairlead_renamed__ = {'_Shop__revenue': '_Store__revenue'}")]),
    "first_getstate": Change(converted("[vars(self)]", ", state_version=2", "state[0] if state_version else state")),
    "another_form_of_getstate": Change(
        converted("{'all': vars(self)}", ", state_version=2", "state['all' if state_version == 2 else 0]"),
        base=converted("[vars(self)]", "", "state[0]")),
}
SEVERAL = [CHANGES[name] for name in (
    "new_attribute", "initial_value", "constructor_argument", "new_field", "new_field_with_slots", "new_enum_member",
    "new_field_of_a_tuple", "new_stored_class", "new_read", "first_timer", "renamed_attribute", "renamed_field",
    "renamed_stored_class")]
CHANGES["several"] = Change([edit for change in SEVERAL for edit in change.edits],
                            ", ".join(change.new_write for change in SEVERAL if change.new_write),
                            " and ".join(change.holds for change in SEVERAL if change.holds))


@pytest.fixture
def shops(tmp_path: Path) -> Iterator[Shops]:
    shops = Shops(tmp_path, PORT)
    yield shops
    shops.close()


def finish(shops: Shops, change: Change) -> None:
    """Uses what is new, and has all members replay it."""
    if change.new_write:
        shops[2].ok(change.new_write)
    shops.stop(KILL)
    shops.start_all(change.edits)
    shops.check(10)
    for n in shops:
        assert shops.verdict(n) in ("unchanged", "passed")
        assert not change.holds or shops[n].ok(change.holds)


@pytest.mark.parametrize("name, snapshots", [(name, 2) for name in CHANGES if IS_LONG] + [("several", 1)])
def test_a_rolling_release_serves_on_all_members_after_each_step(shops: Shops, name: str, snapshots: int) -> None:
    change = CHANGES[name]
    shops.begin(change.base)
    for _ in range(snapshots):
        shops.run(1, "snapshot")
        shops.serve()
    for n, how in ((1, KILL), (2, CTRL_C), (3, KILL)):
        shops.stop(how, n)
        shops.serve(calls=2)
        if change.new_write and n > 1:
            assert shops[1].call(change.new_write)[0] == "RefusedError"
        shops.start(n, change.edits)
        assert shops.verdict(n) == "passed"
        shops.serve()
        if n == 1:  # An old member replays the calls of a new one.
            shops.restart(KILL, 3, change.base)
            assert shops.verdict(3) == "unchanged"
            shops.serve()
        elif snapshots:
            shops.run(n, "snapshot")
    finish(shops, change)


@long_only
@pytest.mark.parametrize("name", CHANGES)
def test_a_release_needs_no_operator_after_all_members_were_killed_while_busy(shops: Shops, name: str) -> None:
    change = CHANGES[name]
    shops.begin(change.base)
    shops.stop(KILL)
    shops.start_all(change.edits)
    assert [shops.verdict(n) for n in shops] == ["passed"] * 3
    shops.serve()
    finish(shops, change)


@long_only
def test_a_branch_on_the_lowest_version_changes_a_price_without_a_standby(shops: Shops) -> None:
    edits = after("cart.key[-1])\n", "        PRICE = 12 if fairlead.command().lowest_version >= 2 else 10\n")
    shops.begin()
    for n in shops.voters:
        shops.charges(10)
        shops.restart(KILL, n, edits, version=2)
        assert shops.verdict(n) == "passed"
        shops.serve()
    shops.check(10, 12)


@pytest.fixture(scope="module")
def previous_package() -> Path:
    if subprocess.run(["git", "cat-file", "-e", PREVIOUS_COMMIT], cwd=ROOT).returncode:
        pytest.skip(f"version {PREVIOUS_RELEASE} is not in Git's history here")
    command = [ROOT / "tools/build-commit", "--unoptimized", os.environ.get("FL_BUILD", ROOT / "build"),
               PREVIOUS_COMMIT, "fairlead_python"]
    return Path(subprocess.check_output(command, text=True).strip()) / "python"


# Each order refers to a customer who lists it, and a timer ships it.
SHIPPING = [
    *after("    entry: int\n", "    customer: 'Customer'\n    ships_at: float | None\n"),
    ("class Payment(", "@dataclasses.dataclass(eq=False)\nclass Customer:\n    orders: list\n\n\nclass Payment("),
    ("fairlead.command().index)\n",
     "fairlead.command().index, self.customer, fairlead.command().monotonic + 0.1)\n"
     "        self.customer.orders.append(self.orders[cart.key])\n"),
    *attribute("self.customer, self.shipped = Customer([]), 0"),
    *method("deadline", "next_shipment(self)",
            "waiting = self.customer.orders[self.shipped:]", "return waiting[0].ships_at if waiting else None"),
    *method("timer", "ship(self)", "self.customer.orders[self.shipped].ships_at = None", "self.shipped += 1"),
    *method("read", "is_all_shipped(self)",
            "assert all(order.customer is self.customer for order in self.orders.values())",
            "return self.shipped == len(self.orders) and all(one.ships_at is None for one in self.orders.values())"),
]


@long_only
@pytest.mark.parametrize("options", [{}, {"release": "first"}], ids=["unnamed", "named"])
@pytest.mark.parametrize("edits", [[], in_class("# A comment.")], ids=["same_build", "other_build"])
def test_members_of_the_previous_release_upgrade_and_roll_back(shops: Shops, previous_package: Path,
                                                               options: dict[str, str], edits: Edits) -> None:
    """The upgrade alone can give a program another build. Each version then tries its build on the other's files."""
    shops.begin(SHIPPING, package=previous_package, **options)
    for is_old in (False, True, False):
        for n, how in ((1, KILL), (2, CTRL_C), (3, KILL)):
            if is_old:
                shops.restart(how, n, SHIPPING, package=previous_package, **options)
            else:
                shops.restart(how, n, SHIPPING + edits, **options)
            shops.serve()
            assert (shops.status(n)["version"] == PREVIOUS_RELEASE) == is_old
            assert shops.status(n)["build_state"] == "serves"
            if n == 2:
                shops.run(n, "snapshot")
                shops.serve()
        shops.await_checkpoints()
    shops.run(1, "upgrade", "finish")
    shops.serve()
    for log in shops.directory.glob("*.log"):
        assert "stands by" not in log.read_text() and "quarantine" not in log.read_text(), log.name
    shops.roll(CTRL_C, SHIPPING + price(12), release="second")
    shops.check(10, 12)
    for n in shops:
        shops.wait(lambda: shops[n].ok("shop.is_all_shipped()"))
