"""Builds the mutated files as one shared library, and links each test program against it once.

A mutant then costs one compilation and one small link. LD_LIBRARY_PATH selects the variant of the library."""
import json
import shlex
import shutil
import subprocess
from pathlib import Path

LIBRARY = "libmutated.so"
LINKER = ["-fuse-ld=lld", "-Wl,--threads=1"] if shutil.which("ld.lld") else []
COVERAGE = ["-O0", "--coverage", "-fprofile-update=atomic"]


class Build:
    """Works on copies, so the sources and ./build may change once the programs are linked."""

    def __init__(self, root: Path, directory: Path, paths: list[str], is_real: bool) -> None:
        self.root = root
        self.is_real = is_real  # The tests have real threads and sockets.
        self.directory = directory
        self.plain, self.covered = directory / "plain", directory / "covered"
        self.texts = {path: (root / path).read_text() for path in paths}
        entries = json.loads((root / "build" / "compile_commands.json").read_text())
        self.commands = {entry["file"]: entry["command"] for entry in entries}
        for folder in ("src", "include"):
            shutil.copytree(root / folder, directory / folder, dirs_exist_ok=True)
        for variant, flags in ((self.plain, list[str]()), (self.covered, COVERAGE)):
            variant.mkdir(exist_ok=True)
            for path in paths:
                self.compile(variant, path, flags).check_returncode()
            self.link_library(variant, [self.object(variant, path) for path in paths], flags)
        self.run("cc", "-fPIC", "-c", Path(__file__).with_name("one_case.c"), "-o", directory / "one_case.o")

    def run(self, *words: str | Path) -> str:
        return subprocess.run(words, cwd=self.root / "build", check=True, capture_output=True, text=True).stdout

    @staticmethod
    def object(variant: Path, path: str) -> Path:
        return variant / Path(path.replace("/", "-")).with_suffix(".o")

    def compile(self, variant: Path, path: str, flags: list[str]) -> subprocess.CompletedProcess[str]:
        words = [word.replace(str(self.root), str(self.directory))
                 for word in shlex.split(self.commands[str(self.root / path)])]
        words[words.index("-o") + 1] = str(self.object(variant, path))
        return subprocess.run([*words, "-O1", "-g0", "-w", *flags], capture_output=True, text=True, check=False)

    def link_library(self, variant: Path, objects: list[Path], flags: list[str]) -> None:
        self.run("cc", "-shared", *LINKER, f"-Wl,-soname,{LIBRARY}", *flags, *objects, "-o", variant / LIBRARY)

    def link_program(self, program: str) -> None:
        line = self.run("ninja", "-t", "commands", program).splitlines()[-1]
        # The program's own copies of the hot path would hide a mutant.
        words = [word for word in shlex.split(line.removeprefix(": && ").removesuffix(" && :"))
                 if not word.startswith("CMakeFiles/hot_path.dir/")]
        words[words.index("-o") + 1] = str(self.directory / program)
        if self.is_real:
            words.append("-fsanitize=leak")
        if program.endswith("_test"):
            words[1:1] = [str(self.directory / "one_case.o"), "-Wl,--wrap=_cmocka_run_group_tests,--wrap=_exit"]
        self.run(words[0], "-Wl,--no-as-needed", self.plain / LIBRARY, "-Wl,--as-needed,-S", *words[1:], *LINKER)

    def mutate(self, variant: Path, path: str, text: str) -> bool:
        """False: the text does not compile, or gives the same object code."""
        variant.mkdir()
        (self.directory / path).write_text(text)
        if self.compile(variant, path, []).returncode != 0:
            return False
        objects = [self.object(variant if other == path else self.plain, other) for other in self.texts]
        self.link_library(variant, objects, [])
        return self.object(variant, path).read_bytes() != self.object(self.plain, path).read_bytes()
