"""What a build depends on, what its trial reports, and calls between members whose records have other fields."""
import asyncio
import collections
import dataclasses
import decimal
import enum
import os
import subprocess
import sys

import attrs
import pytest

import fairlead
from fairlead import _codec
from fairlead._build import build_of
from fairlead._field_notes import UsedClasses
from support import QUICK, Machine, take_snapshot, wait_for
from test_classes import holder, module, record
from test_state import after, converting, versioned, with_attributes

PORT = 24290
FILES = {
    "app.py": "import json, shop.rules as rules\nclass Shop:\n def buy(self): import lazy, vendor.api, missing\n",
    "shop/__init__.py": "#", "shop/rules.py": "from . import (  # (\n prices as p,\n tax)\nfrom .plain.deep import *",
    "shop/prices.py": "A = 1", "shop/tax.py": "B = 1; from shop import \\\n rules", "shop/plain/deep.py": "C = 1",
    "lazy.py": "D = 1", "unused.py": "E = 1", "site-packages/vendor/__init__.py": "import vendor.inner",
    "site-packages/vendor/api.py": "F = 1", "site-packages/vendor/inner.py": "G = 1",
    "site-packages/Vendor-1.0.dist-info/METADATA": ""}


def write_files(root):
    for name, text in FILES.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    return [str(root), str(root / "site-packages")]


def test_a_build_covers_the_imported_modules_and_imports_none(tmp_path, monkeypatch):
    for path in write_files(tmp_path):
        monkeypatch.syspath_prepend(path)
    cls, ignored = __import__("app").Shop, []
    first = build_of(cls)
    for name, text in FILES.items():
        (tmp_path / name).write_text(text + "\n# Edited.")
        ignored += [os.path.basename(name)] * (build_of(cls) == first)
        (tmp_path / name).write_text(text)
    assert ignored == ["unused.py", "inner.py", "METADATA"] and not {"lazy", "vendor"} & sys.modules.keys()
    (tmp_path / "site-packages/Vendor-1.0.dist-info").rename(tmp_path / "site-packages/Vendor-1.1.dist-info")
    assert build_of(cls) != first


def test_a_build_depends_on_no_path_hash_seed_or_earlier_import(tmp_path):
    def builds(seed, start):
        path = os.pathsep.join(write_files(tmp_path / seed) + list(map(os.path.abspath, sys.path)))
        code = (f"from fairlead._build import build_of\nclass Typed:\n def has(self, a): return a in {set('abcdef')}\n"
                f"print(build_of(Typed))\n{start}\nprint(build_of(Shop))")
        return subprocess.check_output([sys.executable, "-c", code], cwd=tmp_path / seed,
                                       env=os.environ | {"PYTHONPATH": path, "PYTHONHASHSEED": seed})

    assert builds("1", "import lazy, unused, vendor.api; from app import Shop") == builds(
        "2", "exec(open(__file__ := 'app.py').read())")


def test_without_source_the_methods_are_the_build():
    source = "class Shop:\n @fairlead.write\n def price(self): return {}"
    one, same, other = (build_of(module(source.format(price)).Shop) for price in (1, 1, 2))
    assert one == same != other


def trial(replayed, checkpoint):
    """As with a checkpoint whose stamp has no fingerprint."""
    assert not replayed.has_fingerprint(0)
    expected = replayed.fingerprint
    assert replayed.trial(False)[0] and replayed.load(checkpoint)
    is_proven, verdict = replayed.has_fingerprint(expected), replayed.trial(True)
    assert is_proven == (verdict == (True, ""))
    return verdict


@pytest.mark.parametrize("body", [{}, {"__getstate__": lambda self: vars(self),
                                       "__setstate__": lambda self, state: vars(self).update(state)}])
@pytest.mark.parametrize("code, text", [("self.a = 1", ""), ("self.a = 2", "the attribute a differs"),
                                        ("self.c = 0", "the attributes a, c differ")])
def test_a_trial_names_the_attributes_that_differ(body, code, text):
    cls = with_attributes({"a": 0, "b": 0}, **body)
    assert trial(after(cls, code), after(cls, "self.a = 1").save()) == (True, text)


def test_the_repair_of_a_lossy_getstate_gets_no_verdict():
    lossy, repaired = (after(cls, "self.data[1] = 1") for cls in (converting(lambda self: []),
                                                                  versioned(lambda self: self.data, 2)))
    assert trial(repaired, lossy.save()) == (False, "the form of __getstate__() has changed")


def apply(machine, caller, *args, code="self.data.extend(args)", index=7):
    call = _codec.encode_call("run", 1, (code, *args), {}, UsedClasses(caller.classes))
    return machine.apply([(call, 0)], (0, 0, index, 1, 0, 0, machine.level))


