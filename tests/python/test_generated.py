"""Generated programs keep their state through snapshots, restarts and new members.

Each seed gives one ordinary program and its calls. A plain instance of that program is the oracle.

    generated_items.py, generated_containers.py   the parts of a program
    generated_logic.py                            the initial values that a new build may change
    generated_programs.py                         makes a class of these parts
    generated_oracle.py                           the calls, and the expected answers
    generated_member.py                           drives the package, as the C library does
    generated_experiments.py                      what is done to each program
    generated_table.py                            prints the outcomes of any range of seeds

With FL_TEST_LONG=1, the seeds are many and fresh.
"""
import os
import random

import pytest

for library in ("attr", "cachetools", "sortedcontainers"):
    pytest.importorskip(library)

from generated_containers import CONTAINERS  # noqa: E402
from generated_experiments import Outcome, run_seed  # noqa: E402
from generated_items import ITEMS  # noqa: E402
from generated_logic import INITIAL_CHANGES  # noqa: E402
from generated_programs import SAVINGS  # noqa: E402
from generated_table import describe, table_of  # noqa: E402

IS_LONG = os.environ.get("FL_TEST_LONG") == "1"
SEED_COUNT = 5000 if IS_LONG else 150
# Release 0.10.0 has loaded these programs wrongly, or not at all. A short range of seeds has no such program.
RARE_SEEDS = [3044, 3403, 3423, 3508, 3851, 3931]
DOUBTED_SHARE_MAX = 0.01  # Of the correct programs.


@pytest.fixture(scope="module")
def results():
    first_seed = random.randrange(10**9) if IS_LONG else 0
    print(f"python3 tests/python/generated_table.py {first_seed} {SEED_COUNT}")
    found = [run_seed(seed) for seed in (*RARE_SEEDS, *range(first_seed, first_seed + SEED_COUNT))]
    print(table_of(found))
    return found


def having(results, experiment, *outcomes):
    return [result for result in results if result.outcomes[experiment] in outcomes]


def correct(results):
    return [result for result in results if not result.shape.is_lossy]


def without_lossy(parts):
    return {name for name, part in parts.items() if not part.is_lossy}


def assert_none(failures):
    assert not failures, f"{len(failures)} programs, such as:\n" + "\n".join(map(describe, failures[:5]))


def assert_state_is_kept(results, experiment):
    """A save function may change the state, but never silently."""
    assert_none(having(results, experiment, Outcome.SILENTLY_WRONG, Outcome.UNLOADABLE))
    assert_none(having(correct(results), experiment, Outcome.WRONG_WITH_MESSAGE))


def test_no_snapshot_loses_data(results):
    assert_none(having(results, "load", Outcome.SILENTLY_WRONG, Outcome.WRONG_WITH_MESSAGE, Outcome.UNLOADABLE))
    assert_none(having(correct(results), "load", Outcome.REFUSED_AFTER_DAMAGE))


def test_few_correct_programs_are_doubted(results):
    doubted = having(correct(results), "load", Outcome.DOUBTED, Outcome.RIGHT_WITH_MESSAGE)
    if len(doubted) > DOUBTED_SHARE_MAX * len(correct(results)):
        assert_none(doubted)


def test_the_encoder_refuses_only_keys_that_are_hashed_within_a_cycle(results):
    assert_none([result for result in having(results, "load", Outcome.CANNOT_ENCODE)
                 if not result.shape.may_hash_within_cycle])


def test_a_restarted_member_keeps_its_initial_values(results):
    assert_state_is_kept(results, "restart")


def test_a_new_member_gets_the_initial_values_of_the_cluster(results):
    assert_state_is_kept(results, "join")


def test_each_part_of_a_correct_program_was_saved_and_loaded(results):
    loaded = having(correct(results), "load", Outcome.RIGHT)
    assert len(loaded) > 0.85 * len(correct(results))
    assert {result.shape.item for result in loaded} == set(ITEMS)
    assert {result.shape.container for result in loaded} >= without_lossy(CONTAINERS)
    assert {result.shape.saving for result in loaded} == {None, *without_lossy(SAVINGS)}
    assert any(result.shape.refers_back and result.shape.has_peers and result.shape.has_timer for result in loaded)


def test_the_oracle_has_noticed_lossy_programs(results):
    lossy = [result for result in results if result.shape.is_lossy]
    noticed = having(lossy, "load", Outcome.REFUSED_RIGHTLY, Outcome.REFUSED_AFTER_DAMAGE)
    assert len(noticed) > 0.5 * len(lossy)


def test_each_change_of_the_initial_values_was_tried(results):
    assert {result.initial_change for result in results} == set(INITIAL_CHANGES)
