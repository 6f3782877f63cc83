#!/usr/bin/env python3
"""./dev bench link: the CPU time of a link against MirrorMaker 2, and its speed over a delay (docs/internals/benchmarks.md)."""

import argparse
import contextlib
import dataclasses
import fcntl
import os
import pathlib
import signal
import socket
import socketserver
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator

import ratios
from findings import Findings, benchmark, column, kernel_share, parser_for, ratio_of
from harness.broker_process import die_with_parent
from harness.cluster.link_side import SECONDS_MAX, Side
from harness.cluster.relay import Server, read_frame, write_frame
from harness.free_ports import free_ports
from harness.java_jars import jars, java
from harness.paths import COMPAT, HARNESS
from harness.polling import eventually
from harness.meter import metered
from subjects import kafka_sizing

TOPIC, LINK = "bulk", "bench"
CPU_RATIO_MAX, DELAY_RATIO_MAX = 0.25, 2
RECORD_BYTES, PIPE_BYTES = 1024, 1 << 20
MIRROR_MAKER_JARS = COMPAT / "clients" / "ecosystem" / "scenarios" / "mirror_maker"
SETTINGS = {"log.segment.bytes": str(128 << 20), "log.retention.check.interval.ms": "1000", "log.segment.delete.delay.ms": "0"}


class Distance:
    """A relay that delays each request.  The kernel moves the responses, so that the relay costs little."""

    def __init__(self) -> None:
        self.port, self.seconds = free_ports(1)[0], 0.0

    def carry(self, near: socket.socket, far: socket.socket, pipe: tuple[int, int]) -> None:
        while request := read_frame(near):
            time.sleep(self.seconds)
            write_frame(far, request)
            size = far.recv(4, socket.MSG_WAITALL)
            near.sendall(size)
            left = int.from_bytes(size)
            while left and (moved := os.splice(far.fileno(), pipe[1], min(left, PIPE_BYTES))):
                left -= moved
                while moved:
                    moved -= os.splice(pipe[0], near.fileno(), moved)

    @contextlib.contextmanager
    def leading_to(self, port: int) -> Iterator[None]:
        carry = self.carry

        class Connection(socketserver.BaseRequestHandler):
            def handle(self) -> None:
                pipe = os.pipe()
                fcntl.fcntl(pipe[0], fcntl.F_SETPIPE_SZ, PIPE_BYTES)
                self.request.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port)) as far:
                    carry(self.request, far, pipe)
                for end in pipe:
                    os.close(end)

        with Server(("127.0.0.1", self.port), Connection) as server:
            threading.Thread(target=server.serve_forever).start()
            try:
                yield
            finally:
                server.shutdown()


@dataclasses.dataclass
class Copier:
    """A destination, with the process of MirrorMaker or with a link."""

    side: Side
    mirror_maker: "subprocess.Popen[bytes] | None" = None

    def set_running(self, is_running: bool) -> None:
        if self.mirror_maker:
            self.mirror_maker.send_signal(signal.SIGCONT if is_running else signal.SIGSTOP)
        else:
            self.side.link("resume" if is_running else "pause", LINK)

    def catch_up(self, records: int, options: argparse.Namespace) -> dict[str, float]:
        """Runs until the destination has so many records."""
        pids = [one.pid for one in (self.side.nodes[0].process, self.mirror_maker) if one]
        with counter_of(self.side, options.partitions) as count, metered(pids) as usage:
            self.set_running(True)
            eventually("the copy has caught up", lambda: count() >= records, 3 * SECONDS_MAX, 0.1 if self.mirror_maker else 0.02)
        self.set_running(False)
        gigabytes = options.mib * 2**20 / 1e9
        return {**dataclasses.asdict(usage), "cpu_per_gb": usage.cpu / gigabytes, "seconds_per_gb": usage.elapsed / gigabytes}


@contextlib.contextmanager
def counter_of(side: Side, partitions: int) -> Iterator[Callable[[], int]]:
    topics = [{"name": TOPIC, "partitions": [{"partition_index": index, "timestamp": -1} for index in range(partitions)]}]
    with contextlib.closing(side.client()) as client:
        yield lambda: sum(one.offset for one in client.must("ListOffsets", 2, replica_id=-1, topics=topics).topics[0].partitions)


def delete_all_records(side: Side, partitions: int) -> None:
    topics = [{"name": TOPIC, "partitions": [{"partition_index": index, "offset": -1} for index in range(partitions)]}]
    side.call_leader(TOPIC, 0, "DeleteRecords", 1, topics=topics, timeout_ms=60_000)


