"""Runs one CTest over several build directories, and reads what it prints. CTest schedules and judges the tests."""
import json
import os
import re
import select
import signal
import subprocess
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
LOGS = ROOT / "build" / "test-logs"
CTEST = ["ctest", "--build-config", "ci", "--test-dir"]
START = re.compile(r" +Start +(\d+): (.*)")
OUTPUT = re.compile(r"(\d+): (.*)")
# The reason for a failure may quote a pattern of several lines. The time then follows in a later line.
END = re.compile(r" *\d+/\d+ +Test +#(\d+): .*? \.+(?:\*\*\*| +)(.*?)(?: *([\d.]+) sec$|\. Regex=)")
END_OF_PREAMBLE = "Test timeout computed to be"


class Error(Exception):
    """The tests cannot be listed or run."""


@dataclass
class Test:
    number: int
    name: str
    labels: set[str]
    fixtures: list[str]
    command: list[str]


@dataclass
class Run:
    """Of a test or a fixture."""
    name: str
    is_fixture: bool
    lines: list[str] = field(default_factory=list)
    verdict: str = ""  # CTest's: Passed, Skipped, Not Run, Failed, Timeout and others.
    seconds: float = 0


def output_of(*command: str) -> str:
    ended = subprocess.run(command, cwd=ROOT, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    if ended.returncode != 0:
        raise Error(f"{ended.stdout}{ended.stderr}`{' '.join(command)}` ended with status {ended.returncode}")
    return ended.stdout


def list_tests(directory: str) -> list[Test]:
    """Fixtures are left out."""
    tests = []
    for number, test in enumerate(json.loads(output_of(*CTEST, directory, "--show-only=json-v1"))["tests"], 1):
        properties = {one["name"]: one["value"] for one in test["properties"]}
        if "FIXTURES_SETUP" not in properties:
            labels = set(properties.get("LABELS", []))
            fixtures = properties.get("FIXTURES_REQUIRED", [])
            tests.append(Test(number, test["name"], labels, fixtures, test.get("command", [])))
    return tests


def configure(presets: list[str], *settings: str) -> list[Test]:
    """Returns the tests of the preset `release` and of these. CMake gets the settings NAME=VALUE as variables."""
    for preset in ["release", *presets]:
        output_of("env", *settings, "tools/tree", preset)
    LOGS.mkdir(exist_ok=True)
    trees = ["build", *(f"build-{preset}" for preset in presets)]
    (LOGS / "CTestTestfile.cmake").write_text("".join(f"subdirs([[{ROOT / tree}]])\n" for tree in trees))
    return list_tests(str(LOGS))


def lines_of(descriptor: int) -> Iterator[str]:
    """An empty line stands for each second of silence."""
    rest = b""
    while True:
        if not select.select([descriptor], [], [], 1)[0]:
            yield ""
        elif piece := os.read(descriptor, 1 << 16):
            *lines, rest = (rest + piece).split(b"\n")
            yield from (line.decode(errors="replace") for line in lines)
        else:
            return


def run(tests: list[Test], options: list[str], on_end: Callable[[Run], None],
        on_progress: Callable[[list[Run]], None]) -> None:
    numbers = ",".join(str(test.number) for test in tests)
    # The resources of tests/register.cmake limit how many tests run at once.
    command = [*CTEST, str(LOGS), "--verbose", "--parallel", "999", "--tests-information", f"0,0,0,{numbers}", *options]
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("CTEST_", "CLICOLOR"))}
    pending = {test.name for test in tests}
    running: dict[str, Run] = {}
    with subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, preexec_fn=os.setpgrp) as ctest:
        assert ctest.stdout
        try:
            for line in lines_of(ctest.stdout.fileno()):
                if (found := OUTPUT.fullmatch(line)) and found[1] in running:
                    running[found[1]].lines.append(found[2])
                    if found[2].startswith(END_OF_PREAMBLE):
                        running[found[1]].lines.clear()
                elif found := START.fullmatch(line):
                    running[found[1]] = Run(found[2], is_fixture=found[2] not in pending)
                elif found := END.match(line):
                    ended = running.pop(found[1])
                    ended.verdict, ended.seconds = found[2], float(found[3] or 0)
                    pending.discard(ended.name)
                    on_end(ended)
                on_progress(list(running.values()))
        except BaseException:
            os.killpg(ctest.pid, signal.SIGTERM)
            raise
    if pending:
        raise Error(f"ctest ended with status {ctest.returncode}, and gave no result for {', '.join(sorted(pending))}")
