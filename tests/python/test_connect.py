"""fairlead.connect() and the socket of a member in this process."""
import asyncio
import contextlib
import dataclasses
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
    with pytest.raises(ValueError, match="100 bytes"):
        fairlead.connect(Counter, tmp_path / ("x" * 100))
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


def test_stalled_clients_and_waiting_reads_make_room_at_the_limits(open_one, path, counter, threads, monkeypatch):
    monkeypatch.setattr(_server, "CONNECTIONS_MAX", 3)
    monkeypatch.setattr(_server, "BUFFERED_SIZE_MAX", 3 << 20)
    open_one(Counter, socket=path)
    deaf, slow = greeted(path), greeted(path)
    deaf.sendall(request(READ, call("repeat", b"x", 2 << 20)))
    assert deaf.recv(4) == MAGIC
    assert counter.add() == 1
    slow.sendall(request(WRITE, call("add", bytes(2 << 20)))[:-1])
    assert len(read_to_end(deaf)) < 2 << 20
    readers = [threads.submit(counter.reach, 2) for _ in range(5)]
    assert read_to_end(slow) == b""
    assert counter.add() == 2
    assert [reader.result() for reader in readers] == [2] * 5
