"""Makes a replicated class from a random choice of items, containers and references. See test_generated.py."""
import dataclasses
import pickle
from collections.abc import Callable
from typing import Any, NamedTuple

import fairlead
from generated_containers import CONTAINERS, by_name
from generated_items import ITEMS
from generated_logic import CHANGES, running

GROUP_NAMES = "abc"


@dataclasses.dataclass(eq=False)
class Group:
    name: str
    items: Any


class Saving(NamedTuple):
    """A way to save the whole state with __getstate__() and __setstate__()."""
    save: Callable  # Gets the dict of attributes.
    load: Callable  # Returns the dict of attributes.
    is_lossy: bool = False


def without(attributes, dropped):
    return {name: value for name, value in attributes.items() if name != dropped}


def with_tags_as(kind, attributes):
    return attributes | {"tags": kind(attributes["tags"])}


SAVINGS = {
    "getstate": Saving(dict, dict),
    "a set as a list": Saving(lambda state: with_tags_as(list, state), lambda state: with_tags_as(set, state)),
    "drops a cache": Saving(lambda state: without(state, "last_name"), dict),
    "a set as a list, and drops a cache": Saving(lambda state: with_tags_as(list, without(state, "last_name")),
                                                 lambda state: with_tags_as(set, state)),
    "resets a cache": Saving(dict, lambda state: state | {"last_name": None}),
    "pickle": Saving(pickle.dumps, pickle.loads),
    "forgets to save": Saving(lambda state: without(state, "count"), dict, is_lossy=True),
    "forgets to load": Saving(dict, lambda state: without(state, "count"), is_lossy=True),
}


class Shape(NamedTuple):
    """All that distinguishes one generated class from another."""
    item: str  # A key of ITEMS.
    container: str  # A key of CONTAINERS.
    saving: str | None  # A key of SAVINGS. None: Fairlead saves the attributes.
    refers_back: bool  # An item refers to its group, which makes a cycle.
    has_peers: bool  # Items refer to each other, in sets.
    has_timer: bool
    # Fairlead saves attributes in the order of their names, so these names decide where a save enters a cycle.
    table: str | None  # The name of an attribute that also has all items.
    alias: str | None  # The name of an attribute that also refers to the first group's container.

    @property
    def is_lossy(self):
        """Whether the program's own functions may lose data. Fairlead can only report such a loss."""
        if self.saving == "pickle":
            # The container's functions are never called. But within a cycle, pickle hashes an item without its name.
            return self.item == "HashedByName" and self.may_hash_within_cycle
        if self.saving and SAVINGS[self.saving].is_lossy:
            return True
        return CONTAINERS[self.container].is_lossy

    @property
    def may_hash_within_cycle(self):
        """Whether a key, whose hash does not come from its address, can be part of a cycle or contain one."""
        has_hashed_key = self.item == "HashedByName" or self.container == "tuples as keys"
        is_key_in_own_group = self.refers_back and CONTAINERS[self.container].hashes_items
        return has_hashed_key and (is_key_in_own_group or self.has_peers)

    @property
    def possible_changes(self):
        """The keys of CHANGES, except for those that change code which this class never runs."""
        is_run = {"tax": self.item == "WithPostInit", "links": self.has_peers, "timer": self.has_timer,
                  "earlier deadline": self.has_timer, "later deadline": self.has_timer}
        return [name for name in CHANGES if is_run.get(name, True)]


def random_shape(rng):
    return Shape(item=rng.choice(list(ITEMS)),
                 container=rng.choice(list(CONTAINERS)),
                 saving=rng.choice(list(SAVINGS)) if rng.random() < 0.35 else None,
                 refers_back=rng.random() < 0.5,
                 has_peers=rng.random() < 0.3,
                 has_timer=rng.random() < 0.5,
                 table=rng.choice([None, "all", "known"]),
                 alias=rng.choice([None, None, "first", "urgent"]))


def class_of(shape):
    kind, item_class = CONTAINERS[shape.container], ITEMS[shape.item]

    def pick(group, number):
        items = kind.listed(group.items)
        return items[number % len(items)] if items else None

    def describe_item(item):
        peers = [(peer.name, peer in item.peers) for peer in by_name(item.peers)]
        is_in_its_group = item.group is not None and kind.contains(item.group.items, item)
        return [item.name, item.rank, item.price, getattr(item, "total", 0), getattr(item, "label", ""),
                list(item.notes), peers, is_in_its_group]

    def describe_container(items):
        return [(describe_item(item), kind.contains(items, item)) for item in kind.listed(items)]

    class World:
        __fairlead_types__ = [Group, item_class, *kind.types]

        def __init__(self):
            self.groups = {name: Group(name, kind.make()) for name in GROUP_NAMES}
            self.notes = {name: list(running.initial_notes) for name in GROUP_NAMES}
            self.fee = running.initial_fee
            self.lease_ends = []
            self.fines = 0
            self.tags = set()
            self.count = 0
            self.last_name = None  # A cache: no answer depends on it.
            if shape.table:
                setattr(self, shape.table, {})
            if shape.alias:
                setattr(self, shape.alias, self.groups["a"].items)

        @fairlead.write
        def add(self, group, number):
            name, rank = f"item {fairlead.command().monotonic:.0f}", number // 2
            item = item_class(name=name, group=self.groups[group] if shape.refers_back else None, rank=rank,
                              price=running.price + self.fee, peers=set(),
                              notes=list(self.notes[group]) if running.copies_notes else self.notes[group])
            kind.add(self.groups[group].items, item)
            if shape.table:
                getattr(self, shape.table)[name] = item
            self.tags ^= {rank % 13 * 8}  # These numbers collide, so the order of the set depends on its history.
            self.count += 1
            self.last_name = name

        @fairlead.write
        def remove(self, group, number):
            if item := pick(self.groups[group], number):
                kind.remove(self.groups[group].items, item)
                if shape.table:
                    getattr(self, shape.table).pop(item.name, None)

        @fairlead.write
        def touch(self, group, number):
            if item := pick(self.groups[group], number):
                kind.touch(self.groups[group].items, item)
                item.price += 1

        @fairlead.write
        def note(self, group, number):
            self.notes[group].append(number)

        @fairlead.write
        def link(self, group, number):
            one, other = pick(self.groups[group], number), pick(self.groups[group], number // 7)
            if shape.has_peers and one:
                one.peers.add(other)
                if running.links_back:
                    other.peers.add(one)

        @fairlead.write
        def lease(self, group, number):
            self.lease_ends.append(fairlead.command().monotonic + 1 + number % 8)

        @fairlead.read
        def describe(self):
            """All that the state means to the program, as plain values."""
            containers = [group.items for group in self.groups.values()]
            if shape.alias:
                containers.append(getattr(self, shape.alias))
            table = getattr(self, shape.table) if shape.table else {}
            return [[describe_container(items) for items in containers], [describe_item(one) for one in table.values()],
                    list(self.lease_ends), self.fines, sorted(self.tags), self.count]

        if shape.has_timer:
            @fairlead.deadline
            def deadline(self):
                if not self.lease_ends:
                    return None
                choose = max if running.waits_for_last_lease else min
                return choose(self.lease_ends) + running.grace_seconds

            @fairlead.timer
            def end_leases(self):
                remaining = [end for end in self.lease_ends if end > fairlead.command().monotonic]
                self.fines += running.fine * (len(self.lease_ends) - len(remaining))
                self.lease_ends = remaining

        if shape.saving:
            def __getstate__(self):
                return SAVINGS[shape.saving].save(vars(self))

            def __setstate__(self, state):
                vars(self).update(SAVINGS[shape.saving].load(state))

    return World