def write_backlog(source: Side, options: argparse.Namespace) -> int:
    """Replaces the records of the source, and returns the sum of its end offsets."""
    delete_all_records(source, options.partitions)
    source.muir("bench", "--topic", TOPIC, "--connections", str(options.partitions), "--record-size", str(RECORD_BYTES),
                "--records", str(options.mib * 2**20 // RECORD_BYTES), "--duration", str(SECONDS_MAX))
    os.sync()
    with counter_of(source, options.partitions) as count:
        return count()


def wait_for_topic(side: Side, partitions: int) -> None:
    eventually("the destination has the topic", lambda: side.topics().get(TOPIC) == partitions, 3 * SECONDS_MAX, 0.1)
    for partition in range(partitions):
        side.end(TOPIC, partition)


def start_mirror_maker(stack: contextlib.ExitStack, folder: pathlib.Path, source: Side) -> Copier:
    """It has large batches and fetches, which save CPU time, and sessions that outlast its pauses."""
    side = Side(folder / "kafka", "kafka", 1, SETTINGS)
    with kafka_sizing():
        stack.enter_context(side.cluster)
    settings = {"clusters": "a, b", "a.bootstrap.servers": source.bootstrap, "b.bootstrap.servers": side.bootstrap,
                "a->b.enabled": "true", "topics": TOPIC, "tasks.max": 2, "plugin.discovery": "service_load",
                "replication.policy.class": "org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
                "emit.heartbeats.enabled": "false", "offset.storage.partitions": 1,
                "b.producer.batch.size": 512 << 10, "a.consumer.receive.buffer.bytes": -1, "b.producer.send.buffer.bytes": -1,
                "b.session.timeout.ms": 600_000, "b.rebalance.timeout.ms": 600_000,
                **{f"{topic}replication.factor": 1 for topic in ("", "checkpoints.topic.", "heartbeats.topic.", "offset-syncs.topic.",
                                                                "config.storage.", "offset.storage.", "status.storage.")}}
    (folder / "mm2.properties").write_text("".join(f"{key}={value}\n" for key, value in settings.items()), encoding="utf-8")
    command = java(MIRROR_MAKER_JARS, "-XX:TieredStopAtLevel=4", "-XX:-UseDynamicNumberOfCompilerThreads",
                   "org.apache.kafka.connect.mirror.MirrorMaker", str(folder / "mm2.properties"), memory="1g")
    process = stack.enter_context(subprocess.Popen(command, preexec_fn=die_with_parent))
    stack.callback(process.kill)
    return Copier(side, process)


def compare_cpu(findings: Findings, source: Side, link: Copier, folder: pathlib.Path) -> None:
    """The first backlog warms both up, and does not count."""
    options = findings.options
    slices: dict[str, list[dict[str, float]]] = {"link": [], "mirror_maker": []}
    findings.raw["cpu"] = slices
    with contextlib.ExitStack() as stack:
        copiers = {"link": link, "mirror_maker": start_mirror_maker(stack, folder, source)}
        wait_for_topic(copiers["mirror_maker"].side, options.partitions)
        for turn in ratios.order(list(copiers), options.pairs + 1):
            records = write_backlog(source, options)
            for name in turn:
                slices[name].append(copiers[name].catch_up(records, options))
            delete_all_records(copiers["mirror_maker"].side, options.partitions)
    ours, theirs = slices["link"][1:], slices["mirror_maker"][1:]
    findings.add(ratio_of("CPU time of the destination of a link, against MirrorMaker 2 and its Apache Kafka", column(ours, "cpu_per_gb"),
                          column(theirs, "cpu_per_gb"), "s for each GB", CPU_RATIO_MAX, kernel_share(ours)))


def compare_delay(findings: Findings, source: Side, link: Copier, distance: Distance) -> None:
    options = findings.options
    slices: dict[int, list[dict[str, float]]] = {options.delay_ms: [], 0: []}
    findings.raw["delay"] = slices
    for turn in ratios.order(list(slices), options.pairs):
        for delay_ms in turn:
            distance.seconds = delay_ms / 1000
            slices[delay_ms].append(link.catch_up(write_backlog(source, options), options))
    far, near = (column(each, "seconds_per_gb") for each in slices.values())
    findings.add(ratio_of(f"time to catch up over a delay of {options.delay_ms} ms, against none", far, near, "s for each GB",
                          DELAY_RATIO_MAX))


def main() -> int:
    parser = parser_for(__doc__, touched_gib=8)
    parser.add_argument("--mib", type=int, default=2048, help="the size of one backlog")
    parser.add_argument("--partitions", type=int, default=8)
    parser.add_argument("--pairs", type=int, default=5)
    parser.add_argument("--delay-ms", type=int, default=50)
    parser.add_argument("--without-kafka", action="store_true", help="measure only the delay")
    options = parser.parse_args()
    if not options.without_kafka:  # The benchmark has no network.
        for pom_folder in MIRROR_MAKER_JARS, HARNESS / "java":
            jars(pom_folder)
    with benchmark("link", options) as (findings, folder), contextlib.ExitStack() as stack:
        source, destination = (Side(folder / name, "muir", 1, SETTINGS) for name in ("source", "destination"))
        distance, node = Distance(), source.nodes[0]
        listener, relayed = source.add_listener("FAR", "PLAINTEXT")[node.node_id], f"127.0.0.1:{distance.port}"
        node.settings["advertised.listeners"] = f"PLAINTEXT://{node.address},FAR://{relayed}"
        stack.enter_context(distance.leading_to(int(listener.rpartition(":")[2])))
        for side in source, destination:
            stack.enter_context(side.cluster)
        source.create_topic(TOPIC, options.partitions)
        destination.link("create", LINK, "--source", relayed, "--set", f"topics={TOPIC}")
        wait_for_topic(destination, options.partitions)
        link = Copier(destination)
        link.set_running(False)
        if not options.without_kafka:
            with findings.part(f"CPU time: backlogs of {options.mib} MiB in {options.partitions} partitions"):
                compare_cpu(findings, source, link, folder)
        with findings.part("delay"):
            compare_delay(findings, source, link, distance)
        return findings.finish()


if __name__ == "__main__":
    sys.exit(main())
