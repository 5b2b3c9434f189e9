"""Runs releases of shop.py on real processes under load, and compares their orders with what the callers were told."""
import itertools
import json
import os
import shutil
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import Any, NamedTuple

from support import HERE, PATIENCE, QUICK, Member, program, status

IS_LONG = os.environ.get("FL_TEST_LONG") == "1"
CTRL_C, KILL = signal.SIGINT, signal.SIGKILL
ORDER_PAUSE_S = POLL_PAUSE_S = 0.06
Edits = list[tuple[str, str]]  # A release: texts of shop.py, and their replacements.


def long_only(test: Callable[..., None]) -> Callable[..., None]:
    test.__test__ = IS_LONG
    return test


def price(value: int) -> Edits:
    return [("PRICE = 10", f"PRICE = {value}")]


def after(text: str, addition: str) -> Edits:
    return [(text, text + addition)]


def attribute(assignment: str) -> Edits:
    return after("self.next_number = first_number\n", f"        {assignment}\n")


def in_class(*lines: str) -> Edits:
    return after("class Shop:\n", "".join(f"    {line}\n" for line in lines))


def method(mark: str, head: str, *body: str) -> Edits:
    return in_class(f"@fairlead.{mark}", f"def {head}:", *(f"    {line}" for line in body))


class Receipt(NamedTuple):
    number: int
    entry: int
    price: int
    units: int
    revenue: int


class ShopMember(Member):
    def __init__(self, code: Path, log: Path, environment: dict[str, str], options: dict[str, Any]) -> None:
        self.log, self.may_end = log, False
        with open(log, "w") as errors:
            self.process = subprocess.Popen([sys.executable, code / "shop_member.py", repr(options)], text=True,
                                            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors,
                                            env=os.environ | environment)
        self.calls, self.ids, self.lock, self.has_ended = {}, itertools.count(), threading.Lock(), False
        self.reader = threading.Thread(target=self.read)
        self.reader.start()
        self.answers = self.goal = 0

    def read(self) -> None:
        """The answers are JSON: in Python 3.11.2, `ast` fails if pytest uses it for a report at the same time."""
        for line in self.process.stdout:
            if line.endswith("\n"):
                number, *outcome = json.loads(line)
                self.calls.pop(number).set_result(outcome)
        super().read()  # Ends the open calls.

    def is_ready(self) -> bool:
        return self.ok("replica.status().is_ready")

    def is_standing_by(self) -> bool:
        return self.ok("replica.status().is_standing_by")

    def passes_probe(self) -> bool:
        return self.ok("(status := replica.status()).is_ready or status.is_standing_by")


