"""python_rollout.py DIRECTORY NAME MEMBERS ADMIN COUNT - a member with COUNT records and one caller, for rollout.py.

It prints events with their times: it `opens` its replica, `passes` the manual's readiness probe, `answers` a write,
and `closes` the replica after SIGTERM."""
import contextlib
import logging
import os
import signal
import sys
import threading
import time

import fairlead

BONUS = 1
BATCH = 1000
REST_S = 0.002  # Between two writes.


class Users:
    def __init__(self) -> None:
        self.users: dict[int, dict[str, object]] = {}
        self.paid = 0

    @fairlead.write
    def pay(self, count: int) -> int:
        """Adds the next records until there are `count`, and returns how many are still missing."""
        for k in range(len(self.users), min(len(self.users) + BATCH, count)):
            self.users[k] = dict(name=f"user{k}", email=f"user{k}@example.com", balance=k, roles=["reader"])
        self.paid += BONUS
        return count - len(self.users)


def report(event: str) -> None:
    os.write(1, f"{event} {time.monotonic()}\n".encode())


def keep_writing(users: Users, count: int) -> None:
    with contextlib.suppress(fairlead.Error):  # The member stops.
        while True:
            if users.pay(count) == 0:
                report("answers")
                time.sleep(REST_S)


def main(directory: str, name: str, members: str, admin: str, count: str) -> None:
    logging.basicConfig(level=logging.INFO, format="%(created)f %(message)s")
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    report("opens")
    replica = fairlead.Replica(Users, directory, name, members, admin=admin, application="users", timeout=300)
    with replica as users:
        threading.Thread(target=keep_writing, args=(users, int(count))).start()
        status = replica.status()
        while not (status.is_ready or status.is_standing_by):
            status = replica.next_status(status)
        report("passes")
        signal.sigwait([signal.SIGTERM])
    report("closes")


main(*sys.argv[1:])
