#!/usr/bin/env python3
# test compat/tools/balance tier=deep seconds=600
"""A broker joins three others, and gets its share of bytes and leaders: by `muir cluster balance`, and automatically.

With BROKER_KIND=kafka, `balance_test.py Command` runs the command against Apache Kafka.
"""

import contextlib
import json
import pathlib
import subprocess
import tempfile
import typing
import unittest

from harness.broker_process import die_with_parent, muir_program
from harness.cluster.cluster import Cluster
from harness.cluster.relay import relay
from harness.commands import must_muir, try_muir
from harness.free_ports import free_ports
from harness.polling import eventually
from harness.schema_client import Client

TOPIC, PARTITIONS, REPLICAS = "orders", 12, 2
# At the lowest throttle, a partition of this many small fetches takes minutes.
RECORDS_PER_PARTITION, RECORD_BYTES = 200, 2000
SLOW = "1024"
SETTINGS = {"replica.fetch.max.bytes": "10000", "replica.fetch.wait.max.ms": "50", "replica.fetch.backoff.ms": "100",
            "min.insync.replicas": "1", "auto.leader.rebalance.enable": "false", "broker.heartbeat.interval.ms": "200"}
LIMITS = ["--tolerance-bytes", "0", "--max-disk-percent", "100"]  # The disk of the test may be nearly full.
LEADER_REPLICAS, LEADER_RATE = "leader.replication.throttled.replicas", "leader.replication.throttled.rate"
JAAS = 'org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="secret"'


class ClusterTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="balance-")))
        self.written: list[str] = []
        self.kcat_login: list[str] = []

    def use(self, cluster: Cluster, *options: str) -> None:
        self.cluster, self.options = self.enterContext(cluster), ["-b", cluster.nodes[0].address, *options]
        eventually("three brokers are known", lambda: self.ask("cluster", "health")["broker_count"] == 3)
        self.ask("topic", "create", TOPIC, "--partitions", str(PARTITIONS), "--replication-factor", str(REPLICAS))
        self.write(RECORDS_PER_PARTITION)

    def ask(self, *arguments: str) -> typing.Any:
        return json.loads(must_muir(*arguments, *self.options, "-o", "json"))

    def write(self, count: int) -> None:
        for partition in range(PARTITIONS):
            records = [f"{len(self.written) + number:0{RECORD_BYTES}}" for number in range(count)]
            subprocess.run(["kcat", "-P", "-b", self.cluster.bootstrap, "-t", TOPIC, "-p", str(partition), *self.kcat_login,
                            "-Xbatch.num.messages=4", "-Xenable.idempotence=true"], input="\n".join(records) + "\n", text=True,
                           timeout=120, check=True)
            self.written += records

    def plan(self) -> typing.Any:
        return self.ask("cluster", "balance", "--dry-run", *LIMITS)

    def replicas(self) -> list[list[int]]:
        return [partition["replicas"] for partition in self.ask("topic", "describe", TOPIC)["partitions"]]

    def is_copying(self) -> bool:
        return any(len(replicas) > REPLICAS for replicas in self.replicas())

    def throttles(self, brokers: typing.Iterable[int] = (1, 2, 3, 4)) -> dict[tuple[str, str], str]:
        resources = [("--topic", TOPIC), *(("--broker", str(broker)) for broker in brokers)]
        return {(name, config["name"]): config["value"] for option, name in resources
                for config in self.ask("config", "describe", option, name)["configs"] if "throttled" in config["name"]}

    def broker_ids(self) -> set[int]:
        return {broker["id"] for broker in self.ask("cluster", "describe")["brokers"] if not broker["is_fenced"]}

    def is_whole(self) -> bool:
        partitions = self.ask("topic", "describe", TOPIC)["partitions"]
        return self.broker_ids() == {1, 2, 3, 4} and all(len(one["isr"]) == len(one["replicas"]) == REPLICAS for one in partitions)

    def check_balance(self) -> None:
        """Looks at the disks and at the metadata, not at what the balancer reports."""
        def sizes() -> list[int]:  # The directory of a deleted or stray replica has a dot in its name.
            return [sum(path.stat().st_size for path in node.data.glob(f"{TOPIC}-*/*.log") if "." not in path.parent.name)
                    for node in self.cluster.nodes]

        def is_even() -> bool:
            try:
                return max(found := sizes()) < 1.1 * min(found)
            except FileNotFoundError:  # A replica is being removed.
                return False

        eventually("the brokers have equal bytes", is_even)
        leaders = [partition["leader"] for partition in self.ask("topic", "describe", TOPIC)["partitions"]]
        self.assertEqual([leaders.count(broker) for broker in (1, 2, 3, 4)], [PARTITIONS // 4] * 4)
        self.assertEqual(self.plan()["moves"], [])
        self.assertTrue(sorted(must_muir("consume", *self.options, "-t", TOPIC, "-e").split()) == self.written, "records differ")


class Command(ClusterTest):
    def start_slowly(self) -> subprocess.Popen[str]:
        command = self.enterContext(subprocess.Popen(
            [muir_program(), "cluster", "balance", *self.options, *LIMITS, "--throttle", SLOW, "--batch-size", "2"],
            stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True, preexec_fn=die_with_parent))
        self.addCleanup(command.kill)
        eventually("a throttled partition is being copied", lambda: self.is_copying() and (
            self.throttles([4]).get(("4", "follower.replication.throttled.rate")) == "000" + SLOW))
        return command

    def check_refusals(self) -> None:
        for option, value in (("--throttle", "0"), ("--batch-size", "0"), ("--tolerance-percent", "101"),
                              ("--tolerance-bytes", "-1"), ("--max-disk-percent", "0")):
            done = try_muir("cluster", "balance", *self.options, f"{option}={value}")
            self.assertTrue(done.returncode == 2 and option in done.stderr, done)

    def check_dry_run(self) -> None:
        before = self.replicas(), self.throttles()
        plan = self.plan()
        self.assertEqual(sum(move["copied_bytes"] > 0 for move in plan["moves"]), PARTITIONS * REPLICAS // 4)
        self.assertEqual([broker["leaders_after"] for broker in plan["brokers"]], [PARTITIONS // 4] * 4)
        self.assertIn("Without --dry-run", must_muir("cluster", "balance", "--dry-run", *self.options, *LIMITS))
        self.assertEqual((self.replicas(), self.throttles()), before)

    def check_cordon(self) -> None:
        self.ask("config", "set", "--broker", "4", "cordoned.log.dirs=*")
        eventually("the cordoned broker gets nothing", lambda: not self.plan()["moves"])
        self.assertIn("cordoned", self.plan()["warnings"][0])
        self.ask("config", "delete", "--broker", "4", "cordoned.log.dirs")
        eventually("the broker is open again", lambda: bool(self.plan()["moves"]))

    def check_failure_of_the_new_broker(self, own_throttles: dict[tuple[str, str], str]) -> None:
        before = [sorted(replicas) for replicas in self.replicas()]
        command = self.start_slowly()
        self.cluster.node(4).kill()
        self.assertIn("were cancelled", command.communicate(timeout=120)[1])
        self.assertEqual(command.returncode, 1)
        eventually("the moves are undone", lambda: [sorted(replicas) for replicas in self.replicas()] == before)
        eventually("the throttles are removed", lambda: self.throttles([1, 2, 3]) == own_throttles)
        self.cluster.node(4).start()
        eventually("the broker is back", self.is_whole)

    def test_a_new_broker_gets_its_share_despite_interruptions(self) -> None:
        self.use(Cluster(self.folder, SETTINGS))
        self.check_refusals()
        self.cluster.join()
        eventually("the broker has joined", self.is_whole)
        first = next(move for move in self.plan()["moves"] if move["copied_bytes"])
        own_throttles = {(TOPIC, LEADER_REPLICAS): f"{first['partition']}:{first['leader']},0:77", ("1", LEADER_RATE): "900000000"}
        for (name, key), value in own_throttles.items():
            self.ask("config", "set", "--topic" if name == TOPIC else "--broker", name, f"{key}={value}")
        eventually("the operator's throttles are set", lambda: self.throttles() == own_throttles)
        self.check_dry_run()
        self.check_cordon()
        self.check_failure_of_the_new_broker(own_throttles)

        command = self.start_slowly()
        command.kill()
        self.write(5)
        self.assertTrue(self.is_copying())
        self.assertIn("being moved", self.plan()["warnings"][0])
        done = self.ask("cluster", "balance", *LIMITS)
        self.assertEqual((done["completed_moves"], done["skipped_moves"]), (len(done["moves"]), 0))
        self.check_balance()
        eventually("only the operator's throttles are left", lambda: self.throttles() == own_throttles)

    def test_a_broker_is_removed_although_a_topic_is_deleted_after_each_request(self) -> None:
        self.use(Cluster(self.folder, SETTINGS))
        self.cluster.join()
        eventually("the broker has joined", self.is_whole)
        client = self.enterContext(contextlib.closing(Client(self.cluster.node(1).address)))
        topics = {f"scratch-{number:02}" for number in range(99)}
        client.must("CreateTopics", timeout_ms=60000, topics=[
            {"name": name, "num_partitions": -1, "replication_factor": -1, "assignments": [{"partition_index": 0, "broker_ids": [4, 1]}]}
            for name in topics])

        def wait_for_topics() -> None:
            client.until(lambda response: {one.name for one in response.topics} - {TOPIC} == topics, "Metadata", topics=None)

        def delete_a_topic(_: int, response: bytes) -> bytes:
            if len(topics) > 1:
                client.must("DeleteTopics", 5, topic_names=[topics.pop()], timeout_ms=60000)
                wait_for_topics()
            return response

        wait_for_topics()
        [port] = free_ports(1)
        with relay(port, self.cluster.node(1).port, delete_a_topic):
            done = try_muir("cluster", "remove-broker", "4", "-b", f"127.0.0.1:{port}", "--batch-size", "99", "--max-disk-percent", "100")
        self.assertEqual(done.returncode, 0, done.stderr)
        eventually("the broker is gone", lambda: self.broker_ids() == {1, 2, 3})
        for name in topics:
            self.assertNotIn(4, self.ask("topic", "describe", name)["partitions"][0]["replicas"])


class Automatic(ClusterTest):
    def test_one_broker_balances_and_the_next_one_continues(self) -> None:
        login = self.folder / "admin.properties"
        login.write_text(f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config={JAAS};\n")
        settings = {**SETTINGS, "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
                    "inter.broker.listener.name": "PLAINTEXT", "sasl.enabled.mechanisms": "PLAIN",
                    "sasl.mechanism.inter.broker.protocol": "PLAIN",
                    "listener.name.plaintext.plain.sasl.jaas.config": f'{JAAS} user_admin="secret";',
                    "muir.balancer.interval.ms": "200", "muir.balancer.tolerance.min.bytes": "10000000",
                    "muir.balancer.disk.max.percent": "100"}
        cluster = Cluster(self.folder, settings)
        second, third = cluster.node(2), cluster.node(3)
        second.settings = {**settings, "muir.balancer.enable": "true", "muir.balancer.throttle.bytes.per.second": SLOW}
        third.settings = {**settings, "muir.balancer.enable": "true", "muir.balancer.tolerance.min.bytes": "0"}
        self.kcat_login = ["-Xsecurity.protocol=SASL_PLAINTEXT", "-Xsasl.mechanism=PLAIN",
                           "-Xsasl.username=admin", "-Xsasl.password=secret"]
        self.use(cluster, "--command-config", str(login))
        cluster.join()
        eventually("a partition is being copied", lambda: self.is_copying() and bool(self.throttles()))
        self.assertEqual([node.node_id for node in cluster.nodes if "Started to balance" in node.log.read_text()], [2])

        second.stop()
        eventually("the next broker waits for the missing one", lambda: "Postponed balancing" in third.log.read_text(), 120)
        second.settings = settings
        second.start()
        eventually("the cluster is balanced", lambda: self.is_whole() and not self.plan()["moves"] and not self.throttles(), 120)
        self.check_balance()


if __name__ == "__main__":
    unittest.main()
