"""Remembers passes, each in a file with the hash of its inputs. A pass counts while that hash stays the same."""
import hashlib
import json
import os
import subprocess
from dataclasses import asdict
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import quote

from .ctest import ROOT
from .inputs import VARIABLES, Inputs, matches


class State(NamedTuple):
    digest: str  # Of names, modes and contents.
    changed_ns: int  # The time of the latest change. It also reveals an edit that was undone.


class Tree:
    """The files that git does not ignore, whether committed or not, at one moment. It is empty outside a clone."""

    def __init__(self) -> None:
        self.files: dict[str, State] = {}
        self.states: dict[Inputs, State] = {}
        try:
            listed = subprocess.check_output(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
                                             cwd=ROOT, stderr=subprocess.DEVNULL)
        except (OSError, subprocess.CalledProcessError):
            return
        for name in sorted(set(os.fsdecode(listed).split("\0"))):
            if (path := Path(ROOT, name)).is_symlink():
                self.files[name] = State(f"{name} -> {path.readlink()}", path.lstat().st_mtime_ns)
            elif path.is_file():
                status, contents = path.stat(), hashlib.sha256(path.read_bytes()).hexdigest()
                self.files[name] = State(f"{name} {status.st_mode & 0o100} {contents}", status.st_mtime_ns)

    def state_of(self, inputs: Inputs) -> State:
        if inputs not in self.states:
            files = [state for name, state in self.files.items() if inputs.has(name)]
            settings = sorted(pair for pair in os.environ.items() if matches(pair[0], VARIABLES + inputs.variables))
            digest = hashlib.sha256(ascii((settings, [file.digest for file in files])).encode()).hexdigest()
            self.states[inputs] = State(digest, max((file.changed_ns for file in files), default=0))
        return self.states[inputs]


class Record:
    """Create it before the run whose passes it saves."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.tree = Tree()

    def path_of(self, name: str) -> Path:
        return self.directory / f"{quote(name, safe=' ()')}.json"

    def find(self, name: str) -> Any:
        """The value that was saved under this name, or None if its inputs have changed."""
        try:
            saved = json.loads(self.path_of(name).read_text())
            # The saved patterns are still right if the hash is, because it covers the files that they came from.
            inputs = Inputs(**{key: tuple(patterns) for key, patterns in saved["inputs"].items()})
            return saved["value"] if saved["digest"] == self.tree.state_of(inputs).digest else None
        except (OSError, ValueError, KeyError, TypeError):
            return None

    def forget(self, name: str) -> None:
        self.path_of(name).unlink(missing_ok=True)

    def save(self, passes: dict[str, tuple[Inputs, Any]]) -> str:
        """Saves a value for each name. Returns the reason if it leaves some out."""
        if not self.tree.files:
            return "this is no clone of git"
        now, reason = Tree(), ""
        self.directory.mkdir(parents=True, exist_ok=True)
        for name, (inputs, value) in passes.items():
            if (state := now.state_of(inputs)) == self.tree.state_of(inputs):
                saved = {"value": value, "digest": state.digest, "inputs": asdict(inputs)}
                self.path_of(name).write_text(json.dumps(saved))
            else:
                reason = "a file changed during the run"
        return reason
