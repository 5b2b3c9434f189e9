"""Turns values into bytes and back, with MessagePack. A value keeps its types, its order and its shared parts.

The bytes are an array: the value, and then the contents of each list, dict or set that occurs more than once in it.
These extension types add what MessagePack lacks. The format is stored, so it never changes.

    1 tuple, 2 set, 3 frozenset   an array of the items; a set's are sorted by their bytes
    4 int beyond 64 bits          two's complement, big-endian
    5 shared container            an array: its place in the outer array, and 0 (list), 1 (dict) or 2 (set)
"""
from typing import Any

import msgpack

# Both are within the limits of MessagePack and of the stack, so whatever is encoded can be decoded.
DEPTH_MAX = 64
STATE_DEPTH_MAX = 2 * DEPTH_MAX  # A state may hold the deepest argument.
SCALARS = frozenset({type(None), bool, int, float, str, bytes})
MUTABLE = (list, dict, set)
CONTAINERS = frozenset({*MUTABLE, tuple, frozenset})
TUPLE, SET, FROZENSET, BIG_INT, SHARED = range(1, 6)
ERRORS = "surrogatepass"  # A str may hold half of a surrogate pair.
_idle_packers: list[Any] = []


class _Unsupported(Exception):
    """Its arguments are the problem, and the steps from the culprit up to the whole value."""


def _inspect(value: Any, levels_left: int, seen: set[int], shared: dict[int, Any]) -> None:
    """Checks the types within a value that is no scalar, and collects the containers that occur twice."""
    kind = type(value)
    if kind not in CONTAINERS:
        raise _Unsupported(f"has the type {kind.__qualname__}. Fairlead stores None, bool, int, float, str, bytes, "
                           "list, tuple, dict, set and frozenset, and no subclass of them")
    if levels_left == 0:
        raise _Unsupported("is nested too deeply")
    if kind in MUTABLE:
        if id(value) in seen:
            shared[id(value)] = value
            return
        seen.add(id(value))
    for items in (value, value.values()) if kind is dict else (value,):
        if SCALARS.issuperset(map(type, items)):
            continue
        for place, item in enumerate(value) if items is value else value.items():
            try:
                if type(item) not in SCALARS:
                    _inspect(item, levels_left - 1, seen, shared)
            except _Unsupported as error:
                is_indexed = kind in (list, tuple) or items is not value
                raise _Unsupported(*error.args, f"[{place!r:.40}]" if is_indexed else " (a key)") from None


def _pack_extension(value: Any) -> Any:
    kind = type(value)
    if kind is int:
        return msgpack.ExtType(BIG_INT, value.to_bytes(value.bit_length() // 8 + 1, "big", signed=True))
    if kind is tuple:
        return msgpack.ExtType(TUPLE, _pack(list(value)))
    items = sorted(map(_pack, value))
    return msgpack.ExtType(SET if kind is set else FROZENSET,
                           msgpack.Packer().pack_array_header(len(items)) + b"".join(items))


def _pack(value: Any) -> bytes:
    """A new packer costs more than a small value, so packers are kept. Each has one user at a time."""
    try:
        packer = _idle_packers.pop()
    except IndexError:
        packer = msgpack.Packer(default=_pack_extension, strict_types=True, unicode_errors=ERRORS)
    data: bytes = packer.pack(value)
    if len(data) < 65536 and len(_idle_packers) < 8:  # A packer never shrinks its buffer.
        _idle_packers.append(packer)
    return data


def _with_references(value: Any, references: dict[int, Any], is_definition: bool = False) -> Any:
    if id(value) in references and not is_definition:
        return references[id(value)]
    if type(value) is dict:
        return {key: _with_references(item, references) for key, item in value.items()}
    if type(value) in (list, tuple):
        return type(value)([_with_references(item, references) for item in value])
    return value


def encode(value: Any, name: str, names: tuple[str, ...] = (), depth_max: int = DEPTH_MAX) -> bytes:
    """Raises TypeError for a part that would not survive. The message calls the value `name`, or its items `names`."""
    if type(value) in SCALARS:
        return _pack([value])
    shared: dict[int, Any] = {}
    try:
        _inspect(value, depth_max, set(), shared)
    except _Unsupported as error:
        problem, *steps = error.args
        name = names[int(steps.pop()[1:-1])] if names else name
        raise TypeError(f"{name}{''.join(steps[:-9:-1])} {problem}") from None
    if not shared:
        return _pack([value])
    references = {key: msgpack.ExtType(SHARED, _pack([place, MUTABLE.index(type(container))]))
                  for place, (key, container) in enumerate(shared.items(), 1)}
    return _pack([_with_references(value, references),
                  *(_with_references(container, references, True) for container in shared.values())])


def encode_call(name: str, since: int, args: tuple[object, ...], kwargs: dict[str, object]) -> bytes:
    call = [name, since, list(args), kwargs]
    if not kwargs and SCALARS.issuperset(map(type, args)):
        return _pack([call])
    return encode(call, "", ("", "", f"{name}(): args", f"{name}(): kwargs"))


class _Shared(dict[int, Any]):
    """The shared containers of one value, by their places."""

    def unpack_extension(self, code: int, data: bytes) -> Any:
        if code == BIG_INT:
            return int.from_bytes(data, "big", signed=True)
        items = msgpack.unpackb(data, ext_hook=self.unpack_extension, strict_map_key=False, unicode_errors=ERRORS)
        if code == SHARED:
            return self.setdefault(items[0], MUTABLE[items[1]]())
        return {TUPLE: tuple, SET: set, FROZENSET: frozenset}[code](items)


def decode(data: bytes) -> Any:
    shared = _Shared()
    parts = msgpack.unpackb(data, ext_hook=shared.unpack_extension, strict_map_key=False, unicode_errors=ERRORS)
    for place, container in shared.items():
        (container.extend if type(container) is list else container.update)(parts[place])
    return parts[0]
