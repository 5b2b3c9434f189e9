"""Tells whether another process uses a data directory, and whether an old release was the last to use it.

The library locks the directory when the replica opens. The package must read its own file there earlier, and a
predecessor may write that file until it has stopped. So the package reads only once both locks are free.
"""
import fcntl
import os
import time
from pathlib import Path

from ._errors import OpenError

CLAIM_FILE = "lock-process"  # See src/host/common/directory.h.
LOCK_FILES = (CLAIM_FILE, "lock")
# As in the library: the kernel keeps the locks of a killed process until its last writes are done.
TRIES, PAUSE_S = 40, 0.01


def is_locked(path: Path) -> bool:
    try:
        file = os.open(path, os.O_RDONLY | os.O_NONBLOCK)
    except (OSError, ValueError):
        return False  # The file is missing, or the library will report the same error with a remedy.
    try:
        fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
        fcntl.flock(file, fcntl.LOCK_UN)  # A child that was forked meanwhile would keep the lock.
        return False
    except OSError as error:
        return isinstance(error, BlockingIOError)
    finally:
        os.close(file)


def check_free(directory: Path, remedy: str) -> None:
    """Raises OpenError if the directory stays in use. `remedy` is the last line of its text."""
    for _ in range(TRIES):
        if not any(is_locked(directory / name) for name in LOCK_FILES):
            return
        time.sleep(PAUSE_S)
    raise OpenError(f"the data directory {directory} is in use by another process\n"
                    f"  do     stop that one first, or choose another directory{remedy}", "FL_ELOCKED")


def is_of_old_release(directory: Path, application: str) -> bool:
    """Whether a member of this application has run here, but only with releases that do not know level 18.

    Each release with that level creates CLAIM_FILE when it opens the directory, so the answer is true only once. The
    node's level would not do: a leader raises it at once, and a new member also begins with the old entries.
    """
    is_own = os.path.exists(directory / f"identity-of-{application}")
    has_run = os.path.exists(directory / "crashes")  # A directory that was just restored from a backup lacks it.
    return is_own and has_run and not os.path.exists(directory / CLAIM_FILE)