class Shops(dict[int, ShopMember]):
    """The running members, by their numbers. Under load, each has one caller, whose calls must all be answered."""

    def __init__(self, directory: Path, port: int) -> None:
        self.directory, self.port = directory, port
        self.voters, self.options = [1, 2, 3], {}
        self.told: dict[str, Receipt] = {}
        self.unknown: set[str] = set()
        self.calls: list[tuple[float, float]] = []  # When each answered call began and ended.
        self.is_loaded, self.full_load_s, self._step_began = False, 1.5, 0.0
        self.pool = ThreadPoolExecutor(16)
        self._callers: list[Future[None]] = []
        self._starts, self._keys = itertools.count(1), itertools.count()

    def admin(self, n: int) -> str:
        return f"127.0.0.1:{self.port + 5 + n}"

    def run(self, n: int, *words: object, check: bool = True) -> str:
        return program(*map(str, words), "--node", self.admin(n), check=check)

    def status(self, n: int) -> dict[str, Any]:
        return next((node for node in status(self.admin(n)).get("nodes", []) if node["name"] == f"n{n}"), {})

    def verdict(self, n: int) -> str:
        self.wait(self[n].passes_probe)
        return self.wait(lambda: self.status(n).get("verdict"))

    def checkpoint(self, n: int) -> Path:
        return self.directory / f"n{n}" / "fairlead-checkpoint"

    def start(self, n: int, edits: Edits = [], package: Path | None = None, **options: Any) -> None:
        """Each start has another hash seed, and another folder for its code."""
        start, source = next(self._starts), (HERE / "shop.py").read_text()
        for old, new in edits:
            assert old in source
            source = source.replace(old, new)
        code = self.directory / f"code-{start}"
        code.mkdir()
        (code / "shop.py").write_text(source)
        shutil.copy(HERE / "shop_member.py", code)
        environment = {"PYTHONHASHSEED": str(start), "PYTHONDONTWRITEBYTECODE": ""}  # Bytecode halves a start.
        environment |= {"PYTHONPATH": str(package)} if package else {}
        assert n not in self
        self._step_began = time.monotonic()
        self[n] = ShopMember(code, self.directory / f"start-{start:02}-n{n}.log", environment, QUICK | dict(
            directory=str(self.directory / f"n{n}"), name=f"n{n}", admin=self.admin(n), never_polls=True,
            timeout=2 * PATIENCE,  # A call on a standby waits through several steps.
            members={f"n{k}": f"127.0.0.1:{self.port + k}" for k in [*self.voters, n]}) | self.options | options)
        if self.is_loaded:
            self._callers.append(self.pool.submit(self._keep_ordering, self[n]))

    def start_all(self, edits: Edits = [], **options: Any) -> None:
        for n in self.voters:
            self.start(n, edits, **options)

    def stop(self, how: signal.Signals, *numbers: int) -> None:
        """Stops these members, or all, at the same time."""
        members = [self.pop(n) for n in numbers or list(self)]
        for member in members:
            member.may_end = True
            member.process.send_signal(how)
        for member in members:
            member.end(0)
            assert how == KILL or member.process.returncode == 0

    def restart(self, how: signal.Signals, n: int, edits: Edits = [], **options: Any) -> None:
        self.stop(how, n)
        self.start(n, edits, **options)

    def roll(self, how: signal.Signals, edits: Edits, **options: Any) -> None:
        """Like Kubernetes, it restarts the next member as soon as the last one passes the readiness probe."""
        for n in self.voters:
            self.restart(how, n, edits, **options)
            self.wait(self[n].passes_probe)

    def order(self, member: ShopMember, count: int = 1) -> Receipt | None:
        key, began = f"order {next(self._keys)}", time.monotonic()
        outcome, value = member.call(f"place_order(shop, {key!r}, {count})")
        if outcome == "ok":
            self.told[key] = Receipt(*value)
        elif outcome != "ValueError":
            assert member.may_end, f"{member.log.name}: {outcome}: {value}"
            if outcome != "RefusedError":
                self.unknown.add(key)
            return None
        member.answers += 1
        self.calls.append((began, time.monotonic()))
        return self.told.get(key)

    def _keep_ordering(self, member: ShopMember) -> None:
        """If a step takes long, the load becomes lighter. Otherwise it would slow down a busy machine further."""
        for turn in itertools.takewhile(lambda _: self.is_loaded and not member.may_end, itertools.count()):
            is_full = time.monotonic() < self._step_began + self.full_load_s or member.answers < member.goal
            if is_full or turn % 10 == 0:
                self.order(member, 1 + member.answers % 5)
            time.sleep(ORDER_PAUSE_S)

    def begin(self, edits: Edits = [], **options: Any) -> None:
        """Starts the cluster and the load, and waits until each member has a checkpoint with orders."""
        self.is_loaded = True
        self.start_all(edits, **options)
        self.serve()
        self.await_checkpoints()

    def end_load(self) -> None:
        self.is_loaded = False
        for caller in self._callers:
            caller.result()

    def wait(self, condition: Callable[[], Any]) -> Any:
        """A caller's failure ends the wait."""
        deadline = time.monotonic() + PATIENCE
        while not (result := condition()):
            for caller in filter(Future.done, self._callers):
                caller.result()
            assert time.monotonic() < deadline, "the condition did not come true"
            time.sleep(POLL_PAUSE_S)
        return result

    def await_checkpoints(self) -> None:
        """Waits until the checkpoint of each member has all orders up to now."""
        entry = max(self.told.copy().values()).entry
        for n in self:
            self.wait(lambda: self.status(n).get("checkpoint", 0) >= entry)

    def serve(self, *numbers: int, calls: int = 5) -> None:
        """Waits until each of these members, or of all, has answered more calls of the load."""
        for n in numbers or self:
            self[n].goal = self[n].answers + calls
        self.wait(lambda: all(member.answers >= member.goal for member in self.values()))
        self._step_began = time.monotonic()

    def charges(self, value: int, *numbers: int) -> None:
        for n in numbers or self:
            assert self.order(self[n]).price == value, f"n{n}"

    def receipts(self, n: int) -> dict[str, Receipt]:
        return {key: Receipt(*receipt) for key, receipt in self[n].ok("shop.receipts()").items()}

    def check(self, *prices: int) -> None:
        """Ends the load. All members must have each order as its caller got it, and these prices in this sequence."""
        self.end_load()
        self.charges(prices[-1])  # No write of unknown outcome is applied after a later one of its member.
        first, *others = map(self.receipts, self)
        changed = [(told, first.get(key)) for key, told in self.told.items() if first.get(key) != told]
        assert not changed, f"{len(changed)} of {len(self.told)} orders have changed, such as {changed[0]}"
        assert all(other == first for other in others), "the members have different orders"
        assert first.keys() <= self.told.keys() | self.unknown, "a refused order exists"
        orders = sorted(first.values())
        assert [order.number for order in orders] == list(range(1, len(orders) + 1))
        assert orders[-1].revenue == sum(order.price * order.units for order in orders)
        found = tuple(value for value, _ in itertools.groupby(order.price for order in orders))
        assert found == prices, f"the prices were {found}"
        for log in self.directory.glob("*.log"):
            assert "has a different state" not in log.read_text(), log.name

    def close(self) -> None:
        self.stop(KILL)
        self.pool.shutdown()
        for log in sorted(self.directory.glob("*.log")):  # Shown after a failure.
            print(log.name, *log.read_text().splitlines()[-25:], sep="\n", file=sys.stderr)
