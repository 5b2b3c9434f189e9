"""Releases that change the logic. No order may change, in whichever way the members are restarted."""
import itertools
import shutil
import signal
from collections.abc import Iterator
from pathlib import Path

import pytest

from shops import CTRL_C, IS_LONG, KILL, Edits, Shops, after, attribute, long_only, method, price
from support import PATIENCE, program

PORT = 24420
COMMENT = after("COUNT_MAX = 4", "  # For each cart.")
CANNOT_LOAD = [("self.orders", "self.sales")]  # It lacks __fairlead_renamed__.
PADDING = method("write", "ignore(self, data)", "pass")
SMALL_LOG = {"log_size_max": 128 << 10}


@pytest.fixture
def shops(tmp_path: Path) -> Iterator[Shops]:
    shops = Shops(tmp_path, PORT)
    yield shops
    shops.close()


def stand_by(shops: Shops, n: int, edits: Edits, **options: object) -> None:
    shops.restart(CTRL_C, n, edits, **options)
    assert shops.verdict(n) == "changed"
    assert shops[n].is_standing_by() and not shops[n].is_ready()


def assert_no_service(shops: Shops, *numbers: int) -> None:
    for n in numbers or shops:
        assert shops[n].call("shop.receipts.with_timeout(0.5)()")[0] == "RefusedError"
        assert shops[n].answers == 0


def kill_while_busy(shops: Shops, *numbers: int) -> None:
    """A checkpoint may come just before the kill by chance, so the members get their earlier ones back."""
    earlier = {path: path.read_bytes() for path in map(shops.checkpoint, numbers)}
    shops.serve(*numbers)
    shops.stop(KILL, *numbers)
    for path, data in earlier.items():
        path.write_bytes(data)


def compact(shops: Shops) -> None:
    """Writes three times the size of SMALL_LOG through n3."""
    entry = shops.order(shops[3]).entry
    for _ in range(96):
        shops[3].ok("shop.ignore(bytes(4096))")
    shops.wait(lambda: all(shops.status(n).get("compacted", 0) > entry for n in shops))


def await_cut(shops: Shops) -> tuple[int, int]:
    """Returns a member that asks for an operator, and the first write that no checkpoint has."""
    return shops.wait(lambda: next(((n, entry) for n in shops if (entry := shops.status(n).get("cut_at"))), None))


@pytest.mark.parametrize("how", [CTRL_C, KILL] if IS_LONG else [CTRL_C], ids=lambda how: how.name)
@pytest.mark.parametrize("names", ["unnamed", "named"] if IS_LONG else ["unnamed"])
def test_three_rolling_changes_of_the_price_change_no_order(shops: Shops, names: str, how: signal.Signals) -> None:
    """`pytest -s` shows the pauses."""
    shops.full_load_s = PATIENCE
    shops.begin(release="10" if names == "named" else None)
    for value in (12, 15, 11):
        first = len(shops.calls) - 1
        shops.roll(how, price(value), release=str(value) if names == "named" else None)
        shops.serve(calls=300 if IS_LONG else 5)
        calls = shops.calls[first:]
        pause = max(later - end for end, later in itertools.pairwise(sorted(end for _, end in calls)))
        print(f"{len(shops.told)} orders; the longest time without an answer was {pause:.2f} s, and the longest call "
              f"took {max(end - began for began, end in calls):.2f} s")
    shops.check(10, 12, 15, 11)


@pytest.mark.parametrize("voters", [[1], [1, 2, 3]] if IS_LONG else [[1]], ids=len)
def test_the_data_stays_through_edit_ctrl_c_and_run(shops: Shops, voters: list[int]) -> None:
    shops.voters = voters
    lower_limit = [("COUNT_MAX = 4", "COUNT_MAX = 2")]
    for edits, value in (([], 10), (COMMENT, 10), (price(12), 12), (price(12) + lower_limit, 12), (price(15), 15)):
        shops.start_all(edits)
        shops.charges(value)
        assert (shops.order(shops[1], 3) is None) == (lower_limit[0] in edits)
        for n in voters:
            shops.stop(CTRL_C, n)
    shops.start_all()
    shops.check(10, 12, 15, 10)


