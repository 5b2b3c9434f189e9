"""Takes each attribute's initial value from the log, so that all members replay the same writes alike.

Members may differ in what their __init__() sets: the program was edited, or its arguments differ. So from level 18 on,
a command of the package carries a process's initial values. The first logged value of an attribute counts, on all
members. _initial_sender.py puts that command before the first write or timer that could use such a value.

    I1  An attribute is *unlogged* until a command has brought its value. Meanwhile it has this member's own value.
    I2  If the logged value differs, and this member has already applied writes with its own, the member stops at the
        command. The library then loads the last state again, and the replay begins with the logged value.
    I3  Whenever a write is applied with an unlogged value, the file of _first_state.py records that value. So a
        restart need not stop as in I2.
    I4  An unlogged attribute is *old* if a write below level 18 may have used it. Only an *original* member knows its
        value: a member that has the file. So only an original member's command counts for an old attribute, and an
        original member keeps its own value. A directory of a release without level 18 gets the file when it opens.
    I5  A member *keeps* the logged values of attributes that its class lacks, whether it has got them from a command or
        from a snapshot. So a later build with such an attribute gets the same value from any snapshot as from a replay.
    I6  A logged value does not count for a build that lacks one of its classes. That build uses the name for another
        purpose.

The command is a call of _codec.py. Its `since` is so high that it is refused in an entry below level 18:

    ["initial values", 2**32 - 1, [a snapshot of the initial state, its attributes, whether its sender is original], {}]

From level 18 on, each snapshot has a note. All attributes of a snapshot without a note are old. The note is a value of
_codec.py, whose first three lists have the unlogged attributes:

    [[those that no write has followed], [the old ones], [the others], [the kept values]]

Each item of the last list is [attributes, a snapshot with only these], in the order of the log.
"""
import logging
from collections.abc import Callable
from pathlib import Path
from typing import Any

from . import _codec, _raw_snapshot
from ._first_state import FirstState, keeps_values
from ._initial_comparison import compare
from ._methods import VERSION_MAX
from ._records import cause_of
from ._state import State

LEVEL = 18
COMMAND = "initial values"  # No method can have this name.
NO_LEVEL = -1
Names = frozenset[str]
Kept = list[tuple[list[str], bytes]]


class MustStop(Exception):
    """The member cannot go on at the command. The state is loaded again before its next use."""


