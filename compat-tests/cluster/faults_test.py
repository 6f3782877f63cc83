#!/usr/bin/env python3
"""faults_test.py LOAD [SECONDS]: three nodes under load, and one fault after the other for a minute or SECONDS.

LOAD is the program compat_load, the consumer.  Each node has a network interface and a disk of its own.  After each
fault all replicas are in sync again.  In the end the checker looks at all that clients did and saw, and the replicas
are compared byte by byte.

KINDS names the kind of each node, "muir muir muir" if not given.  With "kafka" among them, Apache Kafka judges both
halves of the protocols between nodes.  FAULTS chooses among those of faults.py.  PAUSE is how many seconds the whole
cluster works between two faults; without it, the next one follows at once.
"""

import contextlib
import os
import pathlib
import random
import shutil
import subprocess
import sys
import tempfile
import time

from cluster import Cluster
from cluster_load import SESSION, Load
from faults import FAULTS, RECORDS, Scene
from loop_disk import is_possible
from machines import SeparateMachine, make_bridge
from private_machine import SKIPPED, enter

RECORDS_PER_SECOND = 200  # For each producer.  The checker reads the history of an hour into memory.


def suffer(scene: Scene, seconds: float) -> None:
    """Goes through all faults, in another order each time."""
    chosen = os.environ.get("FAULTS", " ".join(FAULTS)).split()
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        for name in scene.chance.sample(chosen, len(chosen)):
            began = time.monotonic()
            print(f"{began:.1f} s: {name} ...", end="", flush=True)
            FAULTS[name](scene)
            scene.load.wait_for_records(RECORDS)
            scene.wait_until_whole()
            print(f" over after {time.monotonic() - began:.1f} s", flush=True)
            time.sleep(float(os.environ.get("PAUSE", "0")))
            if time.monotonic() > end:
                break


def copy_sparse(source: str, target: str) -> None:
    """Each index of an active segment is a hole of 10 MiB."""
    subprocess.run(["cp", "--sparse=always", "--preserve=timestamps", source, target], check=True)


def keep_evidence(folder: pathlib.Path) -> None:
    """Copies the history, the logs of the nodes and their data, without the images of the disks."""
    kept = tempfile.mkdtemp(prefix="faults-evidence-")
    shutil.copytree(folder, kept, ignore=shutil.ignore_patterns("image-*"), copy_function=copy_sparse, dirs_exist_ok=True)
    print(f"history, logs and data are in {kept}", flush=True)


def main() -> int:
    if not is_possible():
        print("skipped: needs root, loop devices and mkfs.ext4")
        return SKIPPED
    enter()
    seconds = float(sys.argv[2]) if len(sys.argv) > 2 else 60
    seed = int(os.environ.get("SEED", time.time_ns() % 10**6))
    kinds = os.environ.get("KINDS", "muir muir muir").split()
    print(f"seed {seed}", flush=True)
    make_bridge()
    in_memory = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None
    with tempfile.TemporaryDirectory(prefix="faults-", dir=in_memory) as name, contextlib.ExitStack() as stack:
        folder = pathlib.Path(name)
        machines = [SeparateMachine(i + 1, folder) for i in range(len(kinds))]
        for machine in machines:
            stack.callback(machine.close)
        cluster = stack.enter_context(Cluster(folder, SESSION, kinds, machines))
        load = Load(sys.argv[1], folder, cluster, RECORDS_PER_SECOND)
        load.wait_for_records(RECORDS)
        suffer(Scene(cluster, load, random.Random(seed)), seconds)
        complaints = load.finish()
        if complaints:
            keep_evidence(folder)
    print("\n".join(complaints[:20]) if complaints else "no complaints", flush=True)
    return 1 if complaints else 0


if __name__ == "__main__":
    sys.exit(main())
