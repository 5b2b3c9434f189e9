"""Jobs of RQ, for full_queues.mjs: each appends its number to the file DONE.

    rq_full.py PORT    enqueues large jobs until maxmemory refuses one, and prints their number
"""
import itertools
import os
import sys

import redis
import rq


def note(number: int, _padding: bytes) -> None:
    with open(os.environ["DONE"], "a", encoding="ascii") as file:
        file.write(f"{number}\n")


def fill(queue: rq.Queue) -> int:
    for number in itertools.count():
        try:
            queue.enqueue("rq_full.note", number, os.urandom(16000))  # RQ compresses the arguments.
        except redis.ResponseError as error:
            if "maxmemory" not in str(error):
                raise
            break
    return number


if __name__ == "__main__":
    print(fill(rq.Queue(connection=redis.Redis(port=int(sys.argv[1])))))
