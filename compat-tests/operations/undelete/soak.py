"""Three nodes roll, and topics are deleted and return, under KIP-848 consumers and transactional producers of librdkafka.

After each round every group must read a new marker from every partition.  The exit status is 1 if one does not.  The
errors of the clients are only counted, so that two kinds of brokers can be compared.

Two kinds of stalls are faults of librdkafka 2.16 that appear with Apache Kafka too (docs/internals/undelete.md).  They are
counted separately, and do not fail.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import pathlib
import random
import re
import sys
import time

from confluent_kafka import KafkaException, Producer, libversion
from confluent_kafka.admin import AdminClient, NewTopic
from harness.cluster.link_side import Side
from harness.polling import eventually, last_result
from operations.undelete.soak_clients import Application, Member, Transactions

TOPICS = [f"topic{number}" for number in range(4)]
PARTITIONS = 2
GROUPS = {"group0": 1, "group1": 1, "group2": 2, "group3": 3}  # With the numbers of their members.
STEP_SECONDS_MAX = 120
KNOWN_STALL_SECONDS_MIN = 15  # A group that shows a known fault for this long is not just behind.


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=pathlib.Path, help="a new folder for the nodes, and for the logs of clients that fail")
    parser.add_argument("--kind", choices=["muir", "kafka"], default="muir")
    parser.add_argument("--minutes", type=float, default=30)
    parser.add_argument("--undelete-percent", type=int, help="the other topics are created again (default: 70 on Muir, 0 on Kafka)")
    parser.add_argument("--roll-seconds", type=float, default=20, help="the shortest time between two restarts")
    parser.add_argument("--stall-seconds", type=float, default=75, help="how long a group may take to read the markers")
    parser.add_argument("--refresh-ms", type=int, default=30_000, help="topic.metadata.refresh.interval.ms of the clients")
    options = parser.parse_args()
    if options.undelete_percent is None:
        options.undelete_percent = 70 if options.kind == "muir" else 0
    return options


def say(text: str) -> None:
    print(time.strftime("%T"), text, flush=True)


class Soak:
    def __init__(self, side: Side, options: argparse.Namespace) -> None:
        self.side, self.options = side, options
        self.settings = {"bootstrap.servers": side.bootstrap, "topic.metadata.refresh.interval.ms": options.refresh_ms}
        self.admin = AdminClient(self.settings | {"log_level": 0})
        self.events: collections.Counter[str] = collections.Counter()
        self.applications: list[Application] = []
        self.groups: dict[str, list[Member]] = {}
        self.last_restart = time.monotonic()
        self.new_topics: dict[str, set[str]] = {}  # These were created again since a group has started.

    def run(self) -> bool:
        for topic in TOPICS:
            self.create(topic)
        for group in GROUPS:
            self.start_group(group)
        for number in range(2):
            self.applications.append(Transactions(f"producer{number}", self.settings, TOPICS))
            self.applications[-1].start()
        self.check_progress()
        end = time.monotonic() + 60 * self.options.minutes
        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            while time.monotonic() < end:
                self.events["rounds"] += 1
                steps = [pool.submit(self.delete_and_return, topic) for topic in random.sample(TOPICS, random.randint(1, 2))]
                self.restart_a_node()
                for step in steps:
                    step.result()
                self.check_progress()
                assert all(one.is_alive() or one.ends.is_set() for one in self.applications), "an application has failed"
        self.finish()
        return not self.events["stalled groups"]

    def start_group(self, group: str) -> None:
        self.new_topics[group] = set()
        self.groups[group] = [Member(f"{group}-{number}", group, self.settings, TOPICS) for number in range(GROUPS[group])]
        for member in self.groups[group]:
            self.applications.append(member)
            member.start()

    def restart_a_node(self) -> None:
        """Runs on the main thread, because a node ends with the thread that has started it."""
        if time.monotonic() < self.last_restart + self.options.roll_seconds:
            return
        time.sleep(random.uniform(0, 4))
        self.last_restart = time.monotonic()
        node = self.side.nodes[self.events["restarts"] % len(self.side.nodes)]
        self.events["restarts"] += 1
        say(f"node {node.node_id} restarts")
        node.stop()
        time.sleep(random.uniform(0, 3))
        node.start()

    def create(self, topic: str) -> None:
        def exists() -> bool:
            try:
                self.admin.create_topics([NewTopic(topic, PARTITIONS, 3)], request_timeout=10)[topic].result()
            except KafkaException as failure:
                return failure.args[0].name() == "TOPIC_ALREADY_EXISTS"
            return True
        eventually(f"{topic} is created", exists, STEP_SECONDS_MAX, 0.5)

    def delete_and_return(self, topic: str) -> None:
        def is_deleted() -> bool:
            try:
                self.admin.delete_topics([topic], request_timeout=10)[topic].result()
            except KafkaException as failure:
                return failure.args[0].name() == "UNKNOWN_TOPIC_OR_PART"
            return True

        def has_returned() -> bool:
            return self.side.try_muir("topic", "undelete", topic).returncode == 0 or (
                "No such deletion" in self.side.try_muir("topic", "undelete", topic).stderr)

        time.sleep(random.uniform(0, 5))
        eventually(f"{topic} is deleted", is_deleted, STEP_SECONDS_MAX, 0.5)
        say(f"{topic} is deleted")
        time.sleep(random.uniform(0, random.choice([1, 5, 12])))
        if random.randrange(100) < self.options.undelete_percent:
            eventually(f"{topic} is undeleted", has_returned, STEP_SECONDS_MAX, 0.5)
            outcome = "undeleted"
        else:
            if self.options.undelete_percent:
                eventually(f"{topic} is purged", lambda: "No such deletion" in self.side.try_muir("topic", "purge", topic, "--yes").stderr,
                           STEP_SECONDS_MAX)
            self.create(topic)
            for topics in self.new_topics.values():
                topics.add(topic)
            outcome = "created again"
        self.events[outcome] += 1
        say(f"{topic} is {outcome}")

    def unread(self, group: str) -> list[tuple[str, int]]:
        return [(topic, index) for topic in TOPICS for index in range(PARTITIONS)
                if all(member.markers.get((topic, index)) != self.events["rounds"] for member in self.groups[group])]

    def known_cause(self, group: str) -> str | None:
        """Returns the fault of librdkafka that explains why the group does not read."""
        logs = [member.log.text() for member in self.groups[group]]
        if any(re.findall(r"Reconciliation starts .* Next assignment (.*)", log)[-1:] == ["not cleared"] for log in logs):
            return "groups that wait for a revocation"
        if all(topic in self.new_topics[group] and f"{topic} [{index}]: ignoring outdated metadata update" in "".join(logs)
               for topic, index in self.unread(group)):
            return "groups with the epochs of a deleted topic"
        return None

    def check_progress(self) -> None:
        """A new producer writes the markers, so that no old metadata can delay them."""
        eventually("all replicas are in sync", lambda: all(self.side.cluster.is_whole(topic, PARTITIONS) for topic in TOPICS),
                   STEP_SECONDS_MAX, 0.5)
        producer = Producer(self.settings | {"log_level": 0})

        def stalled_groups() -> list[str]:
            for topic, index in {one for group in GROUPS for one in self.unread(group)}:
                with contextlib.suppress(KafkaException):
                    producer.produce(topic, str(self.events["rounds"]), b"marker", partition=index)
            producer.flush(10)
            time.sleep(1)
            return [group for group in GROUPS if self.unread(group)]

        began = time.monotonic()

        def is_decided(groups: list[str]) -> bool:
            return not groups or (time.monotonic() > began + KNOWN_STALL_SECONDS_MIN and all(map(self.known_cause, groups)))

        stalled = last_result(stalled_groups, is_decided, self.options.stall_seconds)
        say(f"round {self.events['rounds']} has ended after {time.monotonic() - began:.0f} s")
        for group in stalled:
            self.replace_stalled(group)

    def replace_stalled(self, group: str) -> None:
        event = self.known_cause(group) or "stalled groups"
        self.events[event] += 1
        say(f"{event}: {group} does not read {self.unread(group)}")
        for member in self.groups[group]:
            (self.options.folder / f"round{self.events['rounds']}-{member.name}.log").write_text(member.log.text())
            member.ends.set()
        self.start_group(group)

    def finish(self) -> None:
        for application in self.applications:
            application.ends.set()
        deadline = time.monotonic() + STEP_SECONDS_MAX
        for application in self.applications:
            application.join(max(0, deadline - time.monotonic()))
            self.events += application.events
            for event, log in application.logs_of_failures.items() if isinstance(application, Transactions) else ():
                (self.options.folder / f"{application.name} {event}.log".replace(" ", "-")).write_text(log)
        say(f"librdkafka {libversion()[0]} on {self.options.kind}:")
        for event, count in sorted(self.events.items()):
            print(f"{count:8} {event}")


def main() -> int:
    options = arguments()
    options.folder.mkdir(parents=True)
    side = Side(options.folder / "nodes", options.kind, 3, {"muir.undelete.retention.ms": "86400000"} if options.undelete_percent else {})
    with side.cluster:
        side.wait_for_brokers()
        return 0 if Soak(side, options).run() else 1


if __name__ == "__main__":
    sys.exit(main())
