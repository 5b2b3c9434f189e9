"""Members in this process: the status, reads that wait, local reads, timers and learners."""
import asyncio
import math
import shutil
import signal
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

import fairlead
from fairlead import _machine, _waiting
from support import PATIENCE, QUICK, program, take_snapshot, wait_for

PORT = 24250
ADMIN = f"127.0.0.1:{PORT + 9}"
RUNS = []  # The argument of each run of above().


class Counter:
    def __init__(self):
        self.count = 0

    @fairlead.write
    def add(self):
        self.count += 1
        return fairlead.command().restored_us

    @fairlead.read
    def above(self, count):
        RUNS.append(count)
        if self.count <= count:
            raise fairlead.NotYet
        return self.count

    @fairlead.write
    def wait_in_write(self):
        return self.above(self.count)


class Alarm(Counter):
    def __init__(self):
        super().__init__()
        self.due, self.rings = None, []

    @fairlead.write
    def set(self, seconds):
        self.due = fairlead.command().monotonic + seconds

    @fairlead.read
    def all_rings(self):
        return self.rings

    @fairlead.deadline
    def next_ring(self):
        return self.due

    @fairlead.timer
    def ring(self):
        now = fairlead.command()
        self.rings.append((now.monotonic >= self.due, now.index, now.time, now.random.random()))
        self.due, self.count = None, self.count + 1


@pytest.fixture(autouse=True)
def prepare(monkeypatch):
    monkeypatch.setattr(_waiting, "GRACE", PATIENCE)  # On a busy machine, the replica may answer late.
    RUNS.clear()


@pytest.fixture
def open_member(tmp_path):
    opened = []

    def open_replica(n, count, cls=Alarm, **options):
        members = {f"n{k}": f"127.0.0.1:{PORT + k}" for k in range(1, count + 1)}
        opened.append(fairlead.Replica(cls, tmp_path / f"n{n}", f"n{n}", members, **(QUICK | options)))
        return opened[-1]

    yield open_replica
    for replica in opened:
        replica.close()


@pytest.fixture(params=["thread", "asyncio"])
def call(request):
    """Calls a method of a proxy, or next_status(), in one of the two forms."""
    def call_async(method, *args):
        return asyncio.run((method.aio if isinstance(method, fairlead.Call) else
                            method.__self__.next_status_aio)(*args))

    return call_async if request.param == "asyncio" else lambda method, *args: method(*args)


@pytest.fixture
def pool():
    threads = ThreadPoolExecutor()
    yield threads
    threads.shutdown(wait=False)


def status_when(replica, condition, call=lambda method, *args: method(*args)):
    status = replica.status()
    while not condition(status):
        seen, status = status, call(replica.next_status, status, PATIENCE)
        assert status.change > seen.change
    return status


def test_a_read_waits_until_a_write_its_time_out_or_the_close(open_one, call, pool):
    replica = open_one(Counter)
    counter = replica.proxy
    reads = [pool.submit(call, method, count) for count, method in enumerate(
        [counter.above.local, counter.above, counter.above.with_timeout(None)])]
    wait_for(lambda: {0, 1, 2} <= set(RUNS))
    counter.add()
    assert reads[0].result(PATIENCE).value == 1
    counter.add()
    assert reads[1].result(PATIENCE) == 2
    with pytest.raises(fairlead.WaitTimeoutError) as raised:
        call(counter.above.with_timeout(1), 2)
    assert isinstance(raised.value, TimeoutError) and not isinstance(raised.value, fairlead.RefusedError)
    with pytest.raises(fairlead.NotYet):
        counter.wait_in_write()
    replica.close()
    assert reads[2].exception(PATIENCE).code == "FL_ESTOPPED"


def test_a_canceled_read_runs_no_more(open_one):
    async def cancel():
        tasks = [asyncio.create_task(counter.above.with_timeout(None).aio(9)) for _ in range(20)]
        await counter.above.aio(-1)
        await asyncio.to_thread(wait_for, lambda: RUNS.count(9) >= len(tasks))

    counter = open_one(Counter).proxy
    asyncio.run(cancel())
    counter.above(-1)  # A run that had begun before the cancellation has ended now.
    RUNS.clear()
    for count in range(2):
        counter.add()
        counter.above(count)
    assert RUNS == [0, 1]


