"""Runs the shop.py that lies beside this file. Each line of stdin has an expression, and stdout gets its outcome."""
import ast
import contextlib
import json
import logging
import signal
import sys
import threading

import shop

OUTPUT = threading.Lock()


def evaluate(number: int, expression: str) -> None:
    try:
        outcome = "ok", eval(expression, vars(shop) | {"replica": replica, "shop": replica.proxy})
    except Exception as error:
        outcome = type(error).__name__, str(error)
    with OUTPUT:
        print(json.dumps([number, *outcome]), flush=True)


logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")
signal.signal(signal.SIGINT, signal.default_int_handler)  # A shell's background job inherits an ignored SIGINT.
replica = shop.open_member(**ast.literal_eval(sys.argv[1]))
with contextlib.suppress(KeyboardInterrupt), replica:
    for line in sys.stdin:
        threading.Thread(target=evaluate, args=ast.literal_eval(line)[:2]).start()
