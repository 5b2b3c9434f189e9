"""Turns values into bytes and back. python/native/value_format.h specifies the formats."""
from typing import Any, NamedTuple

from . import _native
from ._classes import Classes

NEWEST = 3  # The format for bytes that no other member gets.
_BEGINS = {2: 16, 3: 17}  # The level of each format.
# For each format. A state may hold the deepest argument, so it may be twice as deep.
DEPTH_MAX = {1: 64, 2: _native.DEPTH_MAX // 2, 3: _native.DEPTH_MAX // 2}
BUILT_IN = Classes()
_WRAPPED = 1 << 32  # Above every version.


class LevelError(TypeError):
    """The value needs a later format."""


class Encoded(NamedTuple):
    data: bytes
    checksum: int  # Equal values have equal checksums, in every process.
    has_cycles: bool
    has_copies: bool  # A tuple or a converted object contains itself, so a load makes two of it.


def format_at(level: int) -> int:
    return 3 if level >= _BEGINS[3] else 2 if level >= _BEGINS[2] else 1


def needs_level(form: int) -> str:
    """Only the replay of an old log, and a snapshot at one of its markers, can lack a format."""
    return f"needs level {_BEGINS[form]}, which the cluster had not reached at that entry"


def _describe(path: list[tuple[Any, Any]], name: str, names: tuple[str, ...]) -> str:
    """`path` leads from the culprit up to the whole value. An object's step has the key None."""
    name = names[path.pop()[1]] if names and path else name
    steps, is_content = [], False
    for container, key in reversed(path):
        if hasattr(type(container), "get_secret_value"):  # Its keys are secret too.
            break
        is_object = type(container) not in (list, tuple, dict, set, frozenset)
        if key is ...:
            steps.append(" (a key)")
        elif is_content and type(key) is str:
            steps.append("." + key.lstrip("."))
        elif not is_object and not is_content:
            steps.append(f"[{key!r:.40}]")
        is_content = is_object
    return name + "".join(steps[:8])


def encode_with_checksum(value: object, name: str, classes: Classes = BUILT_IN, form: int = NEWEST, *,
                         names: tuple[str, ...] = (), is_state: bool = False, is_ordered: bool = True,
                         refuses_splits: bool = False) -> Encoded:
    """Raises TypeError for a part that would not survive. The message calls the value `name`, or its items `names`.

    A value that needs no feature of format 2 gets format 1. Without `is_ordered`, the checksum ignores the order
    within lists and tuples. With `is_state`, the value is a snapshot, and the checksum is that of its last item.
    """
    path: list[tuple[Any, Any]] = []
    depth_max, options = DEPTH_MAX[form] << is_state, _native.SNAPSHOT * is_state | _native.UNORDERED * (not is_ordered)
    options |= _native.REFUSES_SPLITS * refuses_splits
    try:
        encoded = summed = _native.encode(value, classes, form, depth_max, options, path)
        if encoded and encoded[2] & _native.NEEDS_ONLY_CHECKSUM:
            summed = _native.encode(value, classes, form, depth_max, options | _native.ONLY_CHECKSUM, path)
    except TypeError as error:
        raise TypeError(f"{_describe(path, name, names)} {error}") from None
    if encoded is None or summed is None:
        raise LevelError(f"{_describe(path, name, names)} has a type that {needs_level(form + 1)}")
    return Encoded(encoded[0], summed[1], bool(encoded[2] & _native.HAS_CYCLES), bool(encoded[2] & _native.HAS_COPIES))


def has_bytes(value: object, data: bytes, classes: Classes) -> bool:
    """Whether the value is encoded as `data`. The cost depends on `data`, even if the value is much larger."""
    size_max = 2 * len(data) + 6 * _native.DEPTH_MAX  # Each open object or tuple has reserved six bytes.
    try:
        encoded = _native.encode(value, classes, NEWEST, _native.DEPTH_MAX, 0, [], size_max)
    except Exception:
        return False
    return encoded is not None and encoded[0] == data


def encode(value: object, name: str, classes: Classes = BUILT_IN, form: int = NEWEST) -> bytes:
    """The quick way for small values."""
    try:
        if encoded := _native.encode(value, classes, form, DEPTH_MAX[form], 0, []):
            return encoded[0]
    except TypeError:
        pass
    return encode_with_checksum(value, name, classes, form).data


def decode(data: bytes, classes: Classes = BUILT_IN) -> Any:
    return _native.decode(data, classes)


def encode_call(name: str, since: int, args: tuple[object, ...], kwargs: dict[str, object],
                classes: Classes = BUILT_IN) -> bytes:
    """A command has format 1, and is [the method's name, its `since`, [arguments], {keyword arguments}].

    If it needs format 2, it is wrapped as [name, 2**32 + since, [its bytes], {}]. With format 3, the number is
    2**32 * (since + 2) - 1. The notes of _field_notes.py may follow the bytes in their list.
    """
    call, form = [name, since, list(args), kwargs], 1
    try:
        while not (encoded := _native.encode(call, classes, form, DEPTH_MAX[form], 0, [])):
            form += 1
    except TypeError:  # The slow way names the culprit.
        encode_with_checksum(call, "", classes, form, names=("", "", f"{name}(): args", f"{name}(): kwargs"))
        raise
    data = encoded[0]
    if form == 1:
        return data
    number = _WRAPPED + since if form == 2 else _WRAPPED * (since + 2) - 1
    return encode([name, number, [data, bytes(classes.notes)] if classes.notes else [data], {}], "", form=1)


def open_call(data: bytes, classes: Classes) -> tuple[str, int, int, Any, Any]:
    """The name, the `since` and the format of a command. Then its arguments: pass them to arguments_of()."""
    name, number, args, kwargs = _native.decode(data, classes)
    if number >= 2 * _WRAPPED:
        return name, number // _WRAPPED - 1, 3, args, kwargs
    return name, number % _WRAPPED, 1 + (number >= _WRAPPED), args, kwargs


def arguments_of(form: int, args: Any, kwargs: Any, classes: Classes) -> tuple[list[Any], dict[str, Any]]:
    if form > 1:
        _, _, args, kwargs = _native.decode(args[0], classes)
    return args, kwargs
