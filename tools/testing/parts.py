"""The parts of .ci/run. A test belongs to the part NAME if it has CTest's label `part-NAME`."""
from dataclasses import dataclass

from .ctest import Test

LABEL = "part-"
DEFERRED = "deferred"  # The label of the tests that are in no part, because CI leaves them to the release check.


@dataclass
class Part:
    about: str
    preset: str | None = None  # The build directory that it needs besides that of `release`.


PARTS = {
    "lint": Part("the checks of `make check` that need no build"),
    "unit": Part("the unit tests"),
    "build": Part("the checks of `make check` that read a build, two mutants, the examples and the tools"),
    "seeds": Part("1,800 runs of the simulator, of which the commit's hash chooses 1,500"),
    "proof": Part("the proofs, and the check of the core against the model"),
    "cluster": Part("real processes under faults, and their operation"),
    "clients": Part("Redis' clients and data, Python and the web page"),
    "packages": Part("what is installed, and programs of earlier releases"),
    "asan": Part("the address sanitizer on the library's unit tests, and on 200 seeds", "asan"),
    "tsan": Part("the thread sanitizer", "tsan"),
    "fuzz": Part("the fuzzers", "fuzz"),
}


def presets_of(names: list[str]) -> list[str]:
    return sorted({preset for name in names if (preset := PARTS[name].preset)})


def tests_of(name: str, tests: list[Test]) -> list[Test]:
    return [test for test in tests if LABEL + name in test.labels]


def find_problems(tests: list[Test]) -> list[str]:
    """Empty if each test is deferred, or is in exactly one part that configures the test's build directory."""
    problems = []
    for test in tests:
        names = sorted(label.removeprefix(LABEL) for label in test.labels if label.startswith(LABEL))
        if DEFERRED in test.labels:
            if names or not test.labels & {"plain", "asan"}:
                problems.append(f"the test {test.name} is deferred, so it must be in the variant plain or asan, "
                                "and have no part")
        elif len(names) != 1 or names[0] not in PARTS:
            problems.append(f"the test {test.name} must be in exactly one of the parts in tools/testing/parts.py, "
                            f"but is in {' and '.join(names) or 'none'}")
        elif (PARTS[names[0]].preset or "plain") not in test.labels:
            problems.append(f"the test {test.name} is in the part {names[0]}, which has another build directory")
    return problems
