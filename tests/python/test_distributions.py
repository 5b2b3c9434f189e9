"""A build includes the versions of the installed distributions that its class can reach, and of no others."""
import hashlib
import importlib
import importlib.machinery
import shutil
import sys

import pytest

from fairlead._build import build_of

EXTENSION = importlib.machinery.EXTENSION_SUFFIXES[0]


class Environment:
    """A directory with the program, and one with installed distributions. Only the program is ever imported."""

    def __init__(self, root):
        self.root = root
        self.site = root / "site-packages"
        self.site.mkdir()
        self._folders = {}

    def write(self, path, text=""):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)

    def install(self, name, *files, requires=(), listing="RECORD", directory=None):
        """Installs version 1.0. `listing` is the file of the metadata that says which modules it has."""
        directory = directory or self.site
        folder = self._folders[name] = directory / f"{name.replace('-', '_')}-1.0.dist-info"
        for file in files:
            self.write(directory / file)
        self.write(folder / "METADATA", f"Name: {name}\nVersion: 1.0\n" +
                   "".join(f"Requires-Dist: {requirement}\n" for requirement in requires))
        lines = [f"{file},," if listing == "RECORD" else file.partition("/")[0] for file in files]
        self.write(folder / listing, "\n".join(lines))
        return folder

    def program(self, imports):
        self.source = f"class Shop:\n    def order(self):\n        {imports}\n"
        self.write(self.root / "distributed_shop.py", self.source)
        importlib.invalidate_caches()
        self._cls = importlib.import_module("distributed_shop").Shop

    def build(self):
        return build_of(self._cls)

    def counted(self):
        """The distributions whose upgrade makes a new build."""
        first, names = self.build(), set()
        for name, folder in self._folders.items():
            upgraded = folder.rename(folder.with_name(folder.name.replace("-1.0", "-2.0")))
            if self.build() != first:
                names.add(name)
            upgraded.rename(folder)
        return names

    def counts_edit_of(self, path):
        first = self.build()
        path.write_text("RATE = 21\n")
        return self.build() != first


@pytest.fixture
def environment(tmp_path, monkeypatch):
    made = Environment(tmp_path)
    for directory in (made.site, tmp_path / "vendored", tmp_path / "checkout", tmp_path):
        monkeypatch.syspath_prepend(directory)
    yield made
    sys.modules.pop("distributed_shop", None)


@pytest.mark.parametrize("listing", ["RECORD", "top_level.txt"])
def test_a_distribution_counts_although_its_module_has_another_name(environment, listing):
    environment.install("python-taxes", "taxes/__init__.py", "taxes/_rates.py", listing=listing)
    environment.install("unused", "other/__init__.py", "other/taxes/__init__.py", listing=listing)
    environment.program("import taxes")
    assert environment.counted() == {"python-taxes"}


def test_requirements_count_with_the_extras_that_are_asked_for(environment):
    environment.install("taxes", "taxes.py", requires=[
        "Tax.Rates[Europe] (>=1.0)", "not-installed", "fairlead>=0.10", 'test-tools; extra == "test"'])
    environment.install("tax-rates", "rates.py", requires=[
        "taxes", "vat; python_version >= '3' and extra == 'europe'", "sales-tax; extra == 'america'"])
    environment.install("vat", "vat.py", requires=['rounding>=1; sys_platform == "linux"'])
    for name in ("rounding", "sales-tax", "test-tools", "fairlead"):
        environment.install(name)
    environment.program("import taxes")
    assert environment.counted() == {"taxes", "tax-rates", "vat", "rounding"}


def test_only_the_imported_part_of_a_namespace_package_counts(environment):
    environment.install("acme-taxes", "acme/billing/taxes/__init__.py")
    environment.install("acme-mail", "acme/mail/__init__.py")
    environment.program("from acme.billing import taxes")
    assert environment.counted() == {"acme-taxes"}


def test_an_editable_install_counts_by_its_source_and_its_imports(environment):
    environment.install("taxes", "__editable__.taxes.pth")
    environment.install("tax-rates", "rates.py")
    environment.write(environment.root / "checkout/taxes/__init__.py", "from . import inner; import rates")
    environment.write(environment.root / "checkout/taxes/inner.py")
    environment.program("import taxes")
    assert environment.counted() == {"tax-rates"}
    assert environment.counts_edit_of(environment.root / "checkout/taxes/inner.py")


def test_a_compiled_module_counts_by_its_version_in_any_directory(environment):
    environment.install("fast-taxes", "taxes/__init__.py", f"taxes/native{EXTENSION}",
                        directory=environment.root / "vendored")
    environment.program("import taxes.native")
    assert environment.counted() == {"fast-taxes"}


def test_a_package_without_metadata_counts_by_its_source(environment):
    environment.write(environment.site / "taxes/__init__.py", "from . import inner")
    environment.write(environment.site / "taxes/inner.py")
    environment.program("import taxes")
    assert environment.counts_edit_of(environment.site / "taxes/inner.py")


def test_a_folder_without_a_version_counts_by_its_metadata(environment):
    environment.write(environment.site / "taxes.py")
    environment.write(environment.site / "taxes.egg-info/PKG-INFO", "Name: taxes\nVersion: 1.0\n")
    environment.program("import taxes")
    first = environment.build()
    environment.write(environment.site / "taxes.egg-info/PKG-INFO", "Name: taxes\nVersion: 2.0\n")
    assert environment.build() != first


def test_damaged_metadata_fails_no_open(environment):
    for file in environment.install("taxes", "taxes.py").iterdir():
        file.write_bytes(b"\xff\xfe")
    (environment.install("unused", "unused.py") / "RECORD").write_bytes(b"\xff\xfe")
    environment.write(environment.site / "empty.egg-info")
    environment.program("import taxes")
    assert environment.counted() == {"taxes"}


def build_in_0_10(*parts):
    digests = sorted(hashlib.sha256(part.encode()).digest() for part in parts)
    return hashlib.sha256(ascii((sys.version_info[:2], ["Shop", "object"], digests)).encode()).hexdigest()


def test_a_build_stays_that_of_0_10_unless_it_reaches_more(environment):
    """Another hash would cause a trial when Fairlead is upgraded."""
    folder = environment.install("Taxes", "taxes.py")
    environment.install("unused", "unused.py")
    environment.program("import json, fairlead, taxes")
    assert environment.build() == build_in_0_10(environment.source, "taxes-1.0")
    shutil.rmtree(folder)
    (environment.site / "taxes.py").unlink()
    importlib.invalidate_caches()
    assert environment.build() == build_in_0_10(environment.source)
