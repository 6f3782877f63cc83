#!/usr/bin/env python3
# test compat/monitoring/prometheus tier=deep seconds=1200
"""Debian's Prometheus scrapes three nodes and a proxy: each query of the dashboard finds series, and each alert fires on a fault.

The rules are those of docs/operate/monitoring, without their waiting times.  Skipped (status 77) where nobody may mount.
The alerts of links are tested by operations/links/monitoring_test.py.
"""

import contextlib
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import urllib.parse
from collections.abc import Iterator
from typing import Any

from harness.broker_process import die_with_parent
from harness.cluster.cluster import Cluster
from harness.exposition import get, scrape
from harness.free_ports import free_ports
from harness.kafka_messages import produce
from harness.paths import ROOT
from harness.polling import eventually
from harness.proxy_process import Proxy
from harness.raw_connection import RawConnection
from harness.schema_client import Client
from harness.security.certificate_maker import CertificateMaker
from harness.tenants.belongings import LONG_MS, Objects, add_partitions, first_heartbeat
from harness.tiering import METADATA_TOPIC_KEYS, Topic, file_store
from operations.monitoring import workload
from operations.monitoring.cluster_workload import TRANSACTION_KEY, coordinator_of

FILES = ROOT / "docs" / "operate" / "monitoring"
SKIPPED = 77
SECONDS_MAX = 120
SMALL_DISK_BYTES = 200 << 20
STALLED_RECORDS = 12000
REBALANCES = 120


class Prometheus:
    def __init__(self, folder: pathlib.Path, ports: list[int], small_disk: pathlib.Path) -> None:
        (self.port,) = free_ports(1)
        self.small_disk = small_disk
        (folder / "alerts.yml").write_text(re.sub(r"(?m)^ +(keep_firing_)?for: .*\n", "", (FILES / "alerts.yml").read_text()))
        (folder / "prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"}, "rule_files": ["alerts.yml"],
            "scrape_configs": [{"job_name": "muir", "static_configs": [{"targets": [f"127.0.0.1:{port}" for port in ports]}]}]}))
        self.process = subprocess.Popen(
            ["prometheus", f"--config.file={folder}/prometheus.yml", f"--storage.tsdb.path={folder}/series",
             f"--web.listen-address=127.0.0.1:{self.port}", "--log.level=error"], preexec_fn=die_with_parent)
        self.fired: set[str] = set()

    def close(self) -> None:
        self.process.kill()
        self.process.wait()

    def query(self, expression: str) -> list[dict[str, Any]]:
        try:
            status, text = get(f"http://127.0.0.1:{self.port}/api/v1/query?query={urllib.parse.quote(expression)}")
        except OSError:
            return []
        assert status in (200, 503), (expression, text)
        return json.loads(text)["data"]["result"] if status == 200 else []

    def firing(self) -> set[str]:
        """Of the alerts about a directory, only those of the small disk count: the machine's own may be almost full."""
        alerts = [one["metric"] for one in self.query('ALERTS{alertstate="firing"}')]
        return {one["alertname"] for one in alerts
                if "dir" not in one or pathlib.Path(one["dir"]).is_relative_to(self.small_disk)}

    def expect_silence(self) -> None:
        try:
            eventually("no alert fires in a healthy cluster", lambda: not self.firing(), SECONDS_MAX)
        except AssertionError as error:
            error.add_note(f"firing: {[one['metric'] for one in self.query('ALERTS')]}")
            raise

    def expect(self, *alerts: str) -> None:
        eventually(f"{alerts} fire", lambda: set(alerts) <= self.firing(), SECONDS_MAX)
        self.fired.update(alerts)
        print("fired:", *alerts, flush=True)


def create(client: Client, topic: str, replicas: list[int], configs: dict[str, str]) -> None:
    client.must("CreateTopics", timeout_ms=60000, topics=[{
        "name": topic, "num_partitions": -1, "replication_factor": -1,
        "assignments": [{"partition_index": 0, "broker_ids": replicas}],
        "configs": [{"name": name, "value": value} for name, value in configs.items()]}])


