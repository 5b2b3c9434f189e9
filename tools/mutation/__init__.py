"""The parts of tools/mutants (stored, changed) and of tools/random-mutants (the others)."""
