"""Reads a state's objects themselves, for a fingerprint. It calls no save function of the program.

A save function may give different results for equal objects, as pickle.dumps() and list(a_set) do, or equal results
for different objects, if it loses data. This view has neither fault. It also does not depend on which classes the
program has listed, so it works for a state that cannot be saved, and gives the same bytes in the build that can.

The bytes are only hashed, and never loaded. An object that cannot be read completely raises an exception.
"""
import collections
import enum
import functools
import inspect
import logging
import types
from collections.abc import Callable, Collection, Mapping
from typing import Any

from . import _native
from ._fingerprint import View, try_sample
from ._library_types import STORED, StateDefaultDict, StoredClass, is_constant, library_class
from ._records import cached_properties, has_base_in_c, is_immutable

IMMUTABLE_TYPE_FLAG = 1 << 8  # In `__flags__`. Only classes that are written in C have it.
# A class that derives from one of these has items. OrderedDict comes before dict, because it has its own order.
CONTAINERS = (collections.OrderedDict, dict, list, tuple, set, frozenset, collections.deque)
# Python and attrs set these attributes on their own, on some objects only.
INCIDENTAL = ("__orig_class__", "_attrs_cached_hash")
LIBRARY = {stored.cls: stored for stored in STORED}


def _items_of(base: Any, container: Any) -> Any:
    """Uses the methods of the base, because those of the container's class may have side effects."""
    if base in (set, frozenset):
        return set(container)  # The copy keeps the stored hashes, so the encoder can notice a lost member.
    if not issubclass(base, dict):
        return [list(base.__iter__(container)), container.maxlen if base is collections.deque else None]
    keys = list(base.__iter__(container))
    factory = _factory_of(container) if isinstance(container, collections.defaultdict) else None
    if not all(dict.__contains__(container, key) for key in keys):
        raise KeyError("a dict does not find one of its keys")
    return [keys, [dict.__getitem__(container, key) for key in keys], factory]


def _factory_of(table: collections.defaultdict[Any, Any]) -> Any:
    """A load replaces a constant factory by another one with the same result."""
    factory: Any = table.default_factory
    return [factory()] if is_constant(factory) else factory


def _reduce(value: object) -> Any:
    """Only a class that is written in C knows what its objects hold. It raises TypeError if it cannot tell."""
    parts = value.__reduce_ex__(2)
    if isinstance(parts, str):
        return parts
    return [*parts[:3], *(None if items is None else list(items) for items in parts[3:5])]


def content_reader(cls: type) -> Callable[[Any], dict[str, Any]]:
    """Returns a function that gives all that an object of this class holds, as a new dict of attributes."""
    slots = [(name, member) for base in reversed(cls.__mro__) for name, member in vars(base).items()
             if inspect.ismemberdescriptor(member) and "__slots__" in vars(base)]
    cached = cached_properties(cls)
    container = next((base for base in CONTAINERS if issubclass(cls, base)), None)
    is_written_in_c = has_base_in_c(cls) or any(base.__flags__ & IMMUTABLE_TYPE_FLAG for base in cls.__mro__[:-1])

    def read(value: Any) -> dict[str, Any]:
        content = dict(object.__getattribute__(value, "__dict__")) if cls.__dictoffset__ else {}
        for name, member in slots:
            try:
                content[name] = member.__get__(value)
            except AttributeError:
                pass  # The slot is empty.
        for name in INCIDENTAL:
            content.pop(name, None)
        for name in cached.intersection(content):
            content["." + name] = content.pop(name)
        if container:
            content["(items)"] = _items_of(container, value)
        elif is_written_in_c and cls is not types.SimpleNamespace:
            content["(items)"] = _reduce(value)
        return content

    return read


def _read_function(function: types.FunctionType) -> list[Any]:
    """A lambda or an inner function shares its name with others, so its code and its variables count too."""
    name = [function.__module__, function.__qualname__]
    if "<" not in function.__qualname__:
        return name
    code = function.__code__
    variables = [cell.cell_contents for cell in function.__closure__ or ()]
    defaults = [function.__defaults__, function.__kwdefaults__]
    return [name, code.co_code, code.co_names, code.co_consts, defaults, variables]


def _read_method(method: Any) -> list[Any]:
    return [getattr(method, "__func__", method.__qualname__), method.__self__]


def _read_enum(member: enum.Enum) -> list[Any]:
    return [member._name_, member._value_ if isinstance(member, enum.Flag) else None]


def _refuse_marker(marker: object) -> None:
    raise TypeError("a plain object() has no content, so nothing tells one from another")


# Objects that belong to the program or to its process, and not to the state. The state only refers to them.
REFERRED: dict[type, Callable[[Any], Any]] = {
    type: lambda cls: [cls.__module__, cls.__qualname__],
    enum.Enum: _read_enum,
    types.FunctionType: _read_function,
    types.MethodType: _read_method,
    types.BuiltinMethodType: _read_method,
    types.MethodWrapperType: _read_method,
    types.ModuleType: lambda module: module.__name__,
    logging.Logger: lambda logger: logger.name,
}


def _inspected_class(cls: type) -> StoredClass:
    if cls is StateDefaultDict:
        cls = collections.defaultdict
    if stored := LIBRARY.get(cls) or library_class(cls):
        return stored
    # `new` only tells the encoder that an object may be part of a cycle. Nothing calls it, or `load`.
    stored = StoredClass(f"{cls.__module__}.{cls.__qualname__}", _refuse_marker, object, object, cls)
    for base, read in REFERRED.items():
        if issubclass(cls, base):
            return stored._replace(save=read, is_immutable=True)
    if cls.__module__ == "_thread":  # A lock holds no data.
        return stored._replace(save=lambda lock: None)
    return stored if cls is object else stored._replace(save=content_reader(cls), is_immutable=is_immutable(cls))


class ObjectViews:
    """Makes the views for the instances of one replicated class."""

    def __init__(self, cls: type, local: Collection[str]) -> None:
        self.local = local
        self.class_of = functools.cache(_inspected_class)
        self._cached_keys = {"." + name for name in cached_properties(cls)}
        self._read = content_reader(cls)
        self.resources: list[str] = []  # See note_resources().

    def note_resources(self, new_instance: object) -> None:
        """Notes the attributes in which the constructor has put something that is no data, such as a connection."""
        try:
            attributes = self._read(new_instance)
        except TypeError:
            return  # The class has a base in C that cannot be read, so its attributes are unknown.
        whole = self.view_of(new_instance, attributes)
        self.resources = [name for name in whole.root if not try_sample(functools.partial(whole.part, name))]

    def attributes_of(self, instance: object) -> dict[str, Any]:
        return {name: value for name, value in self._read(instance).items() if name.lstrip(".") not in self.local}

    def view_of(self, instance: object, more: Mapping[str, object] = {},
                lossless: Mapping[type, StoredClass] = {}) -> View:
        """`more` has further attributes. Objects of the classes in `lossless` are read by their save functions."""
        def class_of(cls: type) -> StoredClass:
            stored = lossless.get(cls) or self.class_of(cls)
            if cls is not type(instance):
                return stored
            # A part of the state may refer to the instance, whose attributes are the root already.
            return stored._replace(save=lambda value: None if value is instance else stored.save(value))

        attributes = self.attributes_of(instance) | dict(more)
        return View(dict(sorted(attributes.items())), class_of, _native.NEVER_LOADED, self._cached_keys)
