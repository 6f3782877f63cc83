#!/usr/bin/env python3
"""Java and librdkafka clients continue on a cluster that has none of the source's node ids, also with acks=0."""

import concurrent.futures
import subprocess
import threading
import unittest
from typing import IO, cast

from harness.links import Linked
from harness.polling import SECONDS_MAX, last_result
from operations.links.load.client_load import LIGHT, PARTITIONS, ClientLoad
from operations.links.load.switch_run import switch_unnoticed


def write_lines(pipe: IO[bytes], stop: threading.Event) -> int:
    count = 0
    with pipe:
        while not stop.wait(0.01):
            pipe.write(b"%01000d\n" % count)
            count += 1
    return count


class OtherNodeIds(unittest.TestCase):
    def test_clients_continue(self) -> None:
        with Linked("muir", 2, 2, proxies=2, first_destination_id=5) as linked, concurrent.futures.ThreadPoolExecutor() as threads:
            load = ClientLoad(linked, LIGHT, LIGHT)
            load.start()
            linked.source.create_topic("silent", PARTITIONS)
            linked.create()
            kcat = subprocess.Popen(["kcat", "-b", linked.proxies[0].address, "-P", "-E", "-t", "silent", "-X", "acks=0"],
                                    stdin=subprocess.PIPE, stderr=subprocess.DEVNULL, bufsize=0)
            self.addCleanup(kcat.kill)
            stop = threading.Event()
            written = threads.submit(write_lines, cast(IO[bytes], kcat.stdin), stop)
            try:
                switch_unnoticed(linked, load)
            finally:
                stop.set()
            kcat.wait(SECONDS_MAX)
            stored = last_result(lambda: sum(linked.destination.end("silent", index) for index in range(PARTITIONS)),
                                 lambda count: count >= written.result())
            self.assertEqual(stored, written.result())


if __name__ == "__main__":
    unittest.main()
