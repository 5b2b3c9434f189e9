"""paired.py PLAN SECONDS SUBJECT... - compares programs that stay up and take short turns, in random order.

The machine's speed changes within seconds, but little within a round, in which each contestant has one turn. So the
result is the median of the rounds' ratios. Each load takes SECONDS for each contestant. The output is:

    NAME.LOAD.ops              operations a second, over all turns
    NAME.LOAD.cpu              CPU time of all its processes for an operation, with the work that follows a turn
    ratio.LOAD.SUBJECT.OTHER   the median ratio of their rates, and the interval that has it with 95 % confidence

`enter` in common.sh writes the PLAN. Each line is LOAD, NAME, COMMAND, ORDER, PIDS and PAUSED, with tabs between them.
Lines with the same COMMAND share one process. It prints "ready", and then reads an ORDER for each turn, whose first
word is the turn's seconds. When all that it has begun is done, it prints "OPERATIONS SECONDS". Pairs "KEY MICROSECONDS"
may follow, which cover all turns of this load; the last ones are shown as NAME.LOAD.KEY.

PIDS are the servers that the command loads; without them, the command itself is the server. If PAUSED is not empty,
the servers are stopped between their turns. The load `warm-up` has WARM_UP_ROUNDS, and no output."""
import contextlib
import math
import os
import random
import select
import shlex
import signal
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path

ANSWER_MAX_S = 60
ROUNDS_MIN = 6  # Fewer rounds have no interval of 95 %.
WARM_UP_ROUNDS = 80
QUIET_S, QUIET_CORES, SETTLE_MAX_S = 0.008, 0.15, 2.0


def with_descendants(pids: list[int]) -> list[int]:
    found = list(pids)
    for pid in found:
        with contextlib.suppress(OSError):  # A child may end at any time.
            for path in Path(f"/proc/{pid}/task").glob("*/children"):
                found += map(int, path.read_text().split())
    return found


def cpu_seconds(pids: list[int]) -> dict[int, float]:
    times = {}
    for pid in pids:
        with contextlib.suppress(OSError):
            times[pid] = time.clock_gettime(~pid << 3 | 2)  # As clock_getcpuclockid(), which Python lacks.
    return times


def written_bytes(pids: list[int]) -> int:
    total = 0
    for pid in pids:
        with contextlib.suppress(OSError):
            total += int(Path(f"/proc/{pid}/io").read_text().partition("\nwrite_bytes:")[2].split()[0])
    return total


def cpu_between(before: dict[int, float], after: dict[int, float]) -> float:
    return sum(seconds - before.get(pid, 0) for pid, seconds in after.items())


@dataclass
class Contestant:
    name: str
    run: Callable[[], list[str]]  # Runs one turn, and returns the words of its answer.
    pids: list[int]
    is_paused: bool = False
    turns: list[tuple[int, float, float]] = field(default_factory=list)  # Operations, seconds, and CPU seconds.
    figures: list[str] = field(default_factory=list)

    def send_signal(self, number: int) -> None:
        for pid in with_descendants(self.pids) if self.is_paused else []:
            os.kill(pid, number)

    def settle(self) -> dict[int, float]:
        """Waits for the end of a snapshot, a rewrite or a log file's zeros, which would slow down the next turn."""
        self.send_signal(signal.SIGSTOP)
        pids, deadline = with_descendants(self.pids), time.monotonic() + SETTLE_MAX_S
        after = cpu_seconds(pids)
        while time.monotonic() < deadline:
            written = written_bytes(pids)
            time.sleep(QUIET_S)
            before, after = after, cpu_seconds(pids)
            if cpu_between(before, after) < QUIET_S * QUIET_CORES and written_bytes(pids) == written:
                break
        return after

    def take_turn(self) -> None:
        before = cpu_seconds(with_descendants(self.pids))
        self.send_signal(signal.SIGCONT)
        operations, seconds, *self.figures = self.run()
        self.turns.append((int(operations), float(seconds), cpu_between(before, self.settle())))


