#!/usr/bin/env python3
"""What two nodes under a steady load do for each write: counts.py NAME SECONDS LEADER ALLOCATIONS PID PID

LEADER is the address that clients write to, and the first process is its own. ALLOCATIONS is as in allocations.c."""
from __future__ import annotations

import re
import subprocess
import sys
import time

import idle
from cluster import Client


def count(pid: str, allocations: str) -> dict[str, float]:
    with open(f"{allocations}.{pid}", "rb") as file:
        allocated = int.from_bytes(file.read(), sys.byteorder)
    used = idle.count([pid])
    return {"at": time.monotonic(), "wakeups": used.wakeups, "messages": used.messages, "allocations": allocated,
            "processor": used.processor_ms * 1000}


def count_writes(leader: Client) -> int:
    return int(re.findall(rb"cmdstat_set:calls=(\d+)", leader.ask("INFO commandstats"))[0])


def main() -> None:
    name, seconds, address, allocations, *pids = sys.argv[1:]
    leader = Client(address)
    before = [count(pid, allocations) for pid in pids]
    writes, begun = count_writes(leader), time.monotonic()
    perfs = [subprocess.Popen(["perf", "stat", "-x,", "-e", "raw_syscalls:sys_enter", "-p", pid, "sleep", seconds],
                              stderr=subprocess.PIPE, text=True) for pid in pids]
    calls = [int(perf.communicate()[1].split(",")[0]) for perf in perfs]
    rate = (count_writes(leader) - writes) / (time.monotonic() - begun)
    for role, pid, first, called in zip(("leader", "follower"), pids, before, calls):
        used = {what: value - first[what] for what, value in count(pid, allocations).items()}
        done = rate * used.pop("at")
        print(f"{name}.{role}.calls {called / (rate * float(seconds)):.3f} 1/write")
        for what, value in used.items():
            print(f"{name}.{role}.{what} {value / done:.3f} {'us' if what == 'processor' else '1'}/write")


main()