@long_only
@pytest.mark.parametrize("voters", [[1], [1, 2, 3]], ids=len)
def test_the_data_stays_through_edits_between_which_nothing_is_written(shops: Shops, voters: list[int]) -> None:
    shops.voters = voters
    shops.start_all()
    shops.charges(10)
    for edits in (price(12), price(12) + COMMENT, [], price(15)):
        shops.stop(CTRL_C)
        shops.start_all(edits)
        assert all(shops.receipts(n) == shops.told for n in voters)
    shops.check(10, 15)


@long_only
def test_a_canary_serves_nothing_until_a_second_member_has_its_edit(shops: Shops) -> None:
    shops.begin()
    key = min(shops.told.copy())
    stand_by(shops, 1, price(12))
    assert "orders" in shops.status(1)["verdict_detail"]
    waiting = shops.pool.submit(shops[1].ok, f"shop.await_order({key!r}).receipt()")
    assert shops[1].call("shop.receipts.local.with_timeout(0.2)()[0]")[0] == "RefusedError"
    assert_no_service(shops, 1)
    shops.stop(CTRL_C, 2)
    shops.charges(10, 3)  # The canary counts for the majority.
    assert not waiting.done()
    shops.start(2, price(12))
    shops.charges(12, 1, 2)
    assert tuple(waiting.result()) == shops.told[key]
    shops.wait(lambda: not shops[3].is_ready())
    shops.restart(CTRL_C, 3, price(12))
    shops.check(10, 12)


@long_only
@pytest.mark.parametrize("how", [CTRL_C, KILL], ids=lambda how: how.name)
def test_a_canary_stands_by_after_a_restart_and_serves_after_its_rollback(shops: Shops, how: signal.Signals) -> None:
    shops.begin()
    stand_by(shops, 1, price(12))
    shops.run(2, "snapshot", "--timeout", 2, check=False)
    shops.restart(how, 1, price(12))
    shops.wait(shops[1].is_standing_by)
    assert_no_service(shops, 1)
    shops.restart(how, 1)
    shops.check(10)


@long_only
def test_a_rollback_after_the_switch_is_another_switch(shops: Shops) -> None:
    shops.begin()
    shops.roll(CTRL_C, price(12))
    shops.serve()
    stand_by(shops, 1, [])
    shops.charges(12, 2, 3)
    shops.roll(CTRL_C, [])
    shops.check(10, 12, 10)


@long_only
def test_a_compatible_edit_after_a_switch_needs_no_switch(shops: Shops) -> None:
    shops.begin()
    shops.roll(CTRL_C, price(12))
    shops.serve()
    shops.await_checkpoints()
    for n in shops.voters:
        shops.restart(KILL, n, price(12) + COMMENT)
        assert shops.verdict(n) == "passed"
        shops.serve()
    shops.check(10, 12)


@long_only
def test_a_name_protects_against_a_change_that_no_write_has_exercised(shops: Shops) -> None:
    shops.start_all(release="1")
    shops.charges(10)
    discount = after("cart.key[-1])\n", "        PRICE = 8 if cart.count == 4 else 10\n")
    stand_by(shops, 1, discount, release="2")
    shops.order(shops[2], 4)
    shops.roll(CTRL_C, discount, release="2")
    shops.order(shops[2], 4)
    shops.check(10, 8, 10)


@long_only
@pytest.mark.parametrize("how", [CTRL_C, KILL], ids=["stopped_while_busy", "killed_while_idle"])
def test_all_members_change_at_once(shops: Shops, how: signal.Signals) -> None:
    shops.begin()
    if how == KILL:
        shops.end_load()
        shops.await_checkpoints()
    shops.stop(how)
    shops.start_all(price(12))
    shops.check(10, 12)


@pytest.mark.parametrize("voters", [[1], [1, 2, 3]] if IS_LONG else [[1, 2, 3]], ids=len)
def test_after_all_were_killed_while_busy_one_run_of_the_old_build_saves_all(shops: Shops, voters: list[int]) -> None:
    shops.voters = voters
    shops.begin()
    old_build = shops.status(1)["build"]
    kill_while_busy(shops, *voters)
    shops.start_all(price(12))
    await_cut(shops)
    assert_no_service(shops, 1)
    assert old_build in shops.run(1, "doctor", check=False)
    shops.restart(CTRL_C, 1)
    shops.serve(voters[-1])
    shops.restart(CTRL_C, 1, price(12))
    shops.check(10, 12)


