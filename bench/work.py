#!/usr/bin/env python3
"""work.py FOLDER: the figures of work.sh, from the files SHAPE.times and SHAPE.callgrind that it left there.

Fails if a call takes more than four times the median of instructions for each counted unit; with a change feed,
eight times."""
from __future__ import annotations

import sys
from pathlib import Path
from typing import NamedTuple

from counted import FACTOR_MAX, read_instructions, summarize

TIMED_UNITS_MIN = 1_000_000  # The time of a shorter call is mostly that of the clock and of cold caches.
FEED_FACTOR = 2  # A write does not count the records that it adds to a change feed.


class Call(NamedTuple):
    units: int
    time_ns: int
    unpaused_ns: int
    peak_size: int
    reply_size: int


def read_calls(folder: Path) -> dict[str, Call]:
    rows = [line.split("\t") for path in sorted(folder.glob("*.times")) for line in path.read_text().splitlines()]
    return {name: Call(*map(int, figures)) for name, *figures in rows}


def main() -> int:
    folder = Path(sys.argv[1])
    calls = read_calls(folder)
    instructions = read_instructions(folder.glob("*.callgrind"))
    ratios = {name: count / calls[name].units for name, count in instructions.items()}
    print("# instructions/unit      ns/unit        units   peak bytes  reply bytes  call")
    for name, call in calls.items():
        ratio = f"{ratios[name]:.2f}" if name in ratios else "-"
        print(f"# {ratio:>17} {call.time_ns / call.units:12.2f} {call.units:12} {call.peak_size:12}",
              f"{call.reply_size:12}  {name}")
    timed = {name: call for name, call in calls.items() if call.units >= TIMED_UNITS_MIN}
    print(f"work.calls {len(ratios)} calls")
    median = summarize("work.instructions", "1/unit", ratios)
    summarize("work.time", "ns/unit", {name: call.time_ns / call.units for name, call in timed.items()})
    summarize("work.unpaused", "ms", {name: call.unpaused_ns / 1e6 for name, call in timed.items()})
    summarize("work.peak", "MiB", {name: call.peak_size / 2**20 for name, call in calls.items()})
    above = [name for name, ratio in ratios.items()
             if ratio > FACTOR_MAX * median * (FEED_FACTOR if ", feed: " in name else 1)]
    for name in above:
        print(f"error: {ratios[name]:.1f} instructions for each unit, above {FACTOR_MAX} times the median: {name}",
              file=sys.stderr)
    return 1 if above else 0


sys.exit(main())
