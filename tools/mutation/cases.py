"""Runs single test cases. A control run on the unchanged code measures each case's CPU time and line coverage."""
import hashlib
import json
import math
import os
import re
import signal
import subprocess
import tempfile
import time
from concurrent.futures import Executor
from dataclasses import dataclass
from pathlib import Path

from mutation.build import Build

SIMULATOR = "fairlead"
CASE_LIMIT_S = 3  # A case that needs more CPU time is left out.
BLOCKED_LIMIT_S = 300  # Wall time, for a case that waits without using the CPU.
TIME_OUTS = (-signal.SIGXCPU, 124)  # The second is the status of timeout(1).


@dataclass(frozen=True)
class Case:
    program: str
    name: str  # Of a cmocka case; for the simulator, its arguments.
    cpu_s: float
    wall_s: float
    reached: dict[str, str]  # By file: a hexadecimal number with one bit for each line.

    def reaches(self, path: str, line: int) -> bool:
        return bool(int(self.reached.get(path, "0"), 16) >> line & 1)


def execute(build: Build, variant: Path, case: Case, counters: str = "") -> tuple[int, float, float]:
    """The status, the CPU time and the wall time of one case. Real sockets get a network of their own."""
    arguments = ["sim", "replay", *case.name.split()] if case.program == SIMULATOR else []
    cpu_s = CASE_LIMIT_S if counters else math.ceil(4 * case.cpu_s + 1)
    wall_s = BLOCKED_LIMIT_S if counters else 2 * case.wall_s + 20
    network = ["unshare", "-rn", "sh", "-c", 'ip link set lo up && exec "$@"', "-"] if build.is_real else []
    limits = ["timeout", str(wall_s), "prlimit", f"--cpu={cpu_s}:", "--core=0", f"--data={8 << 30}"]
    with tempfile.TemporaryDirectory() as temporary, tempfile.TemporaryFile() as output:
        variables = {"LD_LIBRARY_PATH": str(variant), "FL_CASE": case.name, "FL_TEST_BRIEF": "1",
                     "CMOCKA_TEST_ABORT": "1", "TMPDIR": temporary}
        if counters:
            variables |= {"GCOV_PREFIX": counters, "GCOV_PREFIX_STRIP": str(len(variant.parts) - 1),
                          "LSAN_OPTIONS": "detect_leaks=0"}  # A child that ends by exit() frees nothing.
        begun = time.monotonic()
        child = subprocess.Popen([*network, *limits, str(build.directory / case.program), *arguments], cwd=build.root,
                                 env=os.environ | variables, stdout=output, stderr=output)
        _, status, usage = os.wait4(child.pid, 0)
        child.returncode = os.waitstatus_to_exitcode(status)
        if variant in (build.plain, build.covered) and child.returncode not in (0, -signal.SIGXCPU):
            print(os.pread(output.fileno(), 4000, 0).decode(errors="replace"))
        return child.returncode, usage.ru_utime + usage.ru_stime, time.monotonic() - begun


def read_coverage(build: Build, counters: Path) -> dict[str, str]:
    """gcov has no count for some lines of a statement. Such a line is reached if a counted line next to it is."""
    reached = {}
    for notes in build.covered.glob("*.gcno"):
        (counters / notes.name).symlink_to(notes)
    listing = subprocess.run(["gcov", "--stdout", *counters.glob("*.gcda")], cwd=build.directory, check=True,
                             capture_output=True, text=True).stdout
    if "#####" not in listing:
        raise SystemExit("gcov lists no source lines; it must have the version of the compiler")
    for part in listing.split("0:Source:")[1:]:
        bits, previous, was_reached = 0, 0, False
        for count, number in re.findall(r"^ *(\d+|#+)\*?: *(\d+):", part, re.M):
            line, is_reached = int(number), count.isdigit()
            if was_reached or is_reached:
                bits |= (1 << line + is_reached) - (2 << previous)
            previous, was_reached = line, is_reached
        if was_reached:
            bits |= (1 << part.count("\n")) - (1 << previous)
        reached[part.partition("\n")[0]] = f"{bits:x}"
    return reached


def control(build: Build, program: str, name: str) -> Case:
    with tempfile.TemporaryDirectory() as counters:
        status, cpu_s, wall_s = execute(build, build.covered, Case(program, name, 0, 0, {}), counters)
        if status not in (0, -signal.SIGXCPU):
            raise SystemExit(f"{program} {name} does not pass on the unchanged code: status {status}")
        return Case(program, name, cpu_s, wall_s, read_coverage(build, Path(counters)) if status == 0 else {})


def cases_of(build: Build, program: str, seeds: list[str], pool: Executor) -> list[Case]:
    """The control runs are repeated only if the program or the mutated files have changed."""
    executable = build.directory / program
    listing = ("env", f"LD_LIBRARY_PATH={build.plain}", executable)
    names = seeds if program == SIMULATOR else build.run(*listing).splitlines()
    digest = hashlib.sha256(executable.read_bytes() + repr((build.texts, names)).encode()).hexdigest()
    saved = build.directory / f"{program}-{digest[:16]}.json"
    if not saved.exists():
        saved.write_text(json.dumps(list(pool.map(lambda name: vars(control(build, program, name)), names))))
    return [Case(**fields) for fields in json.loads(saved.read_text())]
