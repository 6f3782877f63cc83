#!/usr/bin/env python3
"""./dev bench distance: how fast a new follower catches up over TLS and a round trip of 30 ms, beside Apache Kafka (as root)."""

import collections
import contextlib
import fcntl
import os
import select
import struct
import subprocess
import sys
import threading
import time

import cluster_topics
import ratios
import real_load
from findings import benchmark, parser_for, ratio_of
from harness import private_machine
from harness.record_batch import record_batch
from harness.tiering import Topic
from subjects import fetch_kafka

NEAR, FAR = "10.9.0.1", "10.9.0.2"  # In a network namespace of this process.
ONE_WAY_SECONDS = 0.015
TUNSETIFF, TUN_WITHOUT_HEADER = 0x400454CA, 0x1001


def return_packets(device: int) -> None:
    """Swaps the addresses of each packet, so that FAR is this machine behind a delay.  A relay would hide the windows of TCP."""
    delayed: collections.deque[tuple[float, bytes]] = collections.deque()
    while True:
        if select.select([device], [], [], max(delayed[0][0] - time.monotonic(), 0) if delayed else None)[0]:
            packet = os.read(device, 1 << 16)
            if packet[0] >> 4 == 4:
                delayed.append((time.monotonic() + ONE_WAY_SECONDS, packet[:12] + packet[16:20] + packet[12:16] + packet[20:]))
        while delayed and delayed[0][0] <= time.monotonic():
            os.write(device, delayed.popleft()[1])


def add_distant_address() -> None:
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"far", TUN_WITHOUT_HEADER))
    for command in f"ip address add {NEAR}/24 dev far", "ip link set far mtu 9000 up":
        subprocess.run(command.split(), check=True)
    threading.Thread(target=return_packets, args=(device,), daemon=True).start()


def catch_up(cluster: real_load.SecureCluster, name: str, megabytes: int) -> float:
    cluster_topics.create_placed(cluster.nodes[0], name, [[1]], {"min.insync.replicas": "1"})
    batch = record_batch([bytes(1000)] * 100, round(time.time() * 1000))
    with contextlib.closing(Topic(cluster.bootstrap, name)) as topic:
        for _ in range(10 * megabytes):
            topic.produce(batch)
        began = time.monotonic()
        topic.reassign([1, 2])
        return time.monotonic() - began


def main() -> int:
    parser = parser_for(__doc__, touched_gib=0)
    parser.add_argument("--pairs", type=int, default=3)
    parser.add_argument("--megabytes", type=int, default=20)
    options = parser.parse_args()
    fetch_kafka()
    private_machine.enter()
    add_distant_address()
    with benchmark("distance", options) as (findings, folder), contextlib.ExitStack() as stack:
        clusters = {kind: real_load.SecureCluster(folder / kind, {"ssl.endpoint.identification.algorithm": ""}, [kind] * 2)
                    for kind in ("muir", "kafka")}
        for cluster in clusters.values():
            for node in cluster.nodes:
                listeners = node.settings["listeners"]
                node.settings |= {key: listeners.replace("SECURE://127.0.0.1", f"SECURE://{host}")
                                  for key, host in (("listeners", NEAR), ("advertised.listeners", FAR))}
            cluster_topics.wait_for_brokers(stack.enter_context(cluster).nodes)
        seconds: dict[str, list[float]] = {kind: [] for kind in clusters}
        for number, turn in enumerate(ratios.order(clusters, options.pairs + 1)):
            for kind in turn:
                seconds[kind].append(catch_up(clusters[kind], f"backlog-{number}", options.megabytes))
        findings.add(ratio_of(f"time of a follower for {options.megabytes} MB", seconds["muir"][1:], seconds["kafka"][1:], "s", 1))
        return findings.finish()


if __name__ == "__main__":
    sys.exit(main())
