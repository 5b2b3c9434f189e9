"""What the callers of priced_shop.py were told. Each answer narrows the prices that an order may still have."""
import dataclasses
import threading
from collections.abc import Callable, Iterable, Mapping, Sequence

PRICES = range(1, 100)
ABSENT = 0  # In place of a price: the order does not exist.


@dataclasses.dataclass
class Order:
    item: int
    prices: set[int] = dataclasses.field(default_factory=lambda: {ABSENT, *PRICES})
    entry: int | None = None
    is_open: bool = True  # The write may still be applied, so its absence from a state says nothing.


class Ledger:
    def __init__(self) -> None:
        self._orders: dict[str, Order] = {}
        self._lock = threading.Lock()

    def begin(self, item: int) -> str:
        with self._lock:
            self._orders[key := f"order {len(self._orders)}"] = Order(item)
            return key

    def note(self, source: str, key: str, entry: int | None, prices: Iterable[int]) -> None:
        """An answer of `source` says that the order has one of these prices."""
        with self._lock:
            order = self._orders[key]
            left = order.prices.intersection(prices)
            assert left, f"{source} has {prices} for {key}, but callers know {order}; {ABSENT} means no order"
            assert entry is None or order.entry in (None, entry), f"{source} has {key} at entry {entry}: {order}"
            order.prices, order.entry, order.is_open = left, entry or order.entry, False

    def ended_keys(self) -> set[str]:
        with self._lock:
            return {key for key, order in self._orders.items() if not order.is_open}

    def note_state(self, source: str, state: Mapping[str, Sequence[int]], ended_keys: set[str]) -> None:
        """The state was read after the writes of `ended_keys` had ended, and must not lag behind those."""
        for key, (entry, price) in state.items():
            self.note(source, key, entry, [price])
        for key in ended_keys - state.keys():
            self.note(source, key, None, [ABSENT])

    def entries(self) -> list[int]:
        with self._lock:
            return sorted(order.entry for order in self._orders.values() if order.entry)

    def allow_rerun(self, first: int, price_of: Callable[[int], int]) -> None:
        """An operator accepts a cut, so the writes from this entry on may get the prices of the new build."""
        with self._lock:
            for order in self._orders.values():
                if order.entry and order.entry >= first:
                    order.prices.add(price_of(order.item))

    def turn_back(self, last_kept: int) -> None:
        """A restore has dropped all later entries."""
        with self._lock:
            for order in self._orders.values():
                if order.entry and order.entry > last_kept:
                    order.prices, order.entry = {ABSENT}, None
