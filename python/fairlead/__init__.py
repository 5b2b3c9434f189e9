"""Replicates a Python class with Raft: mark its methods with @write and @read, and open it with Replica."""
from . import _native
from ._classes import Stored
from ._client import connect, status
from ._command import Command, command
from ._errors import (Error, MethodError, NoResultError, NotYet, OpenError, RefusedError, UnknownOutcomeError,
                      WaitTimeoutError)
from ._memory import advance, in_memory
from ._methods import Method, deadline, read, setter, timer, write
from ._proxy import Call, LocalResult
from ._replica import TLS, Replica
from ._waiting import Status

__version__ = _native.FL_VERSION_STRING
__all__ = ["TLS", "Call", "Command", "Error", "LocalResult", "Method", "MethodError", "NoResultError", "NotYet",
           "OpenError", "RefusedError", "Replica", "Status", "Stored", "UnknownOutcomeError", "WaitTimeoutError",
           "advance", "command", "connect", "deadline", "in_memory", "read", "setter", "status", "timer", "write"]

for _name in __all__:  # Tracebacks and help() show the public names.
    globals()[_name].__module__ = __name__
