"""Initial values come from the log: on state machines that share a list of entries, and on real members."""
import collections
import datetime
import decimal
import itertools
import logging
import random
import shutil
import types
import uuid

import pytest

import fairlead
from fairlead import _codec, _outcomes
from fairlead._machine import EMPTY_STATE_LEVEL, Machine
from fairlead._saver import Purpose
from fairlead._waiting import TICKET_SIZE
from support import QUICK, program, take_snapshot

PORT = 24440
FILE = "python-first-state"


class Shop:
    def __init__(self, **initial):
        self.orders = []
        vars(self).update(initial)

    @fairlead.write
    def order(self):
        self.orders.append(10 + self.fee + getattr(self, "tax", 0))
        return self.orders[-1]

    @fairlead.read
    def attributes(self):
        return vars(self)


class ConvertedShop(Shop):
    def __getstate__(self):
        return dict(vars(self))

    def __setstate__(self, state):
        vars(self).update(state)


class Ticker:
    """Its timer is due before any write."""

    def __init__(self, first_tick, step):
        self.due, self.step, self.total = first_tick, step, 0

    @fairlead.deadline
    def deadline(self):
        return self.due

    @fairlead.timer
    def tick(self):
        self.due, self.total = None, self.total + self.step

    @fairlead.read
    def ticked(self):
        if self.due is not None:
            raise fairlead.NotYet
        return self.total


# State machines. An entry is a level and a command.

class Process:
    """Applies entries as the library does, which includes another attempt after a stop."""
    stops_max = 1

    def __init__(self, directory, cls=Shop, is_original=False, **initial):
        directory.mkdir(exist_ok=True)
        self.file = directory / FILE
        self.machine = Machine(cls, logging.getLogger("fairlead"), kwargs=initial)
        self.values = self.machine.initial_values
        self.warnings = self.values.open_file(directory, 1 << 20, is_original)
        self.stops = []
        self.load(self.machine.save(EMPTY_STATE_LEVEL, Purpose.EMPTY_STATE))

    def load(self, snapshot):
        assert self.machine.load(snapshot)
        self._base, self._applied = snapshot, []
        return self

    def apply(self, *entries):
        for level, command in entries:
            self._applied.append((level, command))
            self.results = self.machine.apply([(command, 0)], (0, 0, 7, 1, 0, 0, level))
            if isinstance(self.results, str):
                self.stops.append(self.results)
                assert len(self.stops) <= self.stops_max, self.stops
                applied = self._applied
                self.load(self._base).apply(*applied)
        return self

    def command(self, level=18):
        return level, self.values.command()

    def attributes(self):
        ticket = bytes(TICKET_SIZE)
        self.machine.reads[ticket] = types.SimpleNamespace()
        [result] = self.machine.query([(ticket + _codec.encode_call("attributes", 1, (), {}), 0)], (0,) * 7)
        return _outcomes.deliver(result, _codec.BUILT_IN)


def order(level=18):
    return level, _codec.encode_call("order", 1, (), {})


@pytest.fixture
def start(tmp_path):
    return lambda name, cls=Shop, **initial: Process(tmp_path / name, cls, **initial)


both_forms = pytest.mark.parametrize("cls", [Shop, ConvertedShop])


@both_forms
def test_the_first_logged_value_counts_on_all_members(start, cls, caplog):
    first, second = start("n1", cls, fee=50), start("n2", cls, fee=5)
    log = [first.command(), order(), second.command(), order()]
    for process in (first, second):
        assert process.values.can_send
        assert process.apply(*log).attributes() == {"fee": 50, "orders": [60, 60]}
        assert not (process.values.can_send or process.stops or process.file.exists())
    assert caplog.text.count("keeps the state's values") == caplog.text.count("values of fee, although") == 1


def test_logged_values_keep_the_objects_that_they_share(start):
    shared = []
    first, second = start("n1", fee=0, orders=shared, alias=shared), start("n2", fee=0, alias=[])
    assert second.apply(first.command(), order()).attributes()["alias"] == [10]


