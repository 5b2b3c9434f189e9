#!/usr/bin/python3
"""The class whose replicas are prices-* in tests/states/examples-*.tar.xz, for tests/tools/released_data.mjs.

An earlier build of this program, with PRICE = 10 and FEE = 5, placed the first 50 orders of each cluster:

- prices-named and prices-unnamed then switched to this build, with and without release names.
- prices-initial had PRICE = 12 from the start, so only its initial value has changed. It has no snapshot, and
  only the file python-first-state has the first fee.

Each order refers to its customer, who lists it, and a timer ships it. For each line of input, the program prints the
costs of the orders, and the number of those that are not shipped. The line "order" first places an order."""
import dataclasses
import os
import sys

import fairlead

PRICE = 12
FEE = 2 if "OTHER_INITIAL_VALUES" in os.environ else 1


@dataclasses.dataclass(eq=False)
class Customer:
    orders: "list[Order]"


@dataclasses.dataclass(eq=False)
class Order:
    customer: Customer
    cost: int
    ships_at: float | None


class Shop:
    def __init__(self) -> None:
        self.fee = FEE
        self.customer = Customer([])
        self.revenue = 0  # The trials of 0.10.0 ignore values within a cycle, so only this sum showed the new price.

    @fairlead.write
    def order(self) -> None:
        self.customer.orders.append(Order(self.customer, PRICE + self.fee, fairlead.command().monotonic + 0.01))
        self.revenue += PRICE + self.fee

    @fairlead.deadline
    def next_shipment(self) -> float | None:
        return min((order.ships_at for order in self.customer.orders if order.ships_at is not None), default=None)

    @fairlead.timer
    def ship(self) -> None:
        for order in self.customer.orders:
            if order.ships_at is not None and order.ships_at <= fairlead.command().monotonic:
                order.ships_at = None

    @fairlead.read
    def text(self) -> str:
        orders = [order for order in self.customer.orders if order.customer is self.customer]
        waiting = sum(order.ships_at is not None for order in orders)
        return f"{' '.join(str(order.cost) for order in orders)}; {waiting} waiting"


directory, name, members = sys.argv[1:]
release = f"price-{PRICE}" if "prices-named" in directory else None
with fairlead.Replica(Shop, directory, name, members, release=release, timeout=60) as shop:
    for line in sys.stdin:
        if line == "order\n":
            shop.order()
        print(shop.text(), flush=True)
