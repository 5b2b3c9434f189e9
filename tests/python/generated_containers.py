"""The kinds of containers in which a generated program keeps its items. See test_generated.py.

A kind is no part of the state. It only knows how to make and use a container, which its methods get as `items`.
"""
import collections
import dataclasses
import functools
import heapq
import pickle
from typing import Any

import cachetools
import sortedcontainers

from fairlead import Stored
from generated_logic import running

CACHE_SIZE = 4


def by_name(items):
    return sorted(items, key=lambda item: item.name)


def rank_of(item):
    return item.rank


class Sequence:
    """The container behaves as a list. Each other kind overrides what differs."""
    hashes_items = False

    def __init__(self, make, *types, is_lossy=False):
        self.make = make
        self.types = types  # For `__fairlead_types__`.
        self.is_lossy = is_lossy  # The program's own save or load function loses something.

    def add(self, items, item):
        items.insert(0 if running.adds_in_front else len(items), item)

    def remove(self, items, item):
        items.remove(item)

    def touch(self, items, item):
        """Counts as a use of the item, if the container keeps track of uses."""

    def contains(self, items, item):
        return item in items

    def listed(self, items):
        """The items, in the order on which the program depends."""
        return list(items)


class Ring(Sequence):
    """A deque with a maximum length."""

    def add(self, items, item):
        if running.adds_in_front:
            items.appendleft(item)
        else:
            items.append(item)

    def touch(self, items, item):
        items.rotate()


class SortedSequence(Sequence):
    def add(self, items, item):
        items.add(item)


class Heap(Sequence):
    def add(self, items, item):
        heapq.heappush(items, (item.rank, item.name, item))

    def remove(self, items, item):
        heapq.heappop(items)

    def contains(self, items, item):
        return item in self.listed(items)

    def listed(self, items):
        return [item for _, _, item in sorted(items)]


class Tuple(Sequence):
    """The container is a list with one tuple, which each change replaces."""

    def add(self, items, item):
        items[0] = (item, *items[0]) if running.adds_in_front else (*items[0], item)

    def remove(self, items, item):
        items[0] = tuple(other for other in items[0] if other is not item)

    def contains(self, items, item):
        return item in items[0]

    def listed(self, items):
        return list(items[0])


@dataclasses.dataclass(eq=False)
class Link:
    item: Any = None
    previous: Any = None
    next: Any = None


def empty_chain():
    head = Link()
    head.previous = head.next = head
    return head


class Chain(Sequence):
    """A circular list with links in both directions. The container is the link without an item."""

    def add(self, items, item):
        previous = items if running.adds_in_front else items.previous
        link = Link(item, previous, previous.next)
        link.previous.next = link.next.previous = link

    def remove(self, items, item):
        link = next(link for link in self._links(items) if link.item is item)
        link.previous.next, link.next.previous = link.next, link.previous

    def contains(self, items, item):
        return item in self.listed(items)

    def listed(self, items):
        return [link.item for link in self._links(items)]

    def _links(self, head):
        link = head.next
        while link.item is not None:
            yield link
            link = link.next


class Mapping(Sequence):
    """The container maps names to items."""

    def add(self, items, item):
        later = {name: items.pop(name) for name in list(items)} if running.adds_in_front else {}
        items[item.name] = item
        items.update(later)

    def remove(self, items, item):
        del items[item.name]

    def contains(self, items, item):
        return item.name in items

    def listed(self, items):
        return list(items.values())


class MappingByUse(Mapping):
    def touch(self, items, item):
        items.move_to_end(item.name)


class MappingFromSet(Mapping):
    """The order of the dict depends on addresses or hashes, and the program never looks at that order."""

    def add(self, items, item):
        members = {*items.values(), item}
        items.clear()
        items.update({member.name: member for member in members})

    def listed(self, items):
        return by_name(items.values())


class Cache(Mapping):
    """A cache of cachetools. Its order shows only in the item that it evicts."""

    def add(self, items, item):
        items[item.name] = item

    def touch(self, items, item):
        items.get(item.name)

    def listed(self, items):
        # The base class's method does not count as a use, so a read leaves the cache unchanged.
        return [cachetools.Cache.__getitem__(items, name) for name in sorted(items)]


