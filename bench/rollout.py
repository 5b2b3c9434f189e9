"""rollout.py FAIRLEAD WORK PORT CLUSTER COUNT ROUNDS ONE OTHER - how long callers pause in a rollout, for releases.sh.

FAIRLEAD is the path of that program. CLUSTER is `three`, or `witness` for two data members and a witness. ONE and OTHER
are two builds of python_rollout.py or of bench_rollout.c, which get COUNT records. In each round, one member after the
other gets SIGTERM, and starts with the other build. The next one follows when it passes its probe. A round prints:

  pause     the longest time in which no member has acknowledged a write
  second    the second longest such time
  save      a snapshot of the same state on a lone member, with nothing else running, as that member logs it
  load      the same for the load of that snapshot, at a start
  ratio     pause / (save + load)
  restart   from the closing of the last member's replica until the next process begins to open it

The logs are in WORK, and pauses.log there has the times of the longest pauses."""
import os
import re
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from itertools import pairwise
from pathlib import Path
from typing import Any

PATIENCE_S = 300
LOGGED_UNIT_S = 0.001
SETTLE_S = 1.5  # Members compare their states a second after a start, which belongs to the rollout.
ENVIRONMENT = os.environ | {"PYTHONDONTWRITEBYTECODE": ""}  # An installed package has its bytecode.


def wait_for(what: str, condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + PATIENCE_S
    while not condition():
        if time.monotonic() > deadline:
            sys.exit(f"error: waited in vain for {what}")
        time.sleep(0.01)


class Member:
    def __init__(self, command: list[str], log: Path, answers: list[float]) -> None:
        with log.open("a") as errors:
            self.process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=errors, text=True, env=ENVIRONMENT)
        self.last: dict[str, float] = {}  # The time of each kind of event.
        self.listener = threading.Thread(target=self.listen, args=(answers,), daemon=True)
        self.listener.start()

    def listen(self, answers: list[float]) -> None:
        for line in self.process.stdout or ():
            event, moment = line.split()
            self.last[event] = float(moment)
            if event == "answers":
                answers.append(float(moment))


class Cluster:
    def __init__(self, program: str, work: Path, port: int, size: int, count: int) -> None:
        self.program, self.work, self.port, self.count = program, work, port, count
        self.listed = ",".join(f"n{n}=127.0.0.1:{port + n}" for n in range(1, size + 1))
        self.members: dict[int, Member] = {}
        self.witness: subprocess.Popen[bytes] | None = None
        self.answers: list[float] = []
        work.mkdir(parents=True)

    def admin(self, n: int) -> str:
        return f"127.0.0.1:{self.port + 5 + n}"

    def start(self, n: int, build: str) -> None:
        command = [sys.executable, build] if build.endswith(".py") else [build]
        command += [str(self.work / f"n{n}"), f"n{n}", self.listed, self.admin(n), str(self.count)]
        self.members[n] = Member(command, self.work / f"n{n}.log", self.answers)

    def start_witness(self) -> None:
        with (self.work / "n3.log").open("a") as log:
            self.witness = subprocess.Popen(
                [self.program, "serve", "--witness", "--application", "users", "--name", "n3", "--dir",
                 self.work / "n3", "--peer", f"127.0.0.1:{self.port + 3}", "--web", "off", "--members", self.listed],
                stdout=log, stderr=log)

    def stop(self, n: int) -> float:
        """Returns the time at which the member has closed its replica."""
        member = self.members[n]
        member.process.send_signal(signal.SIGTERM)
        if member.process.wait() != 0:
            sys.exit(f"error: n{n} has failed; see {self.work}/n{n}.log")
        member.listener.join()
        return member.last["closes"]

    def await_answers(self) -> None:
        now, members = time.monotonic(), self.members.values()
        wait_for("an answer from each member", lambda: all(one.last.get("answers", 0) > now for one in members))

    def settle(self) -> None:
        self.await_answers()
        time.sleep(SETTLE_S)
        self.await_answers()

    def kill(self) -> None:
        processes: list[subprocess.Popen[Any]] = [member.process for member in self.members.values()]
        for process in processes + ([self.witness] if self.witness else []):
            process.kill()
            process.wait()

    def last_time(self, pattern: str) -> float:
        return int(re.findall(pattern + r".* bytes in (\d+) ms", (self.work / "n1.log").read_text())[-1]) / 1000


def measure_save_and_load(lone: Cluster, build: str) -> tuple[float, float]:
    lone.start(1, build)
    lone.await_answers()
    subprocess.run([lone.program, "snapshot", "--node", lone.admin(1)], capture_output=True, check=True)
    lone.stop(1)
    lone.start(1, build)
    lone.await_answers()
    lone.stop(1)
    return lone.last_time("saved a snapshot"), lone.last_time("restored the state")


def roll_out(cluster: Cluster, build: str) -> dict[str, float]:
    cluster.settle()
    began = time.monotonic()
    for n in sorted(cluster.members):
        closed_at = cluster.stop(n)
        cluster.start(n, build)
        wait_for(f"the probe of n{n}", lambda: "passes" in cluster.members[n].last)
        restart = cluster.members[n].last["opens"] - closed_at
    cluster.settle()
    gaps = sorted((end - start, start) for start, end in pairwise(sorted(cluster.answers)) if end > began)
    with (cluster.work / "pauses.log").open("a") as log:  # In the form of the members' logs.
        for gap, start in gaps[-4:]:
            print(f"{start + time.time() - time.monotonic():f} callers pause for {gap:.3f} s", file=log)
    return {"pause": gaps[-1][0], "second": gaps[-2][0], "restart": restart}


def main(program: str, work: str, port: str, kind: str, count: str, rounds: str, *builds: str) -> None:
    lone = Cluster(program, Path(work) / "lone", int(port) + 10, 1, int(count))
    cluster = Cluster(program, Path(work) / kind, int(port), 3, int(count))
    try:
        costs = [measure_save_and_load(lone, builds[0]) for _ in range(int(rounds))]
        if kind == "witness":
            cluster.start_witness()
        for n in (1, 2) if cluster.witness else (1, 2, 3):
            cluster.start(n, builds[0])
        for number, (save, load) in enumerate(costs, start=1):
            times = roll_out(cluster, builds[number % 2]) | {"save": save, "load": load}
            for name, seconds in times.items():
                print(f"{name} {seconds:.3f} s")
            print(f"ratio {times['pause'] / max(save + load, LOGGED_UNIT_S):.2f} times")
    finally:
        lone.kill()
        cluster.kill()


if __name__ == "__main__":
    main(*sys.argv[1:])
