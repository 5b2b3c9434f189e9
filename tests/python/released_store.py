#!/usr/bin/python3
"""The class whose replicas are python-* in tests/states/examples-*.tar.xz, for tests/tools/released_data.mjs.

It takes the arguments and the commands of examples/replica_kv.c, but stores value(K) under the key keyK."""
import functools
import operator
import os
import sys
from typing import Any

import fairlead


def value(k: int) -> list[Any]:
    return [None, True, -k, 1 << 70, k / 7, f"é{k}", bytes([k % 256]), (k, [k]), {k: {1, 2}, (1, 2): frozenset("ab")}]


class Store:
    def __init__(self) -> None:
        self.data: dict[str, Any] = {}
        self.same = self.data  # A snapshot must keep both references to one object.
        # A replay must draw the same numbers.
        self.draws: list[float] = [1.0] if "OTHER_INITIAL_VALUES" in os.environ else []

    @fairlead.write
    def set(self, key: str, item: Any = None) -> None:
        self.data[key] = item
        self.draws.append(fairlead.command().random.random())

    @fairlead.read
    def get(self, key: str) -> tuple[Any, int, float]:
        total = functools.reduce(operator.add, self.draws)  # sum() rounds differently from Python 3.12 on.
        return self.same.get(key), len(self.draws), total


with fairlead.Replica(Store, *sys.argv[1:]) as store:
    for verb, key, *_ in map(str.split, sys.stdin):
        k = int(key.removeprefix("key"))
        if verb == "set":
            store.set(key, item=value(k))
            print("ok", flush=True)
            continue
        item, count, total = store.get(key)
        # repr() also compares the types, but the order of a set follows the hash seed.
        is_right = item == value(k) and repr(item[:-1]) == repr(value(k)[:-1])
        print("missing" if item is None else f"value v{k} {count} {total}" if is_right else repr(item), flush=True)
