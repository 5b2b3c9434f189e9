"""Lists the mutants of a C file. The patterns rely on clang-format, which puts spaces around binary operators."""
import hashlib
import re
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass

CONDITION_SWAPS = {"<": "<=", "<=": "<", ">": ">=", ">=": ">", "==": "!=", "!=": "==", "&&": "||", "||": "&&"}
SWAPS = {"+": "-", "-": "+", "*": "/", "/": "*", "+=": "-=", "-=": "+=", "|=": "=", "true": "false", "false": "true"}
NOT_CODE = r'/\*[\s\S]*?\*/|"(?:\\.|[^"\\])*"|\'(?:\\.|[^\'\\])\'|^#(?:.*\\\n)*.*'
ASSERTION = r"\b(?:fl_assert|_Static_assert)\([^;]*;"
CALL_OR_ASSIGNMENT = r"^ +((?:\(void\))?[\w*][\w.>\[\]+-]*(?:\(| [-+|&]?= |\+\+|--)[^;]*|break|continue);"
EXPRESSION_BEGINS = ("?", ":", ",", ";", " = ", " =\n", "|= ", "+= ", "return ")

Edit = tuple[int, int, str]  # The start, the end and the replacement.


@dataclass(frozen=True)
class Mutant:
    name: str  # A hash of the change and its line. Edits of other lines keep it.
    path: str
    line: int
    start: int
    old: str
    new: str
    is_of_condition: bool

    def apply(self, text: str) -> str:
        """Keeps the line numbers, because assertions put them into the object code."""
        return text[:self.start] + self.new + "\n" * self.old.count("\n") + text[self.start + len(self.old):]

    def describe(self, text: str) -> str:
        before = text[:self.start].rpartition("\n")[2]
        after = text[self.start + len(self.old):].partition("\n")[0]
        return " ".join(f"{self.path}:{self.line}: {before}[[{self.old} => {self.new}]]{after}".split())


def blank(pattern: str, text: str) -> str:
    return re.sub(pattern, lambda found: re.sub(r".", " ", found[0]), text, flags=re.M)


def operand_end(code: str, start: int, stops: tuple[str, ...]) -> int:
    """The first of `stops` outside brackets, or the bracket that closes the surrounding expression."""
    depth = 0
    for at in range(start, len(code)):
        depth += (code[at] in "([{") - (code[at] in ")]}")
        if depth < 0 or (depth == 0 and code.startswith(stops, at)):
            return at
    return len(code)


def operand_start(code: str, end: int, stops: tuple[str, ...]) -> int:
    """The same backwards, and without the space after the stop."""
    mirrored = code[:end][::-1].translate(str.maketrans("([{}])", ")]}{[("))
    return end - len(code[end - operand_end(mirrored, 0, tuple(stop[::-1] for stop in stops)):end].lstrip())


def swaps(code: str, table: dict[str, str]) -> Iterator[Edit]:
    for found in re.finditer(r"(?<= )[-+*/<>=!&|]+(?=\s)|\b(?:true|false)\b", code):
        if found[0] in table:
            yield found.start(), found.end(), table[found[0]]


def condition_edits(code: str) -> Iterator[Edit]:
    """Each operand of && and || is dropped, and each `if` and `?` is made to go either way."""
    yield from swaps(code, CONDITION_SWAPS)
    for found in re.finditer(r"!(?!=)", code):
        yield found.start(), found.end(), ""
    for found in re.finditer(r"&&|\|\|", code):
        yield found.start(), operand_end(code, found.end(), (found[0], "||", "?", ":", ",", ";")), ""
        start = operand_start(code, found.start(), (found[0], "||", *EXPRESSION_BEGINS))
        if not code[:start].rstrip().endswith(found[0]):
            yield start, found.end(), ""
    for found in re.finditer(r"\bif \(", code):
        yield from ((found.end(), operand_end(code, found.end(), ()), value) for value in "01")
    for found in re.finditer(r"\s+\?", code):
        yield from ((operand_start(code, found.start(), EXPRESSION_BEGINS), found.start(), value) for value in "01")


def other_edits(code: str) -> Iterator[Edit]:
    yield from swaps(code, SWAPS)
    for found in re.finditer(r" [-+] 1\b", code):
        yield found.start(), found.end(), ""
    for found in re.finditer(CALL_OR_ASSIGNMENT, code, re.M):
        yield found.start(1), found.end(1), "(void)0"


def mutants_of(path: str, text: str) -> Iterator[Mutant]:
    lines = text.split("\n")
    seen: Counter[str] = Counter()
    code = blank(ASSERTION, blank(NOT_CODE, text))
    conditions = list(condition_edits(code))
    for number, (start, end, new) in enumerate([*conditions, *other_edits(code)]):
        line = text.count("\n", 0, start) + 1
        key = f"{path} {lines[line - 1].strip()} {text[start:end]} {new}"
        seen[key] += 1
        yield Mutant(hashlib.sha256(f"{key} {seen[key]}".encode()).hexdigest()[:8], path, line, start,
                     text[start:end], new, number < len(conditions))
