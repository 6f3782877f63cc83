#!/usr/bin/env python3
# test compat/cluster/released_cluster tier=deep seconds=600
"""The directories of three nodes that a released version wrote open whole, with the settings of that version.

They have an encrypted tenant, transactions that are committed, aborted and open, a group of each type, and snapshots of
the metadata.  The nodes must serve what that version served, and finish the work that was open.
"""

import json
import pathlib
import tarfile
import tempfile
import unittest

from faults.cluster.long_form import long_form
from harness.broker_process import muir_program
from harness.paths import COMPAT
from harness.released.cluster_contents import check_contents, continue_work, describe_contents, wait_until_in_sync
from harness.released.released_cluster import ReleasedCluster

RELEASED = COMPAT / "storage" / "disk" / "released"
PROGRAM = pathlib.Path(muir_program())


class ReleasedClusters(unittest.TestCase):
    def open_all(self, has_crashed: bool, loses_a_node: bool) -> None:
        archives = sorted((RELEASED / "clusters").glob("*.tar.xz"))
        self.assertTrue(archives)
        for archive in archives:
            with self.subTest(archive.name), tempfile.TemporaryDirectory(prefix="released-cluster-") as folder:
                with tarfile.open(archive) as files:
                    files.extractall(folder)
                self.open_whole(pathlib.Path(folder), has_crashed, loses_a_node)

    def open_whole(self, folder: pathlib.Path, has_crashed: bool, loses_a_node: bool) -> None:
        served = json.loads((folder / "served.json").read_text())
        with ReleasedCluster(folder) as cluster:
            for node in cluster.nodes if has_crashed else ():
                (node.data / ".kafka_cleanshutdown").unlink()
            cluster.open(PROGRAM)
            wait_until_in_sync(cluster)
            check_contents(cluster, served)
            for node in cluster.nodes if loses_a_node else ():
                node.stop()
                check_contents(cluster, served)
                node.start()
                wait_until_in_sync(cluster)
            continue_work(cluster)
            if loses_a_node:
                served = describe_contents(cluster)
                cluster.stop()
                cluster.open(PROGRAM)
                check_contents(cluster, served)

    def test_after_a_clean_stop(self) -> None:
        self.open_all(has_crashed=False, loses_a_node=False)

    def test_after_a_crash(self) -> None:
        self.open_all(has_crashed=True, loses_a_node=False)

    @long_form
    def test_other_replicas_serve_the_same_and_new_work_outlives_a_restart(self) -> None:
        self.open_all(has_crashed=False, loses_a_node=True)


if __name__ == "__main__":
    unittest.main()
