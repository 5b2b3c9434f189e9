"""repair.py WORK PORT ROUNDS CASES NAME=PROGRAM... - repairs of real processes. repair.sh explains the figures."""
from __future__ import annotations

import itertools
import os
import re
import signal
import socket
import sys
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, nullcontext
from pathlib import Path
from typing import IO, NamedTuple

from cluster import MIB, remark
from repair_nodes import LIMIT_S, MEMBERS, Cluster, Etcd, Fairlead, relay, running, wait_for

MB = 1_000_000
VALUE_SIZES = {"small": 128, "large": 10_000}
ENTRY_OVERHEAD = 62  # An entry has an envelope of 40 bytes, a key of 12, and 10 for the rest of the SET.
RECORD_OVERHEAD = 120  # The log's file adds a head, a tail and padding.
WRITES_PER_SECOND = 500
TAIL_ENTRIES = {"small": 100_000, "large": 5000}


class Kind(NamedTuple):
    missing: int  # Bytes of entries.
    keys_size: int  # After so many bytes of entries, the same keys are written again.
    needs_log: bool  # The state is made larger than the missing log, so that the members keep that log.


KINDS = {"deposed": Kind(MB, MB, True),
         "1mb": Kind(MB, MB, True),
         "100mb": Kind(100 * MB, 100 * MB, True),
         "1gb": Kind(1000 * MB, 100 * MB, True),
         "new_keys": Kind(1000 * MB, 1000 * MB, True),
         "snapshot": Kind(1000 * MB, 500 * MB, False),
         "small_state": Kind(100 * MB, MB, False)}


class Case(NamedTuple):
    kind: str
    values: str
    load: str
    trip_ms: int

    def __str__(self) -> str:
        return f"{self.kind}.{self.values}.{self.load}.r{self.trip_ms}"

    @property
    def value_size(self) -> int:
        return VALUE_SIZES[self.values]

    @property
    def entry_size(self) -> int:
        return self.value_size + ENTRY_OVERHEAD

    @property
    def keys(self) -> int:
        return KINDS[self.kind].keys_size // self.entry_size

    @property
    def passes(self) -> int:
        return KINDS[self.kind].missing // KINDS[self.kind].keys_size


class Repair(NamedTuple):
    missing: int
    sent: int
    cpu: float
    member_cpu: float
    seconds: float
    transfer_seconds: float


def send_file(source: IO[bytes], port: int) -> None:
    buffer = memoryview(bytearray(MIB))
    with socket.create_connection(("127.0.0.1", port), LIMIT_S) as link:
        while size := os.readv(source.fileno(), [buffer]):
            link.sendall(buffer[:size])


def copy_file(source: IO[bytes], work: Path, port: int) -> tuple[float, float]:
    """Returns the CPU time of both ends, and the duration."""
    buffer = memoryview(bytearray(MIB))
    source.seek(0)
    with socket.create_server(("127.0.0.1", port + 1)) as server, ThreadPoolExecutor() as pool, \
            tempfile.TemporaryFile(dir=work) as target:
        cpu, began = time.process_time(), time.monotonic()
        sender = pool.submit(send_file, source, port)
        with server.accept()[0] as link:
            while size := link.recv_into(buffer, MIB, socket.MSG_WAITALL):
                target.write(buffer[:size])
        target.flush()
        os.fsync(target.fileno())
        sender.result()
        return time.process_time() - cpu, time.monotonic() - began


def plain_copy(work: Path, port: int, size: int, trip_ms: int) -> tuple[float, float]:
    """The better of two copies, because memory that a virtual machine touches for the first time is slow."""
    with tempfile.TemporaryFile(dir=work, buffering=0) as source, relay(work, trip_ms, {port: port + 1}):
        piece = os.urandom(MIB)
        for done in range(0, size, MIB):
            source.write(piece[:size - done])
        cpu, seconds = zip(*(copy_file(source, work, port) for _ in range(2)))
    return min(cpu), min(seconds)


def show(name: str, value: float, unit: str) -> None:
    print(f"repair.{name} {value:.3f} {unit}", flush=True)


