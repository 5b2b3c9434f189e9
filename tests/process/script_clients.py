"""Applications that live by scripts, through Debian's python3-redis: its Lock, a rate limit, Redlock, and ONCE.

script_clients.py BINARY [--port N]

Locks and the limit are asked of all nodes of a cluster at once. Redlock's masters are three clusters of one node each,
one of which is down. Ends with 77, which is skipped, without python3-redis.
"""
import os
import shutil
import subprocess
import sys
import tempfile
import threading
import time
import uuid
from typing import Callable

try:
    import redis
    from redis.exceptions import LockNotOwnedError
except ImportError:
    print("skipped: python3-redis is not installed")
    sys.exit(77)

TURNS = 25
LIMIT = 10
# Counts in windows: the first one of a window sets its end.
RATE_LIMIT = """
local count = redis.call('INCR', KEYS[1])
if count == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[2]) end
return count <= tonumber(ARGV[1]) and 1 or 0
"""
RELEASE = "return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('DEL', KEYS[1]) or 0"


def connect(port: int) -> "redis.Redis[str]":
    return redis.Redis("127.0.0.1", port, decode_responses=True, socket_timeout=8)


def at_once(work: Callable[[int], None], count: int) -> None:
    """Runs it in threads, each with its number; an error in one of them is one here."""
    errors: list[Exception] = []

    def run(number: int) -> None:
        try:
            work(number)
        except Exception as error:
            errors.append(error)

    threads = [threading.Thread(target=run, args=(number,)) for number in range(count)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    if errors:
        raise errors[0]


def check_lock(ports: list[int]) -> None:
    """A counter that is read and written in two steps counts right if the lock excludes."""
    first = connect(ports[0])
    first.set("counter", 0)
    inside: list[int] = []

    def count(number: int) -> None:
        client = connect(ports[number % len(ports)])
        for _ in range(TURNS):
            with client.lock("lock", timeout=10, sleep=0.005):
                assert not inside, "two are in the lock"
                inside.append(number)
                client.set("counter", int(client.get("counter") or 0) + 1)
                inside.remove(number)

    at_once(count, 2 * len(ports))
    assert first.get("counter") == str(2 * len(ports) * TURNS), first.get("counter")
    lock = first.lock("other", timeout=5)
    assert lock.acquire() and lock.extend(10) and lock.reacquire() and lock.owned()
    assert not connect(ports[1]).lock("other").acquire(blocking=False)
    connect(ports[1]).set("other", "a thief")
    try:
        lock.release()
        raise AssertionError("a lock of somebody else was released")
    except LockNotOwnedError:
        pass


def check_rate(ports: list[int]) -> None:
    """Of all who ask in one window, just so many are let in."""
    allowed: list[int] = []

    def ask(number: int) -> None:
        limit = connect(ports[number % len(ports)]).register_script(RATE_LIMIT)
        for _ in range(LIMIT):
            allowed.append(limit(keys=["rate"], args=[LIMIT, 60000]))

    at_once(ask, 2 * len(ports))
    assert sum(allowed) == LIMIT, allowed


def check_once(port: int) -> None:
    """The cluster client asks COMMAND for the keys of ONCE, and sends no command whose keys it does not learn."""
    client = redis.RedisCluster("127.0.0.1", port, decode_responses=True, socket_timeout=8)
    for _ in range(2):
        assert client.execute_command("ONCE", "first", "INCR", "once") == 1
        assert client.execute_command("ONCE", "second", "PX", 60000, "EVAL", RATE_LIMIT, 1, "once", 2, 60000) == 1
    assert client.get("once") == "2"


def redlock(masters: "list[redis.Redis[str]]", name: str, duration_ms: int) -> "str | None":
    """A token if a majority of independent masters gave the lock in time."""
    token, begun = uuid.uuid4().hex, time.monotonic()
    votes = 0
    for master in masters:
        try:
            votes += bool(master.set(name, token, nx=True, px=duration_ms))
        except redis.RedisError:
            pass
    if votes > len(masters) // 2 and time.monotonic() - begun < duration_ms / 1000:
        return token
    release(masters, name, token)
    return None


def release(masters: "list[redis.Redis[str]]", name: str, token: str) -> int:
    """From how many masters the lock was taken."""
    released = 0
    for master in masters:
        try:
            released += master.eval(RELEASE, 1, name, token)
        except redis.RedisError:
            pass
    return released


def check_redlock(ports: list[int]) -> None:
    """With one master down, one at a time has the lock."""
    masters = [connect(port) for port in ports]
    token = redlock(masters, "red", 30000)
    assert token and redlock(masters, "red", 30000) is None
    assert release(masters, "red", "another") == 0
    assert release(masters, "red", token) == len(ports) - 1
    assert redlock(masters, "red", 30000)


def main() -> None:
    binary = sys.argv[1]
    port = int(sys.argv[3]) if len(sys.argv) > 3 else 21800
    directory = tempfile.mkdtemp()
    clusters = [("cluster", "3", port)] + [(f"master{k}", "1", port + 40 + 10 * k) for k in range(3)]

    def fairlead(*words: str) -> None:
        subprocess.run([binary, *words, "--quiet"], check=True)

    try:
        for name, count, base in clusters:
            fairlead("up", count, "--port", str(base), "--dir", os.path.join(directory, name))
        ports = [port, port + 10, port + 20]
        check_lock(ports)
        check_rate(ports)
        check_once(port)
        fairlead("down", "--dir", os.path.join(directory, "master1"))
        check_redlock([base for _, _, base in clusters[1:]])
        print("locks exclude, and limits hold")
    finally:
        for name, _, _ in clusters:
            subprocess.run([binary, "down", "--dir", os.path.join(directory, name), "--quiet"], check=False)
        shutil.rmtree(directory)


if __name__ == "__main__":
    main()
