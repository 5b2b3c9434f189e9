#!/usr/bin/env python3
"""lua.py FOLDER: the figures of lua.sh, from the files `counted`, `timed` and `callgrind` that bench_lua left there.

Fails if a case takes more than four times the median of instructions for each counted unit."""
from __future__ import annotations

import sys
from pathlib import Path
from typing import NamedTuple

from counted import FACTOR_MAX, read_instructions, summarize

TIMED_UNITS_MIN = 5_000_000  # A reply is built only once, and that is too short to be timed.


class Case(NamedTuple):
    units: int
    time_ns: int
    unpaused_ns: int
    peak_size: int


def read_cases(path: Path) -> dict[str, Case]:
    rows = [line.split("\t") for line in path.read_text().splitlines()]
    return {name: Case(*map(int, figures)) for name, *figures in rows}


def main() -> int:
    folder = Path(sys.argv[1])
    counted, timed = read_cases(folder / "counted"), read_cases(folder / "timed")
    instructions = read_instructions([folder / "callgrind"])
    ratios = {name: (instructions["+" + name] - instructions["-" + name]) / case.units
              for name, case in counted.items()}
    times = {name: case.time_ns / case.units for name, case in timed.items() if case.units >= TIMED_UNITS_MIN}
    print("# instructions/unit  ns/unit   peak bytes  case")
    for name, ratio in ratios.items():
        time = f"{times[name]:.2f}" if name in times else "-"
        print(f"# {ratio:17.2f} {time:>8} {timed[name].peak_size:12}  {name}")
    print(f"lua.cases {len(ratios)} cases")
    median = summarize("lua.instructions", "1/unit", ratios)
    summarize("lua.time", "ns/unit", times)
    summarize("lua.unpaused", "ms", {name: case.unpaused_ns / 1e6 for name, case in timed.items()})
    summarize("lua.peak", "MiB", {name: case.peak_size / 2**20 for name, case in timed.items()})
    above = [name for name, ratio in ratios.items() if ratio > FACTOR_MAX * median]
    for name in above:
        print(f"error: {ratios[name]:.1f} instructions for each unit, above {FACTOR_MAX} times the median: {name}",
              file=sys.stderr)
    return 1 if above else 0


sys.exit(main())
