"""Prints what Fairlead does to the generated programs of a range of seeds. See test_generated.py.

    PYTHONPATH=build/python python3 tests/python/generated_table.py 0 1000
"""
import argparse
import collections

from generated_experiments import Outcome, run_seed


def describe(result):
    outcomes = "; ".join(f"{experiment}: {outcome.value}" for experiment, outcome in result.outcomes.items())
    return f"seed {result.seed}: {result.shape}, changes {result.change!r} and {result.initial_change!r}: {outcomes}"


def table_of(results):
    """The number of correct and of lossy programs with each outcome."""
    counts = collections.Counter((experiment, outcome, result.shape.is_lossy)
                                 for result in results for experiment, outcome in result.outcomes.items())
    lines = [f"{'experiment':12}{'outcome':36}{'correct':>8}{'lossy':>8}"]
    for experiment in results[0].outcomes:
        for outcome in Outcome:
            correct, lossy = counts[experiment, outcome, False], counts[experiment, outcome, True]
            if correct or lossy:
                lines.append(f"{experiment:12}{outcome.value:36}{correct:8}{lossy:8}")
    return "\n".join(lines)


def main():
    parser = argparse.ArgumentParser(description="Counts the outcomes of generated programs.")
    parser.add_argument("first_seed", type=int)
    parser.add_argument("count", type=int)
    parser.add_argument("--each", action="store_true", help="also print each program, with its outcomes")
    options = parser.parse_args()
    if options.count < 1:
        parser.error("count must be at least 1")
    results = [run_seed(seed) for seed in range(options.first_seed, options.first_seed + options.count)]
    if options.each:
        print("\n".join(map(describe, results)))
    print(table_of(results))


if __name__ == "__main__":
    main()
