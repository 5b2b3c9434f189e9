"""What a method has returned or raised, as bytes. Snapshots hold them, so the format never changes.

The bytes are one letter, and a value of _codec.py:

    V  the returned value
    I  the items of an iterator that a read has returned
    E  an exception: module and name of its class, its text, its arguments, its attributes, and its traceback's lines.
       From 0.9.0 on also module and name of the class and of each base, and the outcomes within an ExceptionGroup.
       In these, an empty module is that of the replicated class, which may be `__main__` in only one process.
       Releases 0.10.0 and 0.11.0 may append a ninth item, which is the whole outcome, and replaces the others.
    N  why the returned value cannot be delivered
    R  why the call was refused
"""
import contextlib
import inspect
import itertools
import sys
import traceback
import weakref
from collections.abc import Iterator, MappingView
from typing import Any

from . import _codec, _native
from ._classes import Classes
from ._errors import Error, MethodError, error_for
from ._records import cause_of, class_attributes

NONE = b"V" + _codec.encode(None, "")
ITEMS_MAX = 1 << 24  # Of an iterator, which might never end.
# The classes that methods have raised in this process. A class within a function cannot be found by its name.
_raised: "weakref.WeakValueDictionary[tuple[str, str], type[BaseException]]" = weakref.WeakValueDictionary()


class Items(list[Any]):
    """Of an iterator."""


def consume(value: object) -> object:
    """Copies a read's iterator or view, such as dict.keys(), while the state cannot change."""
    if isinstance(value, Iterator):
        if len(items := Items(itertools.islice(value, ITEMS_MAX + 1))) > ITEMS_MAX:
            raise OverflowError(f"the read's iterator has more than {ITEMS_MAX} items")
        return items
    return list(value) if isinstance(value, MappingView) else value  # type: ignore[call-overload]


def of_value(name: str, value: object, classes: Classes, form: int) -> bytes:
    try:
        if type(value) is Items:
            return b"I" + _codec.encode(list(value), "its result", classes, form)
        return NONE if value is None else b"V" + _codec.encode(value, "its result", classes, form)
    except MemoryError:
        raise
    except Exception as error:  # A function of fairlead.Stored may raise anything.
        return b"N" + _codec.encode(f"{name}() has run, but {error}", "")


def of_refusal(why: str) -> bytes:
    return b"R" + _codec.encode(why, "")


def _builtin_base(kind: type[BaseException]) -> Any:
    return next(base for base in kind.__mro__ if base.__module__ == "builtins" and issubclass(base, BaseException))


def _slots_of(kind: type[BaseException]) -> list[str]:
    """Such as OSError.errno. AttributeError.obj may be the whole state."""
    return [name for name, value in class_attributes(kind).items()
            if inspect.ismemberdescriptor(value) and not name.startswith("__") and value is not AttributeError.obj and
            value.__objclass__ is not BaseExceptionGroup]


def _parts_of(error: BaseException, classes: Classes, form: int) -> list[object]:
    def supported(value: object) -> object:
        try:
            return _codec.encode([[value]], "", classes, form) and value
        except TypeError:  # An HTTPStatus must stay a number. __str__() may return a subclass of str.
            return int(value) if isinstance(value, int) else str.__str__(str(value))

    kind = type(error)
    lines = [f'  File "{frame.f_code.co_filename}", line {line}, in {frame.f_code.co_name}'
             for frame, line in traceback.walk_tb(error.__traceback__)][1:][-10:]
    bases = {("" if base.__module__ == classes.module else base.__module__, base.__qualname__): base
             for base in kind.__mro__ if issubclass(base, BaseException)}
    _raised.update({(base.__module__, base.__qualname__): base for base in bases.values()})
    args: tuple[object, ...] = ()
    text, attributes, inner = "it has no text", {}, []
    with contextlib.suppress(Exception):  # A faulty exception must not stop all members.
        text = str.__str__(str(error))
    with contextlib.suppress(Exception):
        args = tuple(map(supported, _builtin_base(kind).__reduce__(error)[1]))  # Only this has an OSError's file.
        slots = {name: value for name in _slots_of(kind) if (value := getattr(error, name, None)) is not None}
        attributes = {name: supported(value) for name, value in (slots | vars(error)).items()}
        if isinstance(error, BaseExceptionGroup):
            inner = [of_exception(one, classes, form) for one in error.exceptions]
    return [kind.__module__, kind.__qualname__, text, args, attributes, lines, list(bases), inner]


