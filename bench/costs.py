"""costs.py FOLDER PORT LOADS NAME... - counts instructions for costs.sh, which explains the loads and the output.

Each NAME is a build, whose programs are FOLDER/NAME.fairlead, .replica and .python. The first one is judged."""
import contextlib
import os
import re
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path

FOLDER, PORT = Path(sys.argv[1]), int(sys.argv[2])
MORE_MAX_PERCENT = 5
CLIENTS, KEYS, BATCHES, WAIT_MAX_S = 50, 1000, 100, 600
TURN_BATCHES = 2000  # One timer, or the preparation of a log file, would change the count of 100 turns by 4 %.
REPLICA_WRITES = {"replica": 200, "build": 10000, "python": 10000}  # 10,000 take a few seconds on costs_clock.c.
# Callgrind counts `rep stosb` and `rep movsb` once for each byte, so the C library must do without them.
ENVIRONMENT = {"PATH": os.environ["PATH"], "LD_PRELOAD": str(FOLDER / "clock.so"), "GLIBC_TUNABLES":
               "glibc.cpu.x86_rep_stosb_threshold=0x40000000:glibc.cpu.x86_rep_movsb_threshold=0x40000000"}
VALUE = b"x" * 128
LIMITER = (b"#!lua name=limits\nredis.register_function('limit', function(KEYS, ARGV) "
           b"local n = redis.call('INCR', KEYS[1]) if n == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end "
           b"return 1 end)")
Words = Callable[[bytes], list[bytes]]
SERVER_LOADS: dict[str, tuple[int, Words, bytes]] = {  # The clients, the command for a key, and its reply.
    "set": (CLIENTS, lambda key: [b"SET", key, VALUE], b"+OK\r\n"),
    "get": (CLIENTS, lambda key: [b"GET", key], b"$128\r\n%s\r\n" % VALUE),
    "turn": (1, lambda key: [b"PING"], b"+PONG\r\n"),
    "fcall": (CLIENTS, lambda key: [b"FCALL", b"limit", b"1", b"l" + key, b"60000"], b":1\r\n"),
}


def send(client: socket.socket, words: list[bytes]) -> None:
    client.sendall(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words))


def expect(client: socket.socket, reply: bytes) -> None:
    got = b""
    while got != reply:
        got += client.recv(4096) or sys.exit("error: the node closed a connection")
        if not reply.startswith(got):
            sys.exit(f"error: the node answered {got!r} instead of {reply!r}")


def wait_until(is_so: Callable[[], bool], pause_s: float, what: str) -> None:
    deadline = time.monotonic() + WAIT_MAX_S
    while not is_so():
        if time.monotonic() > deadline:
            sys.exit(f"error: after {WAIT_MAX_S} s, {what}")
        time.sleep(pause_s)


def read_instructions(dump: Path) -> int:
    """Leaves out libuv's own code, which spins while it waits for another thread."""
    total, is_libuv, is_call = 0, False, False
    for line in dump.read_text().splitlines():
        if line.startswith("ob="):
            is_libuv = "libuv" in line
        elif re.fullmatch(r"[+*\-\d]\S* \d+", line) and not (is_libuv or is_call):
            total += int(line.split()[1])
        is_call = line.startswith("calls=")  # The next line repeats the cost of the called function.
    return total


class Counted:
    """A program under callgrind."""

    def __init__(self, name: str, folder: Path, command: list[str]) -> None:
        self.name, self.folder = name, folder
        with (folder / "log").open("w") as log:
            self.child = subprocess.Popen(
                ["valgrind", "--tool=callgrind", "--compress-strings=no", f"--callgrind-out-file={folder}/dump",
                 *command], stdout=log, stderr=log,
                env=ENVIRONMENT | {"PYTHONPATH": f"{FOLDER}/{name}.python", "PYTHONHASHSEED": "1"})

    def has_ended(self) -> bool:
        if self.child.poll():
            sys.exit(f"error: a program of the build {self.name} has failed:\n{(self.folder / 'log').read_text()}")
        return self.child.returncode is not None

    def is_asleep(self) -> bool:
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # A thread may end meanwhile.
            return self.has_ended() or all(
                ") S " in path.read_text() for path in Path(f"/proc/{self.child.pid}/task").glob("*/stat"))
        return False

    def request_dump(self) -> None:
        """Callgrind writes its counts since the last dump."""
        self.child.send_signal(signal.SIGRTMAX - 1)
        wait_until(lambda: any(self.folder.glob("dump.*")) and self.is_asleep(), 0.01, "callgrind has no dump")

    def keep_dump(self, load: str) -> int:
        """Drops the calls that began before the count, which callgrind_annotate would take for the caller's cost."""
        dump, kept = next(self.folder.glob("dump.*")), FOLDER / f"{self.name}.{load}.callgrind"
        kept.write_text(re.sub(r"(?m)^calls=0 .*\n(\S+) .*$", r"\1 0", dump.read_text()))
        dump.unlink()
        return read_instructions(kept)


