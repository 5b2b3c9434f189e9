"""The initial values of a generated program, which a new build may change. See test_generated.py.

A generated class reads them from `running`. So two builds share one class, and differ only while their code runs.
"""
import contextlib
import dataclasses


@dataclasses.dataclass
class Logic:
    initial_fee: int = 50
    initial_notes: tuple[int, ...] = ()


# An existing cluster must keep the values with which it has begun.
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
