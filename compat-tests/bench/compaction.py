#!/usr/bin/env python3
"""How much of a compacted log a broker cleans in a second of its processor time: Muir beside Apache Kafka.

  compaction.py [--megabytes N] [--rounds N]

A topic is filled while its min.cleanable.dirty.ratio forbids cleaning, then the ratio is lowered; what counts is the
processor time from then until the cleaner's checkpoint says that all closed segments are clean, and the replaced ones are
deleted.  Wall-clock time does not matter, so a busy machine disturbs little.  The first rounds are practice, for the JIT.
"""

import argparse
import json
import os
import statistics
import subprocess
import tempfile

import subjects
from harness.cluster.cluster_state import delete_topic
from harness.kafka_messages import alter_config, create_topic
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.meter import cpu_seconds

TOPIC_RESOURCE = 2
SEGMENT_BYTES = 32 << 20
PRACTICE = 2
CLEAN_SECONDS_MAX = 600
KEYS = 50_000
LOADS = {"100 B records": ("--record-size", "100", "--records-per-request", "600"),
         "100 B records, lz4": ("--record-size", "100", "--records-per-request", "600", "--compression", "lz4")}
OF_KAFKA_MIN = 1.0  # Target: ahead of it.
SETTINGS = {**subjects.SETTINGS, "log.cleaner.backoff.ms": "100"}


def alter_topic(connection, topic, configs):
    error = alter_config(connection, TOPIC_RESOURCE, topic, configs).error_code
    assert error == "NONE", f"IncrementalAlterConfigs of {topic}: {error}"


def closed_bytes(folder):
    """(bytes below the active segment, its base offset)"""
    logs = sorted(folder.glob("*.log"))
    return sum(path.stat().st_size for path in logs[:-1]), int(logs[-1].stem)


def checkpointed(data, topic):
    file = data / "cleaner-offset-checkpoint"
    lines = file.read_text(encoding="ascii").splitlines()[2:] if file.exists() else []
    return {name: int(offset) for name, _, offset in map(str.split, lines)}.get(topic, 0)


def fill(subject, topic, load, megabytes):
    command = [subjects.MUIR, "bench", "--json", "-b", subject.address, "-t", topic, "--mode", "produce", "--connections",
               "2", "--keys", str(KEYS), "--duration", "300", "--records", str((megabytes << 20) // 100), *load]
    subprocess.run(command, check=True, capture_output=True, text=True)


def clean_once(subject, topic, load, megabytes):
    """MB that were cleaned in a second of processor time."""
    with RawConnection(subject.address, timeout=60) as connection:
        assert create_topic(connection, topic) == 0
        alter_topic(connection, topic, {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": "1.0",
                                        "segment.bytes": str(SEGMENT_BYTES)})
        fill(subject, topic, load, megabytes)
        folder = subject.broker.data / f"{topic}-0"
        bytes_before, end = closed_bytes(folder)
        began = cpu_seconds(subject.pid)
        alter_topic(connection, topic, {"min.cleanable.dirty.ratio": "0.0"})
        eventually(lambda: f"{subject.name} has cleaned {topic}\n{subject.broker.log_tail()}",
                   lambda: checkpointed(subject.broker.data, topic) >= end, CLEAN_SECONDS_MAX)
        eventually("the replaced segments are deleted", lambda: not any(folder.glob("*.deleted")))
        spent = cpu_seconds(subject.pid) - began
    assert delete_topic(subject.address, topic) == 0
    subject.wait_until_deleted(topic)
    return bytes_before / 1e6 / spent


def measure(directory, megabytes, rounds, tell):
    """{load: {subject: MB a second of processor time, one value a round}}"""
    found = {load: {} for load in LOADS}
    for make in (subjects.KafkaSubject, lambda where: subjects.BrokerSubject("muir", where)):
        subject = make(directory)
        subject.broker.settings = SETTINGS
        subject.start()
        try:
            for load, options in LOADS.items():
                values = [clean_once(subject, f"compaction-{len(found[load])}-{list(LOADS).index(load)}-{number}", options,
                                     megabytes) for number in range(PRACTICE + rounds)]
                found[load][subject.name] = values[PRACTICE:]
                tell(f"  {subject.name}, {load}: practice {[round(value) for value in values[:PRACTICE]]}, "
                     f"then {[round(value) for value in values[PRACTICE:]]} MB cleaned a CPU second")
        finally:
            subject.stop()
    return found


def rows(directory, megabytes, rounds, tell):
    """For ./dev bench: what was found, as multiples of Kafka's."""
    result = []
    for load, values in measure(directory, megabytes, rounds, tell).items():
        medians = {name: statistics.median(found) for name, found in values.items()}
        ratio = medians["muir"] / medians["kafka"]
        result.append({"row": f"compaction, {load}: MB a CPU second, of Kafka's", "values": values, "medians": medians,
                       "found": ratio, "limit": OF_KAFKA_MIN, "is_met": ratio >= OF_KAFKA_MIN})
        tell(f"compaction, {load}: {'met' if ratio >= OF_KAFKA_MIN else 'MISSED'} {ratio:.1f} times Kafka's "
             f"({medians['muir']:.0f} and {medians['kafka']:.0f} MB a CPU second); at least {OF_KAFKA_MIN}")
    return result


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--megabytes", type=int, default=256)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="compaction-", dir=os.environ.get("BENCH_DIRECTORY")) as directory:
        found = rows(directory, options.megabytes, options.rounds, lambda text: print(text, flush=True))
    print(json.dumps(found))


if __name__ == "__main__":
    main()