@long_only
@pytest.mark.parametrize("voters", [[1], [1, 2, 3]], ids=len)
def test_after_all_were_killed_while_busy_accept_replays_only_the_last_writes(shops: Shops, voters: list[int]) -> None:
    shops.voters = voters
    shops.begin()
    saved = max(shops.status(n)["checkpoint"] for n in voters)
    kill_while_busy(shops, *voters)
    shops.start_all(price(12))
    n, entry = await_cut(shops)
    assert entry > saved
    assert_no_service(shops)
    replayed = [key for key, told in shops.told.items() if told.entry >= entry]
    shops.run(n, "skip", entry, "--accept", "--yes")
    receipts = shops.receipts(n)
    assert replayed
    for key in replayed:
        shops.told[key] = shops.told[key]._replace(price=12, revenue=receipts[key].revenue)
    shops.check(10, 12)


@long_only
@pytest.mark.parametrize("release", [None, "2"])
def test_a_build_that_cannot_load_the_state_never_takes_over(shops: Shops, release: str | None) -> None:
    shops.options = SMALL_LOG
    shops.begin(PADDING)
    compact(shops)
    for n in (1, 2):
        shops.restart(CTRL_C, n, PADDING + price(12) + CANNOT_LOAD, release=release)
        shops[n].may_end = True
        shops.wait(lambda: shops[n].says("__fairlead_renamed__"))
    assert_no_service(shops, 1, 2)
    shops.restart(CTRL_C, 1, PADDING)
    shops.charges(10, 1, 3)
    shops.restart(CTRL_C, 2, PADDING)
    shops.check(10)


@long_only
def test_a_build_that_cannot_load_its_checkpoint_does_not_replay_the_log_instead(shops: Shops) -> None:
    shops.begin()
    shops.restart(CTRL_C, 1, price(12) + CANNOT_LOAD)
    shops.wait(lambda: shops[1].says("stands by") and shops[1].says("__fairlead_renamed__"))
    assert_no_service(shops, 1)
    assert not shops[1].passes_probe()
    shops.restart(CTRL_C, 1)
    shops.check(10)


@long_only
def test_of_three_releases_the_current_one_serves_until_two_members_agree(shops: Shops) -> None:
    shops.begin()
    stand_by(shops, 1, price(12))
    shops.restart(CTRL_C, 2, price(15))
    shops.wait(lambda: shops[2].says("stands by with another one") and not shops[1].passes_probe())
    assert not shops[2].passes_probe()
    assert_no_service(shops, 1, 2)
    shops.charges(10, 3)
    shops.roll(CTRL_C, price(15))
    shops.check(10, 15)


@long_only
@pytest.mark.parametrize("returns_with", ["old_build", "new_build", "empty_directory"])
def test_a_member_that_has_missed_the_switch_copies_the_state(shops: Shops, returns_with: str) -> None:
    shops.voters = [1, 2, 3, 4, 5]
    shops.begin()
    shops.stop(KILL, 5)
    for n in (1, 2, 3):  # The probe would halt at n2, because n5 might complete a majority.
        shops.restart(CTRL_C, n, price(12))
    shops.serve(1, 2, 3)
    shops.restart(CTRL_C, 4, price(12))
    shops.serve()
    if returns_with == "old_build":
        shops.start(5)
        shops.wait(shops[5].is_standing_by)
        assert_no_service(shops, 5)
        shops.stop(CTRL_C, 5)
    elif returns_with == "empty_directory":
        shutil.rmtree(shops.directory / "n5")
    shops.start(5, price(12))
    shops.check(10, 12)


