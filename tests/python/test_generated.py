"""Generated programs keep their state through snapshots, trials, restarts and new members.

Each seed gives one ordinary program and its calls. A plain instance of that program is the oracle.

    generated_items.py, generated_containers.py   the parts of a program
    generated_logic.py                            what a new build may change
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
from generated_logic import CHANGES, INITIAL_CHANGES  # noqa: E402
from generated_programs import SAVINGS  # noqa: E402
from generated_table import describe, table_of  # noqa: E402

IS_LONG = os.environ.get("FL_TEST_LONG") == "1"
SEED_COUNT = 5000 if IS_LONG else 150
# Release 0.10.0 has loaded these programs wrongly, or not at all. A short range of seeds has no such program.
RARE_SEEDS = [3044, 3403, 3423, 3508, 3851, 3931]
SWITCH_SHARE_MAX = 0.1
RIGHT = (Outcome.RIGHT, Outcome.RIGHT_WITH_MESSAGE)
# A build without a verdict stands by, as a changed build does.
SWITCHES = (Outcome.SWITCHES, Outcome.NO_VERDICT)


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


def assert_none(failures):
    assert not failures, f"{len(failures)} programs, such as:\n" + "\n".join(map(describe, failures[:5]))


def assert_state_is_kept(results, experiment):
    """A lossy program may lose data, but never silently."""
    assert_none(having(results, experiment, Outcome.SILENTLY_WRONG, Outcome.UNLOADABLE))
    assert_none(having(correct(results), experiment, Outcome.WRONG_WITH_MESSAGE))


def test_a_snapshot_keeps_the_state(results):
    assert_state_is_kept(results, "load")


def test_no_program_is_newly_refused_that_would_load_rightly(results):
    """Release 0.10.0 has refused only keys that are hashed within a cycle."""
    assert_none(having(results, "load", Outcome.REFUSED_NEEDLESSLY))
    assert_none([result for result in having(results, "load", Outcome.CANNOT_ENCODE)
                 if not result.shape.may_hash_within_cycle])


def test_no_visible_change_passes_its_trial(results):
    assert_none(having(results, "change", Outcome.PASSES_WRONGLY))


def test_few_harmless_edits_cause_a_switch(results):
    tried = having(correct(results), "edit", Outcome.PASSES, *SWITCHES)
    assert len(having(tried, "edit", *SWITCHES)) < SWITCH_SHARE_MAX * len(tried)


def test_a_restarted_member_keeps_its_initial_values(results):
    assert_state_is_kept(results, "restart")


def test_a_new_member_gets_the_initial_values_of_the_cluster(results):
    assert_state_is_kept(results, "join")


def test_each_part_of_a_program_was_saved_and_loaded(results):
    loaded = having(results, "load", *RIGHT, Outcome.WRONG_WITH_MESSAGE, Outcome.SILENTLY_WRONG)
    assert len(loaded) > 0.8 * len(results)
    assert {result.shape.item for result in loaded} == set(ITEMS)
    assert {result.shape.container for result in loaded} == set(CONTAINERS)
    assert {result.shape.saving for result in loaded} == {None, *SAVINGS}
    assert any(result.shape.refers_back and result.shape.has_peers and result.shape.has_timer for result in loaded)


def test_the_oracle_has_noticed_lossy_programs(results):
    lossy = [result for result in results if result.shape.is_lossy]
    noticed = having(lossy, "load", Outcome.WRONG_WITH_MESSAGE, Outcome.SILENTLY_WRONG, Outcome.REFUSED_RIGHTLY)
    assert len(noticed) > 0.5 * len(lossy)


def test_each_kind_of_change_was_visible_and_tried(results):
    tried = having(results, "change", Outcome.PASSES_WRONGLY, *SWITCHES)
    assert len(tried) > 0.6 * len(results)
    assert {result.change for result in tried} == set(CHANGES)
    assert {result.initial_change for result in results} == set(INITIAL_CHANGES)


def test_most_harmless_edits_were_tried(results):
    tried = having(correct(results), "edit", Outcome.PASSES, *SWITCHES)
    assert len(tried) > 0.8 * len(correct(results))
