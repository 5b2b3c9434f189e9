"""fairlead.connect() and the socket of a member in this process."""
import asyncio
import contextlib
import dataclasses
import errno
import grp
import math
import os
import random
import socket
import stat
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

import fairlead
from fairlead import _client, _codec, _server
from fairlead._socket import HELLO, LOCAL_READ, MAGIC, READ, REPLY, REQUEST, WRITE
from support import PATIENCE, wait_for

PORT = 24260


class Counter:
    def __init__(self):
        self.value = 0

    @fairlead.write
    def add(self, amount=1):
        self.value += 1
        return self.value

    @fairlead.write
    def fail(self):
        raise KeyError("missing")

    @fairlead.read
    def reach(self, value):
        if self.value < value:
            raise fairlead.NotYet
        return self.value

    @fairlead.read
    def repeat(self, data, count):
        return data * count


@pytest.fixture
def path(tmp_path):
    return tmp_path / "socket"


@pytest.fixture
def counter(path):
    return fairlead.connect(Counter, path, timeout=PATIENCE)


@pytest.fixture
def threads():
    with ThreadPoolExecutor(8) as pool:
        yield pool


def request(kind, data):
    return REQUEST.pack(MAGIC, kind, PATIENCE * 10**6, len(data)) + data


def call(name, *args, **kwargs):
    return _codec.encode_call(name, 1, args, kwargs)


def greeted(path):
    raw = socket.socket(socket.AF_UNIX)
    raw.connect(str(path))
    raw.settimeout(PATIENCE)
    raw.sendall(request(HELLO, b"Counter"))
    assert raw.recv(REPLY.size) == REPLY.pack(MAGIC, 0, 0, 0)
    return raw


def read_to_end(raw):
    data = b""
    with raw, contextlib.suppress(ConnectionResetError):
        while chunk := raw.recv(1 << 20):
            data += chunk
    return data


def test_all_forms_of_calls_work_and_a_read_ends_when_its_caller_leaves(open_one, path, counter, threads):
    early = threads.submit(counter.add)
    reads = open_one(Counter, socket=path)._machine.reads
    assert early.result() == 1
    assert sorted(threads.map(counter.add, range(40))) == list(range(2, 42))
    value, age = counter.reach.local(0)
    assert value == 41 and 0 < age <= math.inf
    assert counter.repeat(b"x" * (1 << 20), 3) == b"x" * (3 << 20)
    with pytest.raises(KeyError, match="missing"):
        counter.fail()
    with pytest.raises(fairlead.WaitTimeoutError) as raised:
        counter.reach.with_timeout(1)(99)
    assert raised.value.code == "FL_ETIMEOUT"
    with pytest.raises(fairlead.RefusedError, match="64 MiB"):
        counter.add(bytes(64 << 20))

    async def use():
        served, left = (asyncio.create_task(counter.reach.with_timeout(None).aio(value)) for value in (43, 99))
        await asyncio.to_thread(wait_for, lambda: len(reads) == 2)
        assert sorted(await asyncio.gather(counter.add.aio(bytes(1 << 20)), counter.add.aio())) == [42, 43]
        assert await served == 43
        left.cancel()
        await asyncio.to_thread(wait_for, lambda: not reads)

    asyncio.run(use())


def test_clean_restarts_lose_no_call_and_repeat_no_write(open_one, path, counter, threads):
    results, done = [], threading.Event()

    def write():
        while not done.is_set():
            results.append(counter.add())

    replica = open_one(Counter, socket=path)
    writers = [threads.submit(write) for _ in range(4)]
    try:
        for _ in range(3):
            goal = len(results) + 20
            reader = threads.submit(counter.reach, goal + 10)
            wait_for(lambda: len(results) > goal)
            replica.close()
            assert not path.exists()
            replica = open_one(Counter, socket=path)
            assert reader.result() >= goal + 10
    finally:
        done.set()
    assert [writer.result() for writer in writers] == [None] * 4
    assert sorted(results) == list(range(1, counter.reach(0) + 1))


