#!/usr/bin/env python3
"""What processes do that have nothing to do: idle.py NAME SECONDS PID...

Counts how often their threads were woken, what they sent to each other, and their processor time, in a second.
Messages are TCP segments with data, as `ss` (Debian: iproute2) counts them for each connection."""
from __future__ import annotations

import os
import re
import subprocess
import sys
import time
from typing import NamedTuple


class Count(NamedTuple):
    wakeups: int
    messages: int
    processor_ms: float


def read(path: str) -> str:
    with open(path, encoding="utf-8") as file:
        return file.read()


def count_messages(pids: list[str]) -> int:
    """Two lines are of each connection: whose it is, and its figures."""
    lines = subprocess.run(["ss", "-Htinp"], capture_output=True, text=True, check=True).stdout.split("\n")
    total = 0
    for owner, figures in zip(lines, lines[1:]):
        if re.search(rf"pid=({'|'.join(pids)}),", owner):
            total += sum(map(int, re.findall(r"\bdata_segs_out:(\d+)", figures)))
    return total


def count(pids: list[str]) -> Count:
    wakeups, processor_ns = 0, 0
    for pid in pids:
        for thread in os.listdir(f"/proc/{pid}/task"):
            place = f"/proc/{pid}/task/{thread}"
            wakeups += int(re.findall(r"^voluntary_ctxt_switches:\s+(\d+)", read(f"{place}/status"), re.M)[0])
            processor_ns += int(read(f"{place}/schedstat").split()[0])
    return Count(wakeups, count_messages(pids), processor_ns / 1e6)


def main() -> None:
    name, seconds, pids = sys.argv[1], float(sys.argv[2]), sys.argv[3:]
    before = count(pids)
    time.sleep(seconds)
    after = count(pids)
    for field, unit in (("wakeups", "1/s"), ("messages", "1/s"), ("processor_ms", "ms_per_second")):
        used = getattr(after, field) - getattr(before, field)
        print(f"idle.{name}.{field.removesuffix('_ms')} {used / seconds:.4g} {unit}", flush=True)


if __name__ == "__main__":
    main()
