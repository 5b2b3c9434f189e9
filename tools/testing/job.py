"""A job is one command that tools/test runs: a build, an installation or a test."""
import enum
import os
import re
from dataclasses import dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
LOGS = ROOT / "build" / "test-logs"
JOBS = int(os.environ.get("JOBS") or len(os.sched_getaffinity(0)))
IS_LONG = os.environ.get("FL_TEST_LONG") == "1"


class Kind(enum.Enum):
    """How a job's output and exit status become numbers of passed, failed and skipped tests."""
    PREPARATION = enum.auto()  # Counts only if it fails.
    PROGRAM = enum.auto()  # One test.
    COUNTING = enum.auto()  # Prints "N passed, N failed".
    CTEST = enum.auto()  # `ctest --verbose` with one test. The cases of cmocka are counted.


@dataclass
class Job:
    name: str
    command: list[str]
    kind: Kind = Kind.PROGRAM
    variables: dict[str, str] = field(default_factory=dict)
    needs: set[str] = field(default_factory=set)  # Names of the jobs that must pass first.
    locks: set[str] = field(default_factory=set)  # Jobs that share a lock never run at the same time.
    waits: bool = False  # It mostly waits, for example for elections, and must get a processor at once when it wakes.
    cost: float = 0  # Jobs with a higher cost start first, so that no long job starts last.

    @property
    def log(self) -> Path:
        return LOGS / (re.sub(r"[^\w.]+", "-", self.name).strip("-") + ".log")
