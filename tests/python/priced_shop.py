"""The program of test_random_rollouts.py, which edits the two constants. shop_member.py runs it as shop.py."""
import typing

import fairlead

PRICE = 10
OFFERS: dict[int, int] = {}  # The items that have a price of their own.


class Shop:
    def __init__(self) -> None:
        self.orders: dict[str, tuple[int, int]] = {}

    @fairlead.write
    def order(self, key: str, item: int, tells_price: bool) -> tuple[int, int | None]:
        """Without the price in the result, no comparison of results can notice that a replay has another price."""
        entry, price = self.orders[key] = fairlead.command().index, OFFERS.get(item, PRICE)
        return entry, price if tells_price else None

    @fairlead.read
    def all_orders(self) -> dict[str, tuple[int, int]]:
        return self.orders


def open_member(**options: typing.Any) -> fairlead.Replica[Shop]:
    return fairlead.Replica(Shop, **options)