@both_forms
def test_a_snapshot_says_which_values_the_log_still_lacks(start, cls):
    first, second, third = (start(f"n{fee}", cls, fee=fee) for fee in (1, 2, 3))
    second.load(first.machine.save(18))
    assert second.values.can_send and not second.values.is_overdue
    assert second.apply(third.command(), order()).attributes()["orders"] == [13]
    first.load(second.machine.save(18))
    assert not first.values.can_send
    assert first.apply(first.command(), order()).attributes()["orders"] == [13, 13]


def test_a_command_in_an_entry_below_level_18_is_refused(start):
    first, second = start("n1", fee=50), start("n2", is_original=True, fee=5)
    second.apply(first.command(17))
    assert second.results[0].startswith(b"R")
    assert second.apply(order(17)).attributes()["orders"] == [15]
    assert start("n2", fee=7).attributes()["fee"] == 5
    assert not any(type(item) is bytes for item in _codec.decode(second.machine.save(17))[1])


def old_member(start, cls=Shop):
    """Has served with the fee 50 below level 18, and was restarted with the fee 5."""
    start("old", cls, is_original=True, fee=50)
    return start("old", cls, fee=5).apply(order(17))


@both_forms
def test_a_member_that_joins_an_old_cluster_replays_again_with_the_logged_values(start, cls):
    old, new = old_member(start, cls), start("new", cls, fee=5)
    assert old.values.is_overdue
    early_command = new.command()
    new.apply(order(17))
    assert not new.values.can_send and not new.file.exists()
    assert new.machine.save(17) is None and new.machine.fingerprint == 0
    rest = [early_command, old.command(), order()]
    for process in (old, new):
        assert process.apply(*rest).attributes() == {"fee": 50, "orders": [60, 60]}
    assert not old.stops and "replays its log by itself" in new.stops[0]
    restarted = start("new", cls, fee=1).apply(order(17), *rest)
    assert restarted.attributes() == old.attributes() and not restarted.stops


def test_a_member_with_the_right_values_joins_an_old_cluster_without_a_stop(start):
    log = [order(17), old_member(start).command()]
    assert not start("new", fee=50).apply(*log).stops
    assert not start("new", fee=5).apply(*log).stops


def test_a_member_with_only_an_old_snapshot_and_the_file_logs_the_values(start):
    snapshot = old_member(start).machine.save(17)
    old, new = start("old", fee=5).load(snapshot), start("new", fee=5).load(snapshot)
    assert old.values.is_overdue and not new.values.can_send
    assert new.apply(order()).attributes()["orders"] == [60, 60] and not new.file.exists()
    assert start("late", fee=5).apply(order(17), old.command()).attributes()["orders"] == [60]


def test_a_directory_with_the_file_keeps_its_data_against_another_original_member(start, caplog):
    old, other = old_member(start), start("other", is_original=True, fee=5)
    assert old.apply(other.command()).attributes() == {"fee": 50, "orders": [60]}
    assert "other initial values than another member, in fee" in caplog.text


def test_an_added_attribute_gets_one_value_also_for_the_writes_before_it(start):
    log = [start("n1", fee=50).command(), order()]
    first, second = start("n1", fee=50, tax=0).apply(*log), start("n2", fee=50, tax=3).apply(*log)
    assert first.values.is_overdue
    rest = [first.command(), second.command(), order()]
    for process in (first, second):
        assert process.apply(*rest).attributes() == {"fee": 50, "tax": 0, "orders": [60, 60]}
    assert not first.stops and second.stops
    assert not start("n2", fee=50, tax=3).apply(*log, *rest).stops


def test_an_attribute_that_a_switch_adds_waits_for_the_first_write(start):
    old = start("n1", fee=50)
    base = old.apply(old.command(), order()).machine.save(18)
    first, second = start("n1", fee=5, tax=1).load(base), start("n2", fee=5, tax=2).load(base)
    assert first.values.can_send and not first.values.is_overdue
    assert second.apply(first.command(), order()).attributes() == {"fee": 50, "tax": 1, "orders": [60, 61]}
    assert not second.stops


