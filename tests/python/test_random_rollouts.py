"""Random edits, rollouts, kills and restores must change nothing that a caller was told, and the cluster must serve.

The seed decides the steps, but not the timing. FL_TEST_SEED=7 runs another seed."""
import dataclasses
import os
import random
import shutil
from pathlib import Path

import pytest

from deployment import WITNESS, Build, Deployment, Stop
from ledger import PRICES
from shops import IS_LONG
from support import program

PORT = 24480
FIRST_SEED = int(os.environ.get("FL_TEST_SEED", 1))
SEEDS = range(FIRST_SEED, FIRST_SEED + (3 if IS_LONG else 1))
ROUNDS = 3 if IS_LONG else 1  # Each round has each kind of step once.


class Operator:
    """After each step, all members run the build `present`."""

    def __init__(self, cluster: Deployment, seed: str) -> None:
        self.cluster, self.random = cluster, random.Random(seed)
        self.present = Build()
        self.builds = [self.present]
        self.restores = 0
        self.backups: list[Path] = []  # Of the present cluster, like the archive.

    @property
    def archive(self) -> Path:
        return self.cluster.directory / f"archive-{self.restores}"

    def any_member(self) -> int:
        return self.random.choice(self.cluster.numbers)

    def any_stop(self) -> Stop:
        return self.random.choice(list(Stop))

    def edit(self, may_be_comment: bool = True) -> Build:
        """Most edits concern only an item that nobody has ordered so far. From now on, callers order it."""
        build = dataclasses.replace(self.present, number=len(self.builds))
        price = self.random.choice([price for price in PRICES if price != build.price])
        kind = self.random.choice(["offer", "offer", "offer", "price", "comment" if may_be_comment else "price"])
        if kind == "offer":
            self.cluster.newest_item += 1
            build = dataclasses.replace(build, offers=(*build.offers, (self.cluster.newest_item, price)))
        elif kind == "price":
            build = dataclasses.replace(build, price=price)
        self.builds.append(build)
        return build

    def other_build(self) -> Build:
        return self.random.choice([build for build in self.builds if build != self.present] or [self.edit()])

    def roll(self, build: Build) -> None:
        self.present = build
        for n in self.random.sample(self.cluster.numbers, len(self.cluster.numbers)):
            self.cluster.restart(self.any_stop(), n, build)
            self.cluster.await_probe(n, helper=self.any_member())

    def stand_by(self, n: int, build: Build) -> None:
        self.cluster.start(n, build)
        self.cluster.await_probe(n, helper=n)
        self.cluster.check_serving(self.present, *(other for other in self.cluster.numbers if other != n))
        self.cluster.check_standby(n)

    def kill_all_and_edit(self, helper: int | None) -> None:
        """A small state is saved within milliseconds, so the kill would seldom leave a write without a checkpoint."""
        self.present = self.edit(may_be_comment=False)
        with self.cluster.without_checkpoints():
            self.cluster.order(self.cluster.members[self.any_member()], self.cluster.newest_item, tells_price=False)
            self.cluster.check_reads(self.any_member())
            self.cluster.stop(Stop.KILL)
        for n in self.cluster.numbers:
            self.cluster.start(n, self.present)
        self.cluster.await_service(helper)

    def restore(self, source: Path, last_kept: int, *options: str) -> None:
        """The operator starts the restored member with any build, which may not be the one that the data needs."""
        cluster = self.cluster
        cluster.stop(Stop.KILL)
        cluster.kill_jobs()
        for n in (1, 2, 3):
            shutil.rmtree(cluster.data(n))
        cluster.say(f"    restore {source.name} up to entry {last_kept}")
        program("backup", "restore", source, "--dir", cluster.data(1), "--name", "n1", *options)
        cluster.ledger.turn_back(last_kept)
        self.restores, self.backups = self.restores + 1, []
        self.present = self.random.choice(self.builds)
        cluster.start(1, self.present)
        cluster.await_service(helper=1)
        self.start_others()

    def start_others(self) -> None:
        cluster = self.cluster
        for n in cluster.numbers[1:]:
            cluster.start(n, self.present)
        if cluster.has_witness:
            cluster.start_witness()
        cluster.await_three_voters()
        cluster.start_job("archiver", "backup", "save", "--into", self.archive, "--follow", "--node", cluster.admin())

    def save_backup(self) -> None:
        self.backups.append(self.cluster.directory / f"{self.restores}-{len(self.backups)}.backup")
        program("backup", "save", self.backups[-1], "--node", self.cluster.admin())

    # The steps

    def roll_out(self) -> None:
        self.roll(self.edit())

    def roll_back(self) -> None:
        self.roll(self.other_build())

    def try_canary(self) -> None:
        canary, other = self.random.sample(self.cluster.numbers, 2)
        self.cluster.stop(self.any_stop(), canary)
        self.stand_by(canary, self.edit())
        self.cluster.restart(Stop.KILL, other, self.present)
        self.cluster.check_reads(other)
        self.cluster.restart(self.any_stop(), canary, self.present)

    def start_old_build_on_empty_disk(self) -> None:
        n = self.any_member()
        self.cluster.stop(Stop.KILL, n)
        shutil.rmtree(self.cluster.data(n))
        self.stand_by(n, self.other_build())
        self.cluster.restart(self.any_stop(), n, self.present)

    def kill_some(self) -> None:
        numbers = self.random.sample(self.cluster.numbers, self.random.randint(1, len(self.cluster.numbers)))
        self.cluster.stop(Stop.KILL, *numbers)
        if self.cluster.has_witness and self.random.random() < 0.5:
            self.cluster.say(f"    kill and start the witness n{WITNESS}")
            self.cluster.kill_jobs("witness")
            self.cluster.start_witness()
        for n in numbers:
            self.cluster.start(n, self.present)

    def kill_all_and_run_old_build_once(self) -> None:
        self.kill_all_and_edit(helper=self.any_member())

    def kill_all_and_accept_cut(self) -> None:
        self.kill_all_and_edit(helper=None)

    def restore_backup(self) -> None:
        backup = self.backups[int(self.random.random() * len(self.backups))]
        self.restore(backup, self.cluster.show(backup)["index"])

    def restore_archive(self) -> None:
        def find_moments() -> list[int]:
            clusters = self.cluster.show(self.archive).get("clusters", [])
            periods = [range(period["first"], period["last"] + 1) for one in clusters for period in one["periods"]]
            return [entry for entry in self.cluster.ledger.entries() if any(entry in period for period in periods)]

        moments = self.cluster.wait("orders in the archive", find_moments)
        last_kept = moments[int(self.random.random() * len(moments))]
        self.restore(self.archive, last_kept, "--before", str(last_kept + 1))

    def check(self) -> None:
        self.cluster.await_service(helper=self.any_member())
        self.cluster.await_three_voters()
        self.cluster.check_serving(self.present)

    def run(self) -> None:
        steps = [self.roll_out, self.roll_back, self.try_canary, self.start_old_build_on_empty_disk, self.kill_some,
                 self.kill_all_and_run_old_build_once, self.kill_all_and_accept_cut, self.restore_backup,
                 self.restore_archive] * ROUNDS
        self.random.shuffle(steps)
        self.cluster.start(1, self.present)
        self.start_others()
        self.cluster.is_new = False
        self.check()
        for step in steps:
            self.cluster.say(step.__name__)
            if self.random.random() < 0.3 or not self.backups:  # A snapshot at each step would hide long replays.
                self.save_backup()
            step()
            self.check()


@pytest.mark.parametrize("has_witness", [False, True], ids=["three", "witness"])
@pytest.mark.parametrize("seed", SEEDS)
def test_random_deployments_change_no_order(tmp_path: Path, seed: int, has_witness: bool) -> None:
    cluster = Deployment(tmp_path, PORT, has_witness)
    try:
        Operator(cluster, f"{seed} {has_witness}").run()
    finally:  # pytest shows the output after a failure.
        cluster.close()
        for log in sorted(tmp_path.glob("*.log"))[-8:]:
            print(log.name, *log.read_text().splitlines()[-25:], sep="\n")
        print(f"FL_TEST_SEED={seed}, with {len(cluster.ledger.entries())} orders:", *cluster.steps, sep="\n")
