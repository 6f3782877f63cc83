#!/usr/bin/env python3
"""Writes what compat-tests/faults/cluster/released_cluster_test.py and compat-tests/protocol/input/released_settings_test.py open.

  write_released_cluster.py COMMIT PROGRAM

PROGRAM is that release.  clusters/COMMIT.tar.xz gets the directories, keys and settings of three nodes, and what they
served.  COMMIT.properties gets the broker's keys from the manual of that commit.
"""

import json
import pathlib
import re
import subprocess
import sys
import tarfile
import tempfile

from harness.cluster.machines import Machine
from harness.polling import eventually
from harness.released.cluster_contents import check_contents, describe_contents, wait_until_in_sync, write_contents
from harness.released.released_cluster import ReleasedCluster

HERE = pathlib.Path(__file__).resolve().parent
HOST = "127.0.0.86"  # It stays in the metadata log.  No test listens there.

# Values for keys of our own that have none by default, and that change nothing else.
OWN_VALUES = {"muir.shards": "1", "muir.decoded.request.max.bytes": "1048576", "muir.decompressed.batch.max.bytes": "16777216",
              "muir.held.response.max.bytes": "67108864", "muir.queued.principal.request.max.bytes": "16777216"}
# The test's own file has the first of these, and the rates exist only as dynamic settings.
LEFT_OUT = {"listeners", "listener.security.protocol.map", "log.dir", "broker.id", "offsets.topic.replication.factor",
            "transaction.state.log.replication.factor", "transaction.state.log.min.isr", "leader.replication.throttled.rate",
            "follower.replication.throttled.rate", "replica.alter.log.dirs.io.max.bytes.per.second"}


def write_settings(commit: str) -> None:
    manual = subprocess.run(["git", "show", f"{commit}:docs/configuration.md"], cwd=HERE, check=True, capture_output=True, text=True)
    broker_keys = manual.stdout[:manual.stdout.index("## Topic keys")]
    values = dict(re.findall(r"^\| `([a-z0-9.]+)` \| \w+ \| `([^`]*)` \|", broker_keys, re.MULTILINE)) | OWN_VALUES
    lines = [f"{key}={value}\n" for key, value in sorted(values.items()) if key not in LEFT_OUT]
    heading = f"# Every broker key of the released version {commit} that has a value by default, with that value; some others with one.\n"
    (HERE / f"{commit}.properties").write_text(heading + "".join(lines))


def without_owner(member: tarfile.TarInfo) -> tarfile.TarInfo:
    member.uid = member.gid = 0
    member.uname = member.gname = ""
    return member


def write_cluster(commit: str, program: pathlib.Path, folder: pathlib.Path) -> None:
    machine = Machine()
    machine.host = HOST
    with ReleasedCluster(folder, machine) as cluster:
        cluster.create(program)
        write_contents(cluster)
        for node in cluster.nodes:
            eventually("a snapshot is written", lambda node=node: any(
                int(path.name.split("-")[0]) > 0 for path in node.data.glob("__cluster_metadata-0/*.checkpoint")))
        served = describe_contents(cluster)
        cluster.stop()
        # Later versions are held only to what this one serves after a restart.
        cluster.open(program)
        check_contents(cluster, served)
        wait_until_in_sync(cluster)
        cluster.stop()
    (folder / "served.json").write_text(json.dumps(served, indent=1))
    with tarfile.open(HERE / "clusters" / f"{commit}.tar.xz", "w:xz") as archive:
        parts = [path for node in cluster.nodes for path in (node.data, node.directory / "keys", node.common)]
        for path in (*parts, folder / "served.json"):
            archive.add(path, str(path.relative_to(folder)), filter=without_owner)


if __name__ == "__main__":
    write_settings(sys.argv[1])
    with tempfile.TemporaryDirectory(prefix="released-") as temporary:
        write_cluster(sys.argv[1], pathlib.Path(sys.argv[2]), pathlib.Path(temporary).resolve())
