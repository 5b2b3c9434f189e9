"""The kinds of objects that a generated program stores. All take the same arguments. See test_generated.py."""
import dataclasses
import functools
from typing import Any

import attr

from generated_logic import running


@dataclasses.dataclass(eq=False)
class Data:
    name: str = ""
    group: Any = None
    rank: int = 0
    price: int = 0
    notes: Any = None
    peers: Any = None


@dataclasses.dataclass(eq=False)
class HashedByName(Data):
    """A set or a dict can find it only after its name has been loaded."""

    def __hash__(self):
        return hash(self.name)

    def __eq__(self, other):
        return isinstance(other, HashedByName) and self.name == other.name


@dataclasses.dataclass(eq=False)
class WithPostInit(Data):
    """Its total is state, but no field."""

    def __post_init__(self):
        self.total = self.price * (100 + running.tax_percent)


@dataclasses.dataclass(eq=False)
class WithCachedProperty(Data):
    """A read fills its label, on one member only."""

    @functools.cached_property
    def label(self):
        return self.name.upper()


@dataclasses.dataclass(eq=False, slots=True)
class WithSlots:
    name: str
    group: Any
    rank: int
    price: int
    notes: Any
    peers: Any


@attr.define(eq=False)
class WithAttrs:
    name: str
    group: Any
    rank: int
    price: int
    notes: Any
    peers: Any


class Plain:
    def __init__(self, **fields):
        vars(self).update(fields)


class WithGetstate(Plain):
    def __getstate__(self):
        return dict(vars(self))

    def __setstate__(self, state):
        vars(self).update(state)


ITEMS = {cls.__name__: cls for cls in (Data, HashedByName, WithPostInit, WithCachedProperty, WithSlots, WithAttrs,
                                       Plain, WithGetstate)}
