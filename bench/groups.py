"""One round of groups.sh."""
import contextlib
import os
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

PROGRAM, WORK, PORT, SECONDS = sys.argv[1], Path(sys.argv[2]), sys.argv[3], float(sys.argv[4])
IDLE_GROUPS, BUSY_GROUPS, IN_FLIGHT, SIZE = 1000, 100, 1024, 256
REPLAY_GROUPS, SCALE_GROUPS, SCALE_TIMES_MS = 3000, 10000, (500, 5000)
SCALE_SECONDS = float(os.environ.get("BENCH_SCALE_SECONDS", 600))


class Process:
    def __init__(self, place: int, groups: int, times_ms: tuple[int, ...] = (100,), program: str = PROGRAM) -> None:
        self.directory = WORK / str(place)
        self.child = subprocess.Popen([program, self.directory, PORT, *map(str, (place, groups, *times_ms))],
                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)
        self.proc = Path(f"/proc/{self.child.pid}")

    def order(self, line: str) -> None:
        print(line, file=self.child.stdin, flush=True)

    def read(self, wanted: str = "") -> str:
        for line in self.child.stdout or []:
            if line.strip() == wanted or (not wanted and line[0].isdigit()):
                return line
        sys.exit(f"error: process {self.directory.name} has ended")

    def stop(self) -> list[int]:
        self.order("stop")
        return [int(word) for word in self.read().split()]

    def terms(self) -> int:
        self.order("terms")
        return int(self.read())

    def status(self, name: str) -> int:
        return next(int(line.split()[1]) for line in (self.proc / "status").open() if line.startswith(name + ":"))

    def cpu_seconds(self) -> float:
        fields = (self.proc / "stat").read_text().split()
        return (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")

    def kill(self) -> None:
        self.child.kill()
        self.child.wait()


@contextlib.contextmanager
def started(groups: int, times_ms: tuple[int, ...] = (100,), program: str = PROGRAM) -> Iterator[list[Process]]:
    WORK.mkdir()
    processes = [Process(place, groups, times_ms, program) for place in range(3)]
    try:
        for process in processes:
            process.read("ready")
        yield processes
    finally:
        for process in processes:
            process.kill()
        shutil.rmtree(WORK)
        os.sync()


def show(name: str, value: float, unit: str) -> None:
    print(f"groups.{name} {value:.{0 if value >= 100 else 2}f} {unit}", flush=True)


def serve(process: Process) -> None:
    process.order("serve")
    process.read("served")


def idle_cores(processes: list[Process]) -> float:
    time.sleep(3)
    before = [process.cpu_seconds() for process in processes]
    time.sleep(SECONDS)
    return max(process.cpu_seconds() - then for process, then in zip(processes, before)) / SECONDS


def idle() -> None:
    with started(0) as processes:
        serve(processes[0])
        show("idle.threads_of_one", max(process.status("Threads") for process in processes), "threads")
    with started(IDLE_GROUPS) as processes:
        serve(processes[0])
        cores = idle_cores(processes)
        show("idle.cpu", cores, "cores")
        show("idle.memory", max(process.status("VmRSS") for process in processes) / IDLE_GROUPS, "KiB")
        blocks = max(sum(path.stat().st_blocks for path in each.directory.rglob("*")) for each in processes)
        show("idle.disk", blocks / 2 / IDLE_GROUPS, "KiB")
        show("idle.descriptors", max(len(os.listdir(each.proc / "fd")) for each in processes) / IDLE_GROUPS, "files")
        show("idle.threads", max(process.status("Threads") for process in processes), "threads")
        began = time.monotonic()
        processes[2].kill()
        serve(processes[0])
        show("failover", time.monotonic() - began, "s")
        began = time.monotonic()
        processes[2] = Process(2, IDLE_GROUPS)
        processes[2].read("ready")
        show("restart", time.monotonic() - began, "s")
        for process in processes:
            process.kill()
        began = time.monotonic()
        processes[:] = [Process(place, IDLE_GROUPS, (250,)) for place in range(3)]
        for process in processes:
            process.read("ready")
        show("restart_of_all", time.monotonic() - began, "s")
        show("idle.cpu_250ms", idle_cores(processes), "cores")
    if older := os.environ.get("BENCH_OLDER"):
        with started(IDLE_GROUPS, program=older) as processes:
            serve(processes[0])
            show("idle.cpu_ratio", cores / idle_cores(processes), "this/older")


def replay() -> None:
    with started(REPLAY_GROUPS, SCALE_TIMES_MS) as processes:
        serve(processes[0])
        for process in processes:
            process.kill()
        began = time.monotonic()
        processes[0] = Process(0, REPLAY_GROUPS, SCALE_TIMES_MS)
        show("replay.waits", int(processes[0].read()), "waits")
        show("replay.time", time.monotonic() - began, "s")


def scale() -> None:
    began = time.monotonic()
    with started(SCALE_GROUPS, SCALE_TIMES_MS) as processes:
        serve(processes[0])
        show("scale.creation", time.monotonic() - began, "s")
        terms = processes[0].terms()
        time.sleep(SCALE_SECONDS)
        show("scale.cpu", idle_cores(processes), "cores")
        show("scale.elections", max(process.terms() for process in processes) - terms, "elections")
        show("scale.memory", max(process.status("VmRSS") for process in processes) / SCALE_GROUPS, "KiB")
        began = time.monotonic()
        processes[2].kill()
        serve(processes[0])
        show("scale.failover", time.monotonic() - began, "s")
        began = time.monotonic()
        processes[2] = Process(2, SCALE_GROUPS, SCALE_TIMES_MS)
        processes[2].read("ready")
        show("scale.restart", time.monotonic() - began, "s")


def rate(groups: int) -> float:
    with started(groups) as processes:
        for line in (f"load {IN_FLIGHT} {SIZE}", "reset"):
            began = time.monotonic()
            for process in processes:
                process.order(line)
            time.sleep(SECONDS)
        return sum(process.stop()[0] for process in processes) / (time.monotonic() - began)


def busy() -> None:
    one, many = rate(0), rate(BUSY_GROUPS)
    show("busy.one", one, "1/s")
    show("busy.many", many, "1/s")
    show("busy.ratio", many / one, "many/one")


def quiet() -> None:
    for neighbor in ("snapshot", "megabytes", "large"):
        with started(2 if neighbor == "snapshot" else 3) as processes:
            leader = processes[0]
            leader.order("probe")
            time.sleep(SECONDS)
            usual = leader.stop()[2]
            time.sleep(0.1)
            leader.order("probe")
            if neighbor != "snapshot":
                leader.order(neighbor)
                time.sleep(SECONDS)
            else:
                processes[2].order("resync")
                processes[2].read("loaded")
            values, longest, beside, elections = leader.stop()
            show("quiet.alone", usual / 1000, "ms")
            show(f"quiet.{neighbor}", beside / 1000, "ms")
            show(f"quiet.{neighbor}.longest", longest / 1000, "ms")
            show(f"quiet.{neighbor}.ratio", beside / usual, "beside/alone")
            show(f"quiet.{neighbor}.elections", elections, "elections")
            if neighbor != "snapshot":
                show(f"quiet.{neighbor}.rate", (64 if neighbor == "large" else 1) * values / SECONDS, "MiB/s")


for part in sys.argv[5:]:
    {"idle": idle, "busy": busy, "quiet": quiet, "replay": replay, "scale": scale}[part]()
