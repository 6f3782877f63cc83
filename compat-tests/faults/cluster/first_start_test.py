#!/usr/bin/env python3
# test compat/cluster/first_start tier=deep seconds=600
"""--format-if-needed: nodes with empty disks and the variables of the compose files for other images form one cluster."""

import json
import pathlib
import subprocess
import tempfile
import unittest

from faults.cluster.long_form import long_form
from harness.broker_process import die_with_parent, muir_program
from harness.cluster.cluster import new_directory_id
from harness.commands import try_muir
from harness.free_ports import free_ports
from harness.polling import eventually

CLUSTER_ID, APACHES_ID = "4L6g3nShT-eMCtK--X86sw", "5L6g3nShT-eMCtK--X86sw"
BOTH = "broker,controller"
Variables = dict[str, str]


class Container:
    """A process with the command of the image.  All are on one machine, so each has its own ports."""

    def __init__(self, folder: pathlib.Path, node_id: int, roles: str) -> None:
        self.node_id, self.roles = node_id, roles
        self.address, self.controller = (f"127.0.0.1:{port}" for port in free_ports(2))
        self.data, self.log = folder / f"data-{node_id}", folder / f"log-{node_id}"

    def start(self, prefix: str, settings: Variables, others: Variables) -> "subprocess.Popen[bytes]":
        listeners = {"broker": f"PLAINTEXT://{self.address}", "controller": f"CONTROLLER://{self.controller}"}
        own = {"NODE_ID": str(self.node_id), "PROCESS_ROLES": self.roles, "CONTROLLER_LISTENER_NAMES": "CONTROLLER",
               "LISTENERS": ",".join(listeners[role] for role in self.roles.split(",")), "LOG_DIRS": str(self.data),
               "LISTENER_SECURITY_PROTOCOL_MAP": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
               "INTER_BROKER_LISTENER_NAME": "PLAINTEXT"}
        variables = {prefix + name: value for name, value in (own | settings).items()} | others
        with open(self.log, "wb") as log:
            return subprocess.Popen([muir_program(), "broker", "--env-config=auto", "--format-if-needed"], env=variables,
                                    stdin=subprocess.DEVNULL, stdout=log, stderr=log, preexec_fn=die_with_parent)


def static_voters(nodes: list[Container]) -> Variables:
    return {"CONTROLLER_QUORUM_VOTERS": ",".join(f"{one.node_id}@{one.controller}" for one in nodes if "controller" in one.roles)}


