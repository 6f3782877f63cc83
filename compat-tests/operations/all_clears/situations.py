"""Bad and healthy situations, and what no surface may say in them."""

import concurrent.futures
import contextlib
import functools
import json
import time
import unittest
from collections.abc import Sequence

from harness import share_member, tiering
from harness.cluster.cluster import Node
from harness.cluster.link_side import Side
from harness.commands import try_muir
from harness.console_node import AUTHORIZER
from harness.injection import Injection
from harness.polling import eventually, last_result
from harness.record_batch import record_batch
from harness.s3_mock import METHODS
from harness.schema_client import Client, errors_in, one_batch
from harness.tenants.belongings import first_heartbeat, join, subscription
from operations.all_clears.observed_cluster import HOUR_MS, Observer, Site, batch
from operations.all_clears.surfaces import PLACES, Says, Thing, cells, check_alerts, from_screen, scrape_all, statuses_in_api
from operations.console.browser import Browser
from operations.operator_tools.trouble_scenarios import frozen

CLUSTER = Thing("cluster")
LONG = 130  # Half minutes; longer than any alert waits.
Things = dict[Thing, str]  # With the state that the first observer sees.  An empty one may be any.


class Case(unittest.TestCase):
    browser: Browser | None = None

    def setUp(self) -> None:
        self.site = Site(self.enterContext(contextlib.ExitStack()))

    def scrape(self) -> dict[str, float]:
        return scrape_all([node.settings["muir.admin.listener"] for node in self.site.nodes])

    def read_cells(self, things: Things, observers: Sequence[Observer]) -> dict[str, Says]:
        for thing, state in things.items():
            read = functools.partial(statuses_in_api, observers[0], PLACES[thing.kind][0], thing.name)
            shown = last_result(read, lambda statuses, state=state: state in [one["state"] for one in statuses], pause=0.5) if state else []
            self.assertIn(state, [one["state"] for one in shown] or [""], (thing, shown))
        wanted = {f"{observer.name}: {name}": read for observer in observers for name, read in cells(observer, list(things))}
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            found = dict(zip(wanted, pool.map(lambda read: read(), wanted.values()), strict=True))
        for observer in observers if self.browser else []:
            found |= {f"{observer.name}: screen {place.screen} about {thing}": from_screen(self.browser, observer, place, thing.name)
                      for thing in things for place in PLACES[thing.kind]}
        return found

    def expect_no_all_clear(self, situation: str, things: Things, alerts: Sequence[str], observers: Sequence[Observer] = ()) -> None:
        with self.subTest(situation):
            found = self.read_cells(things, observers or self.site.observers)
            self.assertEqual([cell for cell, says in found.items() if says == Says.CLEAR], [])
            scrape = self.scrape() if alerts else {}
            for alert in alerts:
                check_alerts([(scrape, LONG)], alert)

    def expect_no_alarm(self, situation: str, things: Things, before: Sequence[tuple[dict[str, float], int]] = ()) -> dict[str, Says]:
        found = self.read_cells(things, self.site.observers)
        with self.subTest(situation):
            self.assertEqual([cell for cell, says in found.items() if says == Says.ALARM], [])
            check_alerts([*before, (self.scrape(), LONG)], "")
        return found


