#!/usr/bin/env python3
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
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator

COMPAT = pathlib.Path(__file__).resolve().parent.parent
sys.path[:0] = [str(COMPAT / "lib"), str(COMPAT / "suites")]

from applications import APPLICATIONS, Application  # noqa: E402
from broker_process import Broker, default_kind, die_with_parent  # noqa: E402
from kafka_messages import create_topic  # noqa: E402
from numbered_records import Input, Record, count_in_order, last_offsets, read  # noqa: E402
from raw_connection import RawConnection  # noqa: E402
from test_cache import CannotPrepare  # noqa: E402

SETTINGS = {"group.initial.rebalance.delay.ms": "0", "offsets.topic.num.partitions": "3", "transaction.state.log.num.partitions": "3"}
PARTITIONS = 3
KILLS_MAX = 20
KILL_DELAY_SECONDS_MAX = 0.5
WAIT_SECONDS_MAX = 180
POLL_SECONDS = 0.3


class Run:
    """One application from its first start to the comparison of its output."""

    def __init__(self, application: Application, seed: int) -> None:
        self.application, self.seed = application, seed
        self.command = application.command()
        self.log = application.folder / "application.log"
        self.kills = 0

    def check(self) -> str:
        """Returns a summary.  Raises AssertionError.  The application's topics must exist."""
        application, pauses = self.application, random.Random(self.seed)
        with contextlib.closing(Input(application.address, application.source, application.lines, self.seed)) as source:
            for self.kills in range(KILLS_MAX + 1):
                with self.running() as process:
                    if self.kills >= application.kills and all(aborted := [self.aborted(topic) for topic in application.outputs]):
                        source.close()
                        self.wait_for(process, "the output equals the input", lambda: all(
                            count_in_order(topic, self.committed(topic)) == source.counts for topic in application.outputs))
                        return f"{source.counts.total()} records once and in order, {self.kills} kills, {sum(aborted)} records aborted"
                    time.sleep(pauses.uniform(0, KILL_DELAY_SECONDS_MAX))
        raise AssertionError(f"none of {KILLS_MAX} kills left an open transaction")

    @contextlib.contextmanager
    def running(self) -> Iterator[subprocess.Popen[bytes]]:
        """Starts the application, blocks until it has committed new records to each output, and kills it afterwards."""
        before = {topic: last_offsets(self.everything(topic)) for topic in self.application.outputs}

        def has_committed(topic: str) -> bool:
            return any(offset > before[topic].get(partition, -1) for partition, offset in last_offsets(self.committed(topic)).items())
        with self.log.open("ab") as log, subprocess.Popen(
                self.command, cwd=self.application.folder, env={**os.environ, **self.application.environment}, stdin=subprocess.DEVNULL,
                stdout=log, stderr=log, start_new_session=True, preexec_fn=die_with_parent) as process:
            try:
                if self.kills == 0:
                    self.wait_for(process, "it is configured", self.application.configure)
                self.wait_for(process, "it commits", lambda: all(map(has_committed, self.application.outputs)))
                yield process
                assert process.poll() is None, f"it ended with {process.returncode}"
            finally:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(process.pid, signal.SIGKILL)

    def wait_for(self, process: subprocess.Popen[bytes], what: str, condition: Callable[[], bool]) -> None:
        deadline = time.monotonic() + WAIT_SECONDS_MAX
        while not condition():
            assert process.poll() is None, f"it ended with {process.returncode} after {self.kills} kills, before {what}"
            assert time.monotonic() < deadline, f"not within {WAIT_SECONDS_MAX} s after {self.kills} kills: {what}"
            time.sleep(POLL_SECONDS)

    def everything(self, topic: str) -> list[Record]:
        return read(self.application.address, topic, "read_uncommitted")

    def committed(self, topic: str) -> list[Record]:
        records = read(self.application.address, topic, "read_committed")
        count_in_order(topic, records)
        return records

    def aborted(self, topic: str) -> int:
        """Returns the number of records that read_committed skips."""
        committed = self.committed(topic)
        last = last_offsets(committed)
        return sum(record.offset <= last.get(record.partition, -1) for record in self.everything(topic)) - len(committed)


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
