#!/usr/bin/env python3
# test compat/directory-swap/transactions tier=deep seconds=400 cpus=1
"""The broker under test and Apache Kafka take turns on one directory, and each ends the transactions that the other began.

The Java producers keep running (muir.compat.TransactionTurns).  A turn leaves transactional ids that are empty, complete,
and ongoing with records and pending group offsets.  The next broker must describe them in the same way.  Then it commits,
aborts and fences them; Muir also lets one time out.  Each broker takes over once with each transaction.version, and once
after kill -9.
"""

import pathlib
import tempfile
import time

from harness.broker_process import Broker, default_kind
from harness.disk.remote import Remote

OURS, THEIRS = default_kind(), "kafka"
# The broker, the transaction.version with which it begins transactions, and how its turn ends.
TURNS = [(OURS, 2, "kill"), (THEIRS, 2, "kill"), (OURS, 1, "stop"), (THEIRS, 1, "stop"), (OURS, None, "stop")]
SETTINGS = {"offsets.topic.num.partitions": "2", "transaction.state.log.num.partitions": "2",
            # Apache Kafka waits until the session of a killed broker has expired.
            "broker.session.timeout.ms": "2000", "broker.heartbeat.interval.ms": "200"}
# Apache Kafka skips the marker of a partition that has no leader, as during its own start after kill -9.  So it does not
# look for time-outs here, and a new producer aborts the transaction instead.
TIME_OUT_CHECK_MS = {"muir": "200", "kafka": "3600000"}


def take_turn(remote: Remote, folder: pathlib.Path, turn: int) -> None:
    kind, version, end = TURNS[turn]
    settings = {**SETTINGS, "transaction.abort.timed.out.transaction.cleanup.interval.ms": TIME_OUT_CHECK_MS[kind]}
    broker, began, done = Broker(folder, kind, settings), time.monotonic(), []
    try:
        address = broker.start()
        if turn > 0:
            remote.ask("finish", "fence" if kind == "kafka" else "expire")
            done.append(f"ended the transactions of {TURNS[turn - 1][0]}")
        if version is not None:
            remote.ask("begin", address, version)
            done.append(f"began transactions of version {version}")
        broker.stop() if end == "stop" else broker.kill()
    except BaseException:
        print(f"-- {kind}, turn {turn}: the end of its log\n{broker.log_tail()}")
        broker.kill()
        raise
    print(f"ok      turn {turn}: {kind} {', '.join(done)}; {end} ({time.monotonic() - began:.1f} s)", flush=True)


def main() -> None:
    with tempfile.TemporaryDirectory(prefix="open-transactions-") as folder, Remote("muir.compat.TransactionTurns") as remote:
        for turn in range(len(TURNS)):
            take_turn(remote, pathlib.Path(folder), turn)


if __name__ == "__main__":
    main()
