"""Two members of the shop, n1 and n2, and the program `fairlead` as their witness n3."""
import os
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from shops import CTRL_C, KILL, Edits, Shops, after, attribute, method, price
from support import PATIENCE, ROOT, status
from test_changed_rollouts import await_cut, kill_while_busy

PORT = 24470
PADDING = method("write", "ignore(self, data)", "pass")
LOG_SIZE_MAX = 1 << 20


class WitnessedShops(Shops):
    def __init__(self, directory: Path) -> None:
        super().__init__(directory, PORT)
        self.voters = [1, 2]
        self.options = {"members": {f"n{n}": f"127.0.0.1:{PORT + n}" for n in (1, 2, 3)}}
        self.witness: subprocess.Popen[bytes] | None = None
        self.witness_log = directory / "witness.log"

    def start_witness(self, *options: str, application: str = "Shop") -> subprocess.Popen[bytes]:
        assert self.witness is None
        members = ",".join(f"{name}={address}" for name, address in self.options["members"].items())
        with open(self.witness_log, "w") as log:
            self.witness = subprocess.Popen(
                [Path(os.environ.get("FL_BUILD", ROOT / "build")) / "fairlead", "serve", "--witness", "--application",
                 application, "--name", "n3", "--dir", self.directory / "n3", "--members", members, "--peer",
                 f"127.0.0.1:{PORT + 3}", "--web", "off", "--election-timeout", "300", *options],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        return self.witness

    def stop_witness(self) -> None:
        assert self.witness and self.witness.poll() is None, "the witness has ended by itself"
        self.witness.kill()
        self.witness.wait(PATIENCE)
        self.witness = None

    def newest_snapshot(self, n: int) -> int:
        entries = (path.name.removeprefix("snapshot-") for path in (self.directory / f"n{n}").glob("snapshot-*"))
        return max((int(entry, 16) for entry in entries if "." not in entry), default=0)

    def lose(self, n: int) -> None:
        if n == 3:
            self.stop_witness()
        else:
            self.stop(KILL, n)
        shutil.rmtree(self.directory / f"n{n}")

    def await_full_strength(self) -> None:
        def has_three_voters() -> bool:
            nodes = sorted(status(self.admin(1)).get("nodes", []), key=lambda node: node["name"])
            return [(node.get("kind"), node["up"], node["witness"]) for node in nodes] == [
                ("voter", True, False), ("voter", True, False), ("voter", True, True)]

        self.wait(has_three_voters)

    def close(self) -> None:
        if self.witness:
            self.witness.kill()
            self.witness.wait(PATIENCE)
        super().close()


@pytest.fixture
def shops(tmp_path: Path) -> Iterator[WitnessedShops]:
    shops = WitnessedShops(tmp_path)
    yield shops
    shops.close()


def begin(shops: WitnessedShops, edits: Edits = [], **options: object) -> None:
    shops.start_witness()
    shops.begin(edits, **options)


def begin_without_witness(shops: WitnessedShops) -> None:
    members = shops.options.pop("members")
    shops.begin()
    shops.options["members"] = members


def test_the_cluster_serves_without_each_member_and_takes_its_replacement(shops: WitnessedShops) -> None:
    begin(shops)
    for n in (3, 1, 2):
        shops.lose(n)
        shops.serve()
        if n == 3:
            shops.start_witness()
        else:
            shops.start(n)
        shops.serve()
        shops.await_full_strength()
    shops.check(10)


def test_a_witness_joins_two_members_that_run(shops: WitnessedShops) -> None:
    begin_without_witness(shops)
    shops.start_witness()
    shops.await_full_strength()
    shops.stop(KILL, 2)
    shops.serve()
    shops.check(10)


def test_a_member_that_lags_behind_a_compaction_gets_all_orders_from_the_witness(shops: WitnessedShops) -> None:
    shops.options["log_size_max"] = LOG_SIZE_MAX
    shops.start_witness("--log-max", str(LOG_SIZE_MAX), "--segment-size", str(LOG_SIZE_MAX // 16))
    shops.begin(PADDING)
    shops.stop(KILL, 2)
    for _ in range(3 * LOG_SIZE_MAX // 16384):  # No log can hold these writes, so the witness has compacted.
        shops[1].ok("shop.ignore(bytes(16384))")
    shops.serve()
    shops.lose(1)
    shops.start(2, PADDING)
    shops.serve()
    assert shops.status(2)["compacted"] > min(shops.told.copy().values()).entry
    shops.start(1, PADDING)
    shops.check(10)


def test_an_unchanged_and_a_compatible_build_serve_while_the_other_member_is_down(shops: WitnessedShops) -> None:
    begin(shops)
    shops.stop(CTRL_C, 2)
    for edits, verdict in (([], "unchanged"), (after("COUNT_MAX = 4", "  # For each cart."), "passed")):
        shops.restart(CTRL_C, 1, edits)
        assert shops.verdict(1) == verdict
        shops.serve()
    shops.start(2, edits)
    shops.check(10)


def test_the_lowest_version_rises_when_both_data_members_have_it(shops: WitnessedShops) -> None:
    edits = after("cart.key[-1])\n", "        PRICE = 12 if fairlead.command().lowest_version >= 2 else 10\n")
    begin(shops)
    for n in shops.voters:
        shops.charges(10)
        shops.restart(KILL, n, edits, version=2)
        shops.serve()
    shops.check(10, 12)


def test_two_named_releases_and_a_rollback_roll_out_one_member_after_the_other(shops: WitnessedShops) -> None:
    begin(shops, release="10")
    for value in (12, 15, 12):
        last_order = max(shops.told.copy().values()).entry
        shops.roll(CTRL_C, price(value), release=str(value))
        shops.serve()
        shops.wait(lambda: shops.newest_snapshot(3) >= last_order)  # The witness has the new base.
    assert '"level":"error"' not in shops.witness_log.read_text()
    shops.check(10, 12, 15, 12)


def test_one_member_with_a_new_release_stands_by_until_it_is_rolled_back(shops: WitnessedShops) -> None:
    begin(shops, release="10")
    shops.restart(CTRL_C, 1, price(12), release="12")
    shops.wait(shops[1].is_standing_by)
    assert "a majority of the data voters" in shops.status(1)["awaits"]
    shops.serve(2)
    shops.restart(CTRL_C, 1, release="10")
    shops.check(10)


def test_a_witness_that_has_missed_a_switch_fetches_the_base_and_passes_it_on(shops: WitnessedShops) -> None:
    begin(shops, release="10")
    shops.stop_witness()
    shops.roll(CTRL_C, price(12), release="12")
    shops.serve()
    base = shops.newest_snapshot(1)
    shops.start_witness()
    shops.wait(lambda: shops.newest_snapshot(3) >= base > 0)
    shops.stop_witness()  # The witness must also start with a base.
    shops.start_witness()
    shops.stop(KILL, 2)
    shops.serve()
    shops.lose(1)
    for path in (shops.directory / "n2").glob("snapshot-*"):
        path.unlink()
    shops.checkpoint(2).unlink()
    shops.start(2, price(12), release="12")
    shops.check(10, 12)


def test_a_release_opens_only_with_a_second_copy_of_its_base_which_the_witness_can_store(shops: WitnessedShops) -> None:
    begin(shops, release="10")
    shops.end_load()
    shops.stop_witness()
    shops.restart(CTRL_C, 1, price(12), release="12")
    shops.wait(shops[1].is_standing_by)
    last_order = shops.order(shops[2])
    assert last_order
    # n1 cannot fetch the base, because directories have the names of its new files.
    obstacles = [shops.directory / "n1" / f"snapshot-{last_order.entry + k:016x}.part" for k in range(100)]
    for path in obstacles:
        path.mkdir()
    shops.restart(CTRL_C, 2, price(12), release="12")
    shops.wait(lambda: shops.newest_snapshot(2) >= last_order.entry)
    assert shops[2].call("shop.receipts.with_timeout(2)()")[0] == "RefusedError"

    shops.start_witness()
    assert shops.receipts(2) == shops.told
    assert shops.newest_snapshot(1) < last_order.entry
    shops.stop(KILL, 1)
    shops.lose(2)
    for path in obstacles:
        path.rmdir()
    shops.start(1, price(12), release="12")
    shops.check(10, 12)


def test_timers_go_on_while_only_the_witness_reaches_both_members(shops: WitnessedShops) -> None:
    rent = (attribute("self.due, self.rents = 0.0, 0") + method("deadline", "next_rent(self)", "return self.due") +
            method("timer", "pay(self)", "self.due = fairlead.command().monotonic + 0.05", "self.rents += 1") +
            method("read", "paid(self, least)", "if self.rents < least: raise fairlead.NotYet", "return self.rents"))
    begin(shops, rent, release="10")
    shops.stop(CTRL_C)
    for n in shops.voters:  # Nobody knows these addresses, so each member has only its own call to the witness.
        shops.start(n, rent, release="10", listen=f"127.0.0.1:{PORT + 3 + n}")
    shops.serve()
    for n in shops.voters:
        shops.wait(lambda: shops[n].ok("replica.status().leader") == "n3")
        shops[n].ok("shop.paid(shop.paid(0) + 5)")
    shops.check(10)


def test_a_cut_needs_an_operator_but_not_the_witness(shops: WitnessedShops) -> None:
    begin(shops, release="10")
    kill_while_busy(shops, 1, 2)
    shops.stop_witness()
    shops.start_all(price(12), release="12")
    n, entry = await_cut(shops)
    assert "Start one member once with the previous build" in shops.status(n)["awaits"]
    replayed = [key for key, told in shops.told.items() if told.entry >= entry]
    shops.run(n, "skip", entry, "--accept", "--yes")
    receipts = shops.receipts(n)
    for key in replayed:
        shops.told[key] = shops.told[key]._replace(price=12, revenue=receipts[key].revenue)
    shops.check(10, 12)


def test_a_closed_release_resumes_with_the_old_build_after_the_loss_of_the_other_member(shops: WitnessedShops) -> None:
    begin(shops, release="10")
    kill_while_busy(shops, 1, 2)
    shops.start_all(price(12), release="12")
    await_cut(shops)
    shops.lose(1)
    shops.restart(CTRL_C, 2, release="10")
    shops.check(10)


@pytest.mark.parametrize("witness", ["runs", "is_down"])
def test_a_write_that_no_data_member_has_applied_needs_no_cut(shops: WitnessedShops, witness: str) -> None:
    begin(shops, after("cart.key[-1])\n", "        if cart.key == 'fatal': raise MemoryError\n"))
    shops.end_load()
    shops.pool.submit(shops[1].call, "place_order(shop, 'fatal', 1)")
    shops.wait(lambda: all(member.says("has stopped at entry") for member in shops.values()))
    shops.stop(CTRL_C)
    if witness == "is_down":
        shops.stop_witness()
    shops.start_all(price(12))
    shops.check(10, 12)


def test_a_witness_for_another_application_is_refused_with_both_names(shops: WitnessedShops) -> None:
    begin_without_witness(shops)
    shops.start_witness(application="Bank")
    shops.wait(lambda: "runs the application Shop, not Bank" in shops.witness_log.read_text())
    assert [node["name"] for node in status(shops.admin(1))["nodes"]] == ["n1", "n2"]
    shops.check(10)
