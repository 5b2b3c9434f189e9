"""Identifies the code of a replicated class, so that a member notices a new build.

Members with the same code must get the same result. So it depends on no path, and on no module's name, which may be
`__main__`. Imports are read from the source, because sys.modules depends on what the process has done so far.
"""
import contextlib
import hashlib
import importlib.util
import inspect
import re
import sys
from collections.abc import Iterator
from importlib.machinery import ModuleSpec, PathFinder
from pathlib import Path
from typing import Any

from ._determinism import LIBRARY

# Parsing a large program would take seconds. A false match within a string only adds a module.
IMPORT = re.compile(r"[\n;:][ \t]*(?:from +([\w.]+) +)?import\b *(\([^)]*|[^\n;]*)")


def _imported_names(source: bytes, package: str | None) -> Iterator[str]:
    text = re.sub(r"#.*|\\\r?\n", "", source.decode("utf-8-sig", "replace"))
    for parent, names in IMPORT.findall("\n" + text):
        with contextlib.suppress(ImportError):
            prefix = parent and importlib.util.resolve_name(parent, package) + "."
            yield from (prefix + name for name in re.findall(r"(?:^|,)[\s(]*([\w.*]+)", names))


def _find(name: str, found: dict[str, ModuleSpec | None]) -> ModuleSpec | None:
    """Adds the module and its packages to `found`, and imports none of them."""
    parent, _, last = name.rpartition(".")
    if name not in found:
        found[name] = None
        with contextlib.suppress(ImportError, ValueError):
            if not parent:
                found[name] = None if last in ("fairlead", "__main__") else importlib.util.find_spec(last)
            elif (package := _find(parent, found)) and package.submodule_search_locations:
                found[name] = PathFinder.find_spec(last, list(package.submodule_search_locations))
    return found[name]


def _is_standard(path: str | None) -> bool:
    return str(path).startswith(LIBRARY) and "-packages/" not in str(path)


def _read(loader: Any, path: str | None) -> bytes:
    """Compiled files do not count, because they differ between machines. The loader also reads from archives."""
    with contextlib.suppress(OSError):
        if path and not path.endswith((".so", ".pyc")) and not _is_standard(path):
            return bytes(loader.get_data(path)) if hasattr(loader, "get_data") else Path(path).read_bytes()
    return b""


def _describe_code(value: Any) -> object:
    """Leaves out file names, and the order of sets."""
    if inspect.iscode(value):
        return value.co_code, value.co_names, [_describe_code(constant) for constant in value.co_consts]
    return sorted(map(repr, value)) if type(value) is frozenset else value


def _parts_of(cls: type) -> Iterator[bytes]:
    found: dict[str, ModuleSpec | None] = {}
    sources, own_packages, seen = [], set[str](), set[str]()
    for base in cls.__mro__[:-1]:
        module = getattr(sys.modules.get(base.__module__), "__dict__", {})
        own_packages.add((module.get("__package__") or base.__module__).partition(".")[0])
        if source := _read(module.get("__loader__"), module.get("__file__")):
            sources.append((source, module.get("__package__")))
        elif not _is_standard(module.get("__file__")):
            for function in filter(inspect.isfunction, map(inspect.unwrap, filter(callable, vars(base).values()))):
                yield ascii((function.__name__, _describe_code(function.__code__))).encode()
    while sources:
        source, package = sources.pop()
        yield source
        for name in _imported_names(source, package):
            _find(name, found)
        for name in () if sources else found.keys() - seen:
            seen.add(name)
            if spec := found[name]:
                source, top = _read(spec.loader, spec.origin if spec.has_location else None), name.partition(".")[0]
                site = re.match(r".*/(site|dist)-packages/", spec.origin or "")
                if not site or top in own_packages:
                    sources.append((source, name if spec.submodule_search_locations else name.rpartition(".")[0]))
                else:  # An installed package may be huge, so its version stands for the modules that it imports.
                    yield source
                    yield from (path.stem.lower().encode() for path in Path(site[0]).glob("*-info")
                                if path.name.lower().startswith(top.lower() + "-")) if name == top else ()


def build_of(cls: type) -> str:
    digests = sorted({hashlib.sha256(part).digest() for part in _parts_of(cls) if part})
    names = [base.__qualname__ for base in cls.__mro__]
    return hashlib.sha256(ascii((sys.version_info[:2], names, digests)).encode()).hexdigest()
