"""The replicated SQLite of examples/queue.c on three processes: see sqlite.sh."""
import contextlib
import os
import resource
import shutil
import sqlite3
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

NODE, QUEUE, WORK, PORT = sys.argv[1], sys.argv[2], Path(sys.argv[3]), int(sys.argv[4])
ADDRESSES = [f"127.0.0.1:{PORT + k}" for k in range(3)]
MIB = 1 << 20
DATABASE_MIB = int(os.environ.get("BENCH_DATABASE", 2048))
ROWS, ROUNDS = int(os.environ.get("BENCH_ROWS", 2_000_000)), int(os.environ.get("BENCH_ROUNDS", 3))
IN_FLIGHT, ROW_SIZE, MEMORY_MAX = 256, 128, 256 * MIB
RETENTION_S = 11  # Followers keep their whole log for ten seconds after a transfer.


class Node:
    def __init__(self, home: Path, number: int) -> None:
        self.directory = home / f"n{number}"
        self.process = subprocess.Popen(
            [NODE, self.directory, str(number), *ADDRESSES], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
            bufsize=1, preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_DATA, (MEMORY_MAX, MEMORY_MAX)))

    def order(self, rows: int, in_flight: int, size: int) -> None:
        print(rows, in_flight, size, file=self.process.stdin, flush=True)

    def read(self) -> list[str]:
        words = self.process.stdout.readline().split() if self.process.stdout else []
        if not words:
            sys.exit(f"error: {self.directory.name} has ended")
        return words

    def count(self, file: str, name: str) -> int:
        lines = Path(f"/proc/{self.process.pid}/{file}").read_text().splitlines()
        return next(int(line.split()[1]) for line in lines if line.startswith(name + ":"))

    def own_size(self) -> int:
        """Of the node's files, without the database's."""
        size = 0
        for path in self.directory.iterdir():
            with contextlib.suppress(FileNotFoundError):
                size += 0 if path.name.startswith("state.") else path.stat().st_size
        return size

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()


@contextlib.contextmanager
def cluster() -> Iterator[tuple[Path, list[Node]]]:
    nodes: list[Node] = []
    WORK.mkdir()
    try:
        yield WORK, nodes
    finally:
        for node in nodes:
            node.kill()
        shutil.rmtree(WORK)


def measure_rates() -> tuple[float, float]:
    with cluster() as (home, nodes):
        plain = subprocess.check_output([NODE, "plain", home, str(ROWS), str(IN_FLIGHT), str(ROW_SIZE)])
        nodes += [Node(home, number) for number in (1, 2, 3)]
        for node in nodes:
            node.read()
        nodes[0].order(ROWS, IN_FLIGHT, ROW_SIZE)
        return ROWS / float(plain), ROWS / float(nodes[0].read()[1])


def bootstrap(home: Path) -> None:
    (home / "n1").mkdir()
    with contextlib.closing(sqlite3.connect(home / "n1/state.db")) as database, database:
        database.execute("CREATE TABLE jobs (id INTEGER PRIMARY KEY, job TEXT)")
        database.executemany("INSERT INTO jobs (job) VALUES (?)", (["x" * 4000] for _ in range(DATABASE_MIB * 256)))
    subprocess.run([QUEUE, "--bootstrap", home / "n1", *ADDRESSES], check=True)
    for name in ("n2", "n3"):
        (home / f"n1/member-{name}").rename(home / name)


def measure_sizes() -> None:
    with cluster() as (home, nodes):
        bootstrap(home)
        size = (home / "n1/state.db").stat().st_size
        print(f"sqlite.database {size / MIB:.0f} MiB")
        nodes += [Node(home, 1), Node(home, 2)]
        for node in nodes:
            node.read()
        nodes[0].order(10**9, 1, ROW_SIZE)
        began = time.monotonic()
        nodes.append(Node(home, 3))
        nodes[2].read()
        print(f"sqlite.new_member.time {time.monotonic() - began:.1f} s")
        print(f"sqlite.new_member.written {nodes[2].count('io', 'wchar') / size:.3f} databases")
        nodes[0].order(0, 0, 0)
        rows, seconds, pause = map(float, nodes[0].read())
        print(f"sqlite.new_member.writes {rows / seconds:.0f} /s\nsqlite.new_member.pause {pause * 1000:.0f} ms")
        time.sleep(RETENTION_S)
        most = 0
        for _ in range(100):  # 800 MiB go through the log.
            nodes[0].order(2048, IN_FLIGHT, 4000)
            nodes[0].read()
            most = max(most, *(node.own_size() for node in nodes))
        print(f"sqlite.own_files {most / MIB:.0f} MiB")
        print(f"sqlite.memory {max(node.count('status', 'VmHWM') for node in nodes) / 1024:.0f} MiB")
        nodes[1].kill()
        own_size, began = nodes[1].own_size(), time.monotonic()
        nodes[1] = Node(home, 2)
        nodes[1].read()
        print(f"sqlite.restart.time {time.monotonic() - began:.1f} s")
        print(f"sqlite.restart.read {nodes[1].count('io', 'rchar') / MIB:.0f} MiB")
        print(f"sqlite.restart.own_files {own_size / MIB:.0f} MiB")


if ROUNDS > 0:
    rates = [measure_rates() for _ in range(ROUNDS)]
    print(f"sqlite.plain {statistics.median(plain for plain, _ in rates):.0f} rows/s")
    print(f"sqlite.replicated {statistics.median(replicated for _, replicated in rates):.0f} rows/s")
    print(f"sqlite.ratio {statistics.median(replicated / plain for plain, replicated in rates):.2f} times")
if DATABASE_MIB > 0:
    measure_sizes()