@long_only
@pytest.mark.parametrize("absent", [3, 4], ids=["voter", "learner"])
def test_a_switch_waits_for_the_member_that_has_saved_the_last_writes(shops: Shops, absent: int) -> None:
    shops.begin()
    shops.start(4, learner=True)
    others = {1, 2, 3, 4} - {absent}
    earlier = {path: path.read_bytes() for path in map(shops.checkpoint, others - {4})}
    shops.serve()
    shops.end_load()
    shops.charges(10)
    shops.charges(10, absent)
    shops.stop(CTRL_C, absent)
    shops.stop(KILL)
    for path in map(shops.checkpoint, others):
        path.write_bytes(earlier.get(path, b""))
    for n in others:
        shops.start(n, price(12), learner=n == 4)
    await_cut(shops)
    assert_no_service(shops)
    shops.start(absent, price(12), learner=absent == 4)
    shops.wait(lambda: all(member.is_ready() for member in shops.values()))
    shops.check(10, 12)


@long_only
def test_a_learner_does_not_count_for_a_switch(shops: Shops) -> None:
    shops.begin()
    shops.start(4, learner=True)
    shops.serve()
    stand_by(shops, 4, price(12), learner=True)
    stand_by(shops, 1, price(12))
    assert_no_service(shops, 1, 4)
    shops.charges(10, 2, 3)
    shops.roll(CTRL_C, price(12))
    shops.check(10, 12)


@long_only
def test_the_service_waits_for_the_last_old_member_if_that_dies(shops: Shops) -> None:
    shops.begin()
    stand_by(shops, 1, price(12))
    shops.stop(CTRL_C, 2)
    kill_while_busy(shops, 3)
    shops.start(2, price(12))
    shops.wait(lambda: not shops[1].is_standing_by())
    assert_no_service(shops)
    assert not shops[2].passes_probe()
    shops.start(3)
    shops.serve(1, 2)
    shops.restart(CTRL_C, 3, price(12))
    shops.check(10, 12)


@long_only
@pytest.mark.parametrize("value", [10, 12], ids=["same_logic", "changed_logic"])
@pytest.mark.parametrize("crash", ["raise MemoryError", "import os; os.abort()"], ids=["halt", "abort"])
def test_the_fix_for_a_crashing_write_runs_it_unless_it_needs_a_switch(shops: Shops, crash: str, value: int) -> None:
    faulty = after("cart.key[-1])\n", f"        if cart.key == 'fatal': {crash}\n")
    shops.begin(faulty)
    shops.end_load()
    shops.unknown.add("fatal")
    shops.pool.submit(shops[1].call, "place_order(shop, 'fatal', 1)")

    def have_all_halted() -> bool:
        for n in shops.voters:
            if shops[n].has_ended:
                shops.restart(KILL, n, faulty)
        return all(member.says("has stopped at entry") for member in shops.values())

    shops.wait(have_all_halted)
    shops.stop(CTRL_C)
    shops.start_all(price(value))
    assert ("fatal" in shops.receipts(1)) == (value == 10)
    shops.check(*sorted({10, value}))


@long_only
def test_a_write_can_be_removed_while_old_members_still_call_it(shops: Shops) -> None:
    shops.begin()
    without_buy = [("buy(", "purchase(")]
    stand_by(shops, 1, without_buy)
    shops.serve(2, 3)
    shops.roll(CTRL_C, without_buy)
    shops.serve()
    shops.stop(KILL)
    shops.start_all(without_buy)
    shops.check(10)


@long_only
def test_timers_fire_through_a_rollout_and_keep_their_effects(shops: Shops) -> None:
    rent = (attribute("self.due, self.rents = 0.0, []") + method("deadline", "next_rent(self)", "return self.due") +
            method("timer", "pay(self)", "self.due = fairlead.command().monotonic + 0.05", "self.rents.append(100)") +
            method("read", "paid(self, least)", "if len(self.rents) < least: raise fairlead.NotYet",
                   "return self.rents"))
    higher_rent, more_rents = rent + [("append(100)", "append(120)")], "shop.paid(len(shop.paid(0)) + 5)"
    shops.start_all(rent)
    shops[1].ok(more_rents)
    stand_by(shops, 1, higher_rent)
    shops.stop(KILL, 2)
    seen = shops[3].ok(more_rents)
    shops.start(2, higher_rent)
    shops.wait(shops[2].passes_probe)
    shops.restart(KILL, 3, higher_rent)
    for member in shops.values():
        rents = member.ok(more_rents)
        assert rents[:len(seen)] == seen and rents == sorted(rents) and (seen[-1], rents[-1]) == (100, 120)
        seen = rents[:rents.index(120)]
    shops.check(10)


