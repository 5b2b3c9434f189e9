"""Finds the records and enums that a replicated class may store, each with its distance from that class.

The nearest class of a name gets the stored objects of that name, so the order of the distances never changes.
"""
import contextlib
import dis
import enum
import functools
import inspect
import re
import sys
import types
import typing
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from ._determinism import LIBRARY
from ._methods import find_methods
from ._records import fields_of

ANNOTATED = 0  # In the replicated class, or in a field.
BESIDE = 1  # Defined in the module of the replicated class.
USED = 2  # By a method.
NEIGHBOR = 3  # Defined in the module of another class that was found.
IMPORTED = 4  # This and the next two count as equally near, so that no new import or alias takes a name.
FAR = 5  # Two of the last two steps away, or guessed from the words of a class.
ALIASED = 6  # Only behind a `type` alias or the like, where version 0.9.0 did not look.
Links = Iterator[tuple[int, Iterable[Any]]]  # The length of a step, and the values to which it leads.


def is_of_library(cls: type, root: type) -> bool:
    package, path = cls.__module__.partition(".")[0], getattr(sys.modules.get(cls.__module__), "__file__", None)
    return package in ("builtins", "fairlead") or package != root.__module__.partition(".")[0] and (
        "-packages/" in str(path) or str(path).startswith(LIBRARY))


def _namespace_of(owner: Any) -> dict[str, Any]:
    return dict(getattr(sys.modules.get(owner.__module__), "__dict__", {}))


def _codes_in(code: types.CodeType) -> list[types.CodeType]:
    return [code, *(inner for value in code.co_consts if inspect.iscode(value) for inner in _codes_in(value))]


@functools.lru_cache(1024)  # dis is slow, and each open searches three times.
def _instructions_of(code: types.CodeType) -> list[tuple[str, Any]]:
    return [(one.opname, one.argval) for inner in _codes_in(code) for one in dis.get_instructions(inner)]


def _guess(namespace: Mapping[str, Any], words: set[str]) -> Iterator[Any]:
    """Tries the words in each order. Data of version 0.9.0 may have a class that only this finds."""
    for word in words & namespace.keys():
        value = namespace[word]
        yield from _guess(vars(value), words - {word}) if issubclass(type(value), types.ModuleType) else [value]


def _attribute(value: Any, name: str) -> Any:
    """Only of a module, and without its __getattr__(), which might import more."""
    return vars(value).get(name) if issubclass(type(value), types.ModuleType) else value


def _used_by(function: Any, namespace: Mapping[str, Any], owner: Any) -> Iterator[Any]:
    """The function's globals, such as `models.Job`, and the classes in its closure."""
    if not inspect.isfunction(function):
        return
    value = None
    for operation, name in _instructions_of(function.__code__):
        if operation in ("LOAD_ATTR", "LOAD_METHOD"):
            yield (value := _attribute(value, name))
        elif operation in ("LOAD_GLOBAL", "LOAD_FROM_DICT_OR_GLOBALS"):
            yield (value := namespace.get(name))
        elif operation != "EXTENDED_ARG":
            value = None
    for cell in function.__closure__ or ():
        with contextlib.suppress(ValueError):  # The variable is not set yet.
            value = cell.cell_contents  # slots=True leaves a twin of the class there.
            if issubclass(type(value), type) and value.__qualname__ != getattr(owner, "__qualname__", None):
                yield value


def _is_generic(value: Any) -> bool:
    return type(value).__module__ in ("typing", "types")


def _named_in(annotations: Iterable[Any], namespace: Mapping[str, Any]) -> Iterator[Any]:
    """The annotations, and what their quoted parts name."""
    for value in annotations:
        yield (value := value.__forward_arg__ if type(value) is typing.ForwardRef else value)
        if type(value) is str:
            for path in re.findall(r"[\w.]+", re.sub(r"\bLiteral\[.*?]|\w+\(.*?\)", " ", value)):
                first, *rest = path.split(".")
                yield functools.reduce(_attribute, rest, namespace.get(first))
        elif _is_generic(value) and (origin := typing.get_origin(value)) is not typing.Literal:
            yield from _named_in(typing.get_args(value)[:1 if origin is typing.Annotated else None], namespace)