def test_an_older_build_keeps_the_value_of_an_attribute_for_its_successor(start):
    old, new = start("n1", fee=50), start("n2", fee=50, tax=1)
    snapshot = old.apply(old.command(), order(), new.command()).machine.save(18)
    snapshot = start("n1", fee=50).load(snapshot).machine.save(18)
    upgraded = start("n1", fee=50, tax=2).load(snapshot)
    assert upgraded.attributes()["tax"] == 1 and not upgraded.values.can_send


def test_a_renamed_attribute_keeps_its_logged_value(start):
    class Renamed(Shop):
        __fairlead_renamed__ = {"charge": "fee", "gone": None}

    renamed = start("n2", Renamed, fee=5).apply(start("n1", charge=50, gone=1).command(), order())
    assert renamed.attributes() == {"fee": 50, "orders": [60]} and not renamed.values.can_send


def test_an_unlogged_attribute_does_not_expose_the_data_that_a_later_class_puts_in_its_place(start):
    class Merged(Shop):
        __fairlead_renamed__ = {"orders": "archive"}

        def __init__(self, **initial):
            vars(self).update(initial)

    class Converting(ConvertedShop):
        def __setstate__(self, state, state_version=1):
            vars(self).update(state)

    first = start("n1", fee=50)
    base = first.apply(first.command(), order()).machine.save(18)
    snapshot = start("n1", fee=50, archive=[]).load(base).machine.save(18)
    for cls, name in (Merged, "archive"), (Converting, "orders"):
        later = start("n2", cls, fee=5, archive=[1]).load(snapshot)
        assert later.apply(later.command()).attributes()[name] == [60]


def test_a_build_that_drops_an_attribute_in_a_load_keeps_its_logged_value(start, caplog):
    first = start("n1", fee=50, tax=1)
    log = [first.command(), order()]
    dropped = start("n1", fee=50).load(first.apply(*log).machine.save(18)).machine.save(18)
    loaded, replayed = start("n1", fee=50, tax=2).load(dropped), start("n2", fee=50, tax=2).apply(*log)
    assert loaded.attributes() == replayed.attributes() == {"fee": 50, "tax": 1, "orders": [61]}
    assert caplog.text.count("keeps the state's values of tax, although") == 2
    for process in (loaded, replayed):  # No write has changed the attribute, so a rollback may drop it again.
        start("n3", fee=50).load(process.machine.save(18))


class PlainShop(Shop):
    @fairlead.write
    def order(self):
        self.orders.append(10)


@pytest.mark.parametrize("seed", range(40))
def test_members_of_one_build_agree_after_any_history_of_builds_and_snapshots(start, seed, monkeypatch):
    """Builds add, drop and edit attributes. Members restart from their own snapshots, get others', or lose a disk."""
    monkeypatch.setattr(Process, "stops_max", 3)
    rng, log, disk_numbers = random.Random(seed), [], itertools.count()
    disks = [next(disk_numbers) for _ in range(3)]
    snapshots = [(None, 0)] * 3  # Each with the length of the log that it covers.

    def restart(number, names):
        process = start(f"n{disks[number]}", PlainShop, **{name: rng.randrange(3) for name in names})
        assert not any("cannot load" in warning for warning in process.warnings)
        snapshot, length = snapshots[number]
        return (process.load(snapshot) if snapshot else process).apply(*log[length:])

    def write(process):
        entries = [process.command(), order()] if process.values.can_send else [order()]
        log.extend(entries)
        for member in members:
            member.apply(*entries)

    def random_names():
        return [name for name in "abc" if rng.random() < 0.5]

    members = [restart(number, random_names()) for number in range(3)]
    for _ in range(30):
        number, step = rng.randrange(3), rng.choice(["write", "save", "restart", "restart", "replace"])
        if step == "write":
            write(members[number])
        elif step == "save":
            snapshots[number] = members[number].machine.save(18), len(log)
        else:
            if step == "replace":
                disks[number], snapshots[number] = next(disk_numbers), rng.choice([(None, 0), *snapshots])
            members[number] = restart(number, random_names())
    members = [restart(number, "abc") for number in range(3)]
    write(rng.choice(members))
    snapshots[0], disks[0] = (None, 0), next(disk_numbers)
    assert [member.attributes() for member in members] == [restart(0, "abc").attributes()] * 3