def of_exception(error: BaseException, classes: Classes, form: int) -> bytes:
    return b"E" + _codec.encode(_parts_of(error, classes, form), "", classes, form)


def summarize(name: str, error: BaseException) -> str:
    """Members compare the part before the colon. It runs no code of the user's, and is printable ASCII."""
    first = next(iter(BaseException.__dict__["args"].__get__(error)), None)
    return ascii(f"{name}() raised {type(error).__name__}")[1:-1] + (f": {first[:80]!a}" if type(first) is str else "")


def _find_class(module: str, name: str) -> Any:
    """It looks only into what is imported, and calls no __getattr__() that might import more."""
    found: Any = sys.modules.get(module)
    for part in name.split("."):
        found = getattr(found, "__dict__", {}).get(part)
    found = _raised.get((module, name)) or found
    return found if isinstance(found, type) and issubclass(found, BaseException) else None


def _rebuild(classes: Classes, module: str, name: str, text: str, args: tuple[Any, ...], attributes: dict[str, object],
             lines: list[str], bases: Any = None, inner: Any = None) -> Exception:
    """No constructor of the user's runs, because its parameters need not be the exception's arguments.

    A subclass stands in for a class that this process lacks, or that would give another text. If that fails too,
    the result is a MethodError with as many of the bases as possible.
    """
    def make(kind: Any) -> Any:
        error = _builtin_base(kind).__new__(kind, *args)
        _builtin_base(kind).__init__(error, *args)
        slots = _slots_of(kind)
        for key, value in attributes.items():
            object.__setattr__(error, key, value) if key in slots else vars(error).update({key: value})
        return error

    def attempt(parents: list[Any], words: str, **body: Any) -> Any:
        with contextlib.suppress(Exception):
            return make(type(name.rpartition(".")[2], tuple(parents), {"__str__": lambda self: words, **body}))

    error: Any = None
    found = [_find_class(base[0] or classes.module, base[1]) for base in bases or [(module, name)]]
    kinds = [kind for kind in found if kind]
    with contextlib.suppress(Exception):
        args = (args[0], [_rebuild(classes, *_codec.decode(one[1:], classes)) for one in inner]) if inner else args
        error = exact if str(exact := make(found[0])) == text else None
    if error is None:
        error = attempt(kinds, text, __module__=module)
    # SystemExit would end the caller, StopIteration its loop, and RefusedError would deny that the method has run.
    if not isinstance(error, Exception) or isinstance(error, (Error, StopIteration)):
        kinds = [kind for kind in kinds if issubclass(kind, Exception) and not issubclass(kind, (Error, StopIteration))]
        nearest = (attempt([MethodError, *kinds[at:]], f"{name}: {text}", code="") for at in range(len(kinds) - 1))
        error = next((one for one in nearest if one is not None), MethodError(f"{name}: {text}"))
        error.args = error.args or (str(error),)
    note = "\n".join(["Raised in the replicated method:", *lines])
    vars(error)["__notes__"] = [*vars(error).get("__notes__", ()), note]  # add_note() fails on a frozen dataclass.
    return error  # type: ignore[no-any-return]


def deliver(data: bytes, classes: Classes) -> Any:
    """Returns or raises the outcome."""
    if data == NONE:
        return None
    try:
        letter, value = data[:1], _codec.decode(data[1:], classes)
    except Exception as error:
        raise error_for(_native.FL_ENORESULT, "the method has run, but its outcome does not fit the classes of this "
                        f"process: {cause_of(error)}. Run this process with the member's version of them") from None
    if letter == b"V":
        return value
    if letter == b"I":
        return iter(value)
    if letter != b"E":
        raise error_for(_native.FL_ENORESULT if letter == b"N" else _native.FL_EVERSION, value)
    if value[8:]:
        return deliver(value[8], classes)
    raise _rebuild(classes, *value)