def median_with_interval(values: list[float]) -> tuple[float, float, float]:
    """The number of values below the true median is binomial, whatever their distribution is."""
    ranked = sorted(values)
    outside = max(0, math.floor((len(ranked) - 1 - 1.96 * math.sqrt(len(ranked))) / 2))
    return statistics.median(ranked), ranked[outside], ranked[-1 - outside]


def run_round(contestants: list[Contestant]) -> None:
    for contestant in random.sample(contestants, len(contestants)):
        contestant.take_turn()


def compare(load: str, contestants: list[Contestant], seconds: float, subjects: list[str]) -> None:
    run_round(contestants)  # The first turn with a new load is not counted.
    for contestant in contestants:
        contestant.turns.clear()
    deadline, rounds = time.monotonic() + seconds * len(contestants), 0
    while rounds < ROUNDS_MIN or time.monotonic() < deadline:
        run_round(contestants)
        rounds += 1
    for each in contestants:
        operations, took, cpu = map(sum, zip(*each.turns))
        print(f"{each.name}.{load}.ops {operations / took:.0f} 1/s")
        print(f"{each.name}.{load}.cpu {cpu / operations * 1e6:.2f} us")
        for key, value in zip(each.figures[::2], each.figures[1::2]):
            print(f"{each.name}.{load}.{key} {value} us")
    for one in (each for each in contestants if each.name in subjects):
        for other in (each for each in contestants if each is not one):
            median, low, high = median_with_interval(
                [(mine[0] / mine[1]) / (theirs[0] / theirs[1]) for mine, theirs in zip(one.turns, other.turns)])
            print(f"ratio.{load}.{one.name}.{other.name} {median:.2f} {one.name}/{other.name} "
                  f"# {low:.2f} to {high:.2f}, {rounds} rounds")
    sys.stdout.flush()


class Program:
    def __init__(self, command: str) -> None:
        self.command = command
        self.child = subprocess.Popen(shlex.split(command), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                                      start_new_session=True)

    def read(self) -> list[str]:
        assert self.child.stdout
        if not select.select([self.child.stdout], [], [], ANSWER_MAX_S)[0]:
            sys.exit(f"error: no answer in {ANSWER_MAX_S} s from {self.command}")
        return self.child.stdout.readline().split() or sys.exit(f"error: this has ended: {self.command}")

    def obeying(self, order: str) -> Callable[[], list[str]]:
        def run() -> list[str]:
            assert self.child.stdin
            with contextlib.suppress(BrokenPipeError):  # read() names the program.
                os.write(self.child.stdin.fileno(), f"{order}\n".encode())
            return self.read()
        return run


@contextlib.contextmanager
def started(commands: list[str]) -> Iterator[dict[str, Program]]:
    programs: dict[str, Program] = {}
    try:
        for command in dict.fromkeys(commands):
            programs[command] = Program(command)
        for program in programs.values():
            program.read()
        yield programs
    finally:
        for program in programs.values():
            os.killpg(program.child.pid, signal.SIGKILL)
            program.child.wait()


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    plan = [line.split("\t") for line in Path(sys.argv[1]).read_text().splitlines()]
    with started([line[2] for line in plan]) as programs:
        loads: dict[str, list[Contestant]] = {}
        for load, name, command, order, pids, paused in plan:
            servers = [int(pid) for pid in pids.split()] or [programs[command].child.pid]
            loads.setdefault(load, []).append(Contestant(name, programs[command].obeying(order), servers, bool(paused)))
        warming = loads.pop("warm-up", [])
        for _ in range(WARM_UP_ROUNDS):
            run_round(warming)
        for load, contestants in loads.items():
            compare(load, contestants, float(sys.argv[2]), sys.argv[3:])


if __name__ == "__main__":
    try:
        main()
    except KeyboardInterrupt:
        sys.exit(130)