def voucher_classes(load):
    """A stored class, and the only replicated class that knows it."""
    voucher = type("Voucher", (), {})
    stored = fairlead.Stored(voucher, lambda value: 0, lambda saved: load(voucher))
    return voucher, type("WithVouchers", (Shop,), {"__fairlead_types__": [stored]})


def test_a_value_of_an_abandoned_class_does_not_count(start, caplog):
    abandoned_class, shop_class = voucher_classes(load=lambda cls: cls())
    canary = start("n1", shop_class, fee=50, tax=1, voucher=[abandoned_class()])
    log = [start("n2", fee=50).command(), canary.command(), order()]
    early = start("n2", fee=50).apply(*log).machine.save(18)
    rest = [start("n1", fee=50, tax=2, voucher=7).command(), order()]
    late = start("n2", fee=50).load(early).apply(*rest).machine.save(18)
    later_build = dict(fee=50, tax=2, voucher=8)
    for process in (start("n3", **later_build).apply(*log, *rest), start("n4", **later_build).load(early).apply(*rest),
                    start("n5", **later_build).load(late)):
        assert (process.attributes()["tax"], process.attributes()["voucher"]) == (1, 7)
    assert "logged for voucher, because it lacks the class Voucher" in caplog.text


def test_a_member_stops_only_at_values_that_it_needs_and_cannot_load(start):
    cls, shop_class = voucher_classes(load=lambda cls: cls())
    command = start("n1", shop_class, fee=50, voucher=cls()).command()
    _, broken_class = voucher_classes(load=lambda cls: 1 / 0)
    needing = start("n2", broken_class, fee=50, voucher=None)
    assert "do not fit the initial values" in needing.machine.apply([(command[1], 0)], (0, 0, 7, 1, 0, 0, 18))
    assert start("n3", broken_class, fee=5).apply(command).attributes()["fee"] == 50


def test_a_kept_value_has_its_cycles_and_library_types(start):
    cycle = collections.OrderedDict(price=decimal.Decimal("1.5"), days={datetime.date(2020, 1, 2)}, big=2**70,
                                    table=collections.defaultdict(list, a=[(1, frozenset("b"))]))
    cycle["self"] = [cycle]
    snapshot = start("n2", fee=50).apply(start("n1", fee=50, extra=cycle).command()).machine.save(18)
    extra = start("n2", fee=50, extra=None).load(snapshot).machine.state.instance.extra
    assert extra.pop("self")[0] is extra and cycle.pop("self") and extra == cycle


@pytest.mark.parametrize("is_converted", [False, True])
def test_equal_objects_are_equal_initial_values_although_their_bytes_vary(start, is_converted, caplog):
    class Tags:
        def __init__(self, names):
            self.names = set(names)

    def build(is_reversed):
        def save(tags):
            return sorted(tags.names, reverse=is_reversed)

        class Tagged(Shop):
            __fairlead_types__ = [fairlead.Stored(Tags, save, Tags)]

        class ConvertedTagged(Shop):
            def __getstate__(self):
                return vars(self) | {"tags": save(self.tags)}

            def __setstate__(self, state):
                vars(self).update(state, tags=Tags(state["tags"]))

        return ConvertedTagged if is_converted else Tagged

    command = start("n1", build(False), fee=50, tags=Tags("ab")).command()
    assert not start("n2", build(True), fee=50, tags=Tags("ab")).apply(order(), command).stops
    assert not start("n2", build(False), fee=50, tags=Tags("ab")).apply(order(), command).stops
    assert "keeps the state's values" not in caplog.text
    assert start("n3", build(True), fee=50, tags=Tags("ac")).apply(order(), command).stops
    assert "keeps the state's values of tags, although" in caplog.text


