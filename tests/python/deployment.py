"""Runs builds of priced_shop.py on real processes under load, as an operator would who follows the members' advice."""
import contextlib
import dataclasses
import enum
import itertools
import json
import os
import shutil
import signal
import subprocess
import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import Any, TypeVar

from ledger import ABSENT, PRICES, Ledger
from shops import ShopMember
from support import HERE, PATIENCE, QUICK, ROOT, program, status

T = TypeVar("T")
WITNESS = 3
ORDER_PAUSE_S = POLL_PAUSE_S = 0.05
STANDBY_TIMEOUT_S = 0.2  # For a read that need not be answered.


@dataclasses.dataclass(frozen=True)
class Build:
    number: int = 0  # It stands in a comment, so that all builds differ.
    price: int = 10
    offers: tuple[tuple[int, int], ...] = ()

    def price_of(self, item: int) -> int:
        return dict(self.offers).get(item, self.price)

    def source(self) -> str:
        text = (HERE / "priced_shop.py").read_text().replace("PRICE = 10", f"PRICE = {self.price}")
        return text.replace("int] = {}", f"int] = {dict(self.offers)}", 1) + f"# Build {self.number}\n"


class Stop(enum.Enum):
    """The values are the exit codes."""
    CLEAN = 0
    KILL = -signal.SIGKILL


def _end_input(member: ShopMember) -> None:
    """The member then closes its replica. A KeyboardInterrupt could break a lock inside Python's Thread.start()."""
    with member.lock, open(os.devnull, "w") as nowhere:
        os.dup2(nowhere.fileno(), member.process.stdin.fileno(), inheritable=False)


def _makes_directory(path: Path) -> bool:
    try:
        path.mkdir()
    except FileExistsError:
        return False
    return True


