"""python_release.py DIRECTORY PORT COUNT [PROGRAM] - one run of a lone member with COUNT records, for releases.sh.

With PROGRAM, the path of `fairlead`, it makes the data: the records, and twice a snapshot and 1,000 writes.
Otherwise it prints the time until a write is answered, the time of the stop after that, and the peak memory."""
import resource
import subprocess
import sys
import time

import fairlead

BONUS = 1
BATCH = WRITES = 1000


class Users:
    def __init__(self) -> None:
        self.users: dict[int, dict[str, object]] = {}
        self.paid = 0

    @fairlead.write
    def add(self, first: int) -> None:
        for k in range(first, first + BATCH):
            self.users[k] = dict(name=f"user{k}", email=f"user{k}@example.com", balance=k, roles=["reader"])

    @fairlead.write
    def pay(self) -> tuple[int, int]:
        self.paid += BONUS
        return len(self.users), self.paid


def fill(users: Users, count: int, snapshot: list[str]) -> None:
    for first in range(0, count, BATCH):
        users.add(first)
    for _ in range(2):
        subprocess.run(snapshot, capture_output=True, check=True)
        for _ in range(WRITES):
            users.pay()


def report(name: str, began: tuple[float, float]) -> None:
    print(f"{name} {time.monotonic() - began[0]:.3f} s\n{name}.cpu {time.process_time() - began[1]:.3f} s")


def main(directory: str, port: str, count: str, program: str = "") -> None:
    admin = f"127.0.0.1:{int(port) + 1}"
    began = time.monotonic(), time.process_time()
    with fairlead.Replica(Users, directory, "n1", f"n1=127.0.0.1:{port}", admin=admin, timeout=300) as users:
        if program:
            fill(users, int(count), [program, "snapshot", "--node", admin])
            return
        assert users.pay() == (int(count), 2 * WRITES + BONUS), "earlier writes have changed"
        report("start", began)
        began = time.monotonic(), time.process_time()
    report("stop", began)
    print(f"memory {resource.getrusage(resource.RUSAGE_SELF).ru_maxrss >> 10} MiB")


main(*sys.argv[1:])