def commit(cluster: Cluster, group: str, topic: str) -> None:
    with contextlib.closing(Client(cluster.nodes[0].address)) as client:
        found = client.until(lambda one: one.error_code == "NONE", "FindCoordinator", 3, key=group)
    with contextlib.closing(Client(cluster.node(found.node_id).address)) as client:
        client.must("OffsetCommit", 8, group_id=group, generation_id_or_member_epoch=-1,
                    topics=[{"name": topic, "partitions": [{"partition_index": 0, "committed_offset": 1}]}])


def prepare(cluster: Cluster) -> None:
    """Each node alone has a topic, of which a group has read one of three records."""
    with contextlib.closing(Client(cluster.nodes[0].address)) as client:
        create(client, "strict", [1, 2, 3], {"min.insync.replicas": "3"})
        create(client, "careless", [2, 3], {"min.insync.replicas": "1", "unclean.leader.election.enable": "true"})
        for node in cluster.nodes:
            topic = f"only-on-{node.node_id}"
            create(client, topic, [node.node_id], {})
            workload.kcat(cluster.bootstrap, "-P", "-t", topic, text="a\nb\nc\n")
            commit(cluster, "readers", topic)
    workload.kcat(cluster.bootstrap, "-P", "-t", "strict", text="a\n")
    with RawConnection(cluster.nodes[0].address, timeout=60) as connection:
        assert produce(connection, "only-on-1", 0, workload.batch(b"x", crc=1)).error == workload.CORRUPT_MESSAGE


def check_dashboard(prometheus: Prometheus) -> None:
    panels = json.loads((FILES / "dashboard.json").read_text())["panels"]
    queries = [target["expr"] for panel in panels for target in panel["targets"]]
    for query in queries:
        expression = query.replace("$job", "muir").replace("$__rate_interval", "1m")
        eventually(f"{expression} finds series", lambda wanted=expression: bool(prometheus.query(wanted)), SECONDS_MAX)
    print(f"{len(queries)} queries of the dashboard found their series", flush=True)
    for expression in ('sum(kafka_consumergroup_lag{consumergroup="readers"}) == 6', "count(kafka_brokers) == 1",
                       "sum(kafka_server_brokertopicmetrics_replicationbytesin_total) > 0"):
        eventually(expression, lambda wanted=expression: bool(prometheus.query(wanted)), SECONDS_MAX)


def rebalance_often(cluster: Cluster, prometheus: Prometheus) -> None:
    with contextlib.closing(Client(cluster.node(1).address)) as first, contextlib.closing(coordinator_of(first, "restless")) as client:
        for number in range(REBALANCES):
            client.must("ConsumerGroupHeartbeat", **{**first_heartbeat("ConsumerGroup", "restless", "strict"), "member_id": str(number)})
    prometheus.expect("FrequentRebalances")


def use_failed_broker(cluster: Cluster, prometheus: Prometheus, proxy: Proxy) -> None:
    """Node 3 is down, and a client of the proxy still uses its address."""
    with contextlib.closing(Client(cluster.node(1).address)) as first:
        coordinator = coordinator_of(first, "stuck", TRANSACTION_KEY)
    with contextlib.closing(coordinator) as client:
        granted = client.must("InitProducerId", 4, transactional_id="stuck", transaction_timeout_ms=LONG_MS)
        stuck = Objects("stuck", producer_id=granted.producer_id, producer_epoch=granted.producer_epoch)
        client.must("AddPartitionsToTxn", 3, **add_partitions("stuck", stuck, "only-on-3"))
        client.must("EndTxn", 3, transactional_id="stuck", **stuck.producer, committed=True)
    with contextlib.closing(Client(proxy.broker_address(3))) as client:
        eventually("the proxy fails",
                   lambda: not client.call("Metadata", 1, topics=[]) and "ProxyUpstreamFailing" in prometheus.firing(), SECONDS_MAX, 0.2)
    prometheus.expect("TransactionsCannotComplete", "ProxyUpstreamFailing")


