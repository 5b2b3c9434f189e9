#!/usr/bin/env python3
"""hit_rate.py NAME POLICY KEYS PORT...: the share of reads that a cache answers, under a Zipf load of exponent 1.

The cache gets room for a tenth of the keys: its maxmemory is what that many take. A client reads keys in batches, from
the ports in turn, and writes those that are missing. It asks for three times as many keys as there are; the first third
only warms the cache. Prints "name value unit" lines. With the policy "exact", no server is asked: the result is that of
a perfect LRU list.
"""
import collections
import itertools
import random
import socket
import sys
from typing import Iterator

BATCH = 200
VALUE = "x" * 100


class Connection:
    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=60)
        self.file = self.socket.makefile("rb")

    def ask(self, commands: list[str]) -> list[bytes]:
        """Sends a pipeline. Returns each reply's text; that of a null is empty."""
        self.socket.sendall("".join(f"{command}\r\n" for command in commands).encode())
        replies = []
        for command in commands:
            line = self.file.readline()
            if not line or line.startswith(b"-"):
                sys.exit(f"error: {command[:60]}: {line!r}")
            if line.startswith(b"$"):
                size = int(line[1:])
                line = self.file.read(size + 2) if size >= 0 else b""
            replies.append(line)
        return replies

    def figure(self, name: str) -> int:
        lines = self.ask(["INFO"])[0].decode().splitlines()
        return next(int(line.split(":")[1]) for line in lines if line.startswith(f"{name}:"))


def batches(key_count: int) -> Iterator[tuple[bool, list[int]]]:
    """Each batch, and whether it counts."""
    chance = random.Random(1)
    weights = list(itertools.accumulate(1 / rank for rank in range(1, key_count + 1)))
    for asked in range(0, 3 * key_count, BATCH):
        yield asked >= key_count, chance.choices(range(key_count), cum_weights=weights, k=BATCH)


def exact_hits(key_count: int) -> float:
    cache: collections.OrderedDict[int, None] = collections.OrderedDict()
    hits = reads = 0
    for counts, keys in batches(key_count):
        hits += counts * sum(key in cache for key in keys)
        reads += counts * len(keys)
        for key in keys:
            cache[key] = None
            cache.move_to_end(key)
        while len(cache) > key_count // 10:
            cache.popitem(last=False)
    return hits / reads


def server_hits(name: str, policy: str, key_count: int, nodes: list[Connection]) -> float:
    first, room = nodes[0], key_count // 10
    for node in nodes:
        node.ask(["CONFIG SET maxmemory 0"])
    first.ask([f"CONFIG SET maxmemory-policy {policy}", "FLUSHALL SYNC"])
    empty = first.figure("used_memory")
    for start in range(0, room, BATCH):
        first.ask([f"SET old:{key:08} {VALUE}" for key in range(start, min(start + BATCH, room))])
    limit = first.figure("used_memory")
    first.ask(["FLUSHALL SYNC"])
    for node in nodes:
        node.ask([f"CONFIG SET maxmemory {limit}"])
    hits = reads = 0
    for node, (counts, keys) in zip(itertools.cycle(nodes), batches(key_count)):
        values = node.ask([f"GET key:{key:08}" for key in keys])
        node.ask([f"SET key:{key:08} {VALUE}" for key, value in zip(keys, values) if not value])
        hits += counts * sum(bool(value) for value in values)
        reads += counts * len(keys)
    print(f"{name}.bytes.{policy} {(limit - empty) // room} bytes")
    print(f"{name}.kept.{policy} {100 * int(first.ask(['DBSIZE'])[0][1:]) / room:.1f} percent")
    return hits / reads


def main() -> None:
    name, policy, key_count = sys.argv[1], sys.argv[2], int(sys.argv[3])
    nodes = [Connection(int(port)) for port in sys.argv[4:]]
    rate = exact_hits(key_count) if policy == "exact" else server_hits(name, policy, key_count, nodes)
    print(f"{name}.hits.{policy} {100 * rate:.1f} percent")


if __name__ == "__main__":
    main()
