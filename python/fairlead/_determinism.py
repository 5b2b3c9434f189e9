"""Watches the first calls of each write for clocks, random numbers and changed globals, with sys.setprofile().

It only logs. Members watch different calls, so an exception would itself make their states differ.
"""
import collections
import contextlib
import datetime
import inspect
import itertools
import logging
import os
import random
import sys
import time
from types import FrameType
from typing import Any

CALLS_MAX = 100  # For each method.
EVENTS_MAX = 20000  # For each call, so that a long one is only a few milliseconds slower.
SOURCES = frozenset({time.time, time.time_ns, time.monotonic, time.monotonic_ns, time.perf_counter,
                     time.perf_counter_ns, time.clock_gettime, time.clock_gettime_ns, os.urandom, os.getpid})
SHARED_GENERATOR = getattr(random.random, "__self__")
# These use clocks for themselves, and return none.
HARMLESS = frozenset({"logging", "importlib", "_frozen_importlib", "threading", "queue", "asyncio", "concurrent"})
CONTAINERS = (list, dict, set, collections.defaultdict, collections.Counter, collections.OrderedDict,
              collections.deque)
LIBRARY = os.path.dirname(os.__file__) + os.sep


def _is_source(frame: FrameType, event: str, function: Any) -> bool:
    if event == "call":
        return (frame.f_code is random.Random.seed.__code__ and frame.f_locals["a"] is None
                or frame.f_code.co_name == "uuid1" and frame.f_globals.get("__name__") == "uuid")
    if event != "c_call":
        return False
    owner, name = function.__self__, function.__name__
    return (function in SOURCES or owner is SHARED_GENERATOR or type(owner) is set and name == "pop" and len(owner) > 1
            or name in ("now", "utcnow", "today") and isinstance(owner, type) and issubclass(owner, datetime.date))


def _size(value: Any, is_inner: bool = False) -> object:
    """A global may be large, so only its size and its identity are compared. For a class, those of its attributes."""
    if issubclass(type(value), type) and not is_inner:
        return [_size(item, True) for name, item in vars(value).items() if not name.startswith("__")]
    return (len(value) if type(value) in CONTAINERS else value if type(value) is int else
            repr(value) if type(value) is itertools.count else 0)


class Watch:
    def __init__(self, log: "logging.LoggerAdapter[Any]") -> None:
        self._log = log
        self._calls: dict[object, int] = {}
        self._found: dict[str, str] = {}  # Each place or global, and what the method has done with it.
        self._reported = 0
        self._globals: dict[str, tuple[object, object]] = {}  # That the call may change, with values and sizes.

    def start(self, method: Any) -> bool:
        """True: stop() must follow. A profiler of the user's is left alone."""
        if (count := self._calls.get(method, 0)) >= CALLS_MAX or sys.getprofile() is not None:
            return False
        self._calls[method] = count + 1
        inner = inspect.unwrap(method)
        self._method = inner if inspect.isfunction(inner) else method
        self._caller, self._events = sys._getframe(1), 0
        sys.setprofile(self._on_event)
        return True

    def stop(self) -> None:
        if sys.getprofile() == self._on_event:
            sys.setprofile(None)
        del self._caller
        while self._globals:
            name, (value, size) = self._globals.popitem()
            if self._method.__globals__.get(name) is not value or _size(value) != size:
                self._found.setdefault(name, f"changes the global `{name}`, which no snapshot holds. If that is state, "
                                             "keep it in self")
        for problem in list(self._found.values())[self._reported:]:
            self._reported += 1
            with contextlib.suppress(Exception):  # A faulty log filter must not stop the member.
                self._log.error("%s() %s", self._method.__name__, problem)

    def _on_event(self, frame: FrameType, event: str, function: Any) -> None:
        self._events += 1
        try:
            if self._events > EVENTS_MAX:
                sys.setprofile(None)
            elif _is_source(frame, event, function):
                self._note(frame, function.__qualname__ if function else "")
            elif event == "call" and frame.f_globals is self._method.__globals__:
                for name in frame.f_globals.keys() & frame.f_code.co_names:
                    self._globals.setdefault(name, (frame.f_globals[name], _size(frame.f_globals[name])))
        except Exception:  # Such as RecursionError. It must not reach the method.
            pass

    def _note(self, frame: FrameType | None, called: str) -> None:
        """The place is the innermost line of the user's own code."""
        place = None
        while frame and frame is not self._caller:
            path = frame.f_code.co_filename
            is_own = path == self._method.__code__.co_filename or not (
                path.startswith((LIBRARY, "<")) or "-packages/" in path)
            package = frame.f_globals.get("__name__", "").partition(".")[0]
            if not is_own and package in HARMLESS:
                return
            if is_own:
                place = place or f"{path}:{frame.f_lineno}"
            elif not place and not path.startswith("<") and package != "pydantic":  # These call a default_factory.
                called = f"{frame.f_globals.get('__name__')}.{frame.f_code.co_name}"
            frame = frame.f_back
        if place:
            self._found.setdefault(place, f"is not deterministic: it calls {called}() at {place}. If that affects the "
                                          "state, the members will differ. fairlead.command() has substitutes: now(), "
                                          "time, monotonic, uuid4() and random")
