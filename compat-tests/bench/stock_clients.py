"""Drives the Java client (muir.compat.StockLoad).

The program reads one command a line, and responds with a line of JSON.  It keeps its clients for each cluster from one
command to the next, so only the first command opens connections.  Records have 1 KiB.

  write BOOTSTRAP TOPIC PARTITIONS RECORDS RATE
      Sends the records by a timetable, while a consumer reads them.  `acknowledged` and `received` have the microseconds
      of each record since it was due.  A record that is lost or arrives twice ends the program.
  real SETTINGS_FILE TOPIC PARTITIONS RECORDS RATE
      The same with three producers, keys, values that are half zeros, and two consumer groups.  `received` is the time
      of the later group.  The keys `load.*` of the file change the load: see sweep.py.
  read BOOTSTRAP TOPIC PARTITIONS RECORDS
      Reads the topic from its beginning.  `bytes` is the size of all values.
  close
      Closes all clients.  The next command may name another topic.
"""

import contextlib
import json
import os
import select
import subprocess
from collections.abc import Iterator
from typing import Any

from harness.broker_process import die_with_parent
from harness.paths import HARNESS
from subjects import BenchFailed

RESPONSE_SECONDS_MAX = 150  # After the end of the load.
# A large young generation, so that the client's collections delay few records.  lz4 has native code.
JAVA_SIZING = "-Xms640m -Xmx640m -Xmn512m -XX:+UseSerialGC --enable-native-access=ALL-UNNAMED"


class StockClient:
    """One program for all clusters, so that they meet the same state of its JIT.  It starts again after a failure."""

    def __init__(self) -> None:
        self.process: subprocess.Popen[str] | None = None

    @property
    def pid(self) -> int:
        if self.process is None:
            self.process = subprocess.Popen([HARNESS / "run-java", "muir.compat.StockLoad"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                            text=True, env={**os.environ, "MUIR_JAVA_SIZING": JAVA_SIZING}, preexec_fn=die_with_parent)
        return self.process.pid

    def kill(self) -> None:
        if self.process is not None:
            self.process.kill()
            with contextlib.suppress(BrokenPipeError):
                self.process.communicate()
        self.process = None

    def call(self, *words: object, load_seconds: float = 0) -> Any:
        pid, command = self.pid, " ".join(map(str, words))
        print(command, file=self.process.stdin, flush=True)
        is_ready = select.select([self.process.stdout], [], [], load_seconds + RESPONSE_SECONDS_MAX)[0]
        if not is_ready or not (line := self.process.stdout.readline()):
            raise BenchFailed(f"the Java client (process {pid}) did not respond to: {command}")
        return json.loads(line)

    @contextlib.contextmanager
    def session(self) -> Iterator[None]:
        """All commands in the block name the same topic."""
        try:
            yield
            self.call("close")
        except BaseException:
            self.kill()
            raise