def cancel_task(method, is_open):
    async def cancel():
        task = asyncio.create_task(method.aio(9))
        await asyncio.to_thread(wait_for, is_open)
        task.cancel()

    asyncio.run(cancel())


def press_ctrl_c(method, is_open):
    def interrupt():
        wait_for(is_open)
        signal.pthread_kill(threading.main_thread().ident, signal.SIGINT)

    before = signal.signal(signal.SIGINT, signal.default_int_handler)  # A background job ignores the signal.
    try:
        with pytest.raises(KeyboardInterrupt):
            threading.Thread(target=interrupt).start()
            method(9)
    finally:
        signal.signal(signal.SIGINT, before)


def is_full(replica):
    """Whether the queue refuses a read. With `queue_size_max=1`, one open call fills the queue."""
    try:
        replica.proxy.above.local.with_timeout(0.001)(-1)
    except fairlead.RefusedError as error:
        return error.code == "FL_EFULL"
    return False


@pytest.mark.parametrize("leave", [cancel_task, press_ctrl_c])
@pytest.mark.parametrize("form", ["confirmed", "local", "socket"])
@pytest.mark.parametrize("member_count", [1, 2], ids=["serving", "without_a_majority"])
def test_a_read_frees_its_room_when_its_caller_leaves(open_member, monkeypatch, leave, form, member_count):
    def submit(*args):
        submitted.append(outcome := real_submit(*args))
        return outcome

    submitted, real_submit = [], _waiting._native.submit
    monkeypatch.setattr(_waiting._native, "submit", submit)
    with tempfile.TemporaryDirectory() as directory:  # The path of a socket must be short.
        replica = open_member(1, member_count, Counter, queue_size_max=1, socket=f"{directory}/socket")
        method = {"confirmed": replica.proxy.above, "local": replica.proxy.above.local,
                  "socket": fairlead.connect(Counter, f"{directory}/socket").above}[form]
        leave(method.with_timeout(None), lambda: submitted and (member_count > 1 or RUNS) and is_full(replica))
        wait_for(lambda: not is_full(replica))


def test_the_status_follows_the_cluster_and_only_a_local_read_outlasts_its_majority(open_member, call, pool):
    first = open_member(1, 2)
    alone = first.status()
    assert alone[2:] == (None, False, False, False, False)
    with pytest.raises(fairlead.WaitTimeoutError):
        call(first.next_status, alone._replace(change=2**62), 0.01)
    second = open_member(2, 2)
    status = status_when(first, lambda status: status.is_ready, call)
    assert status.is_leader == (status.leader == "n1") and status.term > 0
    assert call(first.next_status, alone, 0).change > alone.change
    first.proxy.add()
    read = pool.submit(call, first.proxy.above.with_timeout(None), 1)
    wait_for(lambda: 1 in RUNS)
    second.close()
    assert read.exception(PATIENCE).code == "FL_EUNAVAILABLE"
    status = status_when(first, lambda status: not status.is_ready, call)
    (value, age), later = call(first.proxy.above.local, 0), call(first.proxy.above.local.with_timeout(PATIENCE), 0)
    assert value == 1 and QUICK["election_timeout"] < age < later.age < math.inf
    assert not hasattr(first.proxy.add, "local")
    watch = pool.submit(call, first.next_status, status._replace(change=2**62))
    wait_for(lambda: first._watcher._waiters)
    first.close()
    assert watch.exception(PATIENCE).code == "FL_ESTOPPED"
    wait_for(lambda: not any(thread.name.endswith("-status") for thread in threading.enumerate()))


def test_waits_for_the_status_share_one_thread_and_leave_nothing_when_they_are_canceled(open_one):
    async def cancel():
        count = threading.active_count()
        tasks = [asyncio.create_task(replica.next_status_aio(never)) for _ in range(100)]
        await asyncio.sleep(0)
        assert len(replica._watcher._waiters) == len(tasks) and threading.active_count() <= count + 1

    replica = open_one(Counter)
    never = replica.status()._replace(change=2**62)
    asyncio.run(cancel())
    assert not replica._watcher._waiters


