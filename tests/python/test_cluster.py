"""Three processes with different hash seeds: faults, upgrades, and entries that one member cannot apply."""
import itertools
import json
import random
import re
import shutil
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from support import PATIENCE, program, status, take_snapshot, wait_for

PORT = 24200


def reports_difference(member):
    return re.search("differ|quarantine|stands by", member.log.read_text())


class Clients:
    """Nine threads that write and read on all members. They check each result against the final state."""

    def __init__(self, cluster):
        self.cluster, self.stops, self.pool = cluster, threading.Event(), ThreadPoolExecutor(9)
        self.applied, self.refused, self.unknown, self.seen = {}, set(), set(), [0]
        self.threads = [self.pool.submit(self.run, client) for client in range(9)]

    def run(self, client):
        draw = random.Random(client)
        for number in itertools.takewhile(lambda _: not self.stops.is_set(), itertools.count()):
            member, entry, before = self.cluster[client % 3 + 1], f"{client} {number}", self.seen[-1]
            is_read = draw.random() < 0.3
            outcome, value = member.call(*["count"] if is_read else ["append", entry], timeout=draw.choice([0.2, 5]))
            if outcome == "ok":
                position = value if is_read else value[0]
                assert position >= before + (not is_read), "a call has missed an earlier one"
                self.seen.append(max(position, before))
                if not is_read:
                    assert value[1] == entry
                    self.applied[entry] = position
            else:
                {"RefusedError": self.refused, "UnknownOutcomeError": self.unknown}[outcome].add(entry)
            time.sleep(0.002 if outcome == "ok" else 0.05)

    def advance(self):
        """Waits for 30 more writes."""
        goal = len(self.applied) + 30
        wait_for(lambda: len(self.applied) >= goal or any(thread.done() for thread in self.threads))

    def __enter__(self):
        return self

    def __exit__(self, kind, *rest):
        self.stops.set()
        self.pool.shutdown()
        for thread in self.threads:
            thread.result()
        if kind is None:
            self.check()

    def check(self):
        for n in (1, 2, 3):  # No write of unknown outcome is applied after a later one of its member.
            self.cluster[n].ok("append", f"last of n{n}")
        states = [self.cluster[n].ok("contents") for n in (1, 2, 3)]
        assert states[0] == states[1] == states[2]
        entries = states[0][0]
        assert all(entries[position - 1] == entry for entry, position in self.applied.items())
        ours = [entry for entry in entries if entry[0].isdigit()]
        assert len(ours) == len(set(ours))
        assert set(ours) <= self.applied.keys() | self.unknown
        assert not any(map(reports_difference, self.cluster.values()))


def test_no_result_is_wrong_while_members_are_killed_paused_and_replaced(cluster):
    options = {"log_size_max": 128 << 10}
    cluster.start_all(**options)
    with Clients(cluster) as clients:
        for n in (1, 2, 3):
            cluster[n].end()
            clients.advance()
            cluster.start(n, **options)
            cluster[n].ok("count")
            cluster[n].pause()
            clients.advance()
            time.sleep(0.4)
            cluster[n].process.send_signal(signal.SIGCONT)
            clients.advance()
        for n in (1, 2):
            cluster[n].end()
            shutil.rmtree(cluster.directory / f"n{n}")
            cluster.start(n, **options)
            cluster[n].ok("count")
            wait_for(lambda: status(cluster.admin(3)).get("tolerates") == 1)
            clients.advance()
        for n in (1, 2, 3):
            cluster[n].end()
        for n in (1, 2, 3):
            cluster.start(n, **options)
        clients.advance()
    assert all(member.says("restored the state") for member in cluster.values())


def test_a_rolling_upgrade_adds_a_method_that_is_refused_until_all_members_have_it(cluster):
    cluster.start_all()
    take_snapshot(cluster.admin(1))  # The reference for the trial of n1, which may have no checkpoint yet.
    with Clients(cluster) as clients:
        for n in (1, 2, 3):
            cluster[n].end(signal.SIGTERM)
            if n > 1:  # A member that is down counts with its last version.
                outcome, text = cluster[1].call("append_twice", "early")
                assert outcome == "RefusedError" and "needs version 2" in text
            cluster.start(n, "Upgraded")
            cluster[n].ok("append", f"upgraded n{n}")
            clients.advance()
            take_snapshot(cluster.admin(n))  # n1 started from the log, and the others start from a snapshot.
        assert cluster[2].ok("append_twice", "late")[1] == "new"
        take_snapshot(cluster.admin(1))
    entries = cluster[3].ok("contents")[0]
    assert (entries.count("early"), entries.count("late")) == (0, 2)