@contextlib.contextmanager
def counted(name: str, command: Callable[[str], list[str]]) -> Iterator[Counted]:
    with tempfile.TemporaryDirectory(dir=FOLDER) as folder:
        program = Counted(name, Path(folder), command(f"{folder}/data"))
        try:
            yield program
        finally:
            program.child.kill()
            program.child.wait()


def takes_writes() -> bool:
    with contextlib.suppress(ConnectionError), socket.create_connection(("127.0.0.1", PORT), WAIT_MAX_S) as probe:
        send(probe, [b"FUNCTION", b"LOAD", b"REPLACE", LIMITER])
        return b"limits\r\n" in probe.recv(4096)
    return False


def run_batches(node: Counted, clients: list[socket.socket], load: str, batches: int) -> int:
    """Each batch arrives while the node is stopped. So its turns are the same in each run. Returns the commands."""
    count, words, reply = SERVER_LOADS[load]
    for batch in range(batches):
        node.child.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, node.child.pid, os.WSTOPPED)
        for k in range(count):
            send(clients[k], words(b"k:%010d" % ((batch * count + k) % KEYS)))
        node.child.send_signal(signal.SIGCONT)
        for k in range(count):
            expect(clients[k], reply)
        wait_until(node.is_asleep, 0.0005, "the node is still busy")
    return batches * count


def count_server(name: str, loads: list[str]) -> Iterator[tuple[str, float]]:
    peer = f"127.0.0.1:{PORT + 1}"
    with counted(name, lambda data: [
            f"{FOLDER}/{name}.fairlead", "serve", "--dir", data, "--name", "n1", "--bootstrap", f"n1={peer}",
            "--cluster-id", "1" * 32, "--listen", f"127.0.0.1:{PORT}", "--peer", peer, "--web", "off", "--io", "uv",
    ]) as node, contextlib.ExitStack() as stack:
        wait_until(lambda: node.has_ended() or takes_writes(), 0.1, "the node takes no writes")
        clients = [stack.enter_context(socket.create_connection(("127.0.0.1", PORT), WAIT_MAX_S))
                   for _ in range(CLIENTS)]
        run_batches(node, clients, "set", KEYS // CLIENTS)
        for load in loads:
            run_batches(node, clients, load, KEYS // CLIENTS)
            node.request_dump()
            node.keep_dump(load)
            commands = run_batches(node, clients, load, TURN_BATCHES if load == "turn" else BATCHES)
            node.request_dump()
            yield load, node.keep_dump(load) / commands


def count_replica(name: str, load: str) -> float:
    writes, program = REPLICA_WRITES[load], [f"{FOLDER}/{name}.replica"]
    if load == "python":
        program = ["--instr-atstart=no", "/usr/bin/python3", str(Path(__file__).with_name("python_costs.py"))]
    build = ["first"] if load == "build" else []
    with counted(name, lambda data: [*program, data, str(PORT), str(writes), *build]) as replica:
        wait_until(replica.has_ended, 0.1, "the replica still writes")
        return replica.keep_dump(load) / writes


def count(name: str, loads: list[str]) -> dict[str, float]:
    of_server = [load for load in loads if load in SERVER_LOADS]
    counts = dict(count_server(name, of_server)) if of_server else {}
    counts |= {load: count_replica(name, load) for load in loads if load in REPLICA_WRITES}
    for load in loads:
        print(f"{name}.{load} {counts[load]:.0f} instructions", flush=True)
    return counts


def main() -> None:
    loads = sys.argv[3].split()
    known = [*SERVER_LOADS, *REPLICA_WRITES]
    if unknown := set(loads) - set(known):
        sys.exit(f"error: BENCH_LOADS has {unknown.pop()}; the loads are {' '.join(known)}")
    # On one core, and without preemption at a wake-up, the threads of a program run in the same order each time.
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
    os.sched_setscheduler(0, os.SCHED_BATCH, os.sched_param(0))
    now, *earlier = [count(name, loads) for name in sys.argv[4:]]
    more = {load: 100 * (now[load] / before[load] - 1) for before in earlier for load in loads}
    for load, percent in more.items():
        print(f"more.{load} {percent:+.1f} %")
    if costly := [load for load, percent in more.items() if percent >= MORE_MAX_PERCENT]:
        sys.exit(f"error: these loads take at least {MORE_MAX_PERCENT} % more instructions than before: "
                 f"{' '.join(costly)}. With BENCH_DIR set, callgrind_annotate can read the profiles in that folder.")


main()
