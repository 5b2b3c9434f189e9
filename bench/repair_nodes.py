"""The clusters of repair.py: three members on loopback, which reach each other only through distance_relay.c."""
from __future__ import annotations

import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import time
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, contextmanager
from http.client import HTTPConnection
from pathlib import Path
from typing import NamedTuple

MEMBERS = (0, 1, 2)
CLIENT, PEER, RELAY, WEB = range(4)  # The ports of a member.
ELECTION_TIMEOUT_MS = 3000
LIMIT_S = 300
TAIL_S = 2  # Less than the election time-out, after which a leader that is cut off steps down.
TAIL_CLIENTS = 200
ETCD_CALLS_MAX = 5000  # Its client has no pipelines, so each write is a call that waits.


class Status(NamedTuple):
    is_leader: bool
    term: int
    commit: int
    applied: int


def wait_for(condition: Callable[[], object], what: str) -> None:
    """Polls less often as time passes, because the answers cost the members CPU time."""
    began = time.monotonic()
    while not condition():
        waited = time.monotonic() - began
        if waited > LIMIT_S:
            sys.exit(f"error: waited {LIMIT_S} s for {what}; set BENCH_DIR to keep the members' logs")
        time.sleep(min(0.05, 0.01 + waited / 20))


@contextmanager
def running(command: list[str], output: Path) -> Iterator[subprocess.Popen[bytes]]:
    with output.open("wb") as log, subprocess.Popen(command, stdout=log, stderr=log) as process:
        try:
            yield process
        finally:
            process.kill()


@contextmanager
def relay(work: Path, trip_ms: int, routes: dict[int, int]) -> Iterator[int]:
    """Yields the relay's process id."""
    output = work / f"relay{min(routes)}.log"
    command = [str(work / "distance_relay"), str(max(1, trip_ms * 500)), *(f"{at}:{to}" for at, to in routes.items())]
    with running(command, output) as process:
        wait_for(output.read_text, "the relay")
        if not output.read_text().startswith("ready"):
            sys.exit(f"error: {output.read_text()}")
        yield process.pid


def ask_http(port: int, path: str, body: str | None = None) -> str:
    with closing(HTTPConnection("127.0.0.1", port, timeout=LIMIT_S)) as connection:
        connection.request("POST" if body else "GET", path, body)
        return connection.getresponse().read().decode()


def read_metric(port: int, name: str) -> float:
    return sum(map(float, re.findall(rf"^{name}(?:{{.*}})? (\S+)", ask_http(port, "/metrics"), re.MULTILINE)))