def test_a_rollback_before_the_first_new_call_leaves_equal_states(cluster):
    cluster.start_all()
    take_snapshot(cluster.admin(1))  # The reference for the trial of n1, which may have no checkpoint yet.
    for cls in ("Upgraded", "Ledger"):
        cluster.start(1, cls)
        cluster[1].ok("append", cls)
        take_snapshot(cluster.admin(1))
    take_snapshot(cluster.admin(1))
    assert not any(map(reports_difference, cluster.values()))


def test_the_members_of_a_backup_do_not_hold_back_the_version_of_the_restored_cluster(cluster):
    cluster.start_all()
    program("backup", "save", cluster.directory / "backup", "--node", cluster.admin(1))
    cluster.close()
    shutil.rmtree(cluster.directory / "n1")
    program("backup", "restore", cluster.directory / "backup", "--dir", cluster.directory / "n1", "--name", "n1")
    cluster.start(1, "Upgraded")
    assert cluster[1].ok("append_twice", "late") == ((5, "late"), "new")


def test_members_that_never_bootstrap_wait_for_their_data(cluster):
    for n in (1, 2, 3):
        cluster.start(n, never_bootstraps=True, never_polls=True)
    wait_for(lambda: "may not create a cluster" in program("status", "--node", cluster.admin(1), check=False))


def stopped_at(member):
    return wait_for(lambda: re.findall(r"has stopped at entry (\d+): (.*?)\. It votes", member.log.read_text()))[-1]


@pytest.mark.parametrize("call, why", [(("clear",), "its class has no write clear()"),
                                       (("append", "a", "b"), "its append() takes other arguments")])
def test_a_member_stops_at_a_call_that_its_class_lacks_until_it_is_upgraded(cluster, call, why):
    cluster.start_all(cls="Careless")
    cluster.start(3, "Ledger")
    cluster[3].ok("count")  # Before its build is admitted, the call would make it stand by instead.
    cluster[1].ok(*call)
    assert why in stopped_at(cluster[3])[1]
    assert cluster[3].call("count", timeout=0.2)[0] == "RefusedError"
    cluster[2].end()
    cluster[1].ok("append", "the stopped member still counts for the majority")
    cluster.start(3, "Careless")
    assert cluster[3].ok("contents") == cluster[1].ok("contents")


def test_a_member_without_memory_holds_the_entry_and_never_applies_a_part_twice(cluster):
    cluster.start_all()
    marker = cluster.directory / "n3" / "short"
    for turn in range(2):
        marker.touch()
        cluster[1].ok("append_with_memory", f"large {turn}", marker.name)
        wait_for(lambda: cluster[3].log.read_text().count("has stopped at entry") > turn)
        entry, why = stopped_at(cluster[3])
        assert "MemoryError" in why
        assert cluster[3].call("count", timeout=0.2)[0] == "RefusedError"
        marker.unlink()
        program("skip", entry, "--retry", "--yes", "--node", cluster.admin(1))
        assert cluster[3].ok("contents") == cluster[1].ok("contents")
        take_snapshot(cluster.admin(1))


def test_an_entry_for_which_no_member_has_memory_can_be_skipped(cluster):
    cluster.start_all()
    with ThreadPoolExecutor() as pool:
        call = pool.submit(cluster[2].call, "append_with_memory", "too large", ".")
        entries = {stopped_at(member)[0] for member in cluster.values()}
        assert len(entries) == 1
        program("skip", entries.pop(), "--yes", "--node", cluster.admin(1))
        assert call.result()[0] == "RefusedError"
    assert [cluster[n].ok("count") for n in (1, 2, 3)] == [3, 3, 3]


def kill_before_checkpoints(cluster):
    """From a checkpoint, a faulty class would take over the state. Whether one exists yet is a matter of timing.

    A new build would now stand by. So these tests keep the option `build`, as if the fault were outside the build."""
    cluster.close()
    for path in cluster.directory.glob("n?/fairlead-checkpoint"):
        path.unlink()


def test_an_acknowledged_write_that_fails_in_a_replay_is_not_skipped_without_force(cluster):
    cluster.start_all(cls="Careless", build="one")
    cluster[1].ok("clear")
    cluster[1].ok("append", "later")
    kill_before_checkpoints(cluster)
    for n in (1, 2, 3):
        cluster.start(n, "Ledger", build="one")
    entries = [stopped_at(member)[0] for member in cluster.values()]
    wait_for(lambda: status(cluster.admin(1)).get("leader"))
    program("skip", entries[0], "--yes", "--node", cluster.admin(1), check=False)
    for n in (1, 2, 3):
        cluster.start(n, "Careless", build="one")
    assert cluster[1].ok("contents")[0] == ["later"]


