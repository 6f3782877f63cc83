#!/usr/bin/env python3
# test compat/groups/churn tier=deep seconds=600 cpus=1: {} short
"""churn_test.py ROW [GROUP...]: members of every type of group join, leave, crash and pause.

The rows are short, one-node and three-nodes.  GROUP leaves out the other groups of the row.  SEED repeats the random choices.
A run that fails keeps its history, logs and data.
"""

import contextlib
import dataclasses
import itertools
import os
import pathlib
import random
import shutil
import sys
import tempfile
from collections.abc import Callable

from clients.groups.churn import Churn, broker_settings
from harness.broker_process import default_kind
from harness.cluster.cluster import Cluster

CLIENTS = ("java", "librdkafka", "franz-go")
# The protocol of each group's first members, its clients if not all, and its largest size.
GROUPS: dict[str, tuple[str, tuple[str, ...], int]] = {
    "classic": ("classic", (), 50),
    "cooperative": ("cooperative", ("java",), 12),
    "consumer": ("consumer", (), 50),
    "migrating": ("classic", (), 12),
    "share": ("share", ("java", "librdkafka"), 50),
}


def migrate(churn: Churn, name: str, protocol: str, members_max: int | None = None) -> None:
    for group in churn.groups:
        if group.name == name:
            churn.migrate(group, protocol, members_max)


def short_steps(churn: Churn) -> None:
    churn.resize(3)
    migrate(churn, "migrating", "consumer", 1)
    churn.kill_coordinator()
    churn.crash("librdkafka")
    migrate(churn, "migrating", "classic")


def long_steps(churn: Churn) -> None:
    """The migrating group has members of both protocols during the faults."""
    has_failover = len(churn.cluster.nodes) > 1
    churn.resize(2)
    churn.resize(6)
    migrate(churn, "migrating", "consumer", 3)
    for group in churn.groups:
        if group.name == "migrating":
            group.protocols = itertools.cycle(("classic", "consumer"))
    for size, client in zip((12, 50, 9), churn.random.sample(CLIENTS, len(CLIENTS)), strict=True):
        churn.resize(size)
        churn.pause_briefly(client)
        churn.pause(client)
        if has_failover:
            churn.kill_coordinator()
        churn.crash(client)
    churn.resize(3)
    migrate(churn, "migrating", "consumer")
    migrate(churn, "migrating", "classic")
    migrate(churn, "cooperative", "consumer")
    churn.resize(2)


@dataclasses.dataclass(frozen=True)
class Row:
    nodes: int
    hosts: tuple[str, ...]
    partitions: int
    heartbeat_ms: int
    steps: Callable[[Churn], None]


ROWS = {
    "short": Row(3, ("java", "librdkafka", "librdkafka"), 6, 500, short_steps),
    "one-node": Row(1, CLIENTS * 2, 60, 1000, long_steps),
    "three-nodes": Row(3, CLIENTS * 2, 60, 1000, long_steps),
}


def run(row: Row, groups: list[str], folder: pathlib.Path, seed: int) -> list[str]:
    with (Cluster(folder, broker_settings(row.nodes, row.heartbeat_ms), kinds=(None,) * row.nodes) as cluster,
          contextlib.closing(Churn(cluster, folder, row.hosts, row.partitions, row.heartbeat_ms, seed)) as churn):
        for name in groups:
            churn.add_group(name, *GROUPS[name])
        row.steps(churn)
        return churn.finish()


def main(arguments: list[str]) -> int:
    if not arguments or arguments[0] not in ROWS or set(arguments[1:]) - set(GROUPS):
        sys.exit(f"{__doc__}The groups are {', '.join(GROUPS)}.")
    seed = int(os.environ.get("SEED", random.randrange(1 << 30)))
    folder = pathlib.Path(tempfile.mkdtemp(prefix="churn-"))
    print(f"== {arguments[0]} against {default_kind()}, seed {seed}, in {folder}", flush=True)
    for summary in run(ROWS[arguments[0]], arguments[1:] or list(GROUPS), folder, seed):
        print(f"ok  {summary}")
    shutil.rmtree(folder)
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
