"""librdkafka_applications.py SCRAM_SETTINGS OAUTH_SETTINGS: the honest tenant's applications that use librdkafka.

They have its default time-outs and retries.  customer.py describes the output.  A line on the input stops the writers.
"""

import concurrent.futures
import itertools
import json
import os
import pathlib
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

from confluent_kafka import Consumer, KafkaError, Message, Producer

RECORD_BYTES, JOB_RECORD_BYTES = 20_000, 100
EVENTS_PER_SECOND, JOBS_PER_SECOND, JOBS_AT_ONCE = 15, 0.85, 3
# librdkafka calls the error callback for each connection that it has lost, and connects again.
NOTICES = {"_TRANSPORT", "_ALL_BROKERS_DOWN", "_TIMED_OUT"}
SCRAM, OAUTH = (json.loads(pathlib.Path(path).read_text()) for path in sys.argv[1:3])
stop_writing = threading.Event()


def report(*words: object) -> None:
    os.write(1, " ".join(map(str, words)).replace("\n", " ").encode() + b"\n")


def report_record(application: str, event: str, error: KafkaError | None, message: Message) -> None:
    if error:
        report(application, "error", error)
    else:
        report(application, event, len(message.value()), message.value()[:10].decode())


def settings_of(application: str, settings: dict[str, Any]) -> dict[str, Any]:
    def on_error(error: KafkaError) -> None:
        # A broker closes a connection that is authenticating when it stops, or when it cannot get the issuer's keys.
        is_lost_in_login = error.name() == "_AUTHENTICATION" and "Local: Broker transport failure" in error.str()
        if error.fatal() or not (error.name() in NOTICES or is_lost_in_login):
            report(application, "error", error)
    return settings | {"client.id": application, "error_cb": on_error}


def new_producer(application: str, settings: dict[str, Any]) -> Producer:
    return Producer(settings_of(application, settings) | {
        "enable.idempotence": True, "on_delivery": lambda error, message: report_record(application, "wrote", error, message)})


def value_of(number: int, size: int) -> bytes:
    return b"%010d" % number + os.urandom(size - 10)


def produce(application: str) -> None:
    producer, began = new_producer(application, OAUTH), time.monotonic()
    for number in itertools.count():
        if stop_writing.wait(began + number / EVENTS_PER_SECOND - time.monotonic()):
            break
        producer.produce("events", value_of(number, RECORD_BYTES))
        producer.poll(0)
    producer.flush()
    report(application, "stopped")


def run_jobs(application: str) -> None:
    """Starts a new producer for each record, as serverless functions do."""
    def run_job(number: int) -> None:
        producer = new_producer(application, SCRAM)
        producer.produce("jobs", value_of(number, JOB_RECORD_BYTES))
        producer.flush()

    with concurrent.futures.ThreadPoolExecutor(JOBS_AT_ONCE) as pool:
        jobs = []
        while not stop_writing.wait(1 / JOBS_PER_SECOND):
            jobs.append(pool.submit(run_job, len(jobs)))
    for job in jobs:
        job.result()
    report(application, "stopped")


def consume(application: str) -> None:
    consumer = Consumer(settings_of(application, OAUTH) | {"group.id": application, "auto.offset.reset": "earliest"})
    consumer.subscribe(["orders"])
    while True:
        if (message := consumer.poll(1)) is not None:
            report_record(application, "read", message.error(), message)


def run(application: str, function: Callable[[str], None]) -> None:
    try:
        function(application)
    except Exception as failure:
        report(application, "error", repr(failure))


for arguments in {"rdkafka-producer": produce, "rdkafka-jobs": run_jobs, "rdkafka-consumer": consume}.items():
    threading.Thread(target=run, args=arguments, daemon=True).start()
for _ in sys.stdin:
    stop_writing.set()
os._exit(0)
