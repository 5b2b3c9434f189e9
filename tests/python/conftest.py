"""Fixtures of the Python package's tests. The package is on PYTHONPATH or installed, and FL_BUILD has the program."""
import pytest

import fairlead
from support import QUICK, Cluster


@pytest.fixture
def open_one(tmp_path, request):
    """Opens a cluster of one member in this process, always with the same directory."""
    opened = []

    def open_replica(cls, members=f"n1=127.0.0.1:{request.module.PORT}", **options):
        opened.append(fairlead.Replica(cls, tmp_path / "data", "n1", members, **(QUICK | options)))
        return opened[-1]

    yield open_replica
    for replica in opened:
        replica.close()


@pytest.fixture
def cluster(tmp_path, request):
    """Three members, each a process of member.py. The test starts them."""
    members = Cluster(tmp_path, request.module.PORT)
    yield members
    members.close()


@pytest.hookimpl(trylast=True)
def pytest_unconfigure(config):
    """The line by which ./test counts."""
    stats = config.pluginmanager.get_plugin("terminalreporter").stats
    passed, failed, errors, skipped = (len(stats.get(key, [])) for key in ("passed", "failed", "error", "skipped"))
    for report in stats.get("skipped", []):
        print(f"skipped: {report.longrepr[2].removeprefix('Skipped: ')}")
    print(f"{passed} passed, {failed + errors} failed" + (f", {skipped} skipped" if skipped else ""))
