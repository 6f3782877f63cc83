"""Groups of real members read one topic while the members join, leave, crash and pause, and nodes are killed.

Each step happens to all groups at once, and ends when all are stable again.
"""

import contextlib
import itertools
import pathlib
import random
import time
from collections.abc import Callable, Sequence

from clients.groups.churned_group import DEAD_LETTER_TOPIC, TOPIC, ChurnedGroup
from clients.groups.group_history import NONE, History
from clients.groups.member_hosts import Host
from clients.groups.topic_records import NumberWriter
from harness.cluster.cluster import Cluster
from harness.group_messages import configure_group
from harness.kafka_messages import create_topic
from harness.polling import last_result
from harness.raw_connection import RawConnection

HEARTBEATS_IN_SESSION = 7
# A record may be acquired in one round of a member and acknowledged in the next, so a round must be well below half a lock.
LOCK_MS, STALL_MS = 5000, 2000
BRIEF_PAUSE_SECONDS = 0.7
WAIT_SECONDS_MAX = 120
POLL_SECONDS = 0.15
MEMBERS_MIN = 2


def broker_settings(nodes: int, heartbeat_ms: int) -> dict[str, str]:
    """All groups have the same coordinator.  Each node is the share coordinator of some partitions."""
    session_ms = HEARTBEATS_IN_SESSION * heartbeat_ms
    settings = {
        "offsets.topic.num.partitions": 1, "offsets.topic.replication.factor": nodes, "default.replication.factor": nodes,
        "min.insync.replicas": min(nodes, 2), "share.coordinator.state.topic.num.partitions": 3,
        "share.coordinator.state.topic.replication.factor": nodes, "share.coordinator.state.topic.min.isr": min(nodes, 2),
        "broker.session.timeout.ms": 3000, "broker.heartbeat.interval.ms": 500, "auto.create.topics.enable": "false",
        "group.initial.rebalance.delay.ms": 0, "group.min.session.timeout.ms": session_ms,
        "group.share.record.lock.duration.ms": LOCK_MS, "group.share.min.record.lock.duration.ms": LOCK_MS,
        "group.share.delivery.count.limit": 10,
    }
    for kind in ("consumer", "share"):
        settings[f"group.{kind}.assignment.interval.ms"] = heartbeat_ms
        for key, value in (("session.timeout.ms", session_ms), ("heartbeat.interval.ms", heartbeat_ms)):
            settings |= {f"group.{kind}.{key}": value, f"group.{kind}.min.{key}": value}
    return {key: str(value) for key, value in settings.items()}