class FirstStart(unittest.TestCase):
    def make(self, *roles: str) -> list[Container]:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        return [Container(folder, index + 1, role) for index, role in enumerate(roles)]

    def start(self, nodes: list[Container], settings: Variables, others: Variables, prefix: str = "KAFKA_") -> None:
        for node in nodes:
            process = self.enterContext(node.start(prefix, settings, others))
            self.addCleanup(process.kill)

    def test_a_service_that_has_had_data_formats_no_empty_directory(self) -> None:
        (node,) = self.make(BOTH)
        state = node.data.with_name("state")
        state.mkdir()
        service = {"STATE_DIRECTORY": f"{node.data}:{state}"}

        def serve(variables: Variables) -> None:
            with node.start("KAFKA_", static_voters([node]), variables) as process:
                waited = try_muir("cluster", "wait", "-b", node.address)
                process.terminate()
            self.assertEqual(waited.returncode, 0, node.log.read_text())

        serve(service)
        node.data.rename(node.data.with_name("disk"))
        node.data.mkdir()
        self.assertEqual(node.start("KAFKA_", static_voters([node]), service).wait(60), 1)
        self.assertIn("Mount its disk", node.log.read_text())
        self.assertEqual(list(node.data.iterdir()), [])
        serve(service | {"SYSTEMD_EXEC_PID": "1"})  # It is only the child of a service.
        node.data.rename(node.data.with_name("other"))
        (state / "node-1-has-data").unlink()
        serve(service)
        self.assertEqual(node.start("KAFKA_", static_voters([node]), {"STATE_DIRECTORY": str(state / "missing")}).wait(60), 1)
        self.assertIn("protects the service from starting without its disk", node.log.read_text())

    def expect_one_cluster(self, nodes: list[Container], cluster_id: str) -> None:
        brokers = [node for node in nodes if "broker" in node.roles]
        wanted = [cluster_id, [one.node_id for one in brokers], [one.node_id for one in nodes if "controller" in one.roles]]

        def is_whole(node: Container) -> bool:
            done = try_muir("cluster", "describe", "-b", node.address, "-o", "json")
            seen = json.loads(done.stdout) if done.returncode == 0 else {}
            return bool(seen.get("quorum")) and wanted == [
                seen["cluster_id"], [one["id"] for one in seen["brokers"]], [one["id"] for one in seen["quorum"]["voters"]]]

        try:
            eventually("each broker sees the whole cluster", lambda: all(map(is_whole, brokers)), 120)
        except AssertionError:
            print(*(node.log.read_text()[-2000:] for node in nodes), sep="\n")
            raise

    def expect_refusal(self, node: Container, settings: Variables, others: Variables, reason: str, prefix: str = "KAFKA_") -> None:
        with node.start(prefix, settings, others) as process:
            try:
                self.assertEqual(process.wait(60), 1)
            finally:
                process.kill()
        self.assertIn(reason, node.log.read_text())
        self.assertNotIn("--standalone", node.log.read_text())
        self.assertFalse((node.data / "meta.properties").exists())

    def test_apache_with_dedicated_controllers_and_no_cluster_id(self) -> None:
        nodes = self.make("controller", "controller", "controller", "broker")
        self.start(nodes, static_voters(nodes), {})
        self.expect_one_cluster(nodes, APACHES_ID)

    def test_apache_with_one_voter_and_another_broker(self) -> None:
        nodes = self.make(BOTH, "broker")
        self.start(nodes, static_voters(nodes), {})
        self.expect_one_cluster(nodes, APACHES_ID)

    @long_form
    def test_confluent(self) -> None:
        nodes = self.make(BOTH, BOTH, BOTH)
        self.start(nodes, static_voters(nodes), {"CLUSTER_ID": CLUSTER_ID, "CONFLUENT_METRICS_ENABLE": "false"})
        self.expect_one_cluster(nodes, CLUSTER_ID)

    def test_bitnami_with_static_voters(self) -> None:
        nodes = self.make(BOTH, BOTH, BOTH)
        self.start(nodes, static_voters(nodes), {"KAFKA_KRAFT_CLUSTER_ID": "abcdefghijklmnopqrstuv"}, "KAFKA_CFG_")
        self.expect_one_cluster(nodes, "abcdefghijklmnopqrstuv")

    def test_bitnami_with_initial_controllers(self) -> None:
        nodes = self.make(BOTH, BOTH, BOTH)
        voters = ",".join(f"{node.node_id}@{node.controller}:{new_directory_id()}" for node in nodes)
        self.start(nodes, {"CONTROLLER_QUORUM_BOOTSTRAP_SERVERS": ",".join(node.controller for node in nodes)},
                   {"KAFKA_CLUSTER_ID": CLUSTER_ID, "KAFKA_INITIAL_CONTROLLERS": voters}, "KAFKA_CFG_")
        self.expect_one_cluster(nodes, CLUSTER_ID)

    def test_a_controller_joins_the_node_that_it_names(self) -> None:
        first, second = nodes = self.make(BOTH, BOTH)
        settings = {"CONTROLLER_QUORUM_BOOTSTRAP_SERVERS": first.controller}
        self.start([second], settings | {"CONTROLLER_QUORUM_AUTO_JOIN_ENABLE": "true"}, {"CLUSTER_ID": CLUSTER_ID})
        self.start([first], settings, {"CLUSTER_ID": CLUSTER_ID})
        self.expect_one_cluster(nodes, CLUSTER_ID)
        self.assertIn("This controller creates no quorum", second.log.read_text())

    def test_a_node_says_what_is_missing(self) -> None:
        first, second = nodes = self.make(BOTH, BOTH)
        servers = "CONTROLLER_QUORUM_BOOTSTRAP_SERVERS"
        self.expect_refusal(first, static_voters(nodes), {}, "needs the id of its cluster", "KAFKA_CFG_")
        self.expect_refusal(second, {servers: first.controller}, {}, "needs the id of its cluster")
        self.expect_refusal(first, {servers: first.controller, "CONTROLLER_QUORUM_AUTO_JOIN_ENABLE": "true"},
                            {"CLUSTER_ID": CLUSTER_ID}, "names only this node")
        self.expect_refusal(first, {servers: f"{first.controller},{second.controller}"}, {"CLUSTER_ID": CLUSTER_ID},
                            "names several controllers")


if __name__ == "__main__":
    unittest.main()
