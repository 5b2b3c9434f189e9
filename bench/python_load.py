"""python_load.py PROGRAM LOAD DIRECTORY PORT SECONDS - three processes replicate a dictionary; prints writes a second.

The leader's process makes the writes, and checks that each result is a new count. PROGRAM is `fairlead`, or a key of
SETTINGS for PySyncObj. LOAD is threadsN or tasksN, for N callers that each wait for their write."""
import asyncio
import multiprocessing
import sys
import time
from collections.abc import Awaitable, Callable
from concurrent.futures import ThreadPoolExecutor
from multiprocessing.synchronize import Event

import pysyncobj

import fairlead

VALUE = "x" * 16
WARM_UP = 0.5  # Seconds.
SETTINGS: dict[str, dict[str, object]] = {
    "default": {},
    "unbatched": {"appendEntriesUseBatch": False},
    "ticks50us": {"autoTickPeriod": 0.00005, "appendEntriesPeriod": 0.00005},
    "ticks1ms": {"autoTickPeriod": 0.001, "appendEntriesPeriod": 0.001},
    "ticks200us": {"autoTickPeriod": 0.0002, "appendEntriesPeriod": 0.0002},
}
Write = Callable[[int], int]
AsyncWrite = Callable[[int], Awaitable[int]]


class Store:
    def __init__(self) -> None:
        self.data: dict[int, str] = {}
        self.count = 0

    @fairlead.write
    def set(self, key: int, value: str) -> int:
        self.data[key] = value
        self.count += 1
        return self.count


class PeerStore(pysyncobj.SyncObj):  # type: ignore[misc]
    def __init__(self, *arguments: object) -> None:
        super().__init__(*arguments)
        self.data: dict[int, str] = {}
        self.count = 0

    @pysyncobj.replicated  # type: ignore[misc]
    def set(self, key: int, value: str) -> int:
        self.data[key] = value
        self.count += 1
        return self.count


def open_fairlead(directory: str, n: int, addresses: list[str]) -> tuple[Callable[[], bool], Write, AsyncWrite]:
    members = {f"n{k}": address for k, address in enumerate(addresses)}
    replica = fairlead.Replica(Store, f"{directory}/n{n}", f"n{n}", members, bootstrap_delay=0.1)
    store = replica.proxy
    store.set(0, VALUE)
    return (lambda: "\nfairlead_raft_is_leader 1" in replica.metrics(), lambda key: store.set(key, VALUE),
            lambda key: store.set.aio(key, VALUE))


def open_peer(directory: str, n: int, addresses: list[str], name: str) -> tuple[Callable[[], bool], Write, AsyncWrite]:
    """Its journal is a mapped file, which it does not sync for a write. It takes no snapshot during the run."""
    store = PeerStore(addresses[n], addresses[:n] + addresses[n + 1:], pysyncobj.SyncObjConf(
        journalFile=f"{directory}/journal{n}", fullDumpFile=f"{directory}/dump{n}", connectionRetryTime=0.1,
        logCompactionMinEntries=10**7, raftMinTimeout=1.0, raftMaxTimeout=2.0, **SETTINGS[name]))

    def begin(key: int) -> Awaitable[int]:
        loop = asyncio.get_running_loop()
        future: asyncio.Future[int] = loop.create_future()
        store.set(key, VALUE, callback=lambda result, error: loop.call_soon_threadsafe(future.set_result, result))
        return future

    return store._isLeader, lambda key: int(store.set(key, VALUE, sync=True)), begin


def run_load(load: str, seconds: float, write: Write, begin: AsyncWrite) -> float:
    start = time.monotonic() + WARM_UP
    results: list[tuple[int, float]] = []

    def thread(key: int) -> None:
        while time.monotonic() < start + seconds:
            results.append((write(key), time.monotonic()))

    async def task(key: int) -> None:
        while time.monotonic() < start + seconds:
            results.append((await begin(key), time.monotonic()))

    async def tasks(count: int) -> None:
        await asyncio.gather(*map(task, range(count)))

    if load.startswith("tasks"):
        asyncio.run(tasks(int(load.removeprefix("tasks"))))
    else:
        with ThreadPoolExecutor(count := int(load.removeprefix("threads"))) as pool:
            list(pool.map(thread, range(count)))
    assert len({count for count, _ in results if count > 0}) == len(results), "a result is wrong"
    return sum(start <= at < start + seconds for _, at in results) / seconds


def run_member(arguments: list[str], n: int, is_done: Event) -> None:
    program, load, directory, port, seconds = arguments
    member = (directory, n, [f"127.0.0.1:{int(port) + k}" for k in range(3)])
    is_leader, write, begin = open_fairlead(*member) if program == "fairlead" else open_peer(*member, program)
    while not is_done.wait(0.5):
        if is_leader():
            time.sleep(0.5)  # The third member connects.
            print(round(run_load(load, float(seconds), write, begin)), flush=True)
            is_done.set()


def main() -> int:
    is_done = multiprocessing.Event()
    members = [multiprocessing.Process(target=run_member, args=(sys.argv[1:], n, is_done)) for n in range(3)]
    for member in members:
        member.start()
    has_ended = is_done.wait(float(sys.argv[5]) + 30)
    for member in members:
        member.kill()
        member.join()
    return 0 if has_ended else 1


if __name__ == "__main__":
    sys.exit(main())