def test_a_timer_runs_once_on_all_members_through_a_failover_and_on_a_learner(open_member):
    members = {f"n{n}": open_member(n, 3) for n in (1, 2, 3)}
    leader = members.pop(status_when(members["n1"], lambda status: status.is_ready).leader)
    leader.proxy.set(0.2)
    leader.close()
    assert [member.proxy.above(0) for member in members.values()] == [1, 1]
    learner = open_member(4, 4, learner=True, admin=ADMIN)
    learner.proxy.set(0.01)
    assert learner.proxy.above(1) == 2
    rings = [member.proxy.all_rings() for member in (*members.values(), learner)]
    assert rings[0] == rings[1] == rings[2] and [ring[0] for ring in rings[0]] == [True, True]
    assert any("n4" in line and "learner" in line for line in program("member", "list", "--node", ADMIN).split("\n"))


class FaultyTimer(Alarm):
    @fairlead.timer
    def ring(self):
        self.count += 100
        raise KeyError("the fault")


class FaultyDeadline(Alarm):
    @fairlead.deadline
    def next_ring(self):
        return self.due and {}["the fault"]


def test_an_invalid_deadline_suspends_timers_while_calls_go_on(open_one, caplog):
    with open_one(Alarm, admin=ADMIN) as alarm:
        for count in (1, 2):
            alarm.set(math.nan)
            wait_for(lambda: caplog.text.count("suspends timers") == count)
            assert caplog.text.count("must return seconds or None, not nan") == count
            assert "timers are suspended" in program("status", "--node", ADMIN)
            alarm.set(0.01)
            assert alarm.above(count - 1) == count


def test_a_lack_of_memory_in_the_deadline_is_no_other_deadline(open_one, caplog, monkeypatch):
    find_deadline, failures = _machine.Machine._deadline_us, [MemoryError()]

    def fail_once(machine):
        time_us = find_deadline(machine)
        if time_us < _machine.UNKNOWN_DEADLINE and failures:
            raise failures.pop()
        return time_us

    monkeypatch.setattr(_machine.Machine, "_deadline_us", fail_once)
    with open_one(Alarm) as alarm:
        alarm.set(0.2)
        assert alarm.above(0) == 1
    assert not failures and "another deadline" not in caplog.text and "has stopped" not in caplog.text


def test_a_deadline_that_raises_suspends_timers_until_its_class_is_corrected(open_one, caplog):
    with open_one(FaultyDeadline, application="Alarm") as alarm:
        alarm.set(0.01)
        wait_for(lambda: "KeyError: 'the fault'" in caplog.text and "suspends timers" in caplog.text)
        assert alarm.above(-1) == 0
    with open_one(Alarm) as alarm:
        assert alarm.above(0) == 1


def test_an_exception_in_a_timer_stops_the_member_until_its_class_is_corrected(open_one, caplog):
    with open_one(FaultyTimer, application="Alarm") as alarm:
        alarm.set(0.01)
        wait_for(lambda: "KeyError: 'the fault'" in caplog.text and "has stopped at entry" in caplog.text)
        with pytest.raises(fairlead.RefusedError):
            alarm.above.local.with_timeout(0.05)(-1)
    with open_one(Alarm) as alarm:
        assert alarm.above(0) == 1


def test_a_restore_keeps_the_deadline_and_shows_its_date(open_one, tmp_path):
    with open_one(Alarm, admin=ADMIN) as alarm:
        assert alarm.add() == 0
        alarm.set(0.5)
        take_snapshot(ADMIN)
        program("backup", "save", tmp_path / "backup", "--node", ADMIN)
    shutil.rmtree(tmp_path / "data")
    program("backup", "restore", tmp_path / "backup", "--dir", tmp_path / "data", "--name", "n1")
    with open_one(Alarm) as alarm:
        assert alarm.above(1) == 2 and alarm.add() > 10**15


def test_a_deadline_is_rounded_up_and_a_wrong_one_is_named():
    def machine(seconds):
        return _machine.Machine(type("Due", (Alarm,), {"next_ring": fairlead.deadline(lambda self: seconds)}), None)

    assert [machine(seconds).next_timer() for seconds in (None, math.inf, -1, 2)] == [2**64 - 1] * 2 + [0, 2000000]
    for seconds in (math.nextafter(micros / 1e6, math.inf) for micros in range(10**9, 10**9 + 100)):
        assert seconds <= machine(seconds).next_timer() / 1e6 < seconds + 2e-6
    for seconds in ("soon", math.nan, False):
        with pytest.raises(TypeError, match="must return seconds or None"):
            machine(seconds)
    with pytest.raises(TypeError, match="one method with @fairlead.deadline and one with @fairlead.timer"):
        _machine.Machine(type("Half", (Alarm,), {"ring": lambda self: None}), None)
