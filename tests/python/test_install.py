"""pip installs the package into new environments outside the checkout: from a wheel, an archive and a git URL."""
import os
import shutil
import subprocess
from pathlib import Path

import pytest

from support import ROOT

PORT = 24240
DEBIAN_WHEELS = ["--no-index", "--find-links", "/usr/share/python-wheels"]  # Has the build backend.
ENVIRONMENT = {key: value for key, value in os.environ.items() if key != "PYTHONPATH"} | {
    "CFLAGS": "-O0", "PIP_DISABLE_PIP_VERSION_CHECK": "1"}
USE = f"""
import fairlead, importlib.metadata, pathlib, ssl, sys
package = pathlib.Path(fairlead.__file__).parent
assert package.is_relative_to(sys.prefix) and (package / "py.typed").exists()
assert fairlead.__version__ == importlib.metadata.version("fairlead")
assert "libfairlead" not in open("/proc/self/maps").read()
class Echo:
    @fairlead.write
    def echo(self, value):
        return value
with fairlead.Replica(Echo, "data", "n1", "n1=127.0.0.1:{PORT}", bootstrap_delay=0.05) as replica:
    assert replica.echo((1, 2)) == (1, 2)
"""
PYDANTIC = """
import pydantic
from fairlead import _classes, _codec
class Old:
    class Job(pydantic.BaseModel, extra="allow"):
        name: str
        _note: str = "private"
class New:
    class Job(Old.Job):
        tags: list[str] = pydantic.Field(default_factory=list)
New.Job.__qualname__, old_job = "Old.Job", Old.Job(name="a", size=1)
old, new = _classes.Classes(Old), _classes.Classes(type("Root", (), {"__fairlead_types__": [New.Job]}))
data = _codec.encode(old_job, "", old)
assert _codec.decode(data, old) == old_job and _codec.decode(data, new) == New.Job(name="a", size=1)
"""


def run(*words, cwd):
    done = subprocess.run(words, cwd=cwd, env=ENVIRONMENT, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout[-4000:] + done.stderr[-4000:]


def install(interpreter, directory, *words):
    """The environment sees the interpreter's packages, and no Fairlead."""
    run(interpreter, "-m", "venv", "--system-site-packages", "--without-pip", "venv", cwd=directory)
    python = directory / "venv/bin/python"
    run(python, "-m", "pip", "install", "--cache-dir", directory / "cache", *words, cwd=directory)
    run(python, "-c", USE, cwd=directory)
    return python


@pytest.fixture(scope="module")
def repository(tmp_path_factory):
    """A copy of the source as it is now, as one commit."""
    copy = tmp_path_factory.mktemp("source") / "fairlead"
    shutil.copytree(ROOT, copy, ignore=lambda place, names: [
        name for name in names if name in (".git", "node_modules", "__pycache__") or name.endswith(".egg-info") or
        (Path(place) == ROOT and name.startswith(("build", "fairlead-data")))])
    run("sh", "-c", "git init -q && git add -A && git -c user.name=test -c user.email=test@example.com commit -qm all",
        cwd=copy)
    return copy


@pytest.fixture(scope="module")
def from_archive(repository, tmp_path_factory):
    """An environment with the newest Python and setuptools, which has installed the source archive."""
    run("/usr/bin/python3", "-m", "build", "--sdist", "--no-isolation", cwd=repository)
    archive = next((repository / "dist").glob("*.tar.gz"))
    return install(conda("3.15"), tmp_path_factory.mktemp("archive"), "--no-index", "--no-build-isolation", archive)


@pytest.fixture
def wheel(from_archive):
    """pip has built it on the way, which saves compiling the library again."""
    return next(from_archive.parents[2].glob("cache/**/fairlead-*-cp311-abi3-*.whl"))


def conda(version):
    python = ROOT / f"build/conda/python{version}/bin/python"
    if not python.exists():
        pytest.skip(f"Python {version} is not installed; tools/install-conda-tools installs it")
    return python


def run_tests(python, *names):
    files = [ROOT / f"tests/python/test_{name}.py" for name in names]
    run(python, "-m", "pytest", "-q", "-p", "no:cacheprovider", *files, cwd=python.parent)


def test_debians_python_passes_the_tests_with_the_wheel_of_a_newer_one(wheel, tmp_path):
    run_tests(install("/usr/bin/python3", tmp_path, "--no-index", wheel), "calls")


def test_debians_python_installs_from_a_git_url(repository, tmp_path):
    install("/usr/bin/python3", tmp_path, *DEBIAN_WHEELS, f"git+file://{repository}")


def test_the_newest_pydantic_works_with_the_same_wheel(wheel, tmp_path):
    python = install(conda("3.14"), tmp_path, "--no-index", wheel)
    run_tests(python, "values", "classes", "discovery")
    run(python, "-c", PYDANTIC, cwd=python.parent)


def test_the_newest_python_passes_the_tests_with_the_source_archive(from_archive):
    run_tests(from_archive, "calls", "process", "discovery")
