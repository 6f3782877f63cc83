#!/usr/bin/env python3
"""./dev bench busy: the time of each kind of request while other programs keep all CPUs busy, and without them."""

import contextlib
import os
import ssl
import subprocess
import sys
import time
import uuid
from collections.abc import Callable, Iterator

from findings import benchmark, number, parser_for, ratio_of
from harness.broker_process import Broker, die_with_parent
from harness.exposition import get
from harness.free_ports import free_ports
from harness.kafka_messages import alter_config
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.security.certificates import Authority
from harness.security.raw_login import log_in
from harness.tiering import BROKER_RESOURCE, Topic, Transaction

SLICE_SECONDS = 0.1
SCRAM = "SCRAM-SHA-256"


@contextlib.contextmanager
def busy_cpus(programs_for_each: int) -> Iterator[None]:
    with contextlib.ExitStack() as stack:
        for _ in range(programs_for_each * len(os.sched_getaffinity(0))):
            stack.callback(stack.enter_context(subprocess.Popen(["sh", "-c", "while :; do :; done"], preexec_fn=die_with_parent)).kill)
        yield


def requests_to(broker: Broker, key_stores: list[str]) -> dict[str, Callable[[], object]]:
    def authenticate() -> None:
        with RawConnection(broker.addresses["LOGIN"]) as connection:
            assert log_in(connection, SCRAM, "shop", "secret")[0] == 0

    def change_key_store() -> None:
        key_stores.reverse()
        changed = alter_config(admin.connection, BROKER_RESOURCE, "1", {"listener.name.tls.ssl.keystore.location": key_stores[0]})
        assert changed.error_code == "NONE", changed

    topic = Topic(broker.address, "events")
    admin, now = topic.admin, round(time.time() * 1000)
    admin.must("CreateTopics", topics=[{"name": "events", "num_partitions": 100, "replication_factor": 1}])
    admin.call("FindCoordinator", 0, key="group")
    small, large = record_batch([b"x"], now), record_batch([bytes(10_000)] * 800, now, is_gzipped=True)
    host, port = broker.addresses["TLS"].split(":")
    offsets = [{"name": "events", "partitions": [{"partition_index": 0, "committed_offset": 1}]}]
    return {
        "Produce": lambda: topic.produce(small),
        "Produce with 8 MB in gzip": lambda: topic.produce(large, 1),
        "Fetch": lambda: topic.fetch_records(0, partition_max_bytes=1000),
        "ListOffsets by time": lambda: topic.offset(now + 799, 1),
        "Metadata": lambda: admin.must("Metadata", topics=None),
        "OffsetCommit": lambda: admin.must("OffsetCommit", 8, group_id="group", topics=offsets),
        "beginning a transaction": lambda: Transaction(topic, uuid.uuid4().hex).send(),
        "CreateTopics": lambda: admin.must("CreateTopics",
                                           topics=[{"name": uuid.uuid4().hex, "num_partitions": 1, "replication_factor": 1}]),
        "a TLS handshake": lambda: ssl.get_server_certificate((host, int(port))),
        "authentication by SCRAM": authenticate,
        "a change of the key store": change_key_store,
        "a scrape of the metrics": lambda: get(f"http://127.0.0.1:{broker.settings['muir.admin.listener']}/metrics")}


def times_ms(request: Callable[[], object]) -> list[float]:
    times: list[float] = []
    while sum(times) < SLICE_SECONDS * 1000:
        began = time.monotonic()
        request()
        times.append((time.monotonic() - began) * 1000)
    return times


def main() -> int:
    parser = parser_for(__doc__, touched_gib=0)
    parser.add_argument("--pairs", type=int, default=5)
    parser.add_argument("--programs", type=int, default=3, help="busy programs for each CPU")
    options = parser.parse_args()
    with benchmark("busy", options) as (findings, folder):
        keys = Authority(folder / "keys").server("node").key_settings("PKCS12")
        os.link(keys["ssl.keystore.location"], folder / "copy.p12")
        broker = Broker(folder / "node", "muir", keys | {
            "muir.admin.listener": str(free_ports(1)[0]), "sasl.enabled.mechanisms": SCRAM, "offsets.topic.replication.factor": "1",
            "transaction.state.log.replication.factor": "1"}, listeners={"TLS": "SSL", "LOGIN": "SASL_PLAINTEXT"})
        broker.format_options = ["--add-scram", f"{SCRAM}=[name=shop,password=secret]"]
        with broker:
            for name, request in requests_to(broker, [keys["ssl.keystore.location"], str(folder / "copy.p12")]).items():
                request()
                alone, beside = [], []
                for _ in range(options.pairs):
                    alone.append(times_ms(request))
                    with busy_cpus(options.programs):
                        beside.append(times_ms(request))
                means = [[sum(times) / len(times) for times in slices] for slices in (beside, alone)]
                findings.add(ratio_of(name, means[0], means[1], "ms", note=f"at most {number(max(map(max, beside)))} ms"))
        return findings.finish()


if __name__ == "__main__":
    sys.exit(main())