@long_only
def test_a_backup_beside_a_standby_restores_under_any_build(shops: Shops) -> None:
    shops.begin()
    shops.roll(CTRL_C, price(12))
    shops.check(10, 12)
    stand_by(shops, 1, price(15))
    shops.charges(12, 2, 3)
    shops.run(1, "backup", "save", shops.directory / "backup")
    shops.stop(KILL)
    shops.voters, told = [1], shops.told
    for value in (10, 15):
        shutil.rmtree(shops.directory / "n1")
        program("backup", "restore", shops.directory / "backup", "--dir", shops.directory / "n1", "--name", "n1")
        shops.start(1, price(value))
        shops.told = told.copy()
        shops.check(10, 12, value)
        shops.stop(KILL)


@long_only
def test_a_standby_compacts_its_log(shops: Shops) -> None:
    shops.options = SMALL_LOG
    shops.begin(PADDING)
    stand_by(shops, 1, PADDING + price(12))
    shops.stop(CTRL_C, 2)  # Each write now needs room in the standby's log.
    compact(shops)
    shops.start(2, PADDING + price(12))
    shops.wait(shops[2].passes_probe)
    shops.restart(CTRL_C, 3, PADDING + price(12))
    shops.check(10, 12)


@long_only
def test_a_switch_transfers_a_large_state(shops: Shops) -> None:
    large = (method("write", "fill(self)", "self.catalog = {k: f'{k:100}' for k in range(200000)}") +
             method("read", "articles(self)", "return len(self.catalog)"))
    shops.begin(large)
    shops[1].ok("shop.fill()")
    shops.roll(CTRL_C, large + price(12) + [("200000", "5")])
    shops.check(10, 12)
    assert [member.ok("shop.articles()") for member in shops.values()] == [200000] * 3


def spoil(path: Path, damage: str) -> None:
    data = bytearray(path.read_bytes())
    path.unlink()
    if damage == "torn":
        path.write_bytes(data[:len(data) // 2])
    elif damage == "flipped":
        data[20] ^= 1  # Within the state. The middle of a small file is padding, where a flip does no harm.
        path.write_bytes(data)
    elif damage == "unwritable":  # Also for root.
        (path / "obstacle").mkdir(parents=True)


@long_only
@pytest.mark.parametrize("damage", ["missing", "torn", "flipped", "unwritable"])
def test_bad_checkpoints_stop_no_old_build_and_free_no_log(shops: Shops, damage: str) -> None:
    shops.begin()
    shops.stop(CTRL_C)
    for n in shops.voters:
        spoil(shops.checkpoint(n), damage)
    shops.start_all()
    shops.serve()
    if damage != "unwritable":
        shops.await_checkpoints()
    shops.roll(CTRL_C, [])
    shops.check(10)
    assert [shops.status(n)["compacted"] for n in shops] == [0, 0, 0]


@long_only
@pytest.mark.parametrize("damage", ["missing", "torn", "flipped"])
def test_a_new_build_with_only_bad_checkpoints_waits_for_the_old_build(shops: Shops, damage: str) -> None:
    shops.begin()
    shops.stop(CTRL_C)
    for n in shops.voters:
        spoil(shops.checkpoint(n), damage)
    shops.start_all(price(12))
    await_cut(shops)
    assert_no_service(shops, 1)
    shops.restart(CTRL_C, 1)
    shops.serve(3)
    shops.restart(CTRL_C, 1, price(12))
    shops.check(10, 12)


@long_only
@pytest.mark.parametrize("damage", ["missing", "torn", "flipped", "unwritable"])
def test_a_member_with_a_bad_checkpoint_learns_the_verdict_of_another(shops: Shops, damage: str) -> None:
    shops.begin()
    stand_by(shops, 1, price(12))
    shops.stop(CTRL_C, 2)
    spoil(shops.checkpoint(2), damage)
    shops.start(2, price(12))
    shops.wait(shops[2].passes_probe)
    shops.restart(CTRL_C, 3, price(12))
    shops.check(10, 12)
