"""Applications that count, through Debian's python3-redis: see real_clients.mjs.

real_clients.py RUN PORT[,PORT...] NAME...

One application for each NAME, "redis-py/sentinel" for instance, in a thread of its own, until standard input ends. Each try
becomes a line of JSON: whose, when it was answered (milliseconds since 1970), and how.
This code is only for Debian's version. Applications should copy docs/server/clients.md, which recipes.mjs tests.
"""
import json
import logging
import sys
import threading
import time
import uuid

import redis
from redis.backoff import NoBackoff
from redis.cluster import ClusterNode, RedisCluster
from redis.exceptions import ClusterDownError, RedisClusterException, ResponseError, TryAgainError
from redis.retry import Retry
from redis.sentinel import Sentinel

PAUSE = 0.005
# Longer than the server's own limit of 4 s, so that it always speaks first.
LIMITS = {"socket_timeout": 6, "socket_connect_timeout": 1}
NO_RETRY = Retry(NoBackoff(), 0)


def standalone(addresses, name):
    host, port = addresses[-1]
    return redis.Redis(host, port, client_name=name, retry=NO_RETRY, **LIMITS)


def sentinel(addresses, name):
    sentinels = Sentinel(addresses, sentinel_kwargs={"retry": NO_RETRY, **LIMITS})
    return sentinels.master_for("mymaster", client_name=name, retry=NO_RETRY, **LIMITS)


def cluster(addresses, name):
    nodes = [ClusterNode(host, port) for host, port in addresses]
    return RedisCluster(startup_nodes=nodes, client_name=name, cluster_error_retry_attempts=10, **LIMITS)


WAYS = {"redis-py/standalone": standalone, "redis-py/sentinel": sentinel, "redis-py/cluster": cluster, "redis-py/once": sentinel}

# These say that the command was not done, or that nobody knows. Later versions leave out the word OOM.
OPEN = ("CLUSTERDOWN ", "TRYAGAIN ", "LOADING ", "TIMEOUT ", "OOM ", "command not allowed when used memory")


def once(client, *command):
    """Sends a command until it is answered; it is done once."""
    token, end = uuid.uuid4().hex, time.monotonic() + 540
    while True:
        try:
            return client.execute_command("ONCE", token, *command)
        except (redis.ConnectionError, redis.TimeoutError, ClusterDownError, TryAgainError):
            if time.monotonic() > end:
                raise
        except ResponseError as error:
            if not str(error).startswith(OPEN) or time.monotonic() > end:
                raise
        time.sleep(0.1)


class Application:
    def __init__(self, run, name, addresses, lock):
        connect = WAYS[name]
        self.name = name
        self.key = f"{run}:{name}"
        self.connect = lambda: connect(addresses, self.name)
        self.client = None
        self.lock = lock
        self.ended = False
        # The cluster client sends a command again whose answer was lost, and cannot be told not to: so it sets the count,
        # which may happen twice. And a replica that became the master spoils its map of a cluster with one master: so it is
        # made anew after an error that is no reply.
        self.is_cluster = connect is cluster
        self.count = 0

    def report(self, error=None):
        line = {"app": self.name, "t": int(time.time() * 1000)}
        if error is not None:
            line["error"] = f"{type(error).__name__}: {error}"[:200]
        with self.lock:
            print(json.dumps(line), flush=True)

    def increment(self):
        if self.client is None:
            self.client = self.connect()
        if self.is_cluster:
            self.client.set(self.key, self.count + 1)
            self.count += 1
        elif self.name == "redis-py/once":
            once(self.client, "INCR", self.key)
        else:
            self.client.incr(self.key)

    def run(self):
        while not self.ended:
            try:
                self.increment()
                self.report()
            except (redis.RedisError, RedisClusterException, IndexError) as error:
                self.report(error)
                if self.is_cluster and not isinstance(error, ResponseError):
                    self.client = None
            time.sleep(PAUSE)


def main():
    # The cluster client speaks of its difficulties in both ways.
    logging.disable(logging.CRITICAL)
    sys.unraisablehook = lambda _: None
    run, ports, names = sys.argv[1], sys.argv[2].split(","), sys.argv[3:]
    addresses = [("127.0.0.1", int(port)) for port in ports]
    lock = threading.Lock()
    applications = [Application(run, name, addresses, lock) for name in names]
    threads = [threading.Thread(target=application.run) for application in applications]
    for thread in threads:
        thread.start()
    sys.stdin.read()
    for application in applications:
        application.ended = True
    for thread in threads:
        thread.join()


if __name__ == "__main__":
    main()
