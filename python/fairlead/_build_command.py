"""Prints the build of a class, as the logs and the status of a member would show it. It starts no member."""
import argparse
import ast
import functools
import importlib.util
import os
import sys
import tokenize
from importlib.machinery import ModuleSpec, SourceFileLoader
from typing import NoReturn

from . import _native
from ._build import build_of
from ._replica import Replica


def _find_source(place: str) -> ModuleSpec | None:
    """Also sets the search path as Python does for a script, because the build follows the imports."""
    if not place.endswith(".py") and os.sep not in place:
        return importlib.util.find_spec(place)
    path = os.path.realpath(place, strict=True)
    if not sys.flags.safe_path:
        sys.path[0] = os.path.dirname(path)
    loader = SourceFileLoader("__script__", path)
    return importlib.util.spec_from_file_location(loader.name, path, loader=loader)


def _binds(node: ast.AST, name: str) -> bool:
    if isinstance(node, ast.ClassDef | ast.FunctionDef | ast.AsyncFunctionDef | ast.Lambda):
        return isinstance(node, ast.ClassDef) and node.name == name  # The names in its body are not the module's.
    if isinstance(node, ast.alias):
        return (node.asname or node.name) == name
    if isinstance(node, ast.Name):
        return node.id == name and isinstance(node.ctx, ast.Store)
    return any(_binds(child, name) for child in ast.iter_child_nodes(node))


def _load_until(spec: ModuleSpec, name: str) -> object:
    """Runs the module only up to the definition of `name`, because a script goes on to start its service."""
    if spec.name in sys.modules or not str(spec.origin).endswith(".py") or not os.path.isfile(str(spec.origin)):
        return importlib.import_module(spec.name)  # Its package has imported it, or it has no source file.
    with tokenize.open(str(spec.origin)) as file:
        tree = ast.parse(file.read(), file.name)
    ends = [place + 1 for place, statement in enumerate(tree.body) if _binds(statement, name)]
    del tree.body[max(ends, default=len(tree.body) if _binds(tree, "*") else 0):]
    module = sys.modules[spec.name] = importlib.util.module_from_spec(spec)
    exec(compile(tree, file.name, "exec", dont_inherit=True), vars(module))
    return module


def _find_class(target: str) -> type:
    place, _, name = target.rpartition(":")
    words = name.split(".")
    if not place or not all(word.isidentifier() for word in words):
        sys.exit(f"fairlead: {target!r} is not of the form MODULE:CLASS or FILE:CLASS, such as shop.py:Stock")
    try:
        spec = _find_source(place)
        if spec is None:
            raise ImportError("neither the working directory nor PYTHONPATH has that module")
        found = functools.reduce(getattr, words, _load_until(spec, words[0]))
    except (ImportError, AttributeError, OSError) as error:
        sys.exit(f"fairlead: cannot load {target}: {error}")
    found = found.func if isinstance(found, functools.partial) else found
    if not isinstance(found, type):
        sys.exit(f"fairlead: {target} is neither a class nor a functools.partial of a class")
    return found


def _refuse_to_open(*args: object, **kwargs: object) -> NoReturn:
    sys.exit("fairlead: the program opens a Replica before this class is defined, as in an imported module. Name the "
             'module that defines the class, or open the replica under `if __name__ == "__main__":`')


def print_build(arguments: list[str]) -> None:
    parser = argparse.ArgumentParser("python -m fairlead build", description=__doc__, allow_abbrev=False)
    parser.add_argument("target", metavar="MODULE:CLASS", help="the class; in a script, such as shop.py:Stock")
    parser.add_argument("--build", metavar="TEXT", help="the option `build`, if the program sets it")
    options = parser.parse_args(arguments)
    setattr(Replica, "__init__", _refuse_to_open)
    print(_native.describe_build(options.build or build_of(_find_class(options.target))))
