#!/usr/bin/env python3
"""Shows that a link with few permissions follows the metadata of Kafka 2.1, 2.8 and the current release, and switches."""

import contextlib
import unittest

from harness.links import Linked
from harness.schema_client import errors_in
from operations.links import mirrored as m

OLD_FORMAT = {("warning", "old-format", "brief"), ("warning", "unknown-setting", "message.format.version")}


class OldSources(unittest.TestCase):
    def follow(self, kind: str, authorizer: str, expected: set[tuple[str, str, str]]) -> None:
        linked = Linked(kind, destination_settings=m.AUTHORIZER,
                        source_settings=m.AUTHORIZER | {"authorizer.class.name": authorizer, "log.retention.hours": "-1"})
        source, destination = linked.source, linked.destination
        login, address = m.plain_listener(source)
        self.enterContext(linked)
        source.create_topic("orders", 2)
        source.create_topic("brief", 2, {} if kind == "kafka" else {"message.format.version": "0.10.2"})
        source.produce("orders", [b"one", b"two"])
        for name, operation in ("*", m.READ), ("kafka-cluster", m.DESCRIBE):
            m.add_acl(source, "link", name, m.DESCRIBE_CONFIGS)
            m.add_acl(source, "link", name, operation)
        m.becomes(lambda: {one for one in m.findings(linked, *linked.definition(login, address)) if one[0] != "note"}, expected)
        linked.create(login, address)
        linked.wait_until_copied()
        m.becomes(lambda: m.acls(destination), m.acls(source))
        unlimited = {} if kind == "kafka" else {"message.timestamp.after.max.ms": str(2**63 - 1)}
        self.assertEqual(m.own_settings(destination, m.TOPIC, "orders"), {"retention.ms": "-1"} | unlimited)
        if kind != "kafka-2.1":
            self.assertEqual(m.topic_ids(destination), m.topic_ids(source))
            m.set_quota(source, "alice", 1000)
            m.becomes(lambda: m.quotas(destination), {"alice": 1000})
        if kind == "kafka":
            m.ask(source, "CreateAcls", creations=[{"resource_type": m.GROUP, "resource_name": "*", "principal": "User:link", "host": "*",
                                                    "operation": m.DESCRIBE_CONFIGS, "permission_type": m.ALLOW}])
            m.set_settings(source, m.GROUP_SETTINGS, "workers", {"share.auto.offset.reset": "earliest"})
            m.becomes(lambda: m.own_settings(destination, m.GROUP_SETTINGS, "workers"), {"share.auto.offset.reset": "earliest"})

        linked.link("pause")
        m.delete_topic(source, "brief")
        with contextlib.closing(source.client()) as client:
            client.until(lambda response: not errors_in(response), "CreateTopics", 2, timeout_ms=60_000,
                         topics=[{"name": "brief", "num_partitions": 1, "replication_factor": 1}])
        linked.link("resume")
        m.becomes(destination.topics, {"orders": 2, "brief": 1})
        m.delete_topic(source, "brief")
        m.becomes(destination.topics, {"orders": 2})
        source.produce("orders", [b"three"], 1)
        linked.switch()
        self.assertEqual(linked.assert_same_batches(), 2)

    def test_2_1(self) -> None:
        self.follow("kafka-2.1", "kafka.security.auth.SimpleAclAuthorizer", OLD_FORMAT)

    def test_2_8(self) -> None:
        self.follow("kafka-2.8", "kafka.security.authorizer.AclAuthorizer", OLD_FORMAT)

    def test_current(self) -> None:
        self.follow("kafka", m.AUTHORIZER["authorizer.class.name"], set())


if __name__ == "__main__":
    unittest.main()
