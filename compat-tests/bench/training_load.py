#!/usr/bin/env python3
"""The load whose profile guides the compiler of a release: the real load with one shard and with three, and the plain one."""

import contextlib
import pathlib
import tempfile

import real_load
from stock_clients import StockClient

REAL_SECONDS, PLAIN_SECONDS = 4.8, 4


def main() -> None:
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        java = StockClient()
        stack.callback(java.kill)
        cluster = real_load.SecureCluster(pathlib.Path(folder), {"controlled.shutdown.enable": "false"}, ["muir"] * 3)
        cluster.nodes[0].settings["muir.shards"] = "1"
        for node in cluster.nodes[1:]:
            node.settings["muir.shards"] = "3"
        stack.enter_context(cluster)
        cluster.create_topic_and_acls()
        with java.session():
            for rate in 1000, 5000, 1000:
                cluster.run_load(java, round(rate * REAL_SECONDS), rate)
        with java.session():
            java.call("write", cluster.bootstrap, *cluster.topic, 5000 * PLAIN_SECONDS, 5000)
            java.call("read", cluster.bootstrap, *cluster.topic, 5000 * PLAIN_SECONDS)
        for node in cluster.nodes:
            node.stop()  # The profile is written at the end of the process.


if __name__ == "__main__":
    main()
