"""Kills an application that promises exactly-once at random, and compares its output with its input."""

import contextlib
import os
import random
import signal
import subprocess
import time
from collections.abc import Callable, Iterator

from clients.transactions.numbered_records import Input, Record, count_in_order, last_offsets, read
from harness.applications import Application
from harness.broker_process import die_with_parent
from harness.polling import eventually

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
        eventually(f"{what}, after {self.kills} kills", condition, WAIT_SECONDS_MAX, POLL_SECONDS, process)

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
