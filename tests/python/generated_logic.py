"""The decisions of a generated program that a new build may change. See test_generated.py.

A generated class reads them from `running`. So two builds share one class, and differ only while their code runs.
"""
import contextlib
import dataclasses


@dataclasses.dataclass
class Logic:
    price: int = 10
    tax_percent: int = 7
    adds_in_front: bool = False
    copies_notes: bool = False  # Otherwise an item shares the list of notes with its group.
    links_back: bool = False
    fine: int = 1  # The timer adds it for each lease that has ended.
    waits_for_last_lease: bool = True  # The deadline is the end of the last lease, and not of the first.
    grace_seconds: int = 0  # The deadline is later by this time.
    initial_fee: int = 50
    initial_notes: tuple[int, ...] = ()


ORIGINAL = Logic()
CHANGES = {
    "price": Logic(price=12),
    "tax": Logic(tax_percent=19),
    "order": Logic(adds_in_front=True),
    "sharing": Logic(copies_notes=True),
    "links": Logic(links_back=True),
    "timer": Logic(fine=2),
    "earlier deadline": Logic(waits_for_last_lease=False),
    "later deadline": Logic(grace_seconds=1),
}
# These change only __init__(). An existing cluster must keep the values with which it has begun.
INITIAL_CHANGES = {
    "fee": Logic(initial_fee=5),
    "notes": Logic(initial_notes=(1, 2)),
}

running = Logic()


@contextlib.contextmanager
def build_with(logic):
    """Within the block, all generated classes behave as that build does."""
    previous = dataclasses.asdict(running)
    vars(running).update(vars(logic))
    try:
        yield
    finally:
        vars(running).update(previous)
