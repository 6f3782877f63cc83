"""The base of the tests that start brokers with tiered storage."""

import pathlib
import tempfile
import time
import unittest
from collections.abc import Sequence

from harness import tiering
from harness.broker_process import Broker
from harness.cluster.cluster import BOTH_ROLES, Cluster
from harness.exposition import scrape
from harness.free_ports import free_ports
from harness.polling import eventually
from harness.tiering import Topic, objects_in

KEEPS_LOCAL = {"local.retention.bytes": "-2"}
UNCLEAN = {"unclean.leader.election.enable": "true"}
METRICS = "kafka_server_brokertopicmetrics_"


def let_tasks_run() -> None:
    """Gives the broker's periodic tasks time to do what they must not do.  A slow machine cannot fail a test by this."""
    time.sleep(5 * tiering.INTERVAL_MS / 1000)


def local_segments(broker: Broker, topic: Topic) -> list[int]:
    """Returns the base offsets on the broker's disk."""
    return sorted(int(path.stem) for path in (broker.data / f"{topic.name}-0").glob("*.log"))


def metric(broker: Broker, name: str, **labels: str) -> float:
    return scrape(int(broker.settings["muir.admin.listener"])).value(METRICS + name, **labels) or 0


class TieredCase(unittest.TestCase):
    """Each test has its own brokers.  Unless it passes the settings of another store, their objects are in `root`."""

    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tiering-")))
        self.root = self.folder / "store"
        self.brokers: list[Broker] = []

    def run(self, result: unittest.TestResult | None = None) -> unittest.TestResult:
        result = result or self.defaultTestResult()
        before, self.logs = len(result.errors + result.failures), ""
        super().run(result)
        if len(result.errors + result.failures) > before:
            print(self.logs, flush=True)
        return result

    def tearDown(self) -> None:
        self.logs = "\n".join(f"-- {self.id()}, node {one.node_id}, {one.kind}\n{one.log_tail(15)}" for one in self.brokers)
        crashed = [one.node_id for one in self.brokers if one.process and one.process.poll() is not None]
        self.assertEqual(crashed, [], "these nodes ended by themselves")

    def adopt(self, broker: Broker) -> None:
        broker.settings = broker.settings | {"muir.admin.listener": str(free_ports(1)[0])}
        self.brokers.append(broker)
        self.addCleanup(broker.kill)

    def new_broker(self, settings: dict[str, str] | None = None, store: dict[str, str] | None = None) -> Broker:
        self.adopt(Broker(self.folder / "node", "muir",
                          tiering.quick_settings() | (store or tiering.file_store(self.root)) | (settings or {})))
        return self.brokers[-1]

    def start_broker(self, settings: dict[str, str] | None = None, store: dict[str, str] | None = None) -> Broker:
        self.new_broker(settings, store).start()
        return self.brokers[-1]

    def start_cluster(self, settings: dict[str, str] | None = None, kinds: Sequence[str] = ("muir",) * 3,
                      format_options: Sequence[str] = ()) -> Sequence[Broker]:
        """Node 1 is the only controller, so that all other nodes can be down at once."""
        common = {"broker.heartbeat.interval.ms": "100", "replica.fetch.backoff.ms": "50", "replica.fetch.wait.max.ms": "100",
                  "auto.leader.rebalance.enable": "false", **tiering.quick_settings(len(kinds)), **tiering.file_store(self.root)}
        cluster = Cluster(self.folder, common | (settings or {}), ["muir"] * len(kinds),
                          roles=[BOTH_ROLES, *["broker"] * (len(kinds) - 1)], format_options=format_options)
        for node, kind in zip(cluster.nodes, kinds, strict=True):
            node.kind = kind
            self.adopt(node)
        cluster.start()
        self.topic("").admin.until(lambda response: len(response.brokers) == len(kinds), "Metadata", topics=[])
        return cluster.nodes

    def topic(self, name: str = "events") -> Topic:
        topic = Topic(",".join(one.address for one in self.brokers), name)
        self.addCleanup(topic.close)
        return topic

    def uploaded(self, topic: Topic) -> list[int]:
        """Returns the start offsets of the segments that have any object."""
        return sorted({int(path.name[:20]) for path in objects_in(self.root, topic.name) if path.name[:20].isdigit()})

    def wait_for_no_objects(self, topic: Topic) -> None:
        eventually(lambda: f"no objects: {objects_in(self.root, topic.name)}", lambda: not objects_in(self.root, topic.name))
