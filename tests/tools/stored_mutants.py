"""Tests the format of stored mutants, tools/check/mutants and the selection of --changed, in a tiny repository."""
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TOOLS = Path(__file__).resolve().parents[2] / "tools"
SOURCE = "src/core/a.c"
TEXT = "first\nsame\n\nsecond\nsame\n\nlast\n"
FILE = f"--- a/{SOURCE}\n+++ b/{SOURCE}\n"
HEAD = "A fault.\n" + FILE
PATCH = "tests/mutants/m.patch"
APPLY = f"from mutation.stored import Mutant; print(Mutant.read('m').mutated()['{SOURCE}'], end='')"
SELECT = """from mutation import changed, stored
release = changed.LastRelease()
print(*(name for name in stored.all_names() if not release.has_judged(stored.Mutant.read(name))), end='')"""


class StoredMutants(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(TOOLS, self.root / "tools", ignore=shutil.ignore_patterns("lint", "__pycache__"))
        self.write(SOURCE, TEXT)
        self.write("proof/trace/other-mutants.txt", "")
        self.call("git", "init")
        self.commit(1)

    def write(self, path: str, text: str) -> None:
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text)

    def call(self, *command: str, status: int = 0) -> str:
        variables = {"PATH": os.environ["PATH"], "PYTHONPATH": "tools"}
        result = subprocess.run(command, cwd=self.root, env=variables, capture_output=True, text=True, check=False)
        self.assertEqual(result.returncode, status, result.stdout + result.stderr)
        self.assertNotIn("Traceback", result.stderr)
        return result.stdout + result.stderr

    def commit(self, version: int) -> None:
        self.write("include/fairlead/raft.h", f"#define FL_VERSION_MINOR {version}\n")
        self.call("git", "add", ".")
        self.call("git", "-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "-m", "version")

    def diff(self, faulty: str, *options: str) -> str:
        self.write(SOURCE, faulty)
        diff = self.call("git", "diff", *options, SOURCE)
        self.write(SOURCE, TEXT)
        return diff

    def test_a_trimmed_diff_has_the_fewest_neighbours_and_the_same_fault(self) -> None:
        for faulty, hunks in [
            (TEXT.replace("second", "bad"), "@@\n-second\n+bad\n"),
            (TEXT.replace("second\nsame", "second\nbad"), "@@\n second\n-same\n+bad\n"),
            (TEXT.replace("\nlast", "last"), "@@\n-\n last\n"),
            ("bad\n" + TEXT, "@@\n+bad\n first\n"),
            (TEXT + "bad\n", "@@\n last\n+bad\n"),
            (TEXT.replace("first\n", "").replace("last", "first"), "@@\n-first\n@@\n-last\n+first\n"),
        ]:
            with self.subTest(hunks):
                self.write(PATCH, "A fault.\n" + self.diff(faulty))
                self.call("tools/mutants", "--trim", "m")
                self.assertEqual((self.root / PATCH).read_text(), HEAD + hunks)
                self.assertEqual(self.call(sys.executable, "-c", APPLY), faulty)

    def test_the_line_number_of_a_diff_selects_among_equal_places(self) -> None:
        self.write(PATCH, "A fault.\n" + self.diff(TEXT.replace("second\nsame", "second"), "-U0"))
        self.call("tools/mutants", "--trim")
        self.assertEqual((self.root / PATCH).read_text(), HEAD + "@@\n second\n-same\n")

    def test_a_patch_matches_whole_lines_wherever_they_move(self) -> None:
        self.write(PATCH, HEAD + "@@\n-second\n+bad\n")
        self.write(SOURCE, "a second\nsecond\nseconds\n")
        self.call("tools/check/mutants")
        self.assertEqual(self.call(sys.executable, "-c", APPLY), "a second\nbad\nseconds\n")

    def test_a_bad_patch_is_refused_with_its_cause(self) -> None:
        for patch, cause in [
            (HEAD + "@@\n-same\n", "at lines 2, 5; add a neighbouring line"),
            (HEAD + "@@\n-first\n-gone\n", "no longer has the lines at `gone`"),
            (HEAD + "@@\n+bad\n", "only inserts"),
            (HEAD + "@@\n-last\n+last\n", "changes nothing"),
            (HEAD + "@@\n-last\n@@\n-last\n", "two hunks change line 7"),
            (HEAD + "@@\n-last\nbad\n", "`bad` is no line of a hunk"),
            (HEAD + "@@ -7 +6,0 @@\n-last\n", "tools/mutants --trim m"),
            (HEAD + "-last\n", "no hunk follows"),
            (HEAD.replace("a.c", "b.c") + "@@\n-last\n", "there is no src/core/b.c"),
            (HEAD.replace("core", "..") + "@@\n-last\n", "only change files below"),
            (FILE + "@@\n-last\n", "begin with a sentence"),
            (f"A fault.\nTest: no_test\n{FILE}@@\n-last\n", "there is no tests/unit/*/no_test.c"),
            ("A fault.\n", "names no file"),
        ]:
            with self.subTest(cause):
                self.write(PATCH, patch)
                self.assertIn(cause, self.call("tools/check/mutants", status=1))

    def test_a_patch_that_cannot_be_trimmed_is_kept(self) -> None:
        self.write(PATCH, HEAD + "@@\n-gone\n")
        self.assertIn(f"{PATCH}: {SOURCE} no longer has", self.call("tools/mutants", "--trim", status=1))
        self.assertEqual((self.root / PATCH).read_text(), HEAD + "@@\n-gone\n")

    def test_unknown_names_are_refused(self) -> None:
        self.write("proof/trace/other-mutants.txt", "gone\n")
        self.assertIn("no patch of src/core is called gone", self.call("tools/check/mutants", status=1))
        self.assertIn("no such patch", self.call("tools/mutants", "gone", status=1))

    def test_changed_needs_the_last_release(self) -> None:
        self.assertIn("fetch the whole history", self.call("tools/mutants", "--changed", status=1))

    def test_changed_selects_by_fault_source_and_test(self) -> None:
        self.write("tests/unit/core/a_test.c", "")
        self.write("tests/unit/sim/sim_test.c", "")
        for name, test in ("m", "Test: a_test\n"), ("sim", "Test: sim_test\n"), ("unnamed", ""):
            self.write(f"tests/mutants/{name}.patch", "A fault.\n" + test + self.diff(TEXT.replace("last\n", "")))
        self.commit(1)
        self.call("tools/mutants", "--trim")
        self.commit(2)
        self.assertRegex(self.call("tools/mutants", "--changed"), r"^0 of 3 .*\n0 passed, 0 failed\n$")
        patch = (self.root / PATCH).read_text()
        for path, text, selected in [
            ("src/core/b.c", "new\n", ""),
            (PATCH, "More words. " + patch, ""),
            (PATCH, patch + "+bad\n", "m"),
            (PATCH, patch + "-gone\n", "m"),
            (PATCH, patch.replace("a_test", "sim_test"), "m"),
            (PATCH, patch.replace("Test:", "Hang: It loops.\nTest:"), "m"),
            ("tests/mutants/new.patch", patch, "new"),
            ("tests/unit/core/a_test.c", "new\n", "m"),
            ("src/sim/new.c", "new\n", "sim unnamed"),
            (SOURCE, "new\n" + TEXT, "m sim unnamed"),
        ]:
            with self.subTest(path=path, text=text):
                self.call("git", "checkout", ".")
                self.call("git", "clean", "-df", "src", "tests")
                self.write(path, text)
                self.assertEqual(self.call(sys.executable, "-c", SELECT), selected)
        self.commit(2)
        self.assertEqual(self.call(sys.executable, "-c", SELECT), "m sim unnamed")


if __name__ == "__main__":
    unittest.main()
