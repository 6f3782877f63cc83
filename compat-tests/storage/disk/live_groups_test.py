#!/usr/bin/env python3
# test compat/directory-swap/groups tier=deep seconds=400 cpus=1
"""The broker under test and Apache Kafka take turns on one directory with live consumer, share and streams groups.

The next broker must describe every group as the last one did, and accept every member at its epoch.  A stable group
must stay at its epoch, which requires the same metadata hash.  A revocation that was under way must be completed, and a
share partition must deliver exactly its incomplete records, with their delivery counts.  Then members join and leave,
a topic grows, and groups are deleted.  Each broker takes over once after kill -9 and once after a clean stop.
"""

import tempfile
import time

from harness.broker_process import Broker, default_kind
from harness.disk.live_groups import SETTINGS, Application
from harness.schema_client import Client

OURS, THEIRS = default_kind(), "kafka"
TURNS = [(OURS, "kill"), (THEIRS, "kill"), (OURS, "stop"), (THEIRS, "stop"), (OURS, "stop")]


def main() -> None:
    application = None
    with tempfile.TemporaryDirectory(prefix="live-groups-") as folder:
        for turn, (kind, end) in enumerate(TURNS):
            broker, began = Broker(folder, kind, SETTINGS), time.monotonic()
            try:
                address = broker.start()
                if application is None:
                    application = Application(Client(address))
                else:
                    if kind == THEIRS:
                        application.wait_for_groups()
                    application.take_over()
                application.change()
                application.delete_groups()
                application.queue.take_turn(is_last=turn == len(TURNS) - 1)
                application.queue.check_lag()
                application.last_seen = application.seen()
                broker.stop() if end == "stop" else broker.kill()
                application.client.close()
            except BaseException:
                print(f"-- {kind}, turn {turn}: the end of its log\n{broker.log_tail(15)}")
                broker.kill()
                raise
            print(f"ok      turn {turn}: {kind}, {end} ({time.monotonic() - began:.1f} s)", flush=True)


if __name__ == "__main__":
    main()