def test_another_form_of_getstate_is_no_other_initial_value(start, caplog):
    class Lossy(ConvertedShop):
        def __getstate__(self):
            return {"orders": self.orders, "fee": self.fee}

    class Repaired(ConvertedShop):
        def __setstate__(self, state, state_version=2):
            vars(self).update(state)

    command = start("n1", Lossy, fee=50, tax=1).command()
    start("n2", Repaired, fee=50, tax=1).apply(command)
    assert "keeps the state's values" not in caplog.text
    start("n3", Repaired, fee=5, tax=1).apply(command)
    assert "keeps the state's values of fee, although" in caplog.text


@both_forms
def test_the_warning_about_the_file_names_the_attributes(start, cls, tmp_path):
    old_member(start, cls)
    machine = Machine(cls, logging.getLogger("fairlead"), kwargs={"fee": 5})
    [warning] = machine.initial_values.open_file(tmp_path / "old", 1 << 20)
    assert warning.startswith("keeps the state's values of fee, although")


def test_the_command_alone_is_no_proof_for_a_new_build(start):
    old = old_member(start)
    base, command = old.machine.save(17), old.command()
    for entries, is_proof in (([command], False), ([command, order()], True)):
        checkpoint = old.load(base).apply(*entries).machine.save(18)
        expected = old.machine.fingerprint
        machine = start("old", fee=5).load(base).apply(*entries).machine
        machine.save(18, Purpose.TRIAL, expected)
        assert (machine.fingerprint == expected) == is_proof
        if not is_proof:
            machine.trial(False)
            assert machine.load(checkpoint)
            machine.save(18, Purpose.TRIAL, 0)
            assert machine.fingerprint == 0 and not machine.trial(True)[0]


def test_the_socket_refuses_the_command(start):
    process = start("n1", fee=50)
    with pytest.raises(fairlead.RefusedError):
        process.machine.check_call(process.values.command(), False)


def test_in_memory_fails_for_initial_values_that_differ_between_members():
    """Such members answer reads differently until the first write."""
    class Salted(Shop):
        def __init__(self):
            super().__init__(fee=0, salt=uuid.uuid4())

    with pytest.raises(AssertionError, match="would differ in salt"):
        fairlead.in_memory(Salted).order()


# Real members, all in this process.

def admin(number):
    return f"127.0.0.1:{PORT + 3 + number}"


@pytest.fixture
def open_member(tmp_path):
    opened = []

    def open_replica(number, size, cls=Shop, options={}, **initial):
        members = {f"n{n}": f"127.0.0.1:{PORT + n}" for n in range(1, size + 1)}
        opened.append(fairlead.Replica(cls, tmp_path / f"n{number}", f"n{number}", members, admin=admin(number),
                                       kwargs=initial, **QUICK | options))
        return opened[-1]

    yield open_replica
    for replica in opened:
        replica.close()


@pytest.fixture
def commands(monkeypatch):
    """Gets an item whenever a member applies the command."""
    applied, apply = [], fairlead._initial_values.InitialValues.apply
    monkeypatch.setattr(fairlead._initial_values.InitialValues, "apply",
                        lambda *args: (applied.append(args), apply(*args))[1])
    return applied


@both_forms
def test_members_that_join_with_other_values_replay_alike(open_member, tmp_path, cls):
    with open_member(1, 1, cls, fee=50) as shop:
        assert shop.order() == 60
    shops = [open_member(number, 3, cls, fee=number).proxy for number in (1, 2, 3)]
    assert [shop.order() for shop in shops] == [60] * 3
    assert [shop.attributes() for shop in shops] == [{"fee": 50, "orders": [60] * 4}] * 3
    assert not list(tmp_path.glob(f"*/{FILE}"))