LOW = enum.Enum("Rank", "LOW HIGH").LOW  # The older member does not find its class.


@pytest.mark.parametrize("old, new", [
    *((record("name", "owner", slots=slots), record(
        "name", "user", ("rank", LOW), ("tags", dataclasses.field(default_factory=list)), slots=slots))
      for slots in (False, True)),
    (collections.namedtuple("Job", "name owner"), collections.namedtuple("Job", "name user rank", defaults=[0])),
    (attrs.make_class("Job", ["name", "owner"]),
     attrs.make_class("Job", {"name": attrs.field(), "user": attrs.field(), "rank": attrs.field(factory=int)}))])
def test_an_older_member_reads_the_old_name_and_omits_a_default(caplog, old, new):
    new.__fairlead_renamed__ = {"owner": "user"}
    older, newer = Machine(holder(old)), Machine(holder(new, type(LOW)))
    job = new({decimal.Decimal(1): 2**70}, new("inner", "ada"))
    for machine in (older, newer):
        apply(machine, newer, job, job)
    first, second = older.state.instance.data
    assert first is second and first == old(job.name, old("inner", "ada")) and not hasattr(first, "rank")
    assert trial(newer, older.save()) == (True, "") and newer.gap_count == 0 and not caplog.text
    assert "do not fit" in apply(older, newer, job, LOW)
    older.level = 16
    assert "do not fit" in apply(older, newer, job)


@pytest.mark.parametrize("kind", [enum.Enum, enum.Flag])
def test_an_older_member_reads_a_renamed_member_of_an_enum(kind):
    old, new = kind("Size", {"SMALL": 1, "LARGE": 2}), kind("Size", {"SMALL": 1, "BIG": 2, "LARGE": 2, "HUGE": 4})
    older, newer = Machine(holder(old)), Machine(holder(new))
    apply(older, newer, new.SMALL, new.BIG)
    assert older.state.instance.data == [old.SMALL, old.LARGE] and "do not fit" in apply(older, newer, new.HUGE)
    assert older.state.checksum_format != newer.state.checksum_format  # They store the member under different names.


def test_a_note_runs_no_factory_with_side_effects():
    numbers = [1, 2]
    job = record(("id", dataclasses.field(default_factory=numbers.pop)))
    apply(machine := Machine(holder(job)), machine, job())
    assert numbers == [1]


def test_the_socket_refuses_notes_that_a_member_could_not_read():
    machine = Machine(holder())
    call = _codec.decode(_codec.encode_call("run", 1, ("0", decimal.Decimal(1)), {}))
    call[2].append([])
    with pytest.raises(fairlead.RefusedError, match="malformed"):
        machine.check_call(_codec.encode(call, "", form=1), False)


def test_a_value_in_a_lacking_field_is_logged_once_and_causes_no_verdict(caplog):
    old, new = record("name"), record("name", ("rank", 0))
    older, newer, upgraded = (Machine(holder(cls)) for cls in (old, new, new))
    for machine in (older, older, newer, newer):
        apply(machine, newer, new("a", 5))
    assert caplog.text.count("run() has a value in the field Job.rank") == 1 and "`since`" in caplog.text
    assert upgraded.load(snapshot := older.save()) and older.load(snapshot)
    for machine in (older, newer, upgraded):
        apply(machine, newer, code="self.data.append(dataclasses.replace(self.data[0]))", index=8)
    assert [machine.gap_count for machine in (older, newer, upgraded)] == [0, 0, 1]
    complete = newer.save()
    for machine in (newer, upgraded):
        assert trial(machine, older.save()) == (False, "an earlier build has applied calls without the field Job.rank")
    checkpoint = upgraded.save()
    apply(upgraded, newer, "changed logic", index=9)
    assert trial(upgraded, checkpoint) == (True, "the attribute data differs")
    assert upgraded.load(complete) and upgraded.gap_count == 0


JOBS = """
import dataclasses
@dataclass
class Job:
    name: str
    {}
class Jobs:
    def __init__(self): self.jobs, self.number = [], 0
    @fairlead.write
    def add(self, job): self.jobs.append(dataclasses.replace(job)); {}
    @fairlead.read
    def all(self): return self.jobs, self.number
"""
ADMIN = f"127.0.0.1:{PORT + 4}"


@pytest.fixture
def restart(tmp_path):
    """Opens one of three members in this process, and closes its predecessor."""
    members, opened = {f"n{n}": f"127.0.0.1:{PORT + n}" for n in (1, 2, 3)}, {}

    def open_member(n, release, **options):
        if n in opened:
            opened[n].close()
        opened[n] = fairlead.Replica(release.Jobs, tmp_path / f"n{n}", f"n{n}", members,
                                     admin=f"127.0.0.1:{PORT + 3 + n}", **QUICK | options)
        return opened[n].proxy

    yield open_member
    for replica in opened.values():
        replica.close()


