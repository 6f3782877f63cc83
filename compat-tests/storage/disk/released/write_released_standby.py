#!/usr/bin/env python3
"""Writes what compat-tests/storage/disk/released_standby_test.py opens.

  write_released_standby.py COMMIT PROGRAM

PROGRAM is that release.  standbys/COMMIT.tar.xz gets the log directories, the buckets, the keys, and what the primary served.
"""

import json
import os
import pathlib
import sys
import tarfile
import tempfile

from harness.released.released_features import LINK
from harness.released.released_standby import Owner, ReleasedStandby
from storage.disk.released.write_released_cluster import HERE, HOST, without_owner


def write_archive(commit: str, folder: pathlib.Path) -> None:
    with ReleasedStandby(folder, HOST) as clusters:
        primary = clusters.primary
        clusters.create()
        primary.each(Owner.delete)
        primary.change(2)
        for site in clusters.sites:
            site.muir("config", "set", "--topic", "__muir_usage", "retention.ms=-1")  # The default is 400 days.
        served = {"state": clusters.await_copies(), "protections": primary.each(Owner.protections),
                  "committed": primary.each(Owner.committed), "written_bytes": primary.await_bill()}
        primary.await_upload()
        clusters.standby.muir("link", "pause", LINK)  # The primary has another address when a test opens the archive.
        for site in clusters.sites:
            site.node.stop()
    clusters.served.write_text(json.dumps(served))
    with tarfile.open(HERE / "standbys" / f"{commit}.tar.xz", "w:xz") as archive:
        for path in *(one for site in clusters.sites for one in (site.node.data, site.store)), clusters.keys, clusters.served:
            archive.add(path, str(path.relative_to(folder)), filter=without_owner)


if __name__ == "__main__":
    os.environ["MUIR"] = str(pathlib.Path(sys.argv[2]).resolve())
    with tempfile.TemporaryDirectory(prefix="released-") as temporary:
        write_archive(sys.argv[1], pathlib.Path(temporary).resolve())
