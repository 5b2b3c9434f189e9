"""The marks of methods, such as @write and @read."""
import functools
import inspect
import types
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any, Concatenate, Generic, ParamSpec, TypeVar, cast, overload

from ._library_types import being_read
from ._records import class_attributes

if TYPE_CHECKING:
    from ._proxy import Call

P = ParamSpec("P")
R = TypeVar("R")
S = TypeVar("S")
VERSION_MAX = 2**32 - 1


class read_only:
    """Within this context, the writes and the timer of the instance raise."""

    def __init__(self, instance: object) -> None:
        self._instance = instance

    def __enter__(self) -> None:
        self._token = being_read.set(self._instance)

    def __exit__(self, *exception: object) -> None:
        being_read.reset(self._token)


def _check_write(instance: object, function: Callable[..., object]) -> None:
    if instance is being_read.get():
        raise RuntimeError(f"a read or a deadline cannot call {function.__name__}(), which would change the state on "
                           "one member only. Mark the calling method with @fairlead.write")


def check_version(name: str, version: int) -> int:
    if type(version) is not int or not 1 <= version <= VERSION_MAX:
        raise ValueError(f"`{name}` must be an int from 1 to {VERSION_MAX}, not {version!r}")
    return version


def signature_of(function: Any) -> inspect.Signature:
    """The parameters with `self`, and without annotations, which inspect.signature() evaluates from Python 3.14 on."""
    if isinstance(function, type):
        steps = type(function).__call__, function.__new__, getattr(function, "__init__")
        function = next(filter(inspect.isfunction, steps), object.__init__)
    if inspect.isfunction(function) and not hasattr(function, "__signature__"):
        bare = types.FunctionType(function.__code__, {}, None, function.__defaults__, function.__closure__)
        bare.__kwdefaults__, function = function.__kwdefaults__, bare
    return inspect.signature(function)


def _is_ordinary(function: Callable[..., object], may_yield: bool) -> bool:
    inner = inspect.isfunction(function) and inspect.unwrap(function)
    return bool(inner) and not (inspect.iscoroutinefunction(inner) or inspect.isasyncgenfunction(inner) or
                                inspect.isgeneratorfunction(inner) and not may_yield)


def _check_function(function: Callable[..., object], may_yield: bool = False) -> None:
    if isinstance(function, property):
        raise TypeError("a property needs no mark, because its getter is a read. To mark its setter, put "
                        "@fairlead.setter below @NAME.setter")
    if not _is_ordinary(function, may_yield):
        raise TypeError(f"{function!r} cannot be replicated: mark an ordinary method, without `async`. Only a read "
                        "may `yield`")


class Method(Generic[P, R]):
    """A marked method. On a plain instance of its class, such as `self`, it is an ordinary method."""

    def __init__(self, function: Callable[Concatenate[Any, P], R], is_read: bool, since: int) -> None:
        _check_function(function, is_read)
        functools.update_wrapper(self, function)
        self.function: Callable[..., R] = function
        self.is_read = is_read
        self.since = check_version("since", since)

    def find_mismatch(self, args: Sequence[object], kwargs: dict[str, object]) -> str | None:
        """Why these arguments do not fit the method's parameters."""
        try:
            signature_of(self.function).bind(None, *args, **kwargs)
            return None
        except TypeError as error:
            return str(error)

    def __get__(self, instance: object, owner: type | None = None) -> "Call[P, R]":
        if instance is being_read.get() and not self.is_read:
            return cast("Call[P, R]", functools.partial(self, instance))  # Only a call raises.
        return cast("Call[P, R]", self if instance is None else self.function.__get__(instance, owner))

    def __call__(self, /, *args: Any, **kwargs: Any) -> R:
        """The first argument is the instance. pyright ignores __get__() in len(proxy), so it must not be required."""
        if not self.is_read:
            _check_write(args[0] if args else self, self.function)
        return self.function(*args, **kwargs)


@overload
def write(function: Callable[Concatenate[Any, P], R], /) -> Method[P, R]: ...
@overload
def write(*, since: int) -> Callable[[Callable[Concatenate[Any, P], R]], Method[P, R]]: ...


def write(function: Any = None, /, *, since: int = 1) -> Any:
    """Marks a method that changes the state. It runs on every member, so it must be deterministic.

    `since` is the version that has added the method. Calls are refused until all members run that version.
    """
    return functools.partial(write, since=since) if function is None else Method(function, False, since)


def setter(function: Callable[[S, R], None], /) -> Callable[[S, R], None]:
    """The same as @write, for a property's setter. pyright accepts only a function there."""
    return write(function)


def read(function: Callable[Concatenate[Any, P], R], /) -> Method[P, R]:
    """Marks a method that only reads the state. It runs on the caller's member, and is linearizable."""
    return Method(function, True, 1)


def deadline(function: Callable[[S], float | None], /) -> Callable[[S], float | None]:
    """Marks the method that returns the state's next deadline, on the clock `command().monotonic`, or None."""
    _check_function(function)
    vars(function)["_fairlead_mark"] = "deadline"
    return function


def timer(function: Callable[[S], None], /) -> Callable[[S], None]:
    """Marks the method that all members run when the deadline has passed. It must be deterministic, and not raise."""
    _check_function(function)

    @functools.wraps(function)
    def checked(instance: S, /, *args: Any, **kwargs: Any) -> None:
        _check_write(instance, function)
        return function(instance, *args, **kwargs)

    vars(checked).update(_fairlead_mark="timer", __signature__=signature_of(inspect.unwrap(function)))
    return checked


def find_methods(cls: type) -> dict[str, Method[..., Any]]:
    """Public properties and __iter__() are reads without a mark. The name of a setter ends with "="."""
    found: dict[str, Any] = {}
    for name, value in class_attributes(cls).items():
        is_property = isinstance(value, property) and not name.startswith("_")
        if is_property:
            found[name + "="], value = value.fset, value.fget
        found[name] = read(value) if (is_property or name == "__iter__") and _is_ordinary(value, True) else value
    return {name: value for name, value in found.items() if isinstance(value, Method)}


def find_timer_methods(cls: type) -> dict[str, Callable[[Any], Any]]:
    """The methods with @deadline and @timer, by these two words. A class has both or neither."""
    found = [(vars(value)["_fairlead_mark"], value) for value in class_attributes(cls).values()
             if (inspect.isfunction(value) or isinstance(value, Method)) and "_fairlead_mark" in vars(value)]
    if sorted(mark for mark, _ in found) not in ([], ["deadline", "timer"]):
        raise TypeError(f"{cls.__qualname__} needs one method with @fairlead.deadline and one with @fairlead.timer, "
                        "or neither")
    return dict(found)
