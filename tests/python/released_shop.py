#!/usr/bin/python3
"""The class whose replicas are typed-* in tests/states/examples-*.tar.xz, for tests/tools/released_data.mjs.

Its state has dataclasses, types of the standard library, and timers. It prints the state for each line of input.
The line "add" first adds an order, which expires after 10 ms."""
import collections
import dataclasses
import datetime
import decimal
import enum
import os
import sys
import uuid

import fairlead


class Stage(enum.Enum):
    OPEN = 1
    EXPIRED = 2


@dataclasses.dataclass
class Order:
    id: uuid.UUID
    at: datetime.datetime
    price: decimal.Decimal
    due: float
    stage: Stage = Stage.OPEN


class Shop:
    def __init__(self) -> None:
        self.orders: list[Order] = []
        self.last: collections.deque[Order] = collections.deque(maxlen=3)
        self.counts: collections.Counter[str] = collections.Counter()
        if "OTHER_INITIAL_VALUES" in os.environ:
            self.counts["other"] = 1

    @fairlead.write
    def add(self, price: decimal.Decimal, seconds: float = 0.01) -> None:
        now = fairlead.command()
        self.orders.append(Order(now.uuid4(), now.now(), price, now.monotonic + seconds))
        self.last.append(self.orders[-1])
        self.counts[str(price % 5)] += 1

    @fairlead.deadline
    def due(self) -> float | None:
        return min((order.due for order in self.orders if order.stage is Stage.OPEN), default=None)

    @fairlead.timer
    def expire(self) -> None:
        for order in self.orders:
            if order.due <= fairlead.command().monotonic:
                order.stage = Stage.EXPIRED

    @fairlead.read
    def text(self) -> str:
        return repr((self.orders, self.last, sorted(self.counts.items()), self.last[-1] is self.orders[-1]))


with fairlead.Replica(Shop, *sys.argv[1:]) as shop:
    for line in sys.stdin:
        if line == "add\n":
            shop.add(decimal.Decimal(1))
        print(shop.text(), flush=True)
