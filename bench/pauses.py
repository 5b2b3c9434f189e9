#!/usr/bin/env python3
"""How long a large sorted set keeps others waiting: pauses.py FAIRLEAD FILL CLUSTER PORT ELEMENTS; see types.sh."""
from __future__ import annotations

import subprocess
import sys
import time
from typing import Callable

from cluster import Client, Cluster, is_ready, wait_until

PAUSE = 0.001  # Between an answer and the next question.
CALM = 3.0
BEHIND = 1.0  # What was left to be done is watched too.


def say(name: str, seconds: float) -> None:
    print(f"types.pause.{name} {seconds * 1000:.2f} ms", flush=True)


def watch(
    name: str, client: Client, is_over: Callable[[], bool], commands: tuple[str, ...] = ("PING", "GET small")
) -> None:
    """PING is answered by the loop of the node itself; for GET, a follower has to answer too."""
    longest = dict.fromkeys(commands, 0.0)
    end = None
    while end is None or time.monotonic() < end:
        for command, before in longest.items():
            time.sleep(PAUSE)
            begun = time.monotonic()
            client.ask(command)
            longest[command] = max(before, time.monotonic() - begun)
        if end is None and is_over():
            end = time.monotonic() + BEHIND
    for command, seconds in longest.items():
        say(f"{name}.{command.split()[0].lower()}", seconds)


def watch_command(client: Client, other: Client, name: str, command: str) -> None:
    """While another client has something done."""
    other.socket.setblocking(False)
    other.send(command)

    def is_answered() -> bool:
        try:
            answer = other.socket.recv(4096)
        except BlockingIOError:
            return False
        return answer.startswith(b":1") or sys.exit(f"error: {command} was answered with {answer!r}")

    watch(name, client, is_answered)


def watch_start(cluster: Cluster) -> None:
    """Of a follower, which loads its snapshot."""
    node = cluster.find("follower")
    cluster.run("stop", node["name"])
    clients: list[Client] = []

    def is_there() -> bool:
        try:
            clients.append(Client(node["listen"]))
        except ConnectionRefusedError:
            return False
        return True

    start = [cluster.program, "start", node["name"], "--dir", cluster.directory]
    with subprocess.Popen(start, stdout=subprocess.DEVNULL):
        wait_until(is_there, f"{node['name']} accepts clients")
        clients[0].ask("PING")  # The first one waits for a moment, because most nodes are ready soon.
        watch("start", clients[0], lambda: is_ready(node), ("PING",))


def main() -> None:
    cluster = Cluster(sys.argv[1], sys.argv[2], sys.argv[3], int(sys.argv[4]))
    cluster.begin()
    leader = cluster.find("leader")["listen"]
    call = [cluster.filler, leader.rpartition(":")[2], sys.argv[5], "ZADD scores % member#"]
    if subprocess.run(call, check=False).returncode != 0:
        sys.exit("error: the cluster did not take the sorted set")
    client, other = Client(leader), Client(leader)
    client.ask("SET small 1")
    calm = time.monotonic() + CALM
    watch("calm", client, lambda: time.monotonic() > calm)
    known = cluster.snapshots()
    with subprocess.Popen([cluster.program, "snapshot", "--dir", cluster.directory], stdout=subprocess.DEVNULL):
        watch("snapshot", client, lambda: all(found - known[node] for node, found in cluster.snapshots().items()))
    watch_start(cluster)
    watch_command(client, other, "copy", "COPY scores copied")
    client.ask("ZADD copied 1 member0000000000")
    watch_command(client, other, "delete", "DEL scores")
    watch_command(client, other, "delete_copy", "DEL copied")


main()
