"""Finds the attributes that the methods of a replicated class can read. No answer can depend on another attribute.

The proof is in the bytecode: a method can read an attribute only through `self`. If it uses `self` in any other way
than to name an attribute, as in `helper(self)` or `getattr(self, key)`, then it may read all attributes. The same holds
for each instruction that this module does not know, so a new version of Python makes the answer only more cautious.
"""
import dis
import functools
import inspect
import types
from collections.abc import Iterator
from typing import Any

from . import _methods
from ._records import has_base_in_c

# What these two make of an attribute is in the loaded state, which the snapshot check compares.
CONVERTERS = ("__getstate__", "__setstate__")
READS = ("LOAD_ATTR", "LOAD_METHOD", "LOAD_SUPER_ATTR", "DELETE_ATTR")
CALLS = ("PRECALL", "CALL")
FRAME_READERS = ("locals", "vars", "eval", "exec")  # They can reach `self` without naming it.
PLAIN_SPECIAL_NAMES = ("__init__", "__class__", "__name__")  # Others, such as __dict__, can show all attributes.


class _MayReadAll(Exception):
    pass


def _function_of(accessor: object) -> types.FunctionType:
    """Without the package's own wrappers."""
    if isinstance(accessor, _methods.Method):
        accessor = accessor.function
    if not inspect.isfunction(accessor):
        raise _MayReadAll
    is_timer_wrapper = accessor.__globals__ is vars(_methods)
    return _function_of(vars(accessor)["__wrapped__"]) if is_timer_wrapper else accessor


def _accessors_of(member: object) -> list[object]:
    """All that gets the instance through this attribute of its class."""
    if isinstance(member, property):
        return [part for part in (member.fget, member.fset, member.fdel) if part]
    if isinstance(member, functools.cached_property):
        return [member.func]
    is_storage = inspect.ismemberdescriptor(member) or inspect.isgetsetdescriptor(member)
    is_bound = hasattr(type(member), "__get__") and not isinstance(member, (staticmethod, classmethod))
    return [member] if is_bound and not is_storage else []


def _constant_of(function: types.FunctionType, steps: list[dis.Instruction]) -> str | None:
    """The name that these instructions pass to getattr(): a literal, a constant, or a field of a constant tuple."""
    first, *rest = steps
    variables = dict(zip(function.__code__.co_freevars, function.__closure__ or ()))
    value: Any
    if first.opname == "LOAD_CONST":
        value = first.argval
    elif first.opname == "LOAD_GLOBAL" and first.argval in function.__globals__:
        value = function.__globals__[first.argval]
    elif first.opname == "LOAD_DEREF" and first.argval in variables:
        value = variables[first.argval].cell_contents
    else:
        raise _MayReadAll
    while rest[0].opname == "LOAD_ATTR" and isinstance(value, tuple):
        value = getattr(value, rest.pop(0).argval)
    if rest[0].opname in ("LOAD_CONST", "LOAD_SMALL_INT"):  # The default.
        rest.pop(0)
    if rest[0].opname in CALLS and (value is None or isinstance(value, str)):
        return value
    raise _MayReadAll


def _is_self(code: types.CodeType, step: dis.Instruction, name: str) -> bool:
    """Whether the instruction leaves `self` on top of the stack. One instruction may have two variables."""
    if step.opcode not in (*dis.haslocal, *dis.hasfree) or "LOAD" not in step.opname:
        return False
    *others, last = step.argval if isinstance(step.argval, tuple) else (step.argval,)
    if name in (*code.co_cellvars, *code.co_freevars) and "DEREF" not in step.opname:
        return False  # It passes the variable to an inner function, whose code is examined too.
    if name in others:
        raise _MayReadAll
    return bool(last == name)


def _names_in(function: types.FunctionType, code: types.CodeType, is_converter: bool) -> Iterator[str | None]:
    """`code` is that of the function, or of a function within it."""
    if not function.__code__.co_argcount:
        raise _MayReadAll  # Such as a decorator's wrapper, which gets the instance in `*args`.
    self_name = function.__code__.co_varnames[0]
    steps = [step for step in dis.get_instructions(code) if step.opname != "EXTENDED_ARG"]
    for place, step in enumerate(steps):
        if step.opname in READS and not is_converter:
            yield step.argval
        elif step.opname == "LOAD_GLOBAL" and step.argval in FRAME_READERS and not is_converter:
            raise _MayReadAll
        elif _is_self(code, step, self_name):
            before, after = steps[place - 1], steps[place + 1:]
            called = before.argval if before.opname == "LOAD_GLOBAL" else None
            use = after[1] if after[0].opname == "COPY" else after[0]  # `self.count += 1` begins with a copy.
            if use.opname in (*READS, "STORE_ATTR") or called == "setattr" or (is_converter and called == "vars"):
                continue
            if called not in ("getattr", "hasattr"):
                raise _MayReadAll
            yield _constant_of(function, after)
    for inner in filter(inspect.iscode, code.co_consts):
        yield from _names_in(function, inner, is_converter)


def find_readable(cls: type) -> frozenset[str] | None:
    """A superset of the attributes that the class's methods can read. None: they may read any attribute."""
    if has_base_in_c(cls):
        return None
    try:
        names = frozenset(name for base in cls.__mro__[:-1] for key, member in vars(base).items()
                          if not key.startswith("__annotate") for function in map(_function_of, _accessors_of(member))
                          for name in _names_in(function, function.__code__, key in CONVERTERS) if name)
    except (_MayReadAll, AttributeError, ValueError):  # The last two come from a constant that has no value.
        return None
    has_special_name = any(name.startswith("__") and name not in PLAIN_SPECIAL_NAMES for name in names)
    return None if has_special_name else names
