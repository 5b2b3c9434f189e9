"""What lua.py and work.py share: reading callgrind's dumps, and printing a summary of figures."""
from __future__ import annotations

import statistics
from collections.abc import Iterable
from pathlib import Path

FACTOR_MAX = 4  # No case may take more instructions for a unit than this many times the median.
TRIGGER = "desc: Trigger: Client Request: "


def read_instructions(paths: Iterable[Path]) -> dict[str, int]:
    """The instructions of each dump in callgrind's files, by the name that the program gave it."""
    counts, name = {}, ""
    for path in paths:
        for line in path.read_text().splitlines():
            if line.startswith(TRIGGER):
                name = line[len(TRIGGER):]
            elif line.startswith("totals:") and name:
                counts[name], name = int(line.split()[1]), ""
    return counts


def summarize(title: str, unit: str, values: dict[str, float]) -> float:
    """Prints the least, the median and the most of the values, and returns the median."""
    ranked = sorted(values, key=values.__getitem__)
    median = statistics.median(values.values())
    print(f"{title}.least {values[ranked[0]]:.2f} {unit} # {ranked[0]}")
    print(f"{title}.median {median:.2f} {unit}")
    print(f"{title}.most {values[ranked[-1]]:.2f} {unit} # {ranked[-1]}")
    return median
