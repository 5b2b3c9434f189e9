"""Builds the Python package's extension module with CMake. pyproject.toml describes the rest of the package."""
import os
import re
import shutil
import subprocess
import sys
import sysconfig
from pathlib import Path

from setuptools import Extension, setup
from setuptools.command.build_ext import build_ext

ROOT = Path(__file__).resolve().parent
NEEDS = ("The build needs Linux, a C compiler, CMake 3.25, pkg-config, and the headers of Python, libuv, xxHash and "
         "OpenSSL 3. On Debian:\n"
         "  apt install gcc make cmake pkg-config python3-dev libuv1-dev libxxhash-dev libssl-dev")


class BuildWithCMake(build_ext):  # type: ignore[misc]
    def get_ext_filename(self, name: str) -> str:
        """Python 3.15 would add the platform to the suffix, and older versions do not import such a file."""
        return os.path.join(*name.split(".")) + ".abi3.so"

    def build_extension(self, extension: Extension) -> None:
        tree = Path(self.build_temp).resolve()
        environment = os.environ | {"CFLAGS": f"-O2 {os.environ.get('CFLAGS', '')}"}
        try:
            subprocess.run(["cmake", "-S", str(ROOT), "-B", str(tree), "-DFL_LIBRARY_ONLY=ON",
                            "-DCMAKE_BUILD_TYPE=None", "-DCMAKE_COMPILE_WARNING_AS_ERROR=OFF",
                            f"-DFL_PYTHON_INCLUDE={sysconfig.get_path('include')}"], env=environment, check=True)
            subprocess.run(["cmake", "--build", str(tree), "--target", "fairlead_python", "--parallel",
                            os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL") or str(os.cpu_count() or 1)], check=True)
        except (OSError, subprocess.CalledProcessError) as error:
            sys.exit(f"{error}\n{NEEDS}")
        target = Path(self.get_ext_fullpath(extension.name))
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(tree / "python/fairlead/_native.abi3.so", target)


setup(version=".".join(re.findall(r"#define FL_VERSION_(?:MAJOR|MINOR|PATCH) (\d+)",
                                  (ROOT / "include/fairlead/raft.h").read_text())),
      ext_modules=[Extension("fairlead._native", [], py_limited_api=True)],
      cmdclass={"build_ext": BuildWithCMake},
      options={"bdist_wheel": {"py_limited_api": "cp311"}})
