"""Runs jobs at the same time, as far as their needs and locks allow.

Jobs that compute run with a low priority and keep all processors busy. Jobs that mostly wait run beside them with the
normal priority, so their time-outs do not expire because a compiler has the processor."""
import contextlib
import os
import signal
import subprocess
import time
from collections.abc import Callable

from .job import IS_LONG, JOBS, ROOT, Job, Kind
from .result import Result, judge

COMPUTING_MAX = JOBS + 1  # One more than there are processors: these jobs also wait sometimes, for a disk or a browser.
WAITING_MAX = 4
LIMIT_S = float(os.environ.get("FL_TEST_LIMIT") or (14400 if IS_LONG else 1200))
BUILD_LIMIT_S = 3 * LIMIT_S  # A build is long, and gets only the processor time that the tests beside it leave.
GRACE_S = 10  # Between SIGTERM and SIGKILL.
POLL_S = 0.02


class Running:
    """A job's processes. They form a process group, so that a signal reaches all of them."""

    def __init__(self, job: Job) -> None:
        self.job = job
        self.begun = time.monotonic()
        self.limit_s = BUILD_LIMIT_S if job.kind == Kind.PREPARATION else LIMIT_S
        self.stopped_at: float | None = None
        job.log.parent.mkdir(parents=True, exist_ok=True)
        with job.log.open("wb") as log:
            self.process = subprocess.Popen(["nice", "-n", "0" if job.waits else "10", *job.command], cwd=ROOT,
                                            env=os.environ | job.variables, stdin=subprocess.DEVNULL, stdout=log,
                                            stderr=log, preexec_fn=os.setpgrp)

    def send(self, number: signal.Signals) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, number)

    def stop(self) -> None:
        """Asks the processes to end, and kills them when it is called again after the time of grace."""
        if self.stopped_at is None:
            self.stopped_at = time.monotonic()
            self.send(signal.SIGTERM)
        elif time.monotonic() - self.stopped_at > GRACE_S:
            self.send(signal.SIGKILL)

    def poll(self) -> Result | None:
        seconds = time.monotonic() - self.begun
        ended, status, usage = os.wait4(self.process.pid, os.WNOHANG)
        if not ended:
            if seconds > self.limit_s:
                self.stop()
            return None
        self.send(signal.SIGKILL)  # For processes that the job left behind.
        self.process.returncode = os.waitstatus_to_exitcode(status)
        result = judge(self.job, self.process.returncode, self.job.log.read_text(errors="replace"), seconds)
        result.cpu_seconds = usage.ru_utime + usage.ru_stime
        if self.stopped_at is not None:
            result.failed = result.failed or 1
            result.output += f"\nFAILED: the job did not end within {self.limit_s:.0f} s"
        return result


class Schedule:
    def __init__(self, jobs: list[Job]) -> None:
        self.pending = sorted(jobs, key=lambda job: -job.cost)
        self.running: list[Running] = []
        self.unpassed = {job.name for job in jobs}

    def may_start(self, job: Job) -> bool:
        others = [one.job for one in self.running]
        room = WAITING_MAX if job.waits else COMPUTING_MAX
        return (job.needs.isdisjoint(self.unpassed) and sum(other.waits == job.waits for other in others) < room
                and all(job.locks.isdisjoint(other.locks) for other in others))

    def start_jobs(self) -> None:
        for job in list(self.pending):
            if self.may_start(job):
                self.pending.remove(job)
                self.running.append(Running(job))

    def run(self, on_result: Callable[[Result], None], on_tick: Callable[[list[Job]], None]) -> None:
        """Afterwards `pending` holds the jobs that did not run because a job that they need has failed."""
        try:
            self.start_jobs()
            while self.running:
                on_tick([one.job for one in self.running])
                time.sleep(POLL_S)
                for one in list(self.running):
                    if result := one.poll():
                        self.running.remove(one)
                        if not result.failed:
                            self.unpassed.remove(result.name)
                        on_result(result)
                        self.start_jobs()
        finally:
            while self.running:
                for one in self.running:
                    one.stop()
                time.sleep(POLL_S)
                self.running = [one for one in self.running if one.poll() is None]