class Cluster(ABC):
    def __init__(self, program: str, work: Path, first_port: int) -> None:
        self.program, self.work, self.first_port = program, work, first_port
        self.pids = [0 for _ in MEMBERS]
        self.processes = [ExitStack() for _ in MEMBERS]
        self.link = ExitStack()
        self.leader = self.relay_pid = 0
        self.received_by_connection: dict[tuple[int, str], int] = {}

    def port(self, member: int, kind: int = CLIENT) -> int:
        return self.first_port + 10 * member + kind

    def address(self, member: int, kind: int = CLIENT) -> str:
        return f"127.0.0.1:{self.port(member, kind)}"

    @contextmanager
    def started(self) -> Iterator[None]:
        data = self.work / "members"
        data.mkdir()
        with ExitStack() as stack, self.link:
            stack.callback(shutil.rmtree, data)
            for member in MEMBERS:
                stack.enter_context(self.processes[member])
                self.restart(member)
            self.connect(0)
            yield

    def restart(self, member: int) -> None:
        self.processes[member].close()
        command = self.command(member, self.work / "members" / str(member))
        log = self.work / f"n{member}.log"
        process = self.processes[member].enter_context(running(command, log))
        self.pids[member] = process.pid

        def is_listening() -> bool:
            if process.poll() is not None:
                sys.exit(f"error: {self.program} did not start:\n{log.read_text()}")
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", self.port(member))) == 0

        wait_for(is_listening, f"the start of n{member}")

    def connect(self, trip_ms: int, absent: int | None = None) -> None:
        """Replaces all connections, and finds the leader. The absent member is stopped until the next call."""
        present = [k for k in MEMBERS if k != absent]
        if absent is not None:
            os.kill(self.pids[absent], signal.SIGSTOP)
        self.link.close()
        routes = {self.port(k, RELAY): self.port(k, PEER) for k in present}
        self.relay_pid = self.link.enter_context(relay(self.work, trip_ms, routes))
        for member in present:
            os.kill(self.pids[member], signal.SIGCONT)
        wait_for(lambda: self.find_leader(present), "a leader")

    def find_leader(self, members: list[int]) -> bool:
        statuses = {k: self.status(k) for k in members}
        self.leader = max(members, key=lambda k: (statuses[k].term, statuses[k].is_leader))
        return statuses[self.leader].is_leader

    def settle(self, member: int) -> None:
        commit = self.status(self.leader).commit
        wait_for(lambda: self.status(member).applied >= commit, f"n{member} to apply the log")

    def cpu_seconds(self) -> list[float]:
        """Of each member, with all its threads. The clock's id is that of clock_getcpuclockid()."""
        return [time.clock_gettime(~pid << 3 | 2) for pid in self.pids]

    def received(self, member: int) -> int:
        """The bytes that the member has received from the others. Only connections that a call has seen count."""
        ports = " or ".join([f"sport = :{self.port(member, PEER)}",
                             *(f"dport = :{self.port(k, RELAY)}" for k in MEMBERS)])
        sockets = subprocess.check_output(["ss", "-tinpeOH", ports], text=True)
        for inode, size in re.findall(rf"pid={self.pids[member]},.* ino:(\d+).* bytes_received:(\d+)", sockets):
            self.received_by_connection[member, inode] = int(size)
        return sum(size for (owner, _), size in self.received_by_connection.items() if owner == member)

    @abstractmethod
    def command(self, member: int, data: Path) -> list[str]:
        """The command line of a member."""

    @abstractmethod
    def load_command(self) -> list[str]:
        """The load generator for the leader. Both generators take the same further options."""

    @abstractmethod
    def status(self, member: int) -> Status:
        """The member's own view."""

    @abstractmethod
    def write_tail(self, count: int, value_size: int) -> int:
        """Cuts the leader off, and sends it up to `count` writes. Returns how many it has accepted."""

    @abstractmethod
    def fill(self, keys: int, value_size: int) -> None:
        """Writes each of the first keys once."""


