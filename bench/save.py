"""One member of examples/replica_kv.c saves and loads its state: see save.sh."""
import random
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

PROGRAM, FAIRLEAD, DIRECTORY = sys.argv[1:4]
PORT, KEYS, ROUNDS = map(int, sys.argv[4:7])
ADMIN = f"127.0.0.1:{PORT + 1}"
SNAPSHOT = [FAIRLEAD, "snapshot", "--node", ADMIN]
KINDS: dict[str, list[str]] = {"view": [], "no_view": ["--no-view"]}
CALM_S = 2
Member = subprocess.Popen[str]


def run_member(options: list[str]) -> Member:
    """The member stops at the end of its input, which a `with` block closes."""
    return subprocess.Popen([PROGRAM, "--admin", ADMIN, *options, DIRECTORY, "n1", f"n1=127.0.0.1:{PORT}"],
                            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)


def ask(member: Member, line: str) -> None:
    print(line, file=member.stdin, flush=True)
    answer = member.stdout.readline() if member.stdout else ""
    if not answer.startswith(("ok", "value")):
        sys.exit(f"error: {line[:20]} was answered with {answer!r}")


def measure_longest_write(member: Member, goes_on: Callable[[], bool]) -> float:
    longest = 0.0
    while goes_on():
        began = time.monotonic()
        ask(member, f"set key-{random.randrange(KEYS)} {'y' * 1000}")
        longest = max(longest, time.monotonic() - began)
    return longest


def measure(kind: str) -> None:
    began = time.monotonic()
    with run_member(KINDS[kind]) as member:
        ask(member, "get key-0")
        print(f"save.{kind}.start {time.monotonic() - began:.2f} s")
        peak_kib = int(Path(f"/proc/{member.pid}/status").read_text().split("VmHWM:")[1].split()[0])
        print(f"save.{kind}.memory {peak_kib / (1 << 20):.2f} GiB")
        end = time.monotonic() + CALM_S
        print(f"save.{kind}.calm {measure_longest_write(member, lambda: time.monotonic() < end):.3f} s")
        began = time.monotonic()
        with subprocess.Popen(SNAPSHOT, stdout=subprocess.DEVNULL) as command:
            pause = measure_longest_write(member, lambda: command.poll() is None)
        if command.returncode != 0:
            sys.exit("error: the snapshot failed")
        print(f"save.{kind}.time {time.monotonic() - began:.2f} s\nsave.{kind}.pause {pause:.3f} s")


def main() -> None:
    with run_member([]) as member:
        ask(member, f"fill {KEYS}")
        subprocess.run(SNAPSHOT, stdout=subprocess.DEVNULL, check=True)
    for _ in range(ROUNDS):
        for kind in KINDS:
            measure(kind)


main()
