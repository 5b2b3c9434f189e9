"""Reads, applies and trims the stored mutants of tests/mutants. `tools/mutants --help` describes their format."""
import itertools
import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
MUTANTS = ROOT / "tests" / "mutants"
PATCHED_FOLDERS = ("src", "include")
FILE_HEADER = re.compile(r"^(?:diff .*\n)?(?:index .*\n)?--- .*\n\+\+\+ [^/\s]+/(\S+).*\n", re.M)
HUNK_HEADER = re.compile(r"^@@(?: -(\d+).*)?\n", re.M)


class BadPatch(Exception):
    """A patch is malformed or does not fit the sources. The message gives the cause and the remedy."""


def lines_of(text: str) -> list[str]:
    return text.removesuffix("\n").split("\n")


def find(wanted: list[str], source: list[str]) -> list[int]:
    """Each index of `source` at which the lines `wanted` begin."""
    return [at for at, line in enumerate(source) if line == wanted[0] and source[at:at + len(wanted)] == wanted]


@dataclass(frozen=True, order=True)
class Edit:
    """Replaces the lines source[start:end]."""
    start: int
    end: int
    new: list[str]

    def shortest_hunk(self, source: list[str]) -> str:
        """The hunk with the fewest neighbouring lines that matches in one place only."""
        spans = ((first, first + size) for size in itertools.count(max(self.end - self.start, 1))
                 for first in range(max(self.end - size, 0), min(self.start, len(source) - size) + 1))
        first, end = next(span for span in spans if len(find(source[slice(*span)], source)) == 1)
        parts = source[first:self.start], source[self.start:self.end], self.new, source[self.end:end]
        return "@@\n" + "".join(f"{sign}{line}\n" for sign, part in zip(" -+ ", parts) for line in part)


@dataclass(frozen=True)
class Hunk:
    path: str
    line_number: int | None  # Only an untrimmed diff has one. It selects the nearest of several matches.
    lines: tuple[str, ...]  # Each line begins with a space, "-" or "+".

    def locate(self, source: list[str]) -> int:
        old = [line[1:] for line in self.lines if line[0] != "+"]
        if not old:
            raise BadPatch(f"a hunk only inserts; add a neighbouring line of {self.path}, with a space in front")
        places = find(old, source)
        if not places:
            missing = next((line for line in old if line not in source), old[0])
            raise BadPatch(f"{self.path} no longer has the lines at `{missing.strip()}`; "
                           "update the patch, or undo the fault if it is still in that file")
        if len(places) > 1 and self.line_number is None:
            raise BadPatch(f"a hunk matches {self.path} at lines {', '.join(str(at + 1) for at in places)}; "
                           "add a neighbouring line of the right place, with a space in front")
        return min(places, key=lambda at: abs(at + 1 - (self.line_number or 0)))

    def edits(self, source: list[str]) -> Iterator[Edit]:
        start = self.locate(source)
        for is_change, group in itertools.groupby(self.lines, lambda line: line[0] != " "):
            lines = list(group)
            end = start + sum(line[0] != "+" for line in lines)
            if is_change:
                yield Edit(start, end, [line[1:] for line in lines if line[0] == "+"])
            start = end


def parse_hunks(path: str, text: str) -> Iterator[Hunk]:
    if path.split("/")[0] not in PATCHED_FOLDERS or ".." in path.split("/"):
        raise BadPatch(f"a mutant can only change files below {' and '.join(PATCHED_FOLDERS)}; leave out {path}")
    stray, *parts = HUNK_HEADER.split(text)
    if stray or not parts:
        raise BadPatch(f"no hunk follows the name {path}; begin each hunk with a line `@@`")
    for number, body in zip(parts[::2], parts[1::2]):
        lines = tuple(line or " " for line in lines_of(body))  # Editors strip the space of an empty line.
        for line in lines:
            if line[0] not in " -+":
                raise BadPatch(f"`{line}` is no line of a hunk; begin it with a space, `-` or `+`")
        yield Hunk(path, int(number) if number else None, lines)


@dataclass(frozen=True)
class Mutant:
    name: str
    header: str  # The description, and the lines "Test:" and "Hang:".
    hunks: tuple[Hunk, ...]

    @staticmethod
    def parse(name: str, text: str) -> "Mutant":
        header, *parts = FILE_HEADER.split(text)
        if not parts:
            raise BadPatch("the patch names no file; append the output of `git diff`")
        return Mutant(name, header, tuple(itertools.chain(*map(parse_hunks, parts[::2], parts[1::2]))))

    @staticmethod
    def read(name: str) -> "Mutant":
        if not patch_of(name).is_file():
            raise BadPatch("there is no such patch; `ls tests/mutants` lists the mutants")
        return Mutant.parse(name, patch_of(name).read_text())

    @property
    def tests(self) -> list[str]:
        return " ".join(re.findall(r"^Test: (.*)", self.header, re.M)).split()

    @property
    def may_hang(self) -> bool:
        return bool(re.search(r"^Hang: ", self.header, re.M))

    @property
    def paths(self) -> set[str]:
        return {hunk.path for hunk in self.hunks}

    @property
    def changes_core(self) -> bool:
        return any(path.startswith("src/core/") for path in self.paths)

    def edits(self, tree: Path) -> Iterator[tuple[str, list[str], list[Edit]]]:
        """Each file's path, lines and sorted edits. All hunks are matched against the unchanged file."""
        for path in sorted(self.paths):
            if not (tree / path).is_file():
                raise BadPatch(f"there is no {path}; write the file's new path into the patch")
            source = lines_of((tree / path).read_text())
            edits = sorted(edit for hunk in self.hunks if hunk.path == path for edit in hunk.edits(source))
            if all(source[edit.start:edit.end] == edit.new for edit in edits):
                raise BadPatch(f"the patch changes nothing in {path}; mark the fault's lines with `-` and `+`")
            for one, other in itertools.pairwise(edits):
                if other.start < one.end or other.start == one.start:
                    raise BadPatch(f"two hunks change line {other.start + 1} of {path}; join them")
            yield path, source, edits

    def mutated(self, tree: Path = ROOT) -> dict[str, str]:
        """The text of each changed file with the fault in it, by path."""
        texts = {}
        for path, source, edits in self.edits(tree):
            for edit in reversed(edits):
                source[edit.start:edit.end] = edit.new
            texts[path] = "\n".join(source) + "\n"
        return texts

    def trimmed(self) -> str:
        """The patch without line numbers, and without the context that it does not need."""
        text = self.header
        for path, source, edits in self.edits(ROOT):
            text += f"--- a/{path}\n+++ b/{path}\n" + "".join(edit.shortest_hunk(source) for edit in edits)
        return text


def patch_of(name: str) -> Path:
    return MUTANTS / f"{name}.patch"


def all_names() -> list[str]:
    return sorted(path.stem for path in MUTANTS.glob("*.patch"))


def sources_of_test(test: str) -> list[str]:
    return [str(path.relative_to(ROOT)) for path in ROOT.glob(f"tests/unit/*/{test}.c")]


def read_or_exit(names: list[str]) -> list[Mutant]:
    mutants = []
    for name in names:
        try:
            mutants.append(Mutant.read(name))
        except BadPatch as problem:
            raise SystemExit(f"tests/mutants/{name}.patch: {problem}") from None
    return mutants
