"""How soon a broker is back with many partitions.  Measures Apache Kafka and Muir one after the other, on new directories."""

import contextlib
import os
import subprocess
import tempfile
import time

from harness import many_partitions as many
from harness.broker_process import Broker
from harness.raw_connection import RawConnection
from harness.meter import cpu_seconds
from subjects import KAFKA_HEAP, MUIR

RESTARTED_PARTITIONS = 1000
RESTARTED_BYTES = int(os.environ.get("BENCH_RESTARTED_BYTES", str(5 << 30)))
RECORD_BYTES = 1024
START_OF_KAFKA_MAX = 0.3
PATIENCE_SECONDS = "600"
SETTINGS = {"offsets.topic.num.partitions": "1"}


@contextlib.contextmanager
def patience():
    """A JVM with many partitions on a busy machine takes minutes."""
    changed = {"BROKER_START_SECONDS": PATIENCE_SECONDS, "BROKER_STOP_SECONDS": PATIENCE_SECONDS,
               "MUIR_JAVA_SIZING": f"-Xms{KAFKA_HEAP} -Xmx{KAFKA_HEAP} -XX:+UseG1GC"}
    before = {key: os.environ.get(key) for key in changed}
    os.environ.update(changed)
    try:
        yield
    finally:
        for key, value in before.items():
            os.environ.pop(key, None) if value is None else os.environ.__setitem__(key, value)


def connect(broker):
    return RawConnection(broker.address, float(PATIENCE_SECONDS))


@contextlib.contextmanager
def home():
    """Where both brokers have their directories.  Nothing is deleted before both are measured: for minutes ext4 walks
    around every inode that was freed, and the next broker would pay for that with its processor time."""
    with tempfile.TemporaryDirectory(prefix="partitions-", dir=os.environ.get("BENCH_DIRECTORY")) as directory:
        yield directory


@contextlib.contextmanager
def running(kind, directory):
    own = os.path.join(directory, kind)
    os.mkdir(own)
    broker = Broker(own, kind, SETTINGS)
    broker.start()
    try:
        yield broker
    finally:
        broker.kill()


def row(name, unit, found, limit, **values):
    return {"row": name, "unit": unit, "found": found, "limit": limit, "values": values}


def fill(broker):
    records = RESTARTED_BYTES // RECORD_BYTES
    subprocess.run([MUIR, "bench", "-b", broker.address, "-t", "restarted", "--create-topic", str(RESTARTED_PARTITIONS),
                    "-c", str(RESTARTED_PARTITIONS), "--in-flight", "1", "-s", str(RECORD_BYTES),
                    "--records-per-request", "64", "-n", str(records), "-d", "600"],
                   check=True, stdout=subprocess.DEVNULL)


def started(kind, directory):
    """{how it was stopped: (seconds, processor seconds) from exec until every partition is led}"""
    found = {}
    topics = [("restarted", RESTARTED_PARTITIONS)]
    with running(kind, directory) as broker:
        fill(broker)
        # First the hard way: nothing was flushed, so that both brokers have to look at every byte.
        for how, stop in (("kill -9", broker.kill), ("a clean stop", broker.stop)):
            stop()
            began = time.monotonic()
            broker.start()
            with connect(broker) as connection:
                many.wait_until_open(connection, topics)
            found[how] = (time.monotonic() - began, cpu_seconds(broker.process.pid))
    return found


def start(tell):
    with patience(), home() as directory:
        costs = {kind: started(kind, directory) for kind in ("kafka", "muir")}
    rows = []
    for how in costs["muir"]:
        for kind, cost in costs.items():
            tell(f"  start after {how}, {kind}: {cost[how][0]:.2f} s, {cost[how][1]:.2f} s of processor")
        rows.append(row(f"start after {how}, {RESTARTED_PARTITIONS} partitions and {RESTARTED_BYTES / 1e9:.1f} GB, "
                        "of Kafka's time", "", costs["muir"][how][0] / costs["kafka"][how][0], START_OF_KAFKA_MAX,
                        **costs))
    return rows


# By the name to ask for; each yields rows as small_things does.
ROWS = {"partitions-start": start}
