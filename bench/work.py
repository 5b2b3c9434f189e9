#!/usr/bin/env python3
"""work.py FOLDER: the figures of work.sh, from the files SHAPE.times and SHAPE.callgrind that it left there.

Fails if a call takes more than four times the median of instructions for each counted unit."""
from __future__ import annotations

import statistics
import sys
from pathlib import Path
from typing import NamedTuple

FACTOR_MAX = 4
TIMED_UNITS_MIN = 1_000_000  # The time of a shorter call is mostly that of the clock and of cold caches.
TRIGGER = "desc: Trigger: Client Request: "


class Call(NamedTuple):
    units: int
    time_ns: int
    unpaused_ns: int
    peak_size: int
    reply_size: int


def read_calls(folder: Path) -> dict[str, Call]:
    rows = [line.split("\t") for path in sorted(folder.glob("*.times")) for line in path.read_text().splitlines()]
    return {name: Call(*map(int, figures)) for name, *figures in rows}


def read_instructions(folder: Path) -> dict[str, int]:
    counts, name = {}, ""
    for path in folder.glob("*.callgrind"):
        for line in path.read_text().splitlines():
            if line.startswith(TRIGGER):
                name = line[len(TRIGGER):]
            elif line.startswith("totals:") and name:
                counts[name], name = int(line.split()[1]), ""
    return counts


def summarize(title: str, unit: str, values: dict[str, float]) -> float:
    ranked = sorted(values, key=values.__getitem__)
    median = statistics.median(values.values())
    print(f"work.{title}.least {values[ranked[0]]:.2f} {unit} # {ranked[0]}")
    print(f"work.{title}.median {median:.2f} {unit}")
    print(f"work.{title}.most {values[ranked[-1]]:.2f} {unit} # {ranked[-1]}")
    return median


def main() -> int:
    folder = Path(sys.argv[1])
    calls = read_calls(folder)
    ratios = {name: count / calls[name].units for name, count in read_instructions(folder).items()}
    print("# instructions/unit      ns/unit        units   peak bytes  reply bytes  call")
    for name, call in calls.items():
        ratio = f"{ratios[name]:.2f}" if name in ratios else "-"
        print(f"# {ratio:>17} {call.time_ns / call.units:12.2f} {call.units:12} {call.peak_size:12}",
              f"{call.reply_size:12}  {name}")
    timed = {name: call for name, call in calls.items() if call.units >= TIMED_UNITS_MIN}
    print(f"work.calls {len(ratios)} calls")
    median = summarize("instructions", "1/unit", ratios)
    summarize("time", "ns/unit", {name: call.time_ns / call.units for name, call in timed.items()})
    summarize("unpaused", "ms", {name: call.unpaused_ns / 1e6 for name, call in timed.items()})
    summarize("peak", "MiB", {name: call.peak_size / 2**20 for name, call in calls.items()})
    above = [name for name, ratio in ratios.items() if ratio > FACTOR_MAX * median]
    for name in above:
        print(f"error: {ratios[name]:.1f} instructions for each unit, above {FACTOR_MAX} times the median: {name}",
              file=sys.stderr)
    return 1 if above else 0


sys.exit(main())