class Deployment:
    """Three data members, or two and a witness. Each running data member has one caller."""

    def __init__(self, directory: Path, port: int, has_witness: bool) -> None:
        self.directory, self.port, self.has_witness = directory, port, has_witness
        self.numbers = [1, 2] if has_witness else [1, 2, 3]
        self.members: dict[int, ShopMember] = {}
        self.builds: dict[int, Build] = {}  # With which each member has started last.
        self.ledger = Ledger()
        self.newest_item = 0  # Callers order no later item.
        self.steps: list[str] = []
        self.is_new = True
        self._labels: dict[str, Build] = {}  # As the members show them.
        self._addresses = {f"n{n}": f"127.0.0.1:{port + n}" for n in (1, 2, 3)}
        self._jobs: dict[str, subprocess.Popen[bytes]] = {}
        self._pool = ThreadPoolExecutor(len(self.numbers))
        self._callers: list[Future[None]] = []
        self._starts = itertools.count(1)

    def say(self, text: str) -> None:
        self.steps.append(f"{time.strftime('%T')} {text}")

    def admin(self, *numbers: int) -> str:
        return ",".join(f"127.0.0.1:{self.port + 3 + n}" for n in numbers or self.numbers)

    def data(self, n: int) -> Path:
        return self.directory / f"n{n}"

    # Processes

    def start(self, n: int, build: Build) -> None:
        self.say(f"    start n{n} with {build}")
        code, start = self.directory / f"build-{build.number}", next(self._starts)
        if not code.exists():
            code.mkdir()
            (code / "shop.py").write_text(build.source())
            shutil.copy(HERE / "shop_member.py", code)
        environment = {"PYTHONHASHSEED": str(start), "PYTHONDONTWRITEBYTECODE": ""}  # Bytecode halves a start.
        self.builds[n] = build
        self.members[n] = ShopMember(code, self.directory / f"start-{start:03}-n{n}.log", environment, QUICK | dict(
            directory=str(self.data(n)), name=f"n{n}", admin=self.admin(n), members=self._addresses,
            never_polls=True, never_bootstraps=not self.is_new))
        self._callers.append(self._pool.submit(self._keep_ordering, self.members[n]))

    def stop(self, how: Stop, *numbers: int) -> None:
        """Stops these data members, or all, at the same time."""
        self.say(f"    {how.name} stop of {list(numbers or self.members)}")
        members = [self.members.pop(n) for n in numbers or list(self.members)]
        for member in members:
            member.may_end = True
            if how is Stop.KILL:
                member.process.kill()
            else:
                _end_input(member)
        for member in members:
            member.end(0)
            assert member.process.returncode == how.value, member.log.name

    def restart(self, how: Stop, n: int, build: Build) -> None:
        self.stop(how, n)
        self.start(n, build)

    @contextlib.contextmanager
    def without_checkpoints(self) -> Iterator[None]:
        """Directories take the names under which the members write their next checkpoints."""
        paths = [self.data(n) / "fairlead-checkpoint.part" for n in self.numbers]
        for path in paths:
            self.wait(f"the end of the save into {path}", lambda: _makes_directory(path))
        yield
        for path in paths:
            path.rmdir()

    def start_job(self, name: str, *words: object) -> None:
        binary = Path(os.environ.get("FL_BUILD", ROOT / "build")) / "fairlead"
        with open(self.directory / f"start-{next(self._starts):03}-{name}.log", "w") as log:
            self._jobs[name] = subprocess.Popen([binary, *map(str, words)], stdin=subprocess.DEVNULL, stdout=log,
                                                stderr=log)

    def kill_jobs(self, *names: str) -> None:
        for name in names or list(self._jobs):
            job = self._jobs.pop(name)
            job.kill()
            job.wait(PATIENCE)

    def start_witness(self) -> None:
        self.start_job("witness", "serve", "--witness", "--application", "Shop", "--name", f"n{WITNESS}", "--dir",
                       self.data(WITNESS), "--peer", self._addresses[f"n{WITNESS}"], "--web", "off",
                       "--election-timeout", 300, "--busy-poll", "off",
                       "--members", ",".join(map("=".join, self._addresses.items())))

    def close(self) -> None:
        for member in self.members.values():
            member.may_end = True
            member.end()
        self.kill_jobs()
        self._pool.shutdown()

    # Callers

    def order(self, member: ShopMember, item: int, tells_price: bool = True) -> int | None:
        key = self.ledger.begin(item)
        outcome, value = member.call(f"shop.order({key!r}, {item}, {tells_price})")
        if outcome == "ok":
            entry, price = value
            self.ledger.note(member.log.name, key, entry, [price] if tells_price else PRICES)
            return int(price) if tells_price else None
        assert member.may_end, f"{member.log.name}: {outcome}: {value}"
        if outcome == "RefusedError":
            self.ledger.note(member.log.name, key, None, [ABSENT])
        return None

    def _keep_ordering(self, member: ShopMember) -> None:
        for turn in itertools.takewhile(lambda _: not member.may_end, itertools.count()):
            item = self.newest_item if turn % 3 else turn % (self.newest_item + 1)
            self.order(member, item, tells_price=turn % 2 == 0)
            time.sleep(ORDER_PAUSE_S)

    def check_reads(self, n: int) -> None:
        """The local read follows the linearizable one, so it must be as new."""
        ended_keys, member = self.ledger.ended_keys(), self.members[n]
        self.ledger.note_state(f"a read on n{n}", member.ok("shop.all_orders()"), ended_keys)
        self.ledger.note_state(f"a local read on n{n}", member.ok("shop.all_orders.local().value"), ended_keys)

    def check_standby(self, n: int) -> None:
        """A member with another build may refuse any read. It must neither give a wrong answer, nor be ready."""
        read = f"shop.all_orders.with_timeout({STANDBY_TIMEOUT_S})"
        for call, ended_keys in ((f"{read}()", self.ledger.ended_keys()), (f"{read}.local().value", set[str]())):
            outcome, value = self.members[n].call(call)
            assert outcome in ("ok", "RefusedError"), value
            if outcome == "ok":
                self.ledger.note_state(f"{call} on the standby n{n}", value, ended_keys)
        assert not self.members[n].is_ready(), f"n{n} serves with another build"

    def check_serving(self, build: Build, *numbers: int) -> None:
        for n in numbers or self.numbers:
            self.check_reads(n)
            assert self.order(self.members[n], self.newest_item) == build.price_of(self.newest_item), f"n{n}"
            self._labels[self.status(n)["build"]] = build

    # The operator

    def wait(self, what: str, condition: Callable[[], T | None]) -> T:
        """A caller's failure ends the wait, and so does the end of a process."""
        deadline = time.monotonic() + PATIENCE
        while not (result := condition()):
            for caller in filter(Future.done, self._callers):
                caller.result()
            for name, job in self._jobs.items():
                assert job.poll() is None, f"the {name} has ended"
            assert time.monotonic() < deadline, f"waited in vain for {what}"
            time.sleep(POLL_PAUSE_S)
        return result

    def _nodes(self, n: int) -> list[dict[str, Any]]:
        return list(status(self.admin(n)).get("nodes", []))

    def status(self, n: int) -> dict[str, Any]:
        return self.wait(f"the status of n{n}", lambda: next(
            (node for node in self._nodes(n) if node["name"] == f"n{n}" and "build" in node), None))

    def await_three_voters(self) -> None:
        self.wait("three voters", lambda: [(node.get("kind"), node["up"]) for node in self._nodes(1)] ==
                  [("voter", True)] * 3)

    def _is_any_ready(self) -> bool:
        return any(member.is_ready() for member in self.members.values())

    def _find_cut(self) -> dict[str, Any] | None:
        """While builds differ, a member with the previous build is there already, and must end the wait."""
        if len({self.builds[n] for n in self.members}) > 1:
            return None
        return next((node for node in self._nodes(min(self.members)) if node.get("cut_at")), None)

    def _run_previous_build(self, n: int, advice: str) -> None:
        [previous] = {build for label, build in self._labels.items() if f"the previous build ({label})" in advice}
        wanted = self.builds[n]
        self.restart(Stop.CLEAN, n, previous)
        self.wait("a member that serves", self._is_any_ready)
        self.restart(Stop.CLEAN, n, wanted)

    def _accept_cut(self, node: dict[str, Any]) -> None:
        n = int(node["name"][1:])
        self.ledger.allow_rerun(node["cut_at"], self.builds[n].price_of)
        program("skip", str(node["cut_at"]), "--accept", "--yes", "--dir", self.data(n))
        self.wait("a member that serves", self._is_any_ready)

    def follow_advice(self, what: str, condition: Callable[[], bool], helper: int | None) -> None:
        """Waits for the condition. At a cut, the member `helper` runs the previous build once; None accepts the cut."""
        while isinstance(cut := self.wait(what, lambda: condition() or self._find_cut()), dict):
            self.say(f"    {cut['name']} advises: {cut['awaits']}")
            if helper:
                self._run_previous_build(helper, cut["awaits"])
            else:
                self._accept_cut(cut)

    def await_probe(self, n: int, helper: int) -> None:
        self.follow_advice(f"the probe of n{n}", lambda: self.members[n].passes_probe(), helper)

    def await_service(self, helper: int | None) -> None:
        self.follow_advice("all members", lambda: all(member.is_ready() for member in self.members.values()), helper)

    def show(self, source: Path) -> dict[str, Any]:
        return dict(json.loads(program("backup", "show", source, "-o", "json", check=False) or "{}"))