class Nodes(Case):
    def setUp(self) -> None:
        super().setUp()
        self.topics = {name: self.site.topic(name, replicas, {"min.insync.replicas": str(minimum)}) for name, replicas, minimum in (
            ("open-single", [3], 1), ("open-strict", [1, 3], 2), ("open-safe", [1, 2, 3], 2), ("hidden", [3], 1))}

    def expect_absence(self, how: str) -> None:
        node = {Thing("broker", "3"): "down", Thing("disks", "3"): "down", Thing("voter", "3"): "silent", CLUSTER: "degraded"}
        self.expect_no_all_clear(f"a broker is {how}", node, ["NodeDown"])
        self.expect_no_all_clear(f"a partition is offline, {how}", {Thing("topic", "open-single"): "offline"}, ["OfflinePartitions"])
        self.expect_no_all_clear(f"a partition is below its minimum, {how}", {Thing("topic", "open-strict"): "below minimum"},
                                 ["UnderMinIsrPartitionCount"])
        self.expect_no_all_clear(f"a replica is missing, {how}", {Thing("topic", "open-safe"): "under-replicated"},
                                 ["UnderReplicatedPartitions"])
        states = [row["status"]["state"] for row in self.site.api.get("cluster/health")["partitions"]]
        self.assertEqual(states[:4], ["offline", "offline", "below minimum", "under-replicated"])

    def test_failures_of_nodes_beside_a_restart_and_a_move(self) -> None:
        site, (_, second, third) = self.site, self.site.nodes
        healthy = {CLUSTER: "healthy", Thing("broker", "3"): "running", Thing("voter", "3"): "", Thing("topic", "open-safe"): "in sync"}
        found = self.expect_no_alarm("nothing is wrong", healthy)
        self.assertEqual({says for cell, says in found.items() if cell.startswith("admin")}, {Says.CLEAR}, found)
        third.kill()
        self.expect_absence("dead")
        third.start()
        site.wait_until_healthy()
        with frozen(third):
            self.assertNotIn("TLS", str(site.api.call("GET", "cluster")))
            self.expect_absence("hung")
        site.wait_until_healthy()
        before = self.scrape()
        second.stop()
        during = self.scrape()
        second.start()
        site.muir("cluster", "wait")
        self.expect_no_alarm("a rolling restart", healthy, [(before, LONG), (during, 1)])
        self.move_slowly()
        site.hosts[0].create("acme", "listeners=ONE")
        as_tenant = ["-o", "json", "-b", site.hosts[0].addresses["ONE"]]
        eventually("the tenant is served", lambda: try_muir("cluster", "health", *as_tenant).returncode == 0, pause=0.5)
        self.assertNotRegex(try_muir("doctor", *as_tenant).stdout, "single-controller|no-undelete")
        for node in second, third:
            node.kill()
        things = {CLUSTER: "degraded", Thing("broker", "2"): "down", Thing("disks", "2"): "", Thing("voter", "2"): "",
                  Thing("topic", "open-single"): "offline"}
        self.expect_no_all_clear("there is no quorum", things, ["AbnormalControllerState"])
        self.assertNotIn(site.nodes[0].address, str(site.api.get("cluster/health")["warnings"]))
        health = json.loads(try_muir("cluster", "health", *as_tenant).stdout)
        self.assertEqual((health["state"], health["has_active_controller"]), ("unknown", None))

    def move_slowly(self) -> None:
        topic = self.site.topic("open-moving", [1], {"follower.replication.throttled.replicas": "*"})
        self.site.muir("config", "set", "--broker", "2", "follower.replication.throttled.rate=1000")
        for _ in range(30):
            topic.produce(batch(1000))
        moves = [{"name": topic.name, "partitions": [{"partition_index": 0, "replicas": [2]}]}]
        topic.admin.must("AlterPartitionReassignments", topics=moves)
        self.expect_no_alarm("a balance", {Thing("topic", topic.name): "moving", CLUSTER: "healthy"})
        self.assertEqual(self.site.api.get("cluster/health")["moving_count"], 1)