class InitialValues:
    """Other threads read the sets of names, so these are replaced, and never changed in place."""

    def __init__(self, state: State, log: "logging.LoggerAdapter[Any]") -> None:
        self._state = state
        self._log = log
        self._first = state.save(_codec.NEWEST)  # The state with which this member's replay begins.
        self._file: FirstState | None = None
        self._corrected = Names()  # `_first` has got their values from the log, by I2.
        self._reported = Names()  # A warning has named these attributes.
        self.size_max = len(self._first)  # Larger initial values cannot be logged.
        self.on_change: Callable[[], None] = lambda: None  # The sender may have to act.
        self._begin(unlogged=state.initial_names, old=Names(), replaceable=state.initial_names, kept=[])

    def _begin(self, unlogged: Names, old: Names, replaceable: Names, kept: Kept) -> None:
        """The state has just been made or loaded."""
        assert old <= unlogged and replaceable <= unlogged
        self.unlogged = unlogged
        self._old = old
        # These attributes still had their initial values at the load, and `_loaded_values` has those values.
        self._replaceable = replaceable
        self._loaded_values = self._state.save_parts(replaceable) if replaceable else b""
        self._state.note_initial(replaceable)
        self._kept = kept
        self._began_empty = replaceable == self._state.initial_names
        self._has_write = False
        self._has_command = False
        self.written_level = NO_LEVEL  # A write at another level must call note_write().
        self.is_timer_waiting = False

    def open_file(self, directory: Path, size_max: int, is_original: bool = False) -> list[str]:
        """Before the replica opens. Returns the warnings to log once it has. With `is_original`, it writes the file."""
        self._file = FirstState(directory, self._state)
        self._first, self.size_max = self._file.data, size_max
        if is_original:
            self._file.record(self._first, self._log.warning)
        names = self._state.initial_names
        self._begin(unlogged=names, old=Names(), replaceable=names, kept=[])
        warnings = [self._file.warning] if self._file.warning else []
        self._reported = Names(self._file.differing)
        if len(self._first) > size_max:
            warnings.append(f"cannot put its initial state into the log, because that has more than {size_max} bytes. "
                            "Keep __init__() and its arguments the same on all members, or fill the state with writes")
        return warnings

    # What this member can send

    @property
    def is_original(self) -> bool:
        return self._file is not None and self._file.has_values

    def _sendable(self) -> Names:
        if len(self._first) > self.size_max:
            return Names()
        return self.unlogged if self.is_original else self.unlogged - self._old

    @property
    def can_send(self) -> bool:
        """This member's command would log a value."""
        return bool(self.unlogged) and bool(self._sendable())

    @property
    def is_overdue(self) -> bool:
        """A write may have used a value that this member can send."""
        sendable = self._sendable()
        return bool(sendable if self._has_write else sendable - self._replaceable)

    def command(self) -> bytes:
        arguments = (self._first, sorted(self._state.initial_names), self.is_original)
        return _codec.encode_call(COMMAND, VERSION_MAX, arguments, {})

    def holds_timer(self) -> bool:
        """The library asks while the state has a deadline. A timer must not come before the command."""
        if not self.can_send:
            return False
        if not self.is_timer_waiting:
            self.is_timer_waiting = True
            self.on_change()
        return True

    # Writes

    @property
    def _has_guessed(self) -> bool:
        """This member has applied old writes with its own values, as after joining. The log may yet correct these."""
        return self._file is not None and not self.is_original and bool(self._old & self._replaceable)

    def _record(self) -> None:
        """I3. A guess is not recorded, because the file would make this member an original member."""
        if self._file and (self.is_original or not self._old):
            self._file.record(self._first, self._log.warning)

    def note_write(self, level: int) -> None:
        """Before a write or a timer, unless `written_level` is its level."""
        self._has_write, self.written_level = True, level
        if level < LEVEL:
            self._old = self.unlogged
        if self.unlogged:
            self._record()
            self.on_change()

    @property
    def has_only_command(self) -> bool:
        """The library counts the command as a write. But it has tried none of the logic that made the loaded state."""
        return self._has_command and not self._has_write and not self._began_empty

    # The command

    def apply(self, snapshot: bytes, stored_names: list[str], is_of_original: bool) -> None:
        """Raises MustStop."""
        self._has_command = True
        names = self._state.own_names(stored_names) & self.unlogged
        if not is_of_original:
            names -= self._old  # I4
        try:
            names = self._without_unknown_classes(snapshot, names)
            if names & self._replaceable:
                self._take(snapshot, names & self._replaceable)
        except (MustStop, MemoryError):
            raise
        except Exception as error:
            self._log.warning("cannot load the initial values that the log has: %s", error)
            raise MustStop(f"its classes do not fit the initial values: {cause_of(error)}") from None
        self._keep(self._kept, snapshot, stored_names)
        self.unlogged -= names
        self._replaceable -= names
        if is_of_original and self._old:
            self._old = Names()  # An attribute that the original member lacks was added after the old writes.
            if self._has_write:
                self._record()

    def _without_unknown_classes(self, snapshot: bytes, names: Names) -> Names:
        """I6. Usually all classes are known, and one pass over the snapshot shows that."""
        if not names or not self._state.unknown_classes_in(snapshot, names):
            return names
        for name in sorted(names):
            if unknown := self._state.unknown_classes_in(snapshot, [name]):
                names -= {name}
                self._log.warning("ignores an initial value that another build has logged for %s, because it lacks the "
                                  "class %s. If that class was only renamed, restart with fairlead.Stored(NEW, "
                                  'name="%s") in `__fairlead_types__`', name, unknown[0], unknown[0])
        return names

    def _take(self, snapshot: bytes, names: Names) -> None:
        comparison = compare(self._state, (snapshot, self._loaded_values), names)
        if comparison.is_equal:
            return
        if not self._has_write:
            self._state.take_parts(snapshot, names)
            self._report_kept_values(comparison.differing)
        elif self.is_original and names & self._old:
            self._report_other_original(comparison.differing)
        elif names <= self._corrected:
            pass  # This replay has begun with these very values, but no comparison can prove that.
        else:
            self._correct_first_state(snapshot, names)
            self._report_kept_values(comparison.differing)
            raise MustStop("it has applied earlier writes with other initial values than this entry has. It has taken "
                           "the entry's values, and replays its log by itself")

    def _report_kept_values(self, differing: list[str]) -> None:
        if names := [name for name in differing if name not in self._reported]:
            self._reported |= Names(names)
            self._log.warning("%s", keeps_values(names))

    def _report_other_original(self, differing: list[str]) -> None:
        """Members have begun with different values below level 18. Nothing shows which of them is right."""
        if differing or not self._state.is_opaque:
            self._log.error("has begun with other initial values than another member, in %s. It keeps its own, and "
                            "members that join get the other's. If `fairlead doctor` finds that the states differ, "
                            "keep the members whose data is right", ", ".join(differing) or "its state")

    def _correct_first_state(self, snapshot: bytes, names: Names) -> None:
        """I2. It uses up the present state."""
        self._state.note, self._state.lists_taken_values = None, True
        self._state.load(self._first)
        self._state.take_parts(snapshot, names)
        self._first = self._state.save(_codec.NEWEST)
        self._corrected |= names
        if self._file:
            self._file.record(self._first, self._log.warning)

    def _keep(self, kept: Kept, snapshot: bytes, stored_names: list[str]) -> None:
        """I5. An attribute's later values are kept too, because I6 may rule out the first."""
        if lacking := [name for name in stored_names if self._state.lacks(name)]:
            item = lacking, _raw_snapshot.select(snapshot, lacking)
            if item not in kept:
                kept.append(item)

    # Snapshots

    def refuses_file(self, level: int) -> bool:
        """A file would preserve a guess beyond the original member's command, and this member could pass it on."""
        return level < LEVEL and self._has_guessed

    def before_save(self, level: int) -> None:
        # A class without the attribute may drop an initial value. Below level 18 it would not keep that value by I5.
        self._state.lists_taken_values = level >= LEVEL
        if level < LEVEL:
            self._state.note = None
            if self.is_original:
                self._record()
            return
        unwritten = Names() if self._has_write else self._replaceable
        lists = [unwritten, self._old, self.unlogged - unwritten - self._old]
        self._state.note = _codec.encode([*(sorted(names) for names in lists), self._kept], "the note")

    def _loaded_from(self, stored_names: list[str]) -> Names:
        """After a rename, an attribute may have got its value from another one than the snapshot's of that name."""
        return self._state.initial_names.intersection(
            name for name, stored_name in self._state.loaded_names.items() if stored_name in stored_names)

    def after_load(self) -> None:
        state = self._state
        added = state.added_names
        if state.loaded_note is None:
            unwritten, old, others, kept = Names(), state.initial_names - added, Names(), []
        else:
            *lists, kept = _codec.decode(state.loaded_note)
            unwritten, old, others = map(self._loaded_from, lists)
            if logged := sorted(state.dropped.keys() - set().union(*lists)):  # I5
                kept.append((logged, state.encode([[], [], {name: state.dropped[name] for name in logged}]).data))
        unlogged = added | unwritten | old | others
        replaceable = added | unwritten | (others & state.unchanged_names)
        if corrected := replaceable & self._corrected:
            state.take_parts(self._first, corrected)
        still_kept: Kept = []
        for stored_names, snapshot in kept:
            if names := self._without_unknown_classes(snapshot, state.own_names(stored_names) & added & unlogged):
                self._report_kept_values(compare(state, (snapshot, self._first), names).differing)
                state.take_parts(snapshot, names)
                unlogged, replaceable = unlogged - names, replaceable - names
            self._keep(still_kept, snapshot, stored_names)
        self._begin(unlogged, old, replaceable, still_kept)
        self.on_change()
