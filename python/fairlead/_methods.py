"""The marks @write and @read, and the calls that a proxy has in place of the marked methods."""
import functools
import inspect
from collections.abc import Callable, Sequence
from typing import Any, Concatenate, Generic, ParamSpec, TypeVar, cast, overload

from . import _codec, _outcomes
from ._waiting import Connection, to_microseconds

P = ParamSpec("P")
R = TypeVar("R")
VERSION_MAX = 2**32 - 1


def check_version(name: str, version: int) -> int:
    if type(version) is not int or not 1 <= version <= VERSION_MAX:
        raise ValueError(f"`{name}` must be an int from 1 to {VERSION_MAX}, not {version!r}")
    return version


class Method(Generic[P, R]):
    """A marked method. On a plain instance of its class, such as `self`, it is an ordinary method."""

    def __init__(self, function: Callable[Concatenate[Any, P], R], is_read: bool, since: int) -> None:
        if not inspect.isfunction(function) or any(is_lazy(inspect.unwrap(function)) for is_lazy in (
                inspect.iscoroutinefunction, inspect.isgeneratorfunction, inspect.isasyncgenfunction)):
            raise TypeError(f"{function!r} cannot be replicated: mark an ordinary method, without `async` or `yield`")
        functools.update_wrapper(self, function)
        self.function: Callable[..., R] = function
        self.is_read = is_read
        self.since = check_version("since", since)

    def find_mismatch(self, args: Sequence[object], kwargs: dict[str, object]) -> str | None:
        """Why these arguments do not fit the method's parameters."""
        try:
            inspect.signature(self.function, follow_wrapped=False).bind(None, *args, **kwargs)
            return None
        except TypeError as error:
            return str(error)

    def __get__(self, instance: object, owner: type | None = None) -> "Call[P, R]":
        return cast("Call[P, R]", self if instance is None else self.function.__get__(instance, owner))

    def __call__(self, instance: Any, /, *args: P.args, **kwargs: P.kwargs) -> R:
        return self.function(instance, *args, **kwargs)


@overload
def write(function: Callable[Concatenate[Any, P], R], /) -> Method[P, R]: ...
@overload
def write(*, since: int) -> Callable[[Callable[Concatenate[Any, P], R]], Method[P, R]]: ...


def write(function: Any = None, /, *, since: int = 1) -> Any:
    """Marks a method that changes the state. It runs on every member, so it must be deterministic.

    `since` is the version that has added the method. Calls are refused until all members run that version.
    """
    return functools.partial(write, since=since) if function is None else Method(function, False, since)


def read(function: Callable[Concatenate[Any, P], R], /) -> Method[P, R]:
    """Marks a method that only reads the state. It runs on the caller's member, and is linearizable."""
    return Method(function, True, 1)


def find_methods(cls: type) -> dict[str, Method[..., Any]]:
    attributes = {name: value for base in reversed(cls.__mro__) for name, value in vars(base).items()}
    return {name: value for name, value in attributes.items() if isinstance(value, Method)}


class Call(Generic[P, R]):
    """A replicated method. Calling it blocks until its result is there."""

    def __init__(self, connection: Connection, name: str, method: Method[P, R], timeout: float | None) -> None:
        self._connection = connection
        self._name = name
        self._method = method
        self._timeout_us = to_microseconds("timeout", timeout)
        self._shapes: set[tuple[object, ...]] = set()  # Of the arguments that fit the signature.
        self.__doc__ = method.__doc__
        self.__signature__ = inspect.signature(method.function.__get__(self))

    def _encode(self, args: tuple[object, ...], kwargs: dict[str, object]) -> bytes:
        shape = (len(args), *kwargs)
        if shape not in self._shapes:
            if mismatch := self._method.find_mismatch(args, kwargs):
                raise TypeError(f"{self._name}(): {mismatch}")
            if len(self._shapes) < 100:
                self._shapes.add(shape)
        return _codec.encode_call(self._name, self._method.since, args, kwargs)

    def __call__(self, /, *args: P.args, **kwargs: P.kwargs) -> R:
        data = self._connection.call(self._method.is_read, self._encode(args, kwargs), self._timeout_us)
        result: R = _outcomes.deliver(data)
        return result

    async def aio(self, /, *args: P.args, **kwargs: P.kwargs) -> R:
        """The same call for asyncio. A write whose task is canceled is applied once or never."""
        data = await self._connection.call_async(self._method.is_read, self._encode(args, kwargs), self._timeout_us)
        result: R = _outcomes.deliver(data)
        return result

    def with_timeout(self, seconds: float | None) -> "Call[P, R]":
        """This method with another time-out. None: it waits through any outage."""
        return Call(self._connection, self._name, self._method, seconds)