def test_a_broken_connection_repeats_a_read_but_no_write_that_was_sent(path, counter, threads):
    with pytest.raises(fairlead.RefusedError, match="No such file.*nothing was done"):
        counter.add.with_timeout(0.01)()

    def take_request():
        peer = listener.accept()[0]
        assert peer.recv(1000).endswith(b"Counter")
        peer.sendall(REPLY.pack(MAGIC, 0, 0, 0))
        return peer, peer.recv(1000)[REQUEST.size:]

    with socket.create_server(str(path), family=socket.AF_UNIX) as listener:
        listener.settimeout(PATIENCE)
        write = threads.submit(counter.add)
        listener.accept()[0].close()  # Before the write was sent.
        assert take_request()[1] == call("add")
        assert isinstance(write.exception(), fairlead.UnknownOutcomeError)
        read = threads.submit(counter.reach, 1)
        assert take_request()[1] == call("reach", 1)
        peer, data = take_request()
        with peer:
            peer.sendall(_server.encode_error(fairlead.NoResultError("the text", "FL_ENORESULT")))
        assert (data, str(read.exception()), read.exception().code) == (call("reach", 1), "the text", "FL_ENORESULT")
        with pytest.raises(fairlead.RefusedError, match="not answered in time"):
            counter.add.with_timeout(0.01)()


def test_an_exception_of_a_signal_handler_does_not_repeat_a_write(open_one, path, counter, monkeypatch):
    def send_then_time_out(self, data, flags):
        socket.SocketType.send(self, data, flags)
        monkeypatch.undo()
        raise TimeoutError("the alarm")

    open_one(Counter, socket=path)
    monkeypatch.setattr(_client, "Socket", type("Interrupted", (_client.Socket,), {}))
    counter.add()
    monkeypatch.setattr(_client.Socket, "send", send_then_time_out)
    with pytest.raises(TimeoutError, match="the alarm"):
        counter.add()
    assert counter.reach(2) == 2


def test_only_a_stale_socket_is_replaced_and_its_permissions_are_narrow(open_one, path, counter, tmp_path):
    path.write_text("data")
    with pytest.raises(fairlead.OpenError, match="is no socket"):
        open_one(Counter, socket=path)
    assert path.read_text() == "data"
    path.unlink()
    with socket.create_server(str(path), family=socket.AF_UNIX), pytest.raises(fairlead.OpenError, match="in use"):
        open_one(Counter, socket=path, open_timeout=0)
    with pytest.raises(fairlead.OpenError, match="no such group"):
        open_one(Counter, socket=path, socket_group="no-such-group")
    with pytest.raises(ValueError, match="107 bytes"):
        fairlead.connect(Counter, "/" + "x" * 107)
    with open_one(Counter, socket=(longest := f"{path}".ljust(107, "x"))):
        assert fairlead.status(fairlead.connect(Counter, longest), PATIENCE).change
    for group, mode in [(None, 0o600), (grp.getgrgid(os.getgid()).gr_name, 0o660)]:
        with open_one(Counter, socket=path, socket_group=group):
            assert stat.S_IMODE(path.stat().st_mode) == mode
            assert counter.reach(0) == 0
    open_one(Counter, socket=path)
    with pytest.raises(fairlead.RefusedError, match="'Counter', not 'Other'"):
        fairlead.connect(Counter, path, application="Other").add()


@pytest.mark.parametrize("held", ["directory", "port", "socket"])
def test_a_member_waits_for_its_predecessor(open_one, path, counter, threads, caplog, held):
    def start_predecessor():
        predecessor = open_one(Counter)
        predecessor.proxy.reach(0)  # A new member locks its directory only once it has found or created its cluster.
        return predecessor

    with {"directory": start_predecessor, "port": lambda: socket.create_server(("127.0.0.1", PORT)),
          "socket": lambda: socket.create_server(str(path), family=socket.AF_UNIX)}[held]():
        opening = threads.submit(open_one, Counter, socket=path, open_timeout=PATIENCE)
        wait_for(lambda: "for a predecessor" in caplog.text)
    opening.result()
    assert counter.add() == 1