class Services(Case):
    def test_groups_disks_a_store_a_transaction_a_tenant_and_a_link(self) -> None:
        self.check_groups()
        self.check_tenant()
        self.check_link()
        self.check_transaction()
        self.check_store()
        self.check_disks()

    def coordinator(self, group: str) -> Client:
        admin = self.site.stack.enter_context(contextlib.closing(Client(self.site.nodes[0].address)))
        found = admin.until(lambda response: not errors_in(response), "FindCoordinator", 3, key=group, key_type=0)
        return self.site.stack.enter_context(contextlib.closing(Client(self.site.nodes[found.node_id - 1].address)))

    def add_group(self, kind: str, group: str, topic: str, offset: int | None) -> None:
        client = self.coordinator(group)
        if offset is not None:
            client.until(lambda response: not errors_in(response), "OffsetCommit", 9, group_id=group,
                         topics=[{"name": topic, "partitions": [{"partition_index": 0, "committed_offset": offset}]}])
        if kind == "classic":
            joined = client.must("JoinGroup", **join(group, subscription([topic], b"")))
            client.must("SyncGroup", group_id=group, member_id=joined.member_id, generation_id=joined.generation_id,
                        group_instance_id=join(group, b"")["group_instance_id"], protocol_type="consumer", protocol_name="range")
        elif kind:
            client.until(lambda response: not errors_in(response), f"{kind}Heartbeat", **first_heartbeat(kind, group, topic))

    def check_groups(self) -> None:
        site = self.site
        for name in "open-orders", "hidden":
            site.topic(name, [2, 3]).produce(batch(500, 2 * HOUR_MS))
        for kind, group, offset in ("ConsumerGroup", "idle", 500), ("ConsumerGroup", "after-marker", 499), ("", "ended", 500):
            self.add_group(kind, group, "open-orders", offset)
        self.expect_no_alarm("groups are idle", {Thing("group", "idle"): "up to date", Thing("group", "after-marker"): "",
                                                 Thing("group", "ended"): "idle", CLUSTER: "healthy"})
        for kind, topic in ("classic", "open-orders"), ("ConsumerGroup", "open-orders"), ("StreamsGroup", "open-orders"), (
                "ConsumerGroup", "hidden"):
            self.add_group(kind, group := f"{kind}-{topic}", topic, 7)
            self.expect_no_all_clear(f"{group} is stuck", {Thing("group", group): "behind"}, ["ConsumerPartitionStuck"])
            ages = [value for name, value in self.scrape().items() if f'"{group}"' in name and "lag_seconds" in name]
            self.assertEqual((ages, site.api.get(f"groups/{group}")["lag_seconds"]), ([3600], 7200))
        share_member.configure_group([node.address for node in site.nodes], "share", {"share.auto.offset.reset": "earliest"})
        topic_id = share_member.join(site.nodes[0].address, "share", "open-orders")
        member = share_member.Member(site.nodes[1].address, "share", topic_id, "worker")
        self.addCleanup(member.client.close)
        member.acknowledge(member.fetch(1)[0].first_offset, [1])
        self.expect_no_all_clear("a share group is stuck", {Thing("group", "share"): "behind"}, ["ShareGroupStuck"])
        self.add_group("ConsumerGroup", "first", "open-orders", None)
        self.expect_no_all_clear("a consumer fails on its first record", {Thing("group", "first"): "no commit"}, [])
        self.assertIn("group-behind", [one["rule"] for one in site.doctor()["findings"]])

    def check_tenant(self) -> None:
        site, host = self.site, self.site.hosts[0]
        host.create("acme", "listeners=ONE,LOGIN", "max.stored.bytes=300000", "super.users=User:boss;User:ANONYMOUS")
        for user in "boss", "clerk":
            site.api.must("PUT", f"tenants/acme/users/{user}", {"password": "secret"})
        users = [site.observer(user, f"{user}@acme", "secret", ["-b", host.addresses["ONE"]]) for user in ("boss", "clerk")]
        client = site.stack.enter_context(contextlib.closing(host.client("ONE")))
        eventually("the topic is created", lambda: users[0].api.status() == 200, pause=0.5)
        users[0].api.must("POST", "topics", {"name": "orders", "partition_count": 3, "replication_factor": 3})
        own = next(one["partition"] for one in users[0].api.get("topics/orders")["partitions"] if one["leader"] == 1)
        eventually("its records are rejected", lambda: "POLICY_VIOLATION" in str(errors_in(
            client.call("Produce", 12, **one_batch("orders", batch(200), own)))), pause=0.2)
        self.expect_no_all_clear("a tenant is full", {Thing("tenant", "acme"): "full", CLUSTER: "degraded"}, ["TenantFull"])
        self.expect_no_all_clear("the own tenant is full", {Thing("account"): "full", CLUSTER: "degraded", Thing("disks", "2"): "full",
                                                            Thing("broker", "2"): "disk full"}, [], users)
        host.tenant("alter", "acme", "--set", "max.stored.bytes=1000000000")
        site.wait_until_healthy()

    def check_link(self) -> None:
        site, link = self.site, Thing("link", "copy")
        source = Side(site.folder / "source", "muir", 1, {"authorizer.class.name": AUTHORIZER["authorizer.class.name"],
                                                          "allow.everyone.if.no.acl.found": "true"})
        self.enterContext(source.cluster)
        source.create_topic("open-copied")
        site.muir("link", "create", link.name, "--source", source.bootstrap, "--set=refresh.interval.ms=500", "--set=acls.enable=false")
        site.wait_for_link(link.name)
        site.muir("link", "pause", link.name)
        source.produce("open-copied", [b"x"] * 1000)
        self.expect_no_all_clear("a link is paused", {link: "paused"}, ["LinkPaused"])
        self.expect_unknown_lag()
        site.muir("link", "resume", link.name)
        site.wait_for_link(link.name)
        for resource in "topic:*", "cluster":
            source.muir("acl", "add", "--principal=User:ANONYMOUS", "--permission=deny", "--operation=All", f"--resource={resource}")
        self.expect_no_all_clear("a link is locked out", {link: "failing"}, ["LinkFailing"])
        self.expect_unknown_lag()
        site.muir("link", "delete", link.name, "--yes", "--with-copies")
        site.wait_until_healthy()

    def expect_unknown_lag(self) -> None:
        status = self.site.api.get("links/copy")
        self.assertEqual((status["lag"]["inexact"].keys(), status["remaining_ms"]), ({"records", "bytes", "ms"}, -1))
        self.assertRegex(self.site.muir("link", "status", "copy"), "Lag: +(unknown|at least)")
        self.assertNotIn(0, [value for name, value in self.scrape().items() if name.startswith("muir_link_lag_records")])

    def check_transaction(self) -> None:
        topic = self.site.topic("open-events", [2])
        topic.admin.until(lambda response: not errors_in(response), "FindCoordinator", 3, key="forgotten", key_type=1)
        topic.produce(record_batch([b"open"], int(time.time() * 1000), (777, 0, 0), tiering.TRANSACTIONAL), 0, "forgotten")
        self.expect_no_all_clear("a transaction hangs", {Thing("broker", "2"): "in trouble", CLUSTER: "degraded"}, ["Trouble"])
        self.site.muir("topic", "abort-hanging", topic.name, "--yes")
        self.site.wait_until_healthy()

    def check_store(self) -> None:
        topic = self.site.topic("open-tiered", [2], tiering.TIERED_TOPIC)
        self.site.store.failing.update(METHODS)
        topic.fill(3)
        self.expect_no_all_clear("the store fails", {Thing("broker", "2"): "in trouble", CLUSTER: "degraded"}, ["Trouble"])
        self.site.store.recover()

    def fail_writes(self, node: Node, topic: tiering.Topic, error: str) -> None:
        topic.produce(batch(1))
        segment, = node.directory.glob(f"data*/{topic.name}-0/*.log")
        self.enterContext(Injection(node.process.pid, [f"pwritev:error={error}"], [segment], node.directory / "strace.txt"))
        with contextlib.closing(Client(node.address)) as client:
            client.call("Produce", 12, **one_batch(topic.name, batch(1)))

    def check_disks(self) -> None:
        first, _, third = self.site.nodes
        self.fail_writes(first, self.site.topic("open-full", [1]), "ENOSPC")
        self.expect_no_all_clear("a disk is full", {Thing("broker", "1"): "disk full", CLUSTER: "degraded"}, ["Trouble"])
        self.fail_writes(third, self.site.topic("open-lost", [3]), "EIO")
        things = {Thing("broker", "3"): "disk failed", Thing("disks", "3"): "offline", Thing("topic", "open-lost"): "offline",
                  CLUSTER: "degraded"}
        self.expect_no_all_clear("a disk has failed", things, ["OfflineLogDirectoryCount"])