class Churn:
    """One run on a cluster that has started.  It has one host for each element of `clients`.  Steps raise AssertionError."""

    def __init__(self, cluster: Cluster, folder: pathlib.Path, clients: Sequence[str], partitions: int, heartbeat_ms: int,
                 seed: int) -> None:
        self.cluster, self.partitions, self.heartbeat_ms, self.random = cluster, partitions, heartbeat_ms, random.Random(seed)
        self.history = History(folder / "history")
        times = HEARTBEATS_IN_SESSION * heartbeat_ms, heartbeat_ms, STALL_MS
        arguments = [cluster.bootstrap, str(self.history.path), TOPIC, *map(str, times)]
        self.hosts = [Host(client, arguments, folder / f"{client}-{i}.log") for i, client in enumerate(clients)]
        self.groups: list[ChurnedGroup] = []
        self.size_max: dict[str, int] = {}
        self.writer = NumberWriter(cluster, TOPIC, self.history)
        self.began = time.monotonic()
        self.create(TOPIC, partitions, {})
        self.writer.start()

    def close(self) -> None:
        self.writer.stop()
        for host in self.hosts:
            host.kill()
        self.history.close()

    def create(self, topic: str, partitions: int, configs: dict[str, str]) -> None:
        replicas = len(self.cluster.nodes)

        def why_not_created() -> str | None:
            with RawConnection(self.cluster.nodes[0].address, timeout=60) as connection:
                error = create_topic(connection, topic, partitions, configs, replicas)
            return f"failed to create {topic}: error code {error}" if error != 0 else None
        self.wait(why_not_created)  # Not all nodes may have registered yet.
        self.cluster.wait_until_whole(topic, partitions, replicas)

    def add_group(self, name: str, protocol: str, clients: Sequence[str], size_max: int) -> None:
        """Its members use only `clients`, if there are any.  resize() gives it at most `size_max`."""
        if protocol == "share":
            self.create(DEAD_LETTER_TOPIC, 2, {"errors.deadletterqueue.group.enable": "true"})
            configure_group(self.cluster.nodes[0].address, name, {
                "share.auto.offset.reset": "earliest", "errors.deadletterqueue.topic.name": DEAD_LETTER_TOPIC,
                "errors.deadletterqueue.copy.record.enable": "true"})
        hosts = [host for host in self.hosts if not clients or host.client in clients]
        self.groups.append(ChurnedGroup(name, protocol, hosts, self.partitions, self.cluster, self.history))
        self.size_max[name] = size_max

    def resize(self, count: int) -> None:
        for group in self.groups:
            group.resize(min(count, self.size_max[group.name]), self.random)
        self.settle(f"{count} members")

    def crash(self, client: str) -> None:
        host = self.delay_host(client)
        host.kill()
        for group in self.groups:
            group.note_for_members_on(host, "crashed")
            group.members = [member for member in group.members if member.host is not host]
            group.resize(max(len(group.members), MEMBERS_MIN), self.random)
        self.settle(f"a process of {host.client} crashed")

    def pause(self, client: str) -> None:
        """Stops a host until the groups have removed its members."""
        host = self.delay_host(client)
        host.set_paused(True)
        for group in self.groups:
            if len(group.members_on(host)) == len(group.members):
                group.join()
        self.settle(f"a process of {host.client} is paused")
        for group in self.groups:
            group.note_for_members_on(host, "paused")
        host.set_paused(False)
        self.settle("it runs again")

    def pause_briefly(self, client: str) -> None:
        """Stops a host for less than a session, while a member joins each group."""
        host = self.delay_host(client)
        host.set_paused(True)
        for group in self.groups:
            group.join()
        time.sleep(BRIEF_PAUSE_SECONDS)
        host.set_paused(False)
        self.settle(f"a process of {host.client} was paused during a rebalance")

    def migrate(self, group: ChurnedGroup, protocol: str, members_max: int | None = None) -> None:
        """Replaces the members of other protocols, one at a time."""
        group.protocols = itertools.cycle([protocol])
        for member in [member for member in group.members if member.protocol != protocol][:members_max]:
            group.join()
            group.leave(member)
            self.settle(f"{group.name} replaced a {member.protocol} member by a {protocol} member")

    def kill_coordinator(self) -> None:
        """Kills the node during a rebalance.  The groups must catch up without it.  Then it starts and leads again."""
        address = self.groups[0].coordinator()
        node = next(node for node in self.cluster.nodes if node.address == address)
        for group in self.groups:
            group.leave(self.random.choice(group.members))
            group.join()
        time.sleep(self.random.uniform(0, 2 * self.heartbeat_ms / 1000))
        self.history.write("failover", NONE, NONE)
        node.kill()
        self.catch_up()
        self.settle(f"the coordinator, node {node.node_id}, is down")
        self.history.write("failover", NONE, NONE)
        node.start()
        self.cluster.wait_until_whole(TOPIC, self.partitions)
        self.cluster.lead_by_preference(TOPIC, node)
        self.catch_up()
        self.settle("it runs again")

    def finish(self) -> list[str]:
        """Lets the groups read to the end, and judges them.  Returns a summary of each."""
        self.writer.stop()
        self.wait_for_groups(ChurnedGroup.why_behind)
        for group in self.groups:
            group.add_logs_to_history()
        self.read_history()
        for group in self.groups:
            assert group.checker.produced, "no record was produced"
            assert not (faults := group.checker.finish()), f"{group.name}: {faults[:10]}"
        return [group.summary() for group in self.groups]

    def delay_host(self, client: str) -> Host:
        """Chooses a host with members, of `client` if there is one, and notes that they are about to be stopped."""
        hosts = [host for host in self.hosts if any(group.members_on(host) for group in self.groups)]
        host = self.random.choice([host for host in hosts if host.client == client] or hosts)
        for group in self.groups:
            group.note_for_members_on(host, "paused")
        return host

    def catch_up(self) -> None:
        """Blocks until every group has processed all records that exist now."""
        self.read_history()
        produced = set(self.groups[0].checker.produced)
        self.wait_for_groups(lambda group: f"{sorted(missing)[:10]} are not processed"
                             if (missing := produced - group.checker.processed.keys()) else None)

    def settle(self, step: str) -> None:
        self.wait_for_groups(ChurnedGroup.why_unstable, step)
        self.history.write("stable", NONE, NONE)
        print(f"  {time.monotonic() - self.began:5.1f} s  {step}", flush=True)

    def wait_for_groups(self, why_not: Callable[[ChurnedGroup], str | None], step: str = "reading") -> None:
        for group in self.groups:
            def why_not_group(group: ChurnedGroup = group) -> str | None:
                with contextlib.suppress(OSError):
                    group.observe_offsets()
                return (reason := why_not(group)) and f"{step}: {group.name}: {reason}"
            self.wait(why_not_group)

    def wait(self, why_not: Callable[[], str | None]) -> None:
        def attempt() -> str | None:
            self.read_history()
            try:
                return why_not() or None
            except OSError as failure:
                return str(failure)
        reason = last_result(attempt, lambda found: found is None, WAIT_SECONDS_MAX, POLL_SECONDS)
        assert reason is None, f"not within {WAIT_SECONDS_MAX} s: {reason}"

    def read_history(self) -> None:
        for event, group in itertools.product(self.history.read_new(), self.groups):
            group.checker.take(event)
        for group in self.groups:
            assert not group.checker.faults, f"{group.name}: {group.checker.faults[:10]}"
        for host in self.hosts:
            host.expect_alive()
        for node in self.cluster.nodes:
            assert not node.process or node.process.poll() is None, f"node {node.node_id} has ended"
