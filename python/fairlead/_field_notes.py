"""Lets a member apply a call whose records are of a later version of their class.

Such a call carries a note for each renamed field, and for each constant default. From level 17 on, a member that lacks
a field reads it under its old name, or omits it if it has its default. So the caller need not know the members.
The aliases of an enum count as old names of its members.

A note is the checksum of [class, field, WAS, the old name] or of [class, field, IS, the default], as 8 bytes. Notes are
stored, so this never changes.
"""
import contextlib
import enum
import functools
from collections.abc import Collection
from typing import Any

from . import _codec
from ._classes import Classes, old_names
from ._library_types import StoredClass
from ._records import FIELDS_SET, Constant, fields_of

LEVEL = 17
WAS, IS = range(2)
NOTE_SIZE = 8


def _note(classes: Classes, *fact: object) -> bytes:
    """Empty: the value cannot be stored."""
    with contextlib.suppress(TypeError, AttributeError):
        return _codec.encode_with_checksum(list(fact), "", classes).checksum.to_bytes(NOTE_SIZE)
    return b""


def _notes_of(stored: StoredClass, classes: Classes) -> list[bytes]:
    fields = stored.layout and fields_of(stored.cls) or {}
    return [_note(classes, stored.name, new, WAS, old) for old, new in old_names(stored.cls).items() if new] + [
        _note(classes, stored.name, name, IS, default(None)) for name, default in fields.items()
        if type(default) is Constant]


class UsedClasses(Classes):
    """The classes that the calls of one method have used so far, and their notes."""

    def __init__(self, classes: Classes) -> None:
        self._classes = classes
        self.notes = bytearray()

    def __missing__(self, key: type | str) -> StoredClass:
        stored = self._classes[key]
        self.notes.extend(b"".join(_notes_of(stored, self._classes)))
        return self.setdefault(key, stored)


class _Translator(Classes):
    """Reads each object as its mere content, because a default may be of a class that this member lacks."""

    def __init__(self, classes: Classes, notes: set[bytes]) -> None:
        self._classes, self._notes = classes, notes

    def __missing__(self, name: Any) -> StoredClass:
        cls, load = type("Object", (), {}), functools.partial(self._load, name)
        self[name] = self[cls] = StoredClass(name, lambda raw: raw.content, cls, load, cls)
        return self[name]

    def _own_name(self, name: str, new: str, own: Collection[str]) -> str:
        return new if new in own else next((old for old in own if _note(self, name, new, WAS, old) in self._notes), new)

    def _load(self, name: str, content: Any, raw: Any) -> None:
        own = self._classes.get(name) or self._classes.get(name.partition("[")[0])
        if own and own.layout:
            known = (*own.layout, *old_names(own.cls))
            content = {old: value for new, value in content.items() if (old := self._own_name(name, new, known))
                       in known or _note(self, name, new, IS, value) not in self._notes}
            if FIELDS_SET in content:
                content[FIELDS_SET] = {self._own_name(name, new, known) for new in content[FIELDS_SET]}
        elif own and issubclass(own.cls, enum.Enum):
            rename = functools.partial(self._own_name, name, own=own.cls.__members__)
            content = rename(content) if type(content) is str else [
                content[0], *(set(map(rename, flags)) for flags in content[1:])]
        raw.content = content


def translator_for(classes: Classes, notes: bytes) -> Classes | None:
    """None: this member's classes have all these notes, so the call needs no translation."""
    others = {notes[at:at + NOTE_SIZE] for at in range(0, len(notes), NOTE_SIZE)}.difference(
        *(_notes_of(stored, classes) for key, stored in classes.items() if type(key) is str))
    return _Translator(classes, others) if others else None