def test_neither_a_read_nor_a_restart_adds_a_write(open_member, commands):
    with open_member(1, 1, fee=50) as shop:
        assert shop.attributes()["fee"] == 50
    assert not commands
    with open_member(1, 1, fee=5) as shop:
        assert shop.order() == shop.order() == 15
    assert len(commands) == 1
    with open_member(1, 1, fee=1) as shop:
        assert shop.attributes()["fee"] == 5
        replayed = len(commands)
        assert shop.order() == 15 and len(commands) == replayed


def test_the_first_write_of_a_client_follows_the_values(open_member, tmp_path):
    path = tmp_path / "socket"
    with open_member(1, 1, options={"socket": path}, fee=50):
        assert fairlead.connect(Shop, path).order() == 60
    assert not (tmp_path / "n1" / FILE).exists()
    assert open_member(1, 1, fee=5).proxy.attributes() == {"fee": 50, "orders": [60]}


def test_a_timer_before_the_first_write_waits_for_the_values(open_member, tmp_path, caplog):
    tickers = [open_member(number, 3, Ticker, first_tick=number / 1000, step=number).proxy for number in (1, 2, 3)]
    assert len({ticker.ticked() for ticker in tickers}) == 1
    assert not list(tmp_path.glob(f"*/{FILE}")) and "ERROR" not in caplog.text


def test_a_member_with_another_value_of_an_added_attribute_replays_by_itself(open_member):
    replicas = [open_member(number, 3, fee=50) for number in (1, 2, 3)]
    assert [replica.proxy.order() for replica in replicas] == [60] * 3
    for number, tax in (1, 0), (2, 2), (3, 3):
        replicas[number - 1].close()
        replicas[number - 1] = open_member(number, 3, fee=50, tax=tax)
        assert replicas[number - 1].proxy.order() == 60
    assert [replica.proxy.attributes() for replica in replicas] == [{"fee": 50, "tax": 0, "orders": [60] * 6}] * 3


def test_a_restored_cluster_keeps_its_values_and_logs_an_added_one(open_member, tmp_path):
    with open_member(1, 1, fee=50) as shop:
        shop.order()
        take_snapshot(admin(1))
        program("backup", "save", tmp_path / "backup", "--node", admin(1))
    shutil.rmtree(tmp_path / "n1")
    program("backup", "restore", tmp_path / "backup", "--dir", tmp_path / "n1", "--name", "n1")
    with open_member(1, 1, fee=5, tax=1) as shop:
        assert shop.order() == 61
    shops = [open_member(number, 3, fee=5, tax=1 if number == 1 else 2).proxy for number in (1, 2, 3)]
    assert [shop.attributes() for shop in shops] == [{"fee": 50, "tax": 1, "orders": [60, 61]}] * 3
    assert not list(tmp_path.glob(f"*/{FILE}"))


def test_only_a_directory_of_an_old_release_gets_the_file_when_it_opens(open_member, tmp_path):
    directory = tmp_path / "n1"
    with open_member(1, 1, fee=50) as shop:
        shop.attributes()
    open_member(1, 1, fee=50).close()
    assert not (directory / FILE).exists()
    (directory / "lock-process").unlink()  # Releases below level 18 have no such file.
    open_member(1, 1, fee=50).close()
    assert open_member(1, 1, fee=5).proxy.order() == 60


def test_another_application_leaves_no_file_in_a_directory_of_an_old_release(open_member, tmp_path):
    with open_member(1, 1, fee=50) as shop:
        shop.order()
    (tmp_path / "n1/lock-process").unlink()
    with pytest.raises(fairlead.OpenError, match="application"):
        open_member(1, 1, ConvertedShop, fee=5)
    assert not (tmp_path / "n1" / FILE).exists()


def test_initial_values_that_are_too_large_stay_in_the_file(open_member, caplog):
    small_log = {"log_size_max": 64 << 10}
    with open_member(1, 1, options=small_log, fee=50, table=bytes(20000)) as shop:
        assert shop.order() == 60
    assert "cannot put its initial state into the log" in caplog.text
    assert open_member(1, 1, options=small_log, fee=5, table=b"").proxy.attributes()["orders"] == [60]