def test_bad_requests_get_an_error_and_never_reach_the_log(open_one, path, counter):
    open_one(Counter, socket=path)
    rng = random.Random(1)

    def answer(data):
        raw = greeted(path)
        raw.sendall(data)
        raw.shutdown(socket.SHUT_WR)
        return read_to_end(raw)

    for bad in [request(WRITE, call("unknown")), request(WRITE, call("add", 1, 2)), request(WRITE, call("add", x=1)),
                request(WRITE, call("reach", 0)), request(READ, call("add")), request(LOCAL_READ, call("add")),
                request(WRITE, call("__init__")), request(WRITE, b""), request(WRITE, call("add") + b"x"),
                request(HELLO, b"Counter"), request(5, call("add")), REQUEST.pack(MAGIC, WRITE, 0, 0),
                REQUEST.pack(MAGIC, WRITE, 1, 2**64 - 1), b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"]:
        assert answer(bad)[:5] == MAGIC + b"\1", bad

    @dataclasses.dataclass
    class Amount:
        value: int

    class NewerCounter:
        @fairlead.write
        def add(self, amount: Amount):
            return amount.value

    with pytest.raises(fairlead.RefusedError, match="cannot run this call.*Amount"):
        fairlead.connect(NewerCounter, path, application="Counter").add(Amount(1))
    applied = 0
    for _ in range(600):
        data = bytearray(call("add", rng.choice([1, "text", (1, [2.0]), {"a": {b"b"}}, 2**70])))
        for _ in range(rng.randint(1, 3)):
            place = rng.randrange(len(data) + 1)
            data[place:place + rng.randint(0, 2)] = rng.randbytes(rng.randint(0, 2))
        whole = request(WRITE, data)
        if rng.random() < 0.1:
            assert answer(whole[:rng.randrange(len(whole))]) == b""
            continue
        reply = answer(whole)
        assert reply[:5] in (MAGIC + b"\0", MAGIC + b"\1"), data
        applied += reply[4] == 0 and reply[REPLY.size:][:1] == b"V"
    assert 0 < applied == counter.add() - 1


@pytest.mark.parametrize("umask", [0, 0o077])
def test_modes_hold_under_any_umask_before_a_client_can_connect(tmp_path, monkeypatch, umask):
    path, group, seen = tmp_path / "a/b/s", os.getgid() if os.getuid() else 4242, []

    def listen(self, backlog):
        seen.extend([self.getsockname(), path.stat().st_gid])
        seen.extend(file.stat().st_mode & 0o777 for file in (path, *path.parents[:2]))
        _server._remove_if_stale(str(path))  # Another member starts at this moment.
        seen.append(path.exists())
        socket.SocketType.listen(self, backlog)

    monkeypatch.setattr(_server.Socket, "listen", listen)
    previous = os.umask(umask)
    try:
        fairlead.Replica(Counter, tmp_path / "a/data", "n1", f"n1=127.0.0.1:{PORT}", socket=path,
                         socket_group=str(group)).close()
    finally:
        os.umask(previous)
    assert seen == [str(path), group, 0o660, 0o755, 0o755, True]


def test_only_a_lasting_denial_refuses_a_call(open_one, path, counter, monkeypatch):
    def connect(self, address):
        if next(denials, False):
            raise OSError(errno.EACCES, "denied")
        socket.SocketType.connect(self, address)

    denials = iter([True] * (_client.DENIALS_MAX + 2))
    open_one(Counter, socket=path)
    monkeypatch.setattr(_client.Socket, "connect", connect)
    with pytest.raises(fairlead.RefusedError) as raised:
        counter.add()
    assert (raised.value.code, counter.add()) == ("FL_EACCES", 1)


def test_a_lost_socket_is_bound_again_but_replaces_no_other(open_one, path, counter, tmp_path, monkeypatch, caplog):
    monkeypatch.setattr(_server, "CHECK_INTERVAL", 0.01)
    with open_one(Counter, socket=path):
        with socket.create_server(str(tmp_path / "other"), family=socket.AF_UNIX):
            (tmp_path / "other").rename(path)
            wait_for(lambda: "in use by another process" in caplog.text)
            path.unlink()
        assert counter.add() == 1
        assert "its file was removed" in caplog.text and stat.S_IMODE(path.stat().st_mode) == 0o600
    assert not path.exists()


def test_waiting_reads_keep_their_connections_at_the_limit(open_one, path, counter, threads, monkeypatch, caplog):
    monkeypatch.setattr(_server, "CONNECTIONS_MAX", 3)
    monkeypatch.setattr(_server, "ADMISSION_TIMEOUT", PATIENCE)
    monkeypatch.setattr(_server, "STALL_TIMEOUT", 2 * PATIENCE)
    replica = open_one(Counter, socket=path)
    others = [fairlead.connect(Counter, path, timeout=PATIENCE) for _ in range(8)]
    assert sorted(threads.map(lambda other: other.add(), others)) == list(range(1, 9))
    readers = [threads.submit(counter.reach, 9) for _ in range(2)]
    wait_for(lambda: len(replica._machine.reads) == 2)
    tickets = set(replica._machine.reads)
    with pytest.raises(fairlead.RefusedError, match="3 connections are busy"):
        counter.reach(9)
    with greeted(path), monkeypatch.context() as patch, pytest.raises(fairlead.RefusedError) as raised:
        patch.setattr(_server, "ADMISSION_TIMEOUT", 0.05)
        counter.add()
    assert raised.value.code == "FL_EFULL" and caplog.text.count("refuses calls") == 1
    monkeypatch.setattr(_server, "SURPLUS_READ_TIMEOUT_US", PATIENCE * 10**6)
    assert counter.reach(0) == 8 and set(replica._machine.reads) == tickets
    assert [counter.add()] + [reader.result() for reader in readers] == [9] * 3


def test_clients_that_read_keep_their_replies_while_new_calls_wait(open_one, path, counter, threads, monkeypatch):
    monkeypatch.setattr(_server, "BUFFERED_SIZE_MAX", 3 << 20)
    monkeypatch.setattr(_server, "STALL_TIMEOUT", PATIENCE)
    open_one(Counter, socket=path)
    with greeted(path) as first, greeted(path) as second:
        sizes = {}
        for raw in (first, second):
            raw.sendall(request(READ, call("repeat", b"x", 2 << 20)))
            sizes[raw] = REPLY.unpack(raw.recv(REPLY.size))[3]
        patient, hasty = threads.submit(counter.add), greeted(path)
        hasty.sendall(REQUEST.pack(MAGIC, WRITE, 1000, len(call("add"))) + call("add"))
        assert read_to_end(hasty)[REPLY.size:].startswith(b"FL_EFULL ")
        assert fairlead.status(counter, PATIENCE).term > 0 and not patient.done()
        for raw, size in sizes.items():
            with raw.makefile("rb") as reply:
                assert len(reply.read(size)) == size
        assert patient.result() == 1


@pytest.mark.parametrize("limit", ["CONNECTIONS_MAX", "BUFFERED_SIZE_MAX"])
def test_stalled_clients_make_room_at_the_limits(open_one, path, counter, monkeypatch, limit):
    for name, value in {limit: 1, "STALL_TIMEOUT": 0.05, "ADMISSION_TIMEOUT": PATIENCE}.items():
        monkeypatch.setattr(_server, name, value)
    monkeypatch.setattr(_server, "CHECK_INTERVAL", 0.01)
    monkeypatch.setattr(_server, "SURPLUS_READ_TIMEOUT_US", PATIENCE * 10**6)
    open_one(Counter, socket=path)
    deaf = greeted(path)
    deaf.sendall(request(READ, call("repeat", b"x", 2 << 20)))
    assert deaf.recv(4) == MAGIC
    assert counter.add() == 1
    assert len(read_to_end(deaf)) < 2 << 20
    slow = greeted(path)
    slow.sendall(request(WRITE, call("add", bytes(2 << 20)))[:100])
    assert counter.add() == 2
    assert read_to_end(slow) == b""