def test_a_backup_compares_the_states_and_not_their_bytes(cluster, tmp_path):
    cluster.start_all()
    for number in range(20):  # Each member has these in another order within its set.
        cluster[1].ok("append", f"name {number}0")
    for name in ("first", "second"):
        saved = json.loads(program("backup", "save", tmp_path / name, "--node", cluster.admin(1), "-o", "json"))
        assert not saved["disputed"]


def test_a_member_whose_state_differs_fetches_the_state_of_the_others(cluster):
    cluster.start_all()
    cluster[1].ok("append_if_named", "n2")
    assert cluster[2].ok("count") == 4
    program("snapshot", "--node", cluster.admin(1), check=False)
    wait_for(lambda: cluster[2].call("count", timeout=1) == ("ok", 3))
    assert cluster[2].says("quarantines its state")


def test_a_replay_that_raises_serves_nothing_and_a_corrected_class_has_all_writes(cluster):
    cluster.start_all(build="one")
    for _ in range(2):  # This write brings the digest of the last one, and the read waits for it.
        cluster[1].ok("append", "kept")
    for n in (1, 2, 3):
        count = cluster[n].ok("count")
    kill_before_checkpoints(cluster)
    for n in (1, 2, 3):
        cluster.start(n, "Faulty", build="one")
    for n in (1, 2, 3):
        wait_for(lambda: cluster[n].says("append() raised KeyError: 'normalize'"))
        assert cluster[n].call("count", timeout=0.3)[0] == "RefusedError"
    for n in (1, 2, 3):
        cluster.start(n, "Reworded", build="one")
    assert [cluster[n].ok("count") for n in (1, 2, 3)] == [count] * 3
    assert not cluster[1].says("has computed other results")


def test_a_new_build_without_a_checkpoint_replays_nothing_until_the_old_one_has_saved(cluster):
    cluster.start_all()
    count = cluster[1].ok("count")
    kill_before_checkpoints(cluster)
    for n in (1, 2, 3):
        cluster.start(n, "Faulty")
    for n in (1, 2, 3):
        wait_for(lambda: cluster[n].says("No checkpoint has the writes"))
        assert not cluster[n].says("KeyError")
    cluster.start(3, "Ledger")
    assert cluster[1].ok("count") == count


def test_without_a_majority_a_write_is_unknown_and_later_refused(cluster):
    cluster.start_all(election_timeout=2.0)
    leader = int(status(cluster.admin(1))["leader"][1:])
    for n in {1, 2, 3} - {leader}:
        cluster[n].pause()
    assert cluster[leader].call("append", "maybe", timeout=1.0)[0] == "UnknownOutcomeError"
    tries = (f"try {number}." for number in range(10 * PATIENCE))
    refused = next(entry for entry in tries if cluster[leader].call("append", entry, timeout=0.1)[0] == "RefusedError")
    for member in cluster.values():
        member.process.send_signal(signal.SIGCONT)
    cluster[leader].ok("append", "after")
    assert refused not in cluster[leader].ok("contents")[0]


def test_members_talk_over_tls(cluster):
    keys = cluster.directory / "keys"
    program("tls", "init", "n1", "n2", "n3", "--client", "ops", "--dir", keys)
    for n in (1, 2, 3):
        cluster.start(n, tls=tuple(str(keys / name) for name in (f"n{n}.crt", f"n{n}.key", "ca.crt")))
    assert cluster[1].ok("append", "secret") == (1, "secret")
    cluster.start(3)  # Without TLS.
    assert cluster[3].call("count", timeout=1)[0] == "RefusedError"
    assert cluster[2].ok("count") == 1
    assert "leader" not in program("status", "--node", cluster.admin(1), "--timeout", "1", check=False)
    assert "leader" in program("status", "--node", cluster.admin(1), "--tls-ca", keys / "ca.crt",
                               "--tls-cert", keys / "ops.crt", "--tls-key", keys / "ops.key", check=False)


def test_a_recovered_member_still_stops_at_a_faulty_replay(cluster):
    cluster.start_all(build="one")
    for _ in range(2):
        cluster[1].ok("append", "kept")
    count = cluster[1].ok("count")
    kill_before_checkpoints(cluster)
    program("recover", "--dir", cluster.directory / "n1", "--yes")
    cluster.start(1, "Faulty", build="one")
    wait_for(lambda: cluster[1].says("append() raised KeyError"))
    assert cluster[1].call("count", timeout=0.3)[0] == "RefusedError"
    cluster.start(1, build="one")
    assert cluster[1].ok("count") == count
