"""The first release of a shop. Tests make later releases by editing this text: see shops.py."""
import dataclasses
import enum
import typing

import fairlead

PRICE = 10
COUNT_MAX = 4


class Size(enum.Enum):
    SMALL = 1
    LARGE = 2


@dataclasses.dataclass
class Cart:
    key: str
    size: Size
    count: int
    note: str = ""


class Payment(typing.NamedTuple):
    price: int
    revenue: int


@dataclasses.dataclass(slots=True)
class Order:
    number: int
    cart: Cart
    payment: Payment
    entry: int

    def receipt(self) -> tuple[int, ...]:
        return self.number, self.entry, self.payment.price, self.cart.count * self.cart.size.value, self.payment.revenue


class Shop:
    def __init__(self, first_number: int = 1) -> None:
        self.orders: dict[str, Order] = {}
        self.next_number = first_number
        self.visitors: set[str] = set()
        self.__revenue = 0

    @fairlead.write
    def buy(self, cart: Cart) -> tuple[int, ...]:
        self.visitors.add(cart.key[-1])
        if cart.count > COUNT_MAX:
            raise ValueError("the cart is too full")
        self.__revenue += PRICE * cart.count * cart.size.value
        payment = Payment(PRICE, self.__revenue)
        self.orders[cart.key] = Order(self.next_number, cart, payment, fairlead.command().index)
        self.next_number += 1
        return self.orders[cart.key].receipt()

    @fairlead.read
    def receipts(self) -> dict[str, tuple[int, ...]]:
        return {key: order.receipt() for key, order in self.orders.items()}

    @fairlead.read
    def await_order(self, key: str) -> Order:
        if key not in self.orders:
            raise fairlead.NotYet
        return self.orders[key]


def place_order(shop: Shop, key: str, count: int) -> tuple[int, ...]:
    return shop.buy(Cart(key, Size(1 + count % 2), count, "by post"))


def open_member(**options: typing.Any) -> fairlead.Replica[Shop]:
    return fairlead.Replica(Shop, **options)
