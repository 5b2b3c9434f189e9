"""Prints the progress of tools/test and its summary. The last line is always "N passed, N failed"."""
import re
import shutil
import sys
import time
from fnmatch import fnmatchcase
from pathlib import Path

from .ctest import LOGS, ROOT, Run
from .result import Result, count

ALLOWED_SKIPS = "tests/allowed-skips"
FIRST_FAILURE = re.compile(r"ERROR|FAILED|^not ok|^different: |[Ee]rror: |Sanitizer")
BUILD_STEP = re.compile(r"^\[(?:(\d+)/(\d+)| *(\d+)%)\]", re.M)  # As Ninja and make print it.
EXCERPT_LINES = 40


def excerpt(output: str) -> list[str]:
    """The end of the output, and the lines around the first failure."""
    lines = [line for line in output.strip().split("\n") if not BUILD_STEP.match(line)]
    first = next((k for k, line in enumerate(lines) if FIRST_FAILURE.search(line)), len(lines))
    if first >= len(lines) - EXCERPT_LINES:
        return lines[-EXCERPT_LINES:]
    return [*lines[max(first - 4, 0):first + 15], "...", *lines[-EXCERPT_LINES // 2:]]


def forbidden_skips(result: Result) -> list[str]:
    """Those that tests/allowed-skips does not name."""
    patterns = [line for line in (ROOT / ALLOWED_SKIPS).read_text().split("\n") if line and not line.startswith("#")]
    return [reason for reason in result.skips
            if not any(fnmatchcase(f"{result.name}: {reason}", pattern) for pattern in patterns)]


def refuse_skips(result: Result) -> None:
    for reason in forbidden_skips(result):
        result.skips.remove(reason)
        result.failed += 1
        result.output += f"\nFAILED: {ALLOWED_SKIPS} does not allow this skip: {reason}"


def describe(run: Run) -> str:
    """The name, and for a build how far it is."""
    if not (run.is_fixture and run.lines and (step := BUILD_STEP.match(run.lines[-1]))):
        return run.name
    return f"{run.name} {step[3] or 100 * int(step[1]) // int(step[2])}%"


def log_of(name: str) -> Path:
    return LOGS / (re.sub(r"[^\w.]+", "-", name).strip("-") + ".log")


class Report:
    def __init__(self, is_strict: bool) -> None:
        self.is_strict = is_strict  # A skip must be an allowed one.
        self.results: list[Result] = []
        self.total = self.done = self.not_run = 0
        self.begun = self.shown = time.monotonic()
        self.is_terminal = sys.stdout.isatty()

    def passes(self) -> list[Result]:
        """The results that CI accepts."""
        return [result for result in self.results if not result.failed and not forbidden_skips(result)]

    def say(self, text: str) -> None:
        print(("\r\033[K" if self.is_terminal else "") + text, flush=True)

    def show_progress(self, running: list[Run]) -> None:
        """A terminal gets one line that changes. A file or a pipe gets a new line every ten seconds."""
        now = time.monotonic()
        if now - self.shown < (0.5 if self.is_terminal else 10):
            return
        self.shown = now
        minutes, seconds = divmod(int(now - self.begun), 60)
        line = f"{minutes}:{seconds:02}  {self.done} of {self.total} done; {', '.join(map(describe, running))}"
        if self.is_terminal:
            print("\r\033[K" + line[:shutil.get_terminal_size().columns - 1], end="", flush=True)
        else:
            print(line, flush=True)

    def add(self, run: Run) -> None:
        self.done += not run.is_fixture
        if run.verdict == "Not Run":
            self.not_run += 1
            return
        result = count(run)
        if self.is_strict:
            refuse_skips(result)
        log_of(run.name).write_text(result.output + "\n")
        with (LOGS / "seconds.tsv").open("a") as file:
            print(time.strftime("%F %T"), run.seconds, run.verdict, run.name, sep="\t", file=file)
        self.results.append(result)
        if result.failed:
            self.say(f"FAILED: {result.name}")
        elif self.total == 1 and not run.is_fixture:
            self.say(result.output)

    def add_failure(self, name: str, output: str) -> None:
        self.results.append(Result(name, 0, 1, [], 0, output))

    def finish(self) -> int:
        """Prints the summary, and returns the exit status."""
        tests = [result for result in self.results if result.passed]
        if len(tests) > 1:
            self.say("\n== the slowest tests")
            for result in sorted(tests, key=lambda result: -result.seconds)[:10]:
                self.say(f"{result.seconds:5.0f} s  {result.name}")
        if skips := [f"{result.name}: {reason}" for result in self.results for reason in result.skips]:
            self.say("\n".join(["\n== what was skipped", *skips]))
        if failures := [result for result in self.results if result.failed]:
            self.say("\n== what failed")
            for result in failures:
                log = log_of(result.name)
                place = f" (all output: {log.relative_to(ROOT)})" if log.exists() else ""
                self.say("\n".join([f"\n-- {result.name}{place}", *excerpt(result.output)]))
        if self.not_run:
            self.say(f"\n{self.not_run} tests did not run, because their build or their program is missing")
        passed = sum(result.passed for result in self.results)
        failed = sum(result.failed for result in self.results) + self.not_run
        self.say(f"\nThis run took {time.monotonic() - self.begun:.0f} s.")
        self.say(f"{passed} passed, {failed} failed" + (f", {len(skips)} skipped" if skips else ""))
        return 1 if failed or not passed else 0
