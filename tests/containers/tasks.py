"""Child processes, background tasks and waiting, in one thread: a process with threads cannot enter all namespaces."""
import asyncio
import os
import subprocess
import tempfile
import time
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any

IS_LONG = os.environ.get("FL_TEST_LONG") == "1"
PATIENCE_S = 120  # Only a failing test waits as long.

running: set[asyncio.Task[None]] = set()
failures: list[BaseException] = []


class Failure(Exception):
    """The test has failed."""


def expect(condition: object, complaint: str) -> None:
    if not condition:
        raise Failure(complaint)


def background(work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
    """An exception in the task ends the scenario: see supervise."""
    def on_end(task: asyncio.Task[None]) -> None:
        running.discard(task)
        if not task.cancelled() and (error := task.exception()):
            failures.append(error)

    task = asyncio.create_task(work)
    running.add(task)
    task.add_done_callback(on_end)
    return task


async def supervise(scenario: Coroutine[Any, Any, None]) -> None:
    """Runs until the scenario ends or any task fails."""
    main = background(scenario)
    while main in running and not failures:
        await asyncio.wait(running, timeout=1, return_when=asyncio.FIRST_EXCEPTION)
    if failures:
        raise failures[0]


async def until(what: str, condition: Callable[[], object], period_s: float = 0.1) -> None:
    """The condition may return an awaitable."""
    deadline = time.monotonic() + PATIENCE_S
    while True:
        result = condition()
        if await result if isinstance(result, Awaitable) else result:
            return
        expect(time.monotonic() < deadline, f"waited for {PATIENCE_S} s in vain until {what}")
        await asyncio.sleep(period_s)


class Process:
    """A child process whose output is collected. The options are those of subprocess.Popen."""

    def __init__(self, command: list[str], **options: Any) -> None:
        self.command = command
        self.files = [tempfile.TemporaryFile(), tempfile.TemporaryFile()]
        options.setdefault("stdin", subprocess.DEVNULL)
        self.child = subprocess.Popen(command, stdout=self.files[0], stderr=self.files[1], **options)
        self.ended = asyncio.Event()
        self.descriptor = os.pidfd_open(self.child.pid)
        asyncio.get_running_loop().add_reader(self.descriptor, self._on_exit)

    def _on_exit(self) -> None:
        asyncio.get_running_loop().remove_reader(self.descriptor)
        os.close(self.descriptor)
        self.child.wait()
        self.ended.set()

    def text(self, *streams: int) -> str:
        """What the process has written so far to these streams (0: stdout, 1: stderr), or to both."""
        descriptors = [self.files[stream].fileno() for stream in streams or (0, 1)]
        return "".join(os.pread(one, os.fstat(one).st_size, 0).decode(errors="replace") for one in descriptors)

    async def wait(self, seconds: float = PATIENCE_S) -> int | None:
        """Returns the exit status, or None if the process had to be killed after `seconds`."""
        try:
            # asyncio.wait_for() of Python 3.11 loses a cancellation that comes as the process ends.
            async with asyncio.timeout(seconds):
                await self.ended.wait()
            return self.child.wait()
        except asyncio.TimeoutError:
            self.child.kill()
            await self.ended.wait()
            return None

    async def output(self) -> str:
        """Returns the standard output of a process that must succeed."""
        status = await self.wait()
        expect(status == 0, f"`{' '.join(self.command)}` ended with status {status}:\n{self.text()}")
        return self.text(0)