def write_certificate(folder: pathlib.Path, days: int) -> str:
    maker = CertificateMaker(folder)
    return str(maker.with_key(maker.make("proxy", "/CN=proxy", days=days)).replace(folder / "store.pem"))


def inject_faults(cluster: Cluster, prometheus: Prometheus, proxy: Proxy, small_disk: pathlib.Path, spare: pathlib.Path) -> None:
    workload.kcat(cluster.bootstrap, "-P", "-t", "only-on-2", text="x\n" * STALLED_RECORDS)
    prometheus.expect("ConsumerGroupStalled", "ConsumerLagGrowing")
    with contextlib.closing(Client(cluster.node(1).address)) as first, contextlib.closing(coordinator_of(first, "readers")) as client:
        client.must("ConsumerGroupHeartbeat", **first_heartbeat("ConsumerGroup", "readers", "only-on-2"))
    prometheus.expect("ConsumerPartitionStuck")
    (small_disk / "ballast").write_bytes(bytes(shutil.disk_usage(small_disk).free - SMALL_DISK_BYTES // 20))
    prometheus.expect("LogDirectoryAlmostFull")
    (small_disk / "ballast").unlink()
    cluster.node(3).kill()
    prometheus.expect("NodeDown", "OfflinePartitions", "UnderMinIsrPartitionCount", "UnderReplicatedPartitions")
    use_failed_broker(cluster, prometheus, proxy)
    cluster.node(2).kill()
    prometheus.expect("AbnormalControllerState")
    cluster.node(3).start()
    prometheus.expect("UncleanLeaderElection")
    with contextlib.closing(Client(cluster.node(3).address)) as client:
        client.must("CreateTopics", timeout_ms=60000, topics=[{
            "name": "rolling", "num_partitions": -1, "replication_factor": -1, "configs": [{"name": "segment.ms", "value": "1"}],
            "assignments": [{"partition_index": index, "broker_ids": [3]} for index in range(6)]}])
        eventually("the spare directory has a partition", lambda: any(spare.glob("rolling-*")))
        index = int(next(spare.glob("rolling-*")).name.removeprefix("rolling-"))
        eventually("it takes records", lambda: produce(client.connection, "rolling", index, workload.batch(b"x")).error == 0)
        spare.rename(spare.with_name("removed"))
        spare.write_text("not a directory")
        eventually("a new segment fails", lambda: produce(client.connection, "rolling", index, workload.batch(b"x")).error != 0)
    prometheus.expect("OfflineLogDirectoryCount", "OfflineReplicas")


def remove_key(cluster: Cluster, prometheus: Prometheus, key: pathlib.Path) -> None:
    """The name of a topic decides that it is encrypted, and with the key of which tenant."""
    key.write_text("5a" * 32)
    with contextlib.closing(Client(cluster.node(1).address)) as client:
        create(client, "acme_aes_orders", [1], {})
        eventually("it takes records", lambda: produce(client.connection, "acme_aes_orders", 0, workload.batch(b"x")).error == 0)
    key.write_text("not a key")
    prometheus.expect("EncryptionKeySourceFailing", "Trouble")
    key.unlink()
    prometheus.expect("EncryptionKeyUnavailable")


def lose_store(cluster: Cluster, prometheus: Prometheus, store: pathlib.Path) -> None:
    with contextlib.closing(Topic(cluster.node(1).address, "tiered")) as topic:
        topic.create().fill_store(3)
        store.rename(store.with_name("lost"))
        topic.fill(2)
        eventually("reads fail", lambda: topic.fetch(0) and "TieredRecordsUnreadable" in prometheus.firing(), SECONDS_MAX, 0.5)
        prometheus.expect("TieredUploadsStalled", "TieredRecordsUnreadable")
        topic.delete()


def run(folder: pathlib.Path, small_disk: pathlib.Path) -> None:
    cluster, ports, spare = Cluster(folder), free_ports(4), folder / "spare"
    for node, port in zip(cluster.nodes, ports[:3], strict=True):
        node.settings = {"muir.admin.listener": str(port), "offsets.topic.num.partitions": "1",
                         "transaction.state.log.num.partitions": "1", "transaction.state.log.replication.factor": "2",
                         "remote.log.manager.task.interval.ms": "300", f"{METADATA_TOPIC_KEYS}num.partitions": "1",
                         **file_store(folder / "store")}
    for node, directory in ((cluster.node(1), small_disk / "logs"), (cluster.node(3), spare)):
        node.file.write_text(node.file.read_text() + f"log.dirs={node.data},{directory}\n")
        node.format_for(cluster.cluster_id, ["--ignore-formatted", "--no-initial-controllers"])
    cluster.node(1).settings["cordoned.log.dirs"] = str(small_disk / "logs")
    (folder / "keys").mkdir()
    cluster.node(1).settings |= {"muir.encryption.key.dir": str(folder / "keys"), "muir.encryption.key.refresh.ms": "200"}
    proxy = Proxy(folder / "proxy", cluster.node(3).address, {
        "muir.admin.listener": ports[3], "ssl.keystore.type": "PEM", "ssl.keystore.location": write_certificate(folder, 90),
        "muir.ssl.files.check.interval.ms": 200, "muir.tenants.listeners": "TLS"}, {"PLAINTEXT": "PLAINTEXT", "TLS": "SSL"})
    with proxy, cluster, contextlib.closing(Prometheus(folder, ports, small_disk)) as prometheus:
        prepare(cluster)
        check_dashboard(prometheus)
        prometheus.expect_silence()
        write_certificate(folder, 3)
        rebalance_often(cluster, prometheus)
        remove_key(cluster, prometheus, folder / "keys" / "acme.key")
        prometheus.expect("CertificateExpiresSoon")
        ending = " ".join((folder / "store.pem").read_text().split())
        proxy.reload({**proxy.settings, "muir.tenant.shop.secret": "0123456789abcdef", "muir.tenant.shop.ssl.truststore.certificates":
                      re.findall("-+BEGIN CERTIFICATE.*?END CERTIFICATE-+", ending)[0]})
        prometheus.expect("TenantCertificateExpiresSoon")
        lose_store(cluster, prometheus, folder / "store")
        inject_faults(cluster, prometheus, proxy, small_disk, spare)
        # links/monitoring_test.py and all_clears_test.py have the others.
        wanted = re.findall(r"alert: (?!Link|ShareGroupStuck|TenantFull)(\w+)", (FILES / "alerts.yml").read_text())
        assert prometheus.fired == set(wanted), prometheus.fired
        eventually("the node says so", lambda: get(f"http://127.0.0.1:{ports[2]}/healthz") == (503, "a log directory is offline\n"))
        eventually("the ISR has grown", lambda: scrape(ports[0]).total("kafka_server_replicamanager_isrexpands_total") > 0)


@contextlib.contextmanager
def mounted(path: pathlib.Path) -> Iterator[pathlib.Path]:
    path.mkdir()
    command = ["mount", "-t", "tmpfs", "-o", f"size={SMALL_DISK_BYTES}", "tmpfs", str(path)]
    if subprocess.run(command, capture_output=True, check=False).returncode != 0:
        print("skipped: a small file system cannot be mounted")
        sys.exit(SKIPPED)
    try:
        yield path
    finally:
        subprocess.run(["umount", "--lazy", path], check=False)


def main() -> None:
    subprocess.run(["promtool", "check", "rules", FILES / "alerts.yml"], check=True)
    with tempfile.TemporaryDirectory() as name, mounted(pathlib.Path(name) / "small") as small_disk:
        run(pathlib.Path(name), small_disk)


if __name__ == "__main__":
    main()
