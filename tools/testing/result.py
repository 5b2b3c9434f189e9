"""Reads from a job's output and exit status how many tests passed, failed and were skipped.

A test prints one line "skipped: REASON" for each thing that it leaves out. If it has checked nothing else, it also ends
with status 77. A skip that only cmocka, Node.js, the status or the last line reports is counted too."""
import re
from dataclasses import dataclass

from .job import Job, Kind

SKIPPED_STATUS = 77
COUNT = re.compile(r"^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?$", re.M)
# Also within Node.js' TAP, where both directives mean that a case does not count.
SKIP = re.compile(r"^ *(?:# )?skipped: (.*)$|^ *(?:not )?ok \d+ - (.* # [A-Z]{4}\b.*)$", re.M)
EMPTY_NODE_TEST = re.compile(r"^ok 1 - /.*_test\.mjs$", re.M)  # Node.js reports a file without cases as one case.
CMOCKA_SKIP = re.compile(r"^\[ RUN +\] (.*)\n\[ +SKIPPED +\] \1$", re.M)  # A case that printed no reason.
CTEST_LINE = re.compile(r"^\d+: (?!Test command: |Working Directory: |Test timeout computed )(.*)$"
                        r"|^(.*(?:\*\*\*(?!Skipped)|Unable to find|No tests were found).*)$", re.M)


@dataclass
class Result:
    name: str
    passed: int
    failed: int
    skips: list[str]  # The reason for each.
    seconds: float
    output: str
    cpu_seconds: float = 0  # Without daemons, such as the nodes of `fairlead up`.


def cmocka_count(word: str, output: str) -> int:
    return sum(int(number) for number in re.findall(rf"^\[ +{word} +\] (\d+) test\(s\)", output, re.M))


def reasons_to_skip(output: str, count: int) -> list[str]:
    """At least `count` reasons, because the test has reported so many skips in another way."""
    reasons = [own or of_node for own, of_node in SKIP.findall(output)] + CMOCKA_SKIP.findall(output)
    return reasons + [output.strip().split("\n")[-1] or "no reason is given"] * (count - len(reasons))


def judge(job: Job, status: int, output: str, seconds: float) -> Result:
    passed = failed = skipped = 0
    if job.kind == Kind.CTEST:
        is_skipped = re.search(r"Test +#\d+: .*\*\*\*Skipped", output) is not None
        output = "\n".join(of_test or of_ctest for of_test, of_ctest in CTEST_LINE.findall(output)) or output
        passed, failed, skipped = (cmocka_count(word, output) for word in ("PASSED", "FAILED", "SKIPPED"))
        skipped = skipped or int(is_skipped)
    elif job.kind != Kind.PREPARATION and status == SKIPPED_STATUS:
        skipped, status = 1, 0
    elif job.kind == Kind.COUNTING:
        if counts := COUNT.findall(output):
            passed, failed, skipped = (int(number or 0) for number in counts[-1])
            if passed + failed + skipped == 0:
                failed = 1
                output += "\nFAILED: the test has checked nothing"
        else:
            failed = 1
            output += '\nFAILED: the test ended without the line "N passed, N failed"'
    elif job.kind == Kind.PROGRAM and (count := COUNT.fullmatch(output.strip().split("\n")[-1])):
        failed, skipped = int(count[2]), int(count[3] or 0)
        passed = min(int(count[1]), 1)
        failed += passed + failed + skipped == 0
    elif EMPTY_NODE_TEST.search(output):
        failed = 1
        output += "\nFAILED: the file has no tests"
    skips = [] if job.kind == Kind.PREPARATION else reasons_to_skip(output, skipped)
    if status != 0 and failed == 0:
        failed = 1
        if job.kind != Kind.CTEST:
            output += f"\nFAILED: the command ended with status {status}"
    if job.kind in (Kind.PROGRAM, Kind.CTEST) and passed + failed + skipped == 0:
        passed = 1
    return Result(job.name, passed, failed, skips, seconds, output)
