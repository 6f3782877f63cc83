"""What the tests in the Kubernetes cluster share."""

import contextlib
import itertools
import pathlib
import subprocess
import tempfile
import threading
import unittest
from collections.abc import Iterator

from install.kubernetes.kubernetes import SECONDS_MAX, Cluster, kubectl


class ClusterCase(unittest.TestCase):
    cluster: Cluster

    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir=self.cluster.folder)))
        self.addCleanup(kubectl, "delete", "statefulsets,pods,persistentvolumeclaims", "--all")

    @contextlib.contextmanager
    def checked_load(self, *options: str) -> Iterator[None]:
        """librdkafka produces numbers meanwhile.  Afterwards each must be stored once, and in order within its partition."""
        kcat = ["kcat", *options, "-t", "numbers", "-q"]
        producer = subprocess.Popen([*kcat, "-P", "-E", "-Xenable.idempotence=true", "-Xsticky.partitioning.linger.ms=0"],
                                    stdin=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True, bufsize=1)
        self.addCleanup(producer.kill)
        numbers, is_over = itertools.count(), threading.Event()

        def produce() -> None:
            while not is_over.wait(0.02):
                print(f"{next(numbers):0100}", file=producer.stdin)

        writer = threading.Thread(target=produce)
        writer.start()
        try:
            yield
        finally:
            is_over.set()
            writer.join()
        producer.communicate(timeout=SECONDS_MAX)
        self.assertEqual(producer.returncode, 0)
        lines = subprocess.check_output([*kcat, "-C", "-e", "-f", "%p %s\n"], text=True, timeout=SECONDS_MAX).splitlines()
        records = [(int(partition), int(number)) for partition, number in map(str.split, lines)]
        self.assertEqual(sorted(number for _, number in records), list(range(next(numbers))))
        self.assertEqual(sorted(records, key=lambda record: record[0]), sorted(records))
        self.assertGreater(len(records), 0)
        print(f"{len(records)} records are stored once and in order", flush=True)