def test_an_attribute_that_a_snapshot_lacks_keeps_its_first_value(open_one, caplog):
    with open_one(with_attributes({}), admin=ADMIN) as store:
        store.run("")
        take_snapshot(ADMIN)
    for first, expected in [(1000, 1001), (5000, 1002)]:
        with open_one(with_attributes({"number": first})) as store:
            store.run(f"self.number += 1; assert self.number == {expected}")
    assert "ERROR" not in caplog.text


def test_a_standby_tells_its_callers_why(restart, tmp_path, caplog):
    old, new = (module(JOBS.format("", code)) for code in ("", "self.number += 1"))
    [restart(n, old) for n in (3, 2, 1)][-1].add(old.Job("a"))
    jobs, client = restart(1, new, socket=tmp_path / "s", build="2"), fairlead.connect(new.Jobs, tmp_path / "s")
    wait_for(lambda: fairlead.status(client, None).is_standing_by)
    for call in (jobs.all.with_timeout(0.1), lambda: asyncio.run(jobs.all.with_timeout(0.1).aio())):
        with pytest.raises(fairlead.RefusedError, match="stands by: the attribute number differs.*majority"):
            call()
    restart(2, module(JOBS.format("", "self.number -= -1")), build="2")  # The option replaces its other source.
    assert client.all() == ([new.Job("a")], 0) and not fairlead.status(client, None).is_standing_by
    assert "ERROR" not in caplog.text


def test_a_majority_that_lacked_a_field_copies_the_member_that_had_it(restart, caplog):
    old, new = (module(JOBS.format(field, code)) for field, code in [("", ""), ("rank: int = 0", "id(0)")])
    caplog.set_level("INFO")
    jobs = {n: restart(n, new if n == 1 else old) for n in (1, 2, 3)}
    for proxy in jobs.values():
        proxy.all()  # Both builds are admitted now. After the first write, the second build would need a proof.
    jobs[1].add(job := new.Job("a", 5))
    take_snapshot(ADMIN)
    wait_for(lambda: caplog.text.count("saved a snapshot") >= 3)
    jobs |= {n: restart(n, new) for n in (2, 3)}
    wait_for(lambda: all(proxy.all() == ([job], 0) for proxy in jobs.values()))
    assert "n1: quarantines" not in caplog.text and "stands by" not in caplog.text


class Till:
    def __init__(self, cash=0):
        self.cash = cash


def till_shop(kind, is_lossy):
    """Both kinds of save function leave the cash out, until they are repaired."""
    class Shop:
        __fairlead_types__ = [fairlead.Stored(Till, lambda till: [] if is_lossy and kind == "stored" else [till.cash],
                                              lambda parts: Till(*parts))]

        def __init__(self):
            self.till = Till()

        @fairlead.write
        def sell(self, price):
            self.till.cash += price
            return self.till.cash

    if kind == "getstate":
        Shop.__getstate__ = lambda self: {} if is_lossy else {"till": self.till}
        Shop.__setstate__ = ((lambda self, state: None) if is_lossy else
                             lambda self, state, state_version=2: vars(self).update(state))
    return Shop


@pytest.mark.parametrize("kind", ["stored", "getstate"])
def test_the_build_that_repairs_a_lossy_save_gets_the_data_back_from_the_log(tmp_path, kind):
    for build, expected in (("lossy", 30), ("repaired", 60), ("repaired", 90)):
        with fairlead.Replica(till_shop(kind, build == "lossy"), tmp_path, "n1", f"n1=127.0.0.1:{PORT}", build=build,
                              **QUICK) as shop:
            assert shop.sell(30) == expected


def test_a_state_that_can_be_neither_saved_nor_read_lets_no_new_build_replay(tmp_path):
    def open_shop(price):
        class Shop:
            def __init__(self):
                self.orders, self.marker = [], None

            @fairlead.write
            def order(self, is_large):
                self.orders.append(price if is_large else 1)
                self.marker = object() if is_large else None

        return fairlead.Replica(Shop, tmp_path, "n1", f"n1=127.0.0.1:{PORT}", build=str(price), **QUICK)

    for is_large in (False, True):  # Only the first order gets into a checkpoint.
        with open_shop(10) as shop:
            shop.order(is_large)
    with open_shop(99) as shop, pytest.raises(fairlead.RefusedError, match="stands by"):
        shop.order.with_timeout(3)(False)