class Fairlead(Cluster):
    def command(self, member: int, data: Path) -> list[str]:
        return [self.program, "serve", "--name", f"n{member}", "--dir", str(data), "--listen", self.address(member),
                "--peer", self.address(member, PEER), "--web", self.address(member, WEB), "--cluster-id", "ab" * 16,
                "--election-timeout", str(ELECTION_TIMEOUT_MS), "--heartbeat", "100",
                "--bootstrap", ",".join(f"n{k}={self.address(k, RELAY)}" for k in MEMBERS)]

    def load_command(self) -> list[str]:
        return [str(self.work / "load"), "--port", str(self.port(self.leader))]

    def ask(self, member: int, command: str) -> bytes:
        with socket.create_connection(("127.0.0.1", self.port(member)), LIMIT_S) as node, node.makefile("rb") as reply:
            node.sendall(f"{command}\r\n".encode())
            line = reply.readline()
            if line.startswith(b"-"):
                sys.exit(f"error: n{member} refused {command}: {line.decode()}")
            return reply.read(int(line[1:])) if line.startswith(b"$") else line

    def status(self, member: int) -> Status:
        fields = json.loads(self.ask(member, "FAIRLEAD STATUS"))
        return Status(fields["role"] == "leader", fields["term"], fields["commit"], fields["applied"])

    def metric(self, member: int, name: str) -> int:
        return int(read_metric(self.port(member, WEB), f"fairlead_{name}"))

    def write_tail(self, count: int, value_size: int) -> int:
        call, depth = b"SET tail %s\r\n" % (b"x" * value_size), count // TAIL_CLIENTS
        address = ("127.0.0.1", self.port(self.leader))
        with ExitStack() as stack:
            clients = [stack.enter_context(socket.create_connection(address, LIMIT_S)) for _ in range(TAIL_CLIENTS)]
            for client in clients:  # A leader admits many writes at a time only after it has committed many.
                client.sendall(call * depth)
            for client in clients:
                stack.enter_context(client.makefile("rb")).read(len(b"+OK\r\n") * depth)
            os.kill(self.relay_pid, signal.SIGSTOP)
            for client in clients:
                client.sendall(call * depth)
            time.sleep(TAIL_S)
        fields = json.loads(self.ask(self.leader, "FAIRLEAD STATUS"))
        return int(fields["last"] - fields["commit"])

    def fill(self, keys: int, value_size: int) -> None:
        call = b"*3\r\n$3\r\nSET\r\n$12\r\nk:%%010d\r\n$%d\r\n" % value_size
        value, depth = os.urandom(value_size) + b"\r\n", min(4000, 4_000_000 // value_size)
        address = ("127.0.0.1", self.port(self.leader))
        with socket.create_connection(address, LIMIT_S) as node, node.makefile("rb") as replies:
            for first in range(0, keys, depth):
                batch = range(first, min(keys, first + depth))
                node.sendall(value.join([call % key for key in batch]) + value)
                expected = b"+OK\r\n" * len(batch)
                if (answer := replies.read(len(expected))) != expected:
                    sys.exit(f"error: a write was refused: {answer[answer.find(b'-'):][:200]!r}")

    def settle(self, member: int) -> None:
        super().settle(member)
        wait_for(lambda: b"rdb_bgsave_in_progress:0" in self.ask(member, "INFO persistence"), "the end of a snapshot")

    def snapshot(self, members: list[int]) -> None:
        """`fairlead snapshot` would wait for a stopped member."""
        self.settle(self.leader)
        commit = self.status(self.leader).commit
        if self.metric(self.leader, "raft_snapshot_index") < commit:
            self.ask(self.leader, "BGSAVE SCHEDULE")
        wait_for(lambda: all(self.metric(k, "raft_snapshot_index") >= commit for k in members), "a snapshot")


class Etcd(Cluster):
    def command(self, member: int, data: Path) -> list[str]:
        client = f"http://{self.address(member)}"
        return [self.program, "--name", f"n{member}", "--data-dir", str(data), "--pre-vote",
                "--election-timeout", str(ELECTION_TIMEOUT_MS), "--quota-backend-bytes", str(16 << 30),
                "--listen-client-urls", client, "--advertise-client-urls", client,
                "--listen-peer-urls", f"http://{self.address(member, PEER)}",
                "--initial-advertise-peer-urls", f"http://{self.address(member, RELAY)}",
                "--initial-cluster", ",".join(f"n{k}=http://{self.address(k, RELAY)}" for k in MEMBERS)]

    def load_command(self) -> list[str]:
        return [str(self.work / "etcd_load"), "--endpoint", self.address(self.leader)]

    def status(self, member: int) -> Status:
        fields = json.loads(ask_http(self.port(member), "/v3/maintenance/status", "{}"))
        return Status(fields.get("leader") == fields["header"]["member_id"],
                      *(int(fields[name]) for name in ("raftTerm", "raftIndex", "raftAppliedIndex")))

    def write_tail(self, count: int, value_size: int) -> int:
        os.kill(self.relay_pid, signal.SIGSTOP)
        with running([*self.load_command(), "--size", str(value_size), "--clients", str(min(count, ETCD_CALLS_MAX))],
                     self.work / "load.log"):
            time.sleep(TAIL_S)
            return int(read_metric(self.port(self.leader), "etcd_server_proposals_pending"))

    def fill(self, keys: int, value_size: int) -> None:
        subprocess.run([*self.load_command(), "--mode", "fill", "--keys", str(keys), "--size", str(value_size)],
                       check=True)