def _links_of_class(cls: Any, root: type) -> Links:
    """Without its bases. A library's class leads only to the types of its fields."""
    namespace, is_own = _namespace_of(cls), not is_of_library(cls, root)
    for value in namespace.values() if is_own else ():
        if issubclass(type(value), type):
            yield IMPORTED if value.__module__ != cls.__module__ else BESIDE if cls is root else NEIGHBOR, [value]
    body = list(vars(cls).values()) if is_own else []
    yield USED, [value for value in body if issubclass(type(value), type)]
    body += [value.fget for value in body if type(value) is property]
    functions: list[Any] = list(filter(inspect.isfunction, map(inspect.unwrap, filter(callable, body))))
    words = {word for function in functions for code in _codes_in(function.__code__) for word in code.co_names}
    for owner in (cls, *functions):
        yield USED, _used_by(owner, namespace, cls)
        try:
            annotations = inspect.get_annotations(owner)
        except Exception:  # From Python 3.14 on, one name under TYPE_CHECKING would hide all others.
            is_near = owner is cls or owner in map(inspect.unwrap, find_methods(root).values())
            yield ANNOTATED if is_near else ALIASED, _used_by(getattr(owner, "__annotate__", None), namespace, cls)
            continue
        words.update(re.findall(r"\w+", repr(list(annotations.values()))))
        for name, annotation in annotations.items():
            step = FAR if name.endswith("__") else ANNOTATED if owner is cls or cls in root.__mro__ else USED
            yield step, _named_in([annotation], namespace)
    yield FAR, _guess(namespace, words)


def _is_storable(value: Any) -> bool:
    return issubclass(type(value), type) and (issubclass(value, enum.Enum) or fields_of(value) is not None)


def _links_of(value: Any, root: type, listed: list[type]) -> Links:
    if issubclass(type(value), type):
        if _is_storable(value) or value is root or value in listed or typing.is_typeddict(value):
            yield from (link for base in value.__mro__ for link in _links_of_class(base, root))
            if hasattr(value, "__pydantic_fields_set__"):  # pydantic has made the classes of "Page[Item]".
                yield ALIASED, [field.annotation for field in value.model_fields.values()]
    elif type(value).__name__ == "TypeAliasType":  # Of typing, or of typing_extensions.
        try:
            yield ALIASED, _named_in([value.__value__], _namespace_of(value))
        except Exception:
            yield ALIASED, _used_by(getattr(value, "evaluate_value", None), _namespace_of(value), value)
    elif _is_generic(value):
        yield ANNOTATED, [typing.get_origin(value), *typing.get_args(value)]


@functools.cache
def _extend(distance: int, step: int) -> int:
    """A path is at least as long as its longest step."""
    shorter, longer = sorted((NEIGHBOR if distance == BESIDE else distance, step))
    return max(longer, FAR) if shorter >= NEIGHBOR else longer


def find_classes(root: type, listed: list[type]) -> dict[type, int]:
    """Without the listed classes, and without the replicated class and its bases."""
    values: dict[int, Any] = {id(cls): cls for cls in (root, *listed)}  # An annotation may have no hash.
    links: dict[int, set[tuple[int, int]]] = {}
    reached = set(queue := [(ANNOTATED, key) for key in values])
    for distance, key in queue:
        if key not in links:
            links[key] = {(step, id(values.setdefault(id(value), value)))
                          for step, targets in _links_of(values[key], root, listed) for value in targets
                          if value is not root}
        # Behind an alias, no whole module is searched: its classes might tie with those that 0.9.0 has stored.
        queue += (new := {(_extend(distance, step), target) for step, target in links[key]
                          if distance < ALIASED or step in (ANNOTATED, USED, ALIASED)} - reached)
        reached |= new
    nearest = {key: distance for distance, key in sorted(reached, reverse=True)}
    return {cls: nearest[key] for key, cls in values.items()
            if key in nearest and _is_storable(cls) and cls not in root.__mro__ and cls not in listed}
