"""python_costs.py DIRECTORY PORT COUNT - lets callgrind count blocking writes of a lone member, for costs.py."""
import ctypes
import os
import signal
import sys

import fairlead

directory, port, count = sys.argv[1:]
KEYS = 1000


class Dictionary:
    def __init__(self) -> None:
        self.values: dict[int, bytes] = {}

    @fairlead.write
    def set(self, key: int, value: bytes) -> None:
        self.values[key] = value


def write(total: int) -> None:
    for k in range(total):
        dictionary.set(k % KEYS, b"%16d" % k)


dictionary = fairlead.Replica(Dictionary, directory, "n1", f"n1=127.0.0.1:{port}").proxy
write(KEYS)
ctypes.CDLL(None).begin_counting()  # This function and the signal's handler are in costs_clock.c.
write(int(count))
signal.raise_signal(signal.SIGRTMAX - 1)
os._exit(0)
