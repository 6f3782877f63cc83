"""A load on one topic whose clients write a history, and the figures that the history yields."""

import collections
import dataclasses
import itertools
import os
import pathlib
import subprocess
from collections.abc import Iterable
from typing import Any

from harness.broker_process import die_with_parent
from harness.cluster.cluster_load import JAVA_SIZING
from harness.cluster.kafka_tools import JAVA
from harness.history import check_history
from harness.loaded_broker import Progress
from harness.polling import eventually
from proxy.suites.access import Access

PARTITIONS, PRODUCERS, RECORDS_PER_SECOND = 3, 2, 75
WAIT_SECONDS_MAX = 180

Event = dict[str, Any]


class WatchedLoad:
    """Idempotent Java producers and the librdkafka consumer of `program`, as in harness/cluster/cluster_load.py."""

    def __init__(self, name: str, program: pathlib.Path, folder: pathlib.Path, access: Access) -> None:
        self.name = self.topic = name
        self.history = folder / f"{name}.jsonl"
        self.progress = [Progress(self.history, f'"op":"{operation}",{reader}"partition":{partition},'.encode())
                         for operation, reader in (("ok", ""), ("poll", '"reader":0,'))
                         for partition in range(PARTITIONS)]
        where = [str(self.history), self.topic, str(PARTITIONS)]
        commands = ([JAVA, "muir.compat.Producers", *where, str(PRODUCERS), str(RECORDS_PER_SECOND)],
                    [str(program), *where, "0"])
        environment = {**os.environ, "MUIR_BOOTSTRAP": access.bootstrap, "MUIR_JAVA_SIZING": JAVA_SIZING}
        self.producers, self.consumer = (
            subprocess.Popen([*access.runner, *command], stdin=subprocess.PIPE, env=environment,
                             preexec_fn=die_with_parent)
            for command in commands)

    def __enter__(self) -> "WatchedLoad":
        return self

    def __exit__(self, *_: object) -> None:
        for client in self.producers, self.consumer:
            client.kill()
            client.wait()

    def wait_for_records(self, more: int) -> None:
        """Blocks until each partition has acknowledged `more` records, and the consumer has read as many from each."""
        goals = [(progress, progress.update() + more) for progress in self.progress]
        eventually(f"the {self.name} clients write and read every partition",
                   lambda: all(progress.update() >= goal for progress, goal in goals), WAIT_SECONDS_MAX)

    def finish(self) -> list[Event]:
        """Ends the load, lets the consumer read everything once more, and returns the history."""
        self.producers.communicate(timeout=WAIT_SECONDS_MAX)
        self.consumer.terminate()
        self.consumer.communicate(timeout=WAIT_SECONDS_MAX)
        statuses = self.producers.returncode, self.consumer.returncode
        assert statuses == (0, 0), f"the {self.name} producers and consumer ended with {statuses}"
        return sorted(check_history.events(self.history), key=lambda event: event["at"])


@dataclasses.dataclass(frozen=True)
class Period:
    name: str
    began_ns: int  # The start time.  It is read from the monotonic clock, like the times in the histories.
    ended_ns: int


def longest_pause_s(history: Iterable[Event], operation: str, period: Period) -> float:
    """Returns the longest time between two events of one partition, of those times that end in the period."""
    times = collections.defaultdict(list)
    for event in history:
        if event["op"] == operation and event.get("reader", 0) == 0:
            times[event["partition"]].append(event["at"])
    return max(later - earlier for one in times.values() for earlier, later in itertools.pairwise(one)
               if period.began_ns < later <= period.ended_ns) / 1e9


def counts_of(history: list[Event], complaints: list[str]) -> dict[str, int]:
    operations = collections.Counter(event["op"] for event in history)
    kinds = collections.Counter(complaint.split(":")[0] for complaint in complaints)
    return {"acknowledged": operations["ok"], "lost": kinds["lost"], "duplicated": kinds["duplicate"],
            "reordered": kinds["reordered"], "failed sends": operations["send"] - operations["ok"],
            "all complaints of the checker": len(complaints)}
