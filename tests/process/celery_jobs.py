"""Jobs of Celery, for jobs.mjs: each writes its number to the end of the file DONE.

    celery --app celery_jobs worker            works
    celery_jobs.py FIRST COUNT                 gives it jobs
"""
import os
import sys

from celery import Celery
from redis import ConnectionError as Disconnected
from redis.backoff import NoBackoff
from redis.connection import DefaultParser
from redis.retry import Retry

# A worker connects again after these; after any other error it would end.
DefaultParser.EXCEPTION_CLASSES.update(dict.fromkeys(["CLUSTERDOWN", "TRYAGAIN", "TIMEOUT"], Disconnected))

app = Celery("celery_jobs", broker=os.environ["BROKER"])
app.conf.update(
    broker_transport_options={
        "master_name": "mymaster",
        "sentinel_kwargs": {"socket_timeout": 6, "retry": Retry(NoBackoff(), 0)},
        "socket_timeout": 6,
        "socket_connect_timeout": 1,
        "visibility_timeout": 5,  # A job that was taken and not done comes again so much later: longer than any takes.
    },
    broker_connection_max_retries=None,
    task_ignore_result=True,
    worker_hijack_root_logger=False,
)


@app.task
def note(number: int) -> None:
    with open(os.environ["DONE"], "a", encoding="ascii") as file:
        file.write(f"{number}\n")


def main() -> None:
    first, count = (int(word) for word in sys.argv[1:])
    with app.connection_for_write() as connection:
        for number in range(first, first + count):
            note.apply_async((number,), connection=connection, retry=True)


if __name__ == "__main__":
    main()
