"""Selects the stored mutants that `tools/mutants --changed` runs."""
import subprocess

from .stored import ROOT, BadPatch, Mutant, sources_of_test

SIMULATOR = ("src/sim/", "src/scenario/", "src/cli/sim/", "tests/scenarios/", "tests/unit/scenario/scenario_test.c")
SIMULATOR_TESTS = ("tests/unit/sim/", "tests/unit/scenario/")


def output_of(*command: str) -> str:
    """If the command fails, this process ends with the command's message."""
    result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    if result.returncode != 0:
        raise SystemExit(result.stderr.strip())
    return result.stdout


def inputs_of(mutant: Mutant) -> tuple[str, ...]:
    """The files and folders in which a change makes the mutant run again."""
    tests = [path for test in mutant.tests for path in sources_of_test(test)]
    needs_simulator = not tests or any(path.startswith(SIMULATOR_TESTS) for path in tests)
    return (*mutant.paths, *tests, *(SIMULATOR if needs_simulator else ()))


class LastRelease:
    """Compares the working tree with the last release."""

    def __init__(self) -> None:
        self.commit = output_of("tools/last-release").strip()
        self.files = set(output_of("git", "ls-tree", "-r", "--name-only", self.commit).splitlines())
        self.changed = set(output_of("git", "diff", "--name-only", "--no-renames", self.commit, "--").splitlines())
        self.changed.update(output_of("git", "ls-files", "--others", "--exclude-standard").splitlines())

    def has_judged(self, mutant: Mutant) -> bool:
        """Whether the release had the same fault, sources and tests. The wording of the patch does not matter."""
        patch = f"tests/mutants/{mutant.name}.patch"
        inputs = inputs_of(mutant)
        if patch not in self.files or not all(map(sources_of_test, mutant.tests)):
            return False
        if any(path.startswith(inputs) for path in self.changed):
            return False
        try:
            old = Mutant.parse(mutant.name, output_of("git", "show", f"{self.commit}:{patch}"))
            return (old.tests, old.may_hang, old.mutated()) == (mutant.tests, mutant.may_hang, mutant.mutated())
        except BadPatch:
            return False
