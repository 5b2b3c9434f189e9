"""The Python examples of today and of the last release, as three processes each, and with the program `fairlead`."""
import contextlib
import importlib
import os
import signal
import sqlite3
import subprocess
import sys

import pytest

import fairlead
from support import PATIENCE, ROOT, examples_of, program, status, wait_for

EXAMPLES = ROOT / "examples/python"
PORT = 24230
MEMBERS = ",".join(f"n{n}=127.0.0.1:{PORT + n}" for n in (1, 2, 3))
ADMIN = {f"n{n}": f"127.0.0.1:{PORT + 3 + n}" for n in (1, 2, 3)}


@pytest.fixture(params=["today", "0.11.0"])
def start(tmp_path, request):
    folder = examples_of(request.param, tmp_path)
    started = []

    def start_example(example, name):
        words = [sys.executable, folder / example, name, MEMBERS, ADMIN[name]]
        started.append(subprocess.Popen(words, text=True, cwd=tmp_path, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        bufsize=1))
        return started[-1]

    yield start_example
    for process in started:
        process.kill()
        process.wait()


def ask(process, line):
    print(line, file=process.stdin)
    return process.stdout.readline().rstrip("\n")


def assert_operable(name):
    wait_for(lambda: status(ADMIN[name]).get("up") == 3)
    assert all(member in program("member", "list", "--node", ADMIN[name]) for member in ADMIN)


def test_the_dictionary_survives_a_kill_and_the_removal_of_a_member(start):
    members = {name: start("dictionary.py", name) for name in ADMIN}
    assert ask(members["n1"], "color dark blue") == ask(members["n2"], "color") == "dark blue"
    assert_operable("n2")
    members["n1"].kill()
    assert ask(members["n3"], "color red") == "red"
    members["n1"] = start("dictionary.py", "n1")
    assert (ask(members["n1"], "color"), ask(members["n1"], "size")) == ("red", "None")
    program("member", "remove", "n3", "--force", "--node", ADMIN["n1"])
    assert ask(members["n2"], "size 3") == "3"
    for process in members.values():
        process.stdin.close()
        assert process.wait(PATIENCE) == 0


def test_one_process_runs_the_job_and_tokens_rise_through_a_pause_and_a_kill(start, tmp_path):
    def runs():
        with contextlib.suppress(sqlite3.OperationalError):
            with contextlib.closing(sqlite3.connect(tmp_path / "jobs.sqlite")) as database:
                return database.execute("SELECT member, token FROM runs ORDER BY rowid").fetchall()
        return []

    members = {name: start("leased_lock.py", name) for name in ADMIN}
    holder = wait_for(runs)[-1][0]
    assert_operable(holder)
    for how in (signal.SIGSTOP, signal.SIGKILL):
        with contextlib.closing(sqlite3.connect(tmp_path / "jobs.sqlite", timeout=PATIENCE)) as database:
            database.execute("BEGIN EXCLUSIVE")  # The holder must not be paused while it locks the database.
            holder, count = database.execute("SELECT member, max(rowid) FROM runs").fetchone()
            members[holder].send_signal(how)
            os.waitid(os.P_PID, members[holder].pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        wait_for(lambda: any(member != holder for member, _ in runs()[count:][-1:]))
        members[holder].send_signal(signal.SIGCONT)
    tokens = [token for _, token in runs()]
    assert tokens == sorted(tokens) and len(set(runs())) == len(set(tokens)) >= 3


def test_the_lock_follows_its_lease_and_the_job_refuses_an_old_token(monkeypatch, tmp_path):
    monkeypatch.syspath_prepend(EXAMPLES)
    monkeypatch.chdir(tmp_path)
    example = importlib.import_module("leased_lock")
    lock, tokens = example.Lock(), []
    for owner, now in [("a", 0), ("b", 2.9), ("a", 2.9), ("b", 5.8), ("b", 6), ("a", 6)]:
        with fairlead.Command(monotonic=now):
            tokens.append(lock.acquire(owner, 3))
    assert tokens == [1, None, 1, None, 2, None]
    assert lock.end_of_lease() == 9
    with pytest.raises(fairlead.NotYet):
        lock.wait_until_free()
    lock.expire()
    assert lock.end_of_lease() is lock.wait_until_free() is None
    with fairlead.Command(monotonic=9, restored_us=1000):
        assert lock.acquire("a", 3) == 1000
    assert [example.run_job("n1", token) for token in (1, 2, 1, 2)] == [True, True, False, True]
