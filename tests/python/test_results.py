"""What members compare of a write's result, and the texts that stand for the library's objects."""
import collections  # noqa: F401 (The codes use it.)
import dataclasses
import decimal
import functools
import ipaddress
import itertools
import os
import pathlib
import pickle
import random
import subprocess
import sys

import pytest

import fairlead
from fairlead import _codec
from support import HERE, Machine, force_replay, wait_for

PORT = 24490
NAMES = "ada bob cy di ed flo gus hal".split()


@dataclasses.dataclass
class Receipt:
    total: object

    @functools.cached_property
    def itself(self):
        return [self]


class Node:
    """Its hash is its address."""

    def __init__(self, name):
        self.name, self.neighbors = name, []


class Tags(set):
    pass


class Till:
    __fairlead_types__ = [Receipt, Node, fairlead.Stored(Tags, lambda tags: pickle.dumps(list(tags)),
                                                         lambda data: Tags(pickle.loads(data)))]

    def __init__(self):
        self.value = None

    @fairlead.write
    def give(self, code):
        return eval(code) if code else self.value


def ring():
    nodes = [Node(name) for name in NAMES]
    for one, other in zip(nodes, nodes[1:] + nodes):
        one.neighbors += one.name, other.neighbors
    return {name: node.neighbors for name, node in zip(NAMES, nodes)}


def summary_of(code, level=19):
    """It has the part that members compare. "": nothing is added to the digest."""
    machine = Machine(Till)
    [result] = machine.apply([(_codec.encode_call("give", 1, (code,), {}), 0)], (0, 0, 7, 1, 0, 0, level))
    return "" if type(result) is bytes else result[1] and result[1].partition(":")[0]


FROM_SETS = ["set(NAMES)", "list(set(NAMES))", "tuple(frozenset(NAMES))", "{name: len(name) for name in set(NAMES)}",
             "collections.OrderedDict.fromkeys(set(NAMES))", "collections.deque(set(NAMES))", "Tags(NAMES)",
             "Receipt([*set(NAMES)])", "list({Node(name) for name in NAMES})", "list(map(ring().get, set(NAMES)))",
             "{}[object()]", "int(str(set(NAMES)))", "object()"]


def test_equal_results_have_equal_summaries_in_all_processes():
    code = "from test_results import *\nprint([summary_of(code) for code in FROM_SETS])"
    path = os.pathsep.join([str(HERE), os.path.dirname(fairlead.__path__[0])])
    printed = {subprocess.check_output([sys.executable, "-c", code], text=True,
                                       env=os.environ | {"PYTHONHASHSEED": seed, "PYTHONPATH": path}) for seed in "12"}
    assert printed == {f"{[summary_of(code) for code in FROM_SETS]}\n"}


def test_sharing_and_cached_values_do_not_count():
    assert summary_of("[[1]] * 2") == summary_of("[[1], [1]]")
    assert summary_of("Receipt(10).itself[0]") == summary_of("Receipt(10)")


def test_other_values_have_other_summaries_from_level_19_on():
    codes = ["None", "10", "12", "'10'", "[10]", "[10, 10]", "{'a': 10}", "{'a': 12}", "Receipt(10)", "Receipt(12)",
             "decimal.Decimal(12)", "decimal.Decimal(21)"]
    assert len(set(map(summary_of, codes))) == len(codes)
    assert {summary_of(code, level=18) for code in codes} == {""}


def test_the_summary_that_logs_record_never_changes():
    summary = summary_of("[1, 'a', Receipt(decimal.Decimal('1.50'))]")
    assert summary == "give() returned a value with the checksum 47e54858c6f44d52"


def test_in_memory_fails_for_a_result_that_differs_between_members():
    with pytest.raises(AssertionError, match="different outcomes on the members: give"):
        fairlead.in_memory(Till).give("id(self)")


def test_the_repair_for_a_result_that_cannot_be_stored_replays_the_write(open_one, tmp_path, caplog):
    class Repaired(Till):
        __fairlead_types__ = [fairlead.Stored(range, len, range)]

    with open_one(Till, build="fixed") as till:
        with pytest.raises(fairlead.NoResultError):
            till.give("range(3)")
        till.give("'This write brings the digest of the last one.'")
    force_replay(tmp_path)
    with open_one(Repaired, build="fixed", application="Till") as till:
        assert till.give("range(3)") == range(3)
    assert "other results" not in caplog.text


@pytest.mark.parametrize("is_strict", [True, False])
def test_a_replay_with_another_setting_is_noticed(open_one, tmp_path, caplog, monkeypatch, is_strict):
    monkeypatch.setenv("PRICE", "10")
    with open_one(Till, stops_if_results_differ=is_strict) as till:
        assert till.give("os.environ['PRICE']") == till.give("os.environ['PRICE']") == "10"
    force_replay(tmp_path)
    monkeypatch.setenv("PRICE", "12")
    with open_one(Till, stops_if_results_differ=is_strict) as till:
        wait_for(lambda: "give() returned a value with the checksum" in caplog.text)
        if is_strict:
            with pytest.raises(fairlead.RefusedError):
                till.give.with_timeout(0.2)("1")
        else:
            assert till.give("1") == 1


def spelled_values():
    rng = random.Random(1)
    numbers = ["0", "-0", "0E+5", "0.000", "1.50", "-1E-30", "NaN", "-NaN", "NaN120", "sNaN", "-sNaN7", "Inf", "-Inf",
               *(f"{rng.randrange(-10**40, 10**40)}E{rng.randrange(-60, 60)}" for _ in range(50))]
    yield from map(decimal.Decimal, numbers)
    for text in ("0.0.0.0", "192.0.2.1", "::", "::ffff:192.0.2.1", "fe80::1%eth0", "2001:db8::a"):
        yield ipaddress.ip_address(text)
        yield from (ipaddress.ip_interface(f"{text}/{length}") for length in (0, 24, 32))
    yield from map(ipaddress.ip_network, ("10.0.0.0/8", "::ffff:192.0.2.0/120", "fe80::%eth0/64", "::/0"))
    for pieces in itertools.product(["", "/", "\\", ".", "..", "c:", "a b"], repeat=4):
        yield pathlib.PurePosixPath("".join(pieces))
    yield from map(pathlib.PureWindowsPath, ("", "a/b", "c:", "c:a", "c:/a/b", "/a", "//host/share/a", "./c:a", "../a"))
    yield pathlib.Path("/a/b")


def test_each_spelling_loads_as_the_same_value():
    for value in spelled_values():
        loaded = _codec.decode(_codec.encode(value, ""))
        assert (repr(loaded), getattr(loaded, "parts", ())) == (repr(value), getattr(value, "parts", ()))


@pytest.mark.parametrize("value, cls", [(ipaddress.ip_address("::ffff:192.0.2.1"), ipaddress.IPv6Address),
                                        (ipaddress.ip_network("10.0.0.0/8"), ipaddress.IPv4Address),
                                        (pathlib.PurePosixPath("a/b"), pathlib.PurePath)])
def test_only_a_checksum_below_level_19_depends_on_str(monkeypatch, value, cls):
    def checksum(level):
        machine = Machine(Till, level=level)
        machine.state.instance.value = value
        assert machine.save()
        return machine.checksum

    old, new = checksum(18), checksum(19)
    monkeypatch.setattr(cls, "__str__", lambda self: "another spelling")
    assert checksum(18) != old and checksum(19) == new
