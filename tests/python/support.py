"""Starts and calls processes of member.py, and runs the program `fairlead`."""
import ast
import itertools
import json
import logging
import os
import signal
import subprocess
import sys
import threading
import time
import types
from concurrent.futures import Future
from pathlib import Path

from fairlead import _classes, _codec, _machine, _outcomes, _waiting

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
PATIENCE = 60
QUICK = {"election_timeout": 0.3, "bootstrap_delay": 0.05, "timeout": PATIENCE}


def examples_of(release, scratch):
    """The folder with the Python examples of "today", or of the previous release, which is unpacked in scratch."""
    if release == "today":
        return ROOT / "examples/python"
    name = f"api-{release.split('.')[1]}"
    subprocess.run(["tar", "-xf", ROOT / f"tests/package/{name}.tar.xz", "-C", scratch], check=True)
    return scratch / name


def wait_for(condition):
    deadline = time.monotonic() + PATIENCE
    while not (result := condition()):
        assert time.monotonic() < deadline, "the condition did not come true"
        time.sleep(0.02)
    return result


def program(*words, check=True):
    done = subprocess.run([Path(os.environ.get("FL_BUILD", ROOT / "build")) / "fairlead", *words], capture_output=True,
                          text=True, timeout=PATIENCE, stdin=subprocess.DEVNULL)
    assert not check or done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def take_snapshot(admin):
    program("snapshot", "--node", admin)


def status(admin):
    return json.loads(program("status", "--node", admin, "-o", "json", check=False) or "{}")


class Machine(_machine.Machine):
    """A member's state machine, without a replica."""

    def __init__(self, cls, *args, level=17):
        super().__init__(cls, logging.getLogger("fairlead"), args)
        self.classes, self.level = _classes.Classes(cls), level

    def save(self):
        return super().save(self.level)

    def has_fingerprint(self, expected):
        """Saves as a trial does."""
        assert super().save(self.level, _machine.Purpose.TRIAL, expected) is not None
        return self.fingerprint == expected != 0

    def write(self, name, *args, seed=1):
        [result] = self.apply([(_codec.encode_call(name, 1, args, {}, self.classes), seed)],
                              (0, 1_700_000_000_000_001, 7, 1, 0, 0, self.level))
        return _outcomes.deliver(result[0] if type(result) is tuple else result, self.classes)

    def read(self, name, *args):
        ticket = bytes(_waiting.TICKET_SIZE)
        self.reads[ticket] = types.SimpleNamespace()
        query = ticket + _codec.encode_call(name, 1, args, {}, self.classes)
        [result] = self.query([(query, 0)], (0, 0, 7, 1, 0, 0, 0))
        return _outcomes.deliver(result[0] if type(result) is tuple else result, self.classes)


class Member:
    """call() returns ("ok", the result), or the name of an exception and its text."""

    def __init__(self, log, hash_seed, **options):
        self.log = log
        with open(log, "a") as errors:
            self.process = subprocess.Popen([sys.executable, HERE / "member.py", repr(options)], text=True,
                                            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors,
                                            env=os.environ | {"PYTHONHASHSEED": str(hash_seed)})
        self.calls, self.ids, self.lock, self.has_ended = {}, itertools.count(), threading.Lock(), False
        self.reader = threading.Thread(target=self.read)
        self.reader.start()

    def read(self):
        for line in self.process.stdout:
            if line.endswith("\n"):
                number, *outcome = ast.literal_eval(line)
                self.calls.pop(number).set_result(tuple(outcome))
        with self.lock:
            self.has_ended = True
        for call in self.calls.values():
            call.set_result(("UnknownOutcomeError", "the process has ended"))

    def call(self, method, *args, timeout=PATIENCE):
        call = Future()
        with self.lock:
            if self.has_ended:
                return "RefusedError", "the process has ended"
            self.calls[number := next(self.ids)] = call
            try:
                os.write(self.process.stdin.fileno(), f"{(number, method, args, timeout)!r}\n".encode())
            except BrokenPipeError:
                pass
        return call.result(2 * PATIENCE)

    def ok(self, method, *args):
        outcome, value = self.call(method, *args)
        assert outcome == "ok", value
        return value

    def says(self, text):
        return text in self.log.read_text()

    def pause(self):
        self.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.process.pid, os.WSTOPPED)  # Until then, its threads may still answer.

    def end(self, how=signal.SIGKILL):
        self.process.send_signal(how)
        self.process.wait(PATIENCE)
        self.reader.join()
        self.process.stdin.close()
        self.process.stdout.close()


class Cluster(dict):
    """The members, by their numbers from 1 to 3. Each start has another hash seed."""

    def __init__(self, directory, port):
        self.directory, self.port, self.seeds = directory, port, itertools.count(1)
        self.members = {f"n{n}": f"127.0.0.1:{port + n}" for n in (1, 2, 3)}

    def admin(self, n):
        return f"127.0.0.1:{self.port + 3 + n}"

    def start(self, n, cls="Ledger", **options):
        if n in self:
            self[n].end()
        self[n] = Member(self.directory / f"n{n}.log", next(self.seeds), **QUICK | dict(
            cls=cls, directory=str(self.directory / f"n{n}"), name=f"n{n}", members=self.members, admin=self.admin(n),
            application="ledger") | options)

    def start_all(self, **options):
        for n in (1, 2, 3):
            self.start(n, **options)
        for n in (1, 2, 3):
            self[n].ok("append", f"first of n{n}")

    def close(self):
        for member in self.values():
            member.end()
            print(member.log.name, *member.log.read_text().splitlines()[-40:], sep="\n")  # Shown after a failure.
