#!/usr/bin/env python3
"""Writes what compat-tests/storage/disk/released_features_test.py opens.

  write_released_features.py COMMIT PROGRAM

PROGRAM is that release.  features/COMMIT.tar.xz gets the log directories, the store, the last key, and what was served.
"""

import json
import pathlib
import sys
import tarfile
import tempfile

from harness.broker_process import new_cluster_id
from harness.disk.marked_records import TENANT
from harness.polling import eventually
from harness.released.released_features import LINK, NO_ROLL, ReleasedFeatures
from harness.tiering import Transaction
from storage.disk.released.write_released_cluster import HERE, HOST, without_owner

LOCAL = {"remote.storage.enable": "false", "local.retention.bytes": "-2", "segment.bytes": "1048576"}


def write_contents(clusters: ReleasedFeatures) -> None:
    """Each encrypted topic gets records under three keys."""
    clusters.muir("tenant", "create", TENANT, "--set", "encryption=true")
    for topic in clusters.tiered.create(NO_ROLL), clusters.encrypted_tiered.create(NO_ROLL), clusters.original.create(LOCAL):
        for is_committed in True, False:
            Transaction(topic, f"writer-{topic.name}").send().end(is_committed)
    clusters.encrypted_local.create(LOCAL)
    clusters.muir("link", "create", LINK, "--source", clusters.source.address, "--set", "refresh.interval.ms=500")
    clusters.write_more()
    for digit in "23":
        clusters.rotate_key(digit)
        clusters.write_more()
    clusters.tiered.delete_records(2)
    clusters.muir("link", "pause", LINK)  # The source has another address when a test opens the archive.


def write_archive(commit: str, program: pathlib.Path, folder: pathlib.Path) -> None:
    with ReleasedFeatures(folder, program, HOST) as clusters:
        clusters.key.parent.mkdir()
        clusters.key.write_text("1" * 64 + "\n")
        for node in clusters.nodes:
            node.format_for(new_cluster_id(), [])
            node.start()
        write_contents(clusters)
        served = clusters.describe()
        clusters.main.stop()
        clusters.main.start()
        eventually("the release serves the same after a restart", lambda: clusters.describe() == served, pause=0.2)
        for node in clusters.nodes:
            node.stop()
    clusters.served.write_text(json.dumps(served))
    with tarfile.open(HERE / "features" / f"{commit}.tar.xz", "w:xz") as archive:
        for path in clusters.source.data, clusters.main.data, clusters.store, clusters.key, clusters.served:
            archive.add(path, str(path.relative_to(folder)), filter=without_owner)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="released-") as temporary:
        write_archive(sys.argv[1], pathlib.Path(sys.argv[2]), pathlib.Path(temporary).resolve())
