"""`python -m fairlead`, and its clients in other processes: gunicorn, gevent and forked children."""
import contextlib
import http.client
import json
import os
import signal
import socket
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from importlib.util import find_spec

import pytest

from support import PATIENCE, examples_of, wait_for

PORT = 24270
FLAGS = ["--directory", "n1", "--name", "n1", "--members", f"n1=127.0.0.1:{PORT}", "--socket", "n1.sock",
         "--election-timeout", "0.3", "--bootstrap-delay", "0.05"]
COUNTING = """
import functools, fairlead
class Counter:
    def __init__(self, start): self.value = start
    @fairlead.write
    def add(self): self.value += 1; return self.value
    @fairlead.read
    def reach(self, value):
        if self.value < value: raise fairlead.NotYet
from_ten = functools.partial(Counter, start=10)
counter = fairlead.connect(Counter, "n1.sock", timeout=60)
"""


def needs(*modules):
    return pytest.mark.skipif(not all(map(find_spec, modules)), reason=f"needs Python's {', '.join(modules)}")


@pytest.fixture
def python(tmp_path):
    """Starts an interpreter in a process group of its own."""
    (tmp_path / "counting.py").write_text(COUNTING)
    started = []

    def start(*words, **options):
        started.append(subprocess.Popen([sys.executable, *words], cwd=tmp_path, text=True, process_group=0, **options))
        return started[-1]

    yield start
    for process in started:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()


def output(python, *words):
    process = python(*words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    return process.communicate(timeout=PATIENCE)[0], process.returncode


def fetch(port, method, path):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE)) as connection:
        connection.request(method, path)
        response = connection.getresponse()
        return response.status, response.read()


@needs("flask", "gunicorn", "gevent")
@pytest.mark.parametrize("release, flags", [
    ("today", ["--preload"]), ("today", ["--worker-class", "gevent"]), ("0.11.0", []),
], ids=["preload", "gevent", "0.11.0"])
def test_the_flask_example_serves_through_a_reload_and_a_kill_of_its_member(python, tmp_path, release, flags):
    def book(seats):
        with ThreadPoolExecutor(4) as pool:
            for seat in seats:
                puts = {guest: pool.submit(fetch, port, "PUT", f"/seats/{seat}/{guest}") for guest in "abcd"}
                answers = {guest: put.result()[0] for guest, put in puts.items()}
                assert sorted(answers.values()) == [200, 409, 409, 409]
                guests[str(seat)] = min(answers, key=answers.get)

    def start_member():
        """The example answers 503 after a few seconds, which a busy machine may need to start Python."""
        with open(tmp_path / "member.log", "w") as errors:
            process = python("-m", "fairlead", "seats:Seats", *FLAGS, stderr=errors)
        wait_for(lambda: "is ready" in (tmp_path / "member.log").read_text())
        return process

    (tmp_path / "seats.py").symlink_to(examples_of(release, tmp_path) / "seats.py")
    guests, log = {}, tmp_path / "gunicorn.log"
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
        gunicorn = python("-m", "gunicorn", "--workers", "2", "--bind", f"fd://{listener.fileno()}", *flags,
                          "--error-logfile", log, "seats:app", pass_fds=[listener.fileno()])
    member = start_member()
    book(range(5))
    gunicorn.send_signal(signal.SIGHUP)
    wait_for(lambda: log.read_text().count("Worker exiting") >= 2)
    book(range(5, 10))
    member.kill()
    member.wait()
    member = start_member()
    book(range(10, 15))
    assert json.loads(fetch(port, "GET", "/seats")[1]) == guests
    member.terminate()
    assert member.wait(PATIENCE) == 0 and not (tmp_path / "n1.sock").exists()


@needs("gevent")
def test_greenlets_share_a_proxy_that_was_used_before_the_patch_and_replica_names_the_remedy(python):
    python("-m", "fairlead", "counting:from_ten", *FLAGS)
    text, _ = output(python, "-W", "ignore", "-c", """if True:
        from counting import *
        counter.add()
        import gevent.monkey; gevent.monkey.patch_all()
        jobs = [gevent.spawn(counter.reach, 14), *(gevent.spawn(counter.add) for _ in range(3))]
        print(sorted(job.get() or 0 for job in jobs), flush=True)
        fairlead.Replica(Counter, "n2", "n2", "n2=127.0.0.1:24272", args=(0,))""")
    assert text.startswith("[0, 12, 13, 14]\n")
    assert all(word in text.splitlines()[-1] for word in ("OpenError", "gevent", "fairlead.connect()"))


def test_forked_children_use_their_own_connections_and_keep_no_socket_of_a_member(python):
    member = python("-c", f"""if True:
        from counting import *
        import multiprocessing, time
        fairlead.Replica(Counter, "n1", "n1", "n1=127.0.0.1:{PORT}", args=(10,), socket="n1.sock",
                         election_timeout=0.3, bootstrap_delay=0.05)
        def add(_): return counter.add()
        counter.add()
        pool = multiprocessing.get_context("fork").Pool(3)
        print(sorted(pool.map(add, range(30), 1)) == list(range(12, 42)), counter.add(), flush=True)
        multiprocessing.get_context("fork").Process(target=time.sleep, args=(600,)).start()
        print("forked", flush=True)
        time.sleep(600)""", stdout=subprocess.PIPE)
    assert [member.stdout.readline() for _ in range(2)] == ["True 42\n", "forked\n"]
    member.kill()
    member.wait()
    python("-m", "fairlead", "counting:from_ten", *FLAGS)
    assert output(python, "-c", "from counting import *; print(counter.add())") == ("43\n", 0)


@pytest.mark.parametrize("words, remedy", [
    (["counting"], "MODULE:CLASS"), (["absent:Counter"], "No module named 'absent'"),
    (["counting:counter"], "neither a class"), (["counting:Counter"], "'start'"),
    (["counting:from_ten", "--tls-ca", "ca.crt"], "--tls-key"), (["counting:from_ten", "--name", "n9"], "n9")])
def test_a_mistake_on_the_command_line_is_explained_without_a_traceback(python, words, remedy):
    text, code = output(python, "-m", "fairlead", *FLAGS, *words)
    assert code == 1 and remedy in text and "Traceback" not in text, text
