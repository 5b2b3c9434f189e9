"""Replicates a Python class with Raft: mark its methods with @write and @read, and open it with Replica."""
from . import _native
from ._command import Command, command
from ._errors import Error, MethodError, NoResultError, OpenError, RefusedError, UnknownOutcomeError
from ._methods import Call, Method, read, write
from ._replica import TLS, Replica

__version__ = _native.FL_VERSION_STRING
__all__ = ["TLS", "Call", "Command", "Error", "Method", "MethodError", "NoResultError", "OpenError", "RefusedError",
           "Replica", "UnknownOutcomeError", "command", "read", "write"]

for _name in __all__:  # Tracebacks and help() show the public names.
    globals()[_name].__module__ = __name__
