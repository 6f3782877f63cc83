#!/usr/bin/env python3
# test compat/directory-swap tier=deep seconds=400 cpus=1
"""The broker under test and Apache Kafka take turns on one directory.

Whoever starts must serve exactly what the one before served: topics, their ids and configurations, and every record
with its offset, timestamp, key, value and headers, every group and the offsets that it has committed.  It must remember the last batches of an idempotent producer, and
kafka-dump-log must read every file without a complaint.  Turns end in a clean stop or in kill -9.
"""

import pathlib
import tempfile
import time

from harness.broker_process import Broker, default_kind
from harness.disk.dumps import compare
from harness.disk.remote import Remote
from storage.disk.compression_types import CODECS
from storage.disk.idempotent_producer import IdempotentProducer

OURS, THEIRS = default_kind(), "kafka"
TURNS = [(OURS, "stop"), (THEIRS, "stop"), (OURS, "kill"), (THEIRS, "kill"), (OURS, "kill"), (OURS, "stop"),
         (THEIRS, "stop"), (OURS, "stop")]
# Small enough that every turn makes a new snapshot of the metadata.
SETTINGS = {"metadata.log.max.record.bytes.between.snapshots": "1000", "group.initial.rebalance.delay.ms": "0",
            "offsets.topic.num.partitions": "5"}


def write_more(remote, address, turn):
    if turn == 0:
        for codec in CODECS:
            remote.ask("topic", address, f"codec-{codec}", 3)
        remote.ask("topic", address, "idempotent", 1)
        remote.ask("topic", address, "rolling", 1, "segment.bytes=1048576", "index.interval.bytes=1000")
        remote.ask("topic", address, "recompressed", 1, "compression.type=zstd")
        remote.ask("topic", address, "appended", 1, "message.timestamp.type=LogAppendTime")
        remote.ask("topic", address, "growing", 1)
    else:
        remote.ask("grow", address, "growing", turn + 1)
        # Where a log starts is checkpointed once a minute, by both: a kill may bring deleted records back.
        if TURNS[turn][1] == "stop":
            remote.ask("truncate", address, "rolling", 1500 * turn)
        remote.ask("delete", address, f"turn-{turn - 1}")
        remote.ask("forget", address, f"group-{turn - 1}")
    remote.ask("topic", address, f"turn-{turn}", 2, f"retention.ms={10 ** 12 + turn}")
    for number, codec in enumerate(CODECS):
        remote.ask("write", address, f"codec-{codec}", 3, 150, 100 * turn + number, f"compression.type={codec}")
    remote.ask("write", address, "rolling", 1, 3000, turn, "linger.ms=5")
    for group in ("readers", f"group-{turn}"):
        remote.ask("commit", address, group, "codec-none", 3, 10 * turn)
    # Goes with its topic in the next turn.
    remote.ask("commit", address, "readers", f"turn-{turn}", 2, turn)
    for topic in ("recompressed", "appended", "growing", f"turn-{turn}"):
        remote.ask("write", address, topic, turn + 1 if topic == "growing" else 1, 50, turn, "compression.type=lz4")


def take_turn(remote, folder, producer, turn):
    kind, end = TURNS[turn]
    broker = Broker(folder / "broker", kind, SETTINGS)
    before, now = folder / f"{turn - 1}.dump", folder / f"{turn}.dump"
    began = time.monotonic()
    try:
        address = broker.start()
        lines = 0
        if turn > 0:
            remote.ask("dump", address, folder / "seen.dump")
            lines = compare(before, folder / "seen.dump", f"{kind} on what {TURNS[turn - 1][0]} left")
        write_more(remote, address, turn)
        producer.check(address)
        remote.ask("dump", address, now)
        broker.stop() if end == "stop" else broker.kill()
    except BaseException:
        print(f"-- {kind}, turn {turn}: the end of its log\n{broker.log_tail()}")
        broker.kill()
        raise
    remote.ask("files", broker.data, *(["indexes"] if end == "stop" else []))
    print(f"ok      turn {turn}: {kind} served the same {lines} lines, wrote more, ended by {end} "
          f"({time.monotonic() - began:.1f} s)", flush=True)


def main():
    producer = IdempotentProducer()
    with tempfile.TemporaryDirectory(prefix="swap-") as folder, Remote() as remote:
        for turn in range(len(TURNS)):
            take_turn(remote, pathlib.Path(folder), producer, turn)


if __name__ == "__main__":
    main()