class Buckets(Sequence):
    """A defaultdict of lists, in the order in which the lists were made."""

    def add(self, items, item):
        super().add(items[item.rank % 3], item)

    def remove(self, items, item):
        items[item.rank % 3].remove(item)

    def contains(self, items, item):
        return item in items.get(item.rank % 3, ())

    def listed(self, items):
        return [item for bucket in items.values() for item in bucket]


class Keys(Sequence):
    """The items are the keys of a mapping."""
    hashes_items = True

    def add(self, items, item):
        items[item] = 1

    def remove(self, items, item):
        del items[item]


class KeysInTuples(Sequence):
    hashes_items = True

    def add(self, items, item):
        items[item.rank, item] = 1

    def remove(self, items, item):
        del items[item.rank, item]

    def contains(self, items, item):
        return (item.rank, item) in items

    def listed(self, items):
        return [item for _, item in items]


class Set(Sequence):
    hashes_items = True

    def add(self, items, item):
        items.add(item)

    def listed(self, items):
        return by_name(items)


class FrozenSet(Tuple):
    """The container is a list with one frozenset, which each change replaces."""
    hashes_items = True

    def add(self, items, item):
        items[0] |= {item}

    def remove(self, items, item):
        items[0] -= {item}

    def listed(self, items):
        return by_name(items[0])


class Bag(set):
    """It is stored as a list, whose order differs between members."""


class Box(list):
    """It is stored with pickle."""


class Stack(list):
    """Its load function reverses it."""


def new_lru_cache(items=()):
    cache = cachetools.LRUCache(CACHE_SIZE)
    cache.update(items)
    return cache


new_sorted_list = functools.partial(sortedcontainers.SortedKeyList, key=rank_of)
SortedDict = sortedcontainers.SortedDict
DefaultSize = cachetools._DefaultSize  # Each cache has such an object.

CONTAINERS = {
    "list": Sequence(list),
    "deque": Sequence(collections.deque),
    "bounded deque": Ring(functools.partial(collections.deque, maxlen=CACHE_SIZE)),
    "UserList": Sequence(collections.UserList, collections.UserList),
    "heap": Heap(list),
    "tuple": Tuple(lambda: [()]),
    "linked list": Chain(empty_chain, Link),
    "dict": Mapping(dict),
    "OrderedDict": MappingByUse(collections.OrderedDict),
    "defaultdict": Mapping(functools.partial(collections.defaultdict, list)),
    "defaultdict of lists": Buckets(functools.partial(collections.defaultdict, list)),
    "ChainMap": Mapping(collections.ChainMap, collections.ChainMap),
    "dict from a set": MappingFromSet(dict),
    "keys of a dict": Keys(dict),
    "keys of an OrderedDict": Keys(collections.OrderedDict),
    "keys of a Counter": Keys(collections.Counter),
    "tuples as keys": KeysInTuples(dict),
    "set": Set(set),
    "frozenset": FrozenSet(lambda: [frozenset()]),
    "SortedKeyList": SortedSequence(new_sorted_list, Stored(sortedcontainers.SortedKeyList, list, new_sorted_list)),
    "SortedDict": Mapping(SortedDict, Stored(SortedDict, dict, SortedDict)),
    "LRUCache": Cache(new_lru_cache, cachetools.LRUCache, DefaultSize),
    "FIFOCache": Cache(functools.partial(cachetools.FIFOCache, CACHE_SIZE), cachetools.FIFOCache, DefaultSize),
    "set stored as a list": Set(Bag, Stored(Bag, list, Bag)),
    # Pickle copies the objects that the list shares with the rest of the state.
    "list stored with pickle": Sequence(Box, Stored(Box, pickle.dumps, pickle.loads), is_lossy=True),
    "LRUCache stored as a dict": Cache(new_lru_cache, Stored(cachetools.LRUCache, dict, new_lru_cache), is_lossy=True),
    "list loaded in reverse": Sequence(Stack, Stored(Stack, list, lambda items: Stack(reversed(items))), is_lossy=True),
}
