#!/usr/bin/env python3
# test compat/transactions/copier tier=deep seconds=400 cpus=1: {} copier
"""exactly_once_test.py [NAME...]: applications that promise exactly-once are killed at random, and started again.

The names are copier, streams, connect and flink; without a name all run.  Input arrives all the time.  An application is
killed with SIGKILL a random time after its first commit, until it was killed often enough and a kill has left records
that were aborted.  Then the input ends, and the committed output must equal it: every record once, in order for each key.
SEED repeats the input and the pauses.  MUIR_BOOTSTRAP names a running broker to use in the place of a new one.
"""

import contextlib
import os
import pathlib
import random
import subprocess
import sys
import tempfile
import time

from clients.transactions.application_run import Run
from harness.applications import APPLICATIONS
from harness.broker_process import Broker, default_kind
from harness.kafka_messages import create_topic
from harness.raw_connection import RawConnection
from harness.test_cache import CannotPrepare

SETTINGS = {"group.initial.rebalance.delay.ms": "0", "offsets.topic.num.partitions": "3", "transaction.state.log.num.partitions": "3"}
PARTITIONS = 3


def passes(name: str, address: str, seed: int) -> bool:
    with tempfile.TemporaryDirectory(prefix=f"{name}-") as folder:
        try:
            run = Run(APPLICATIONS[name](address, pathlib.Path(folder)), seed)
            began = time.monotonic()
            with RawConnection(address, timeout=30) as connection:
                for topic in (run.application.source, *run.application.outputs):
                    assert create_topic(connection, topic, PARTITIONS) == 0, f"failed to create {topic}"
            print(f"ok      {name}: {run.check()} ({time.monotonic() - began:.0f} s)", flush=True)
            return True
        except (AssertionError, CannotPrepare, subprocess.SubprocessError) as failure:
            print(f"FAILED  {name}: {failure}", flush=True)
            for log in sorted(pathlib.Path(folder).glob("*.log")):
                print(f"-- the end of {log.name}", *log.read_text(errors="replace").splitlines()[-60:], sep="\n", flush=True)
            return False


def main(names: list[str]) -> int:
    if unknown := set(names) - set(APPLICATIONS):
        sys.exit(f"no such application: {', '.join(sorted(unknown))}; there are {', '.join(APPLICATIONS)}")
    seed = int(os.environ.get("SEED", random.randrange(1 << 30)))
    print(f"== exactly-once applications against {default_kind()}, seed {seed}", flush=True)
    with contextlib.ExitStack() as stack:
        broker = None
        if "MUIR_BOOTSTRAP" not in os.environ:
            broker = stack.enter_context(Broker(stack.enter_context(tempfile.TemporaryDirectory(prefix="broker-")), settings=SETTINGS))
        results = [passes(name, broker.address if broker else os.environ["MUIR_BOOTSTRAP"], seed) for name in names or APPLICATIONS]
        if broker and not all(results):
            print(f"-- the end of the broker's log\n{broker.log_tail()}")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
