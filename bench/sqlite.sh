#!/bin/sh
# sqlite.sh - the replicated SQLite of examples/queue.c on three processes, with the library's default options. Each process may allocate
# 256 MiB. Prints "name value unit" lines:
#
#   sqlite.plain, .replicated, .ratio   rows of 128 bytes a second: one SQLite with synchronous=FULL and 256 rows in a transaction, and the
#                                       cluster with 256 commands in flight. They take turns; each figure is the median of the rounds.
#   sqlite.new_member                   a member gets the database while one client writes: the time, the bytes that its process wrote, and
#                                       that client's rate and longest pause
#   sqlite.own_files, .memory           the most that a node had beside the database, and in memory, while 800 MiB went through the log
#   sqlite.restart                      after kill -9: the time, the bytes that the process read, and the size of the node's own files
#
# BENCH_DATABASE (2,048 MiB; it needs five times that on the disk), BENCH_ROWS (2,000,000), BENCH_ROUNDS (3).
. "$(dirname "$0")/common.sh"
cmake --build "$tree" --target bench_sqlite example_queue >&2 || fail "this needs libsqlite3-dev"
python3 "$bench/sqlite.py" "$tree/bench/bench_sqlite" "$tree/examples/queue" "$work/sqlite" "$port"