def fill_state(cluster: Cluster, case: Case) -> None:
    if case.kind != "new_keys":
        cluster.fill(case.keys, case.value_size)
    if isinstance(cluster, Fairlead) and KINDS[case.kind].needs_log:
        log_size = case.keys * case.passes * (case.entry_size + RECORD_OVERHEAD)
        for key in range(log_size * 21 // 20 // MB):
            cluster.ask(cluster.leader, f"SETRANGE padding:{key} {MB} x")


def leave_behind(cluster: Cluster, case: Case, name: str) -> int:
    """Returns the member that needs the repair. It is stopped."""
    if isinstance(cluster, Fairlead):
        cluster.snapshot(list(MEMBERS))  # Each case begins at the same distance from the next snapshot.
    for member in MEMBERS:
        cluster.settle(member)
    absent = (cluster.leader + 1) % len(MEMBERS)
    if case.kind == "deposed":
        absent = cluster.leader
        show(f"{name}.tail", cluster.write_tail(TAIL_ENTRIES[case.values], case.value_size), "entries")
        cluster.restart(absent)  # Otherwise it would forward the writes of its tail to the new leader.
        time.sleep(1)  # It reads its log.
    cluster.connect(0, absent)
    present = [k for k in MEMBERS if k != absent]
    for _ in range(case.passes):
        cluster.fill(case.keys, case.value_size)
        if isinstance(cluster, Fairlead) and case.kind == "snapshot":
            cluster.snapshot(present)
    for member in present:
        cluster.settle(member)
    return absent


@contextmanager
def writing(cluster: Cluster, case: Case) -> Iterator[None]:
    commit, log = cluster.status(cluster.leader).commit, cluster.work / "load.log"
    with running([*cluster.load_command(), "--size", str(case.value_size), "--keys", str(case.keys),
                  "--rate", str(WRITES_PER_SECOND), "--seconds", str(LIMIT_S)], log) as writer:
        wait_for(lambda: cluster.status(cluster.leader).commit > commit, "the first write")
        yield
        if writer.poll() is not None:
            sys.exit(f"error: the writes ended early: {log.read_text()}")


def repair(cluster: Cluster, case: Case, member: int) -> Repair:
    before, received = cluster.status(cluster.leader), cluster.received(member)
    samples: list[tuple[float, int]] = []

    def has_applied(index: int) -> bool:
        is_done = cluster.status(member).applied >= index
        if is_done or time.monotonic() - samples[-1][0] > 0.1:
            size = cluster.received(member) - received
            samples.append((time.monotonic(), size))
        return is_done

    with writing(cluster, case) if case.load == "writes" else nullcontext():
        cpu, began = cluster.cpu_seconds(), time.monotonic()
        samples.append((began, 0))
        cluster.connect(case.trip_ms)
        wait_for(lambda: has_applied(before.commit), "the repair")
    wait_for(lambda: has_applied(cluster.status(cluster.leader).commit), "the writes during the repair")
    used = [now - then for now, then in zip(cluster.cpu_seconds(), cpu)]
    after = cluster.status(cluster.leader)
    if after.term != before.term:
        remark(f"{case}: {cluster.program} had an election during the repair")
    ended, sent = samples[-1]
    first = max(at for at, size in samples if size <= sent * 0.001)
    last = min(at for at, size in samples if size >= sent * 0.999)
    entries = case.keys * case.passes + after.commit - before.commit
    return Repair(entries * case.entry_size, sent, sum(used), used[member], ended - began, last - first)


def measure(cluster: Cluster, case: Case, name: str) -> None:
    result = repair(cluster, case, leave_behind(cluster, case, name))
    size = result.missing
    if isinstance(cluster, Fairlead) and not KINDS[case.kind].needs_log:
        size = cluster.metric(cluster.leader, "snapshot_bytes")
        show(f"{name}.state", size / MB, "MB")
    copy_cpu, copy_seconds = plain_copy(cluster.work, cluster.port(len(MEMBERS)), size, case.trip_ms)
    print(f"{name}: {result.sent / MB:.1f} MB, {result.cpu:.2f} s of CPU time, {result.seconds:.2f} s", file=sys.stderr)
    show(f"{name}.sent", result.sent / MB, "MB")
    show(f"{name}.sent.ratio", result.sent / result.missing, "sent/missing")
    show(f"{name}.cpu", result.cpu, "s")
    show(f"{name}.cpu.member", result.member_cpu, "s")
    show(f"{name}.cpu.ratio", result.cpu / copy_cpu, "repair/copy")
    show(f"{name}.time", result.seconds, "s")
    show(f"{name}.speed.ratio", copy_seconds / result.seconds, "repair/copy")
    if case.kind == "snapshot":
        show(f"{name}.transfer.ratio", copy_seconds / result.transfer_seconds, "repair/copy")
    show(f"{name}.copy.cpu", copy_cpu, "s")
    show(f"{name}.copy.time", copy_seconds, "s")


def main(work: str, port: str, rounds: str, patterns: str, *contestants: str) -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    programs = dict(contestant.split("=", 1) for contestant in contestants)
    plan = []
    for kind, values, name in itertools.product(KINDS, VALUE_SIZES, programs):
        cases = [Case(kind, values, load, trip_ms) for load in ("idle", "writes") for trip_ms in (0, 70)]
        cases = [case for case in cases if any(re.match(pattern, f"{case}.{name}") for pattern in patterns.split())]
        if cases and (name != "etcd" or KINDS[kind].needs_log):
            cases *= int(rounds)
            plan += [(name, [case]) for case in cases] if kind == "new_keys" else [(name, cases)]
    if not plan:
        sys.exit(f"error: BENCH_CASES is {patterns!r}, which matches no case; bench/repair.sh lists the cases")
    for name, cases in plan:
        cluster = (Etcd if name == "etcd" else Fairlead)(programs[name], Path(work), int(port))
        with cluster.started():
            fill_state(cluster, cases[0])
            for case in cases:
                measure(cluster, case, f"{case}.{name}")


if __name__ == "__main__":
    main(*sys.argv[1:])
