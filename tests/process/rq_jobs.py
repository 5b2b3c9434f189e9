"""Jobs of RQ, for stream_applications.mjs. RQ keeps the results of each job in a stream.

    rq_jobs.py PORT PORT PORT

Jobs are enqueued through the first node, worked on through the second, and their results are read through the third.
"""
import os
import subprocess
import sys
import time
from typing import Any

import rq
from redis import Redis
from rq.job import Job

PATIENCE_SECONDS = 90
JOB_COUNT = 10


def square(number: int) -> int:
    return number * number


def fail() -> None:
    raise ValueError("as planned")


def succeed_on_retry() -> str:
    if rq.get_current_job().connection.incr("rq-attempts") == 1:
        raise ValueError("not yet")
    return "second"


def await_end(job: Any, connection: Any) -> Any:
    """Returns the job as another node has it, once it has finished or failed."""
    job = Job.fetch(job.id, connection=connection)
    end = time.monotonic() + PATIENCE_SECONDS
    while not (job.is_finished or job.is_failed):
        assert time.monotonic() < end, f"{job} is {job.get_status()}"
        time.sleep(0.02)
    return job


def check(producer: Any, reader: Any) -> None:
    queue = rq.Queue(connection=producer)
    squares = [queue.enqueue("rq_jobs.square", number) for number in range(JOB_COUNT)]
    failing = queue.enqueue("rq_jobs.fail")
    retried = queue.enqueue("rq_jobs.succeed_on_retry", retry=rq.Retry(max=1))
    dependent = queue.enqueue("rq_jobs.square", 12, depends_on=retried)
    assert [await_end(job, reader).return_value() for job in squares] == [n * n for n in range(JOB_COUNT)]
    assert "as planned" in await_end(failing, reader).latest_result().exc_string
    assert await_end(dependent, reader).return_value() == 144
    assert await_end(retried, reader).return_value() == "second"
    assert reader.type(f"rq:results:{dependent.id}") == b"stream"
    assert rq.Queue(connection=reader).failed_job_registry.get_job_ids() == [failing.id]


def main() -> None:
    ports = [int(word) for word in sys.argv[1:]]
    words = [sys.executable, "-m", "rq.cli", "worker", "--quiet", "--url", f"redis://127.0.0.1:{ports[1]}"]
    with subprocess.Popen(words, cwd=os.path.dirname(os.path.abspath(__file__)), stdout=sys.stderr) as worker:
        try:
            check(Redis(port=ports[0]), Redis(port=ports[2]))
        finally:
            worker.kill()
    print(f"RQ {rq.VERSION}: results, a failure, a retry and a dependency are right")


if __name__ == "__main__":
    main()
