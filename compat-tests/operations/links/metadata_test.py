#!/usr/bin/env python3
# test compat/links/metadata tier=deep seconds=900
"""Shows that topics, settings, ACLs and quotas follow the source, and that no doubt about the source deletes a copy."""

import unittest

from harness.links import Linked
from harness.schema_messages import Fields
from operations.links import mirrored as m
from operations.links.source_front import SourceFront


class Metadata(unittest.TestCase):
    def test_topics_and_their_settings_follow(self) -> None:
        linked = self.enterContext(Linked(source_settings={"log.retention.hours": "-1"}, controllers=1))
        source, destination = linked.source, linked.destination
        source.create_topic("orders", 2, {"cleanup.policy": "compact", "min.insync.replicas": "2"})
        source.create_topic("skip-12")
        linked.create(m.FAST | {"topics.exclude": r"other, skip-\d{1,2}"})
        source.create_topic("later")
        m.ask(source, "CreatePartitions", topics=[{"name": "orders", "count": 3, "assignments": None}], timeout_ms=60_000)
        m.becomes(destination.topics, {"orders": 3, "later": 1})
        self.assertEqual(m.own_settings(destination, m.TOPIC, "orders"),
                         {"cleanup.policy": "compact", "min.insync.replicas": "1", "retention.ms": "-1"})
        m.set_settings(source, m.TOPIC, "orders", {"retention.ms": "9000000"})
        m.becomes(lambda: m.own_settings(destination, m.TOPIC, "orders"), {"retention.ms": "9000000"})
        for settings in {"share.auto.offset.reset": "earliest"}, {}:
            m.set_settings(source, m.GROUP_SETTINGS, "workers", settings)
            m.becomes(lambda: m.own_settings(destination, m.GROUP_SETTINGS, "workers"), settings)

        linked.link("pause")
        m.delete_topic(source, "skip-12")
        m.delete_topic(source, "later")
        source.create_topic("later")
        source.produce("later", [b"of another topic"])
        linked.link("resume")
        m.becomes(lambda: m.topic_ids(destination), m.topic_ids(source))
        linked.wait_until_copied()

        linked.link("alter", "--set", "topics.exclude=later")
        m.wait_for_problem(linked, "The filter excludes the copy later")
        linked.link("alter", "--set", "topics.exclude=", "--set", "topics.delete.enable=false")
        m.delete_topic(source, "later")
        m.becomes(lambda: "Kept the copy of a deleted topic" in destination.nodes[0].log.read_text(), True)
        self.assertEqual(destination.produce("later", [b"of a client"]), 1)

        linked.link("alter", "--set", "topics.delete.enable=true")
        m.delete_topic(source, "orders")
        source.create_topic("fresh")
        m.wait_for_problem(linked, "none of the copied topics")
        self.assertEqual(destination.topics(), {"orders": 3, "later": 1})
        linked.link("pause")
        m.delete_topic(destination, "orders")
        linked.link("resume")
        m.becomes(destination.topics, {"fresh": 1, "later": 1})

    def test_the_link_changes_only_the_acls_and_quotas_that_it_has_made(self) -> None:
        linked = self.enterContext(Linked(source_settings=m.AUTHORIZER, destination_settings=m.AUTHORIZER, controllers=1))
        source, destination = linked.source, linked.destination
        for side, name, rate in (source, "theirs", 1000), (destination, "ours", 2000):
            for one in name, "both":
                m.add_acl(side, "alice", one)
                m.set_quota(side, one, rate)
        m.add_acl(source, "alice", "private")
        m.set_quota(source, None, 1e9)
        m.becomes(lambda: len(m.quotas(destination)), 2)
        linked.create(m.FAST | {"topics.exclude": "private"})
        m.becomes(lambda: m.acls(destination), {("alice", "ours"), ("alice", "both"), ("alice", "theirs")})
        m.becomes(lambda: m.quotas(destination), {"ours": 2000, "both": 2000, "theirs": 1000, None: 1e9})
        destination.nodes[0].stop()
        for one in "theirs", "both":
            m.remove_acls(source, one)
            m.set_quota(source, one, 0)
        m.set_quota(source, None, 2e9)
        destination.nodes[0].start()
        m.becomes(lambda: m.acls(destination), {("alice", "ours"), ("alice", "both")})
        m.becomes(lambda: m.quotas(destination), {"ours": 2000, "both": 2000, None: 2e9})

    def test_no_acl_locks_out_the_nodes(self) -> None:
        is_open = m.AUTHORIZER | {"super.users": "User:root", "allow.everyone.if.no.acl.found": "true"}
        linked = self.enterContext(Linked(source_settings=m.AUTHORIZER, destination_settings=is_open))
        m.add_acl(linked.source, "admin", "kafka-cluster", m.ALL)
        m.assert_refused(linked, "ends allow.everyone.if.no.acl.found")
        m.add_acl(linked.destination, "ANONYMOUS", "kafka-cluster", m.ALL)
        linked.link("create", *linked.definition(m.FAST), "--accept", "acls-unenforced")
        m.becomes(lambda: len(m.acls(linked.destination)), 2)
        m.add_acl(linked.source, "*", "kafka-cluster", m.CLUSTER_ACTION, m.DENY)
        m.wait_for_problem(linked, "could lock out")
        self.assertEqual(len(m.acls(linked.destination)), 2)

    def test_check_names_what_is_missing(self) -> None:
        linked = Linked(source_settings=m.AUTHORIZER | {"delegation.token.secret.key": "key"})
        source, destination = linked.source, linked.destination
        login, address = m.plain_listener(source)
        self.enterContext(linked)
        for topic in "orders", "taken", "closed":
            source.create_topic(topic)
            m.add_acl(source, "link", topic, m.DESCRIBE if topic == "closed" else m.ALL)
        destination.create_topic("taken")
        source.muir("user", "set", "alice", given="secret\n")
        m.add_acl(source, "link", "kafka-cluster", m.DESCRIBE)
        m.ask(destination, "UpdateFeatures", feature_updates=[{"feature": "share.version", "max_version_level": 0, "upgrade_type": 2}])
        expected = {("error", "name-taken", "taken"), ("error", "permission", "closed"), ("warning", "passwords", "alice"),
                    ("warning", "permission", "quotas"), ("error", "acls-unenforced", ""), ("warning", "feature-level", "share.version"),
                    ("note", "delegation-tokens", "")}
        m.becomes(lambda: expected - m.findings(linked, *linked.definition(login, address)), set())
        m.assert_refused(linked, "needs Read on the topic closed", login, address)
        for words, settings in {"did you mean topics.exclude?": {"topic.exclude": "a"}, "regular expressions": {"topics": "*"},
                                "did you mean source.sasl.mechanism?": {"sasl.mechanism": "PLAIN"},
                                "jaas.config is missing": {"source.security.protocol": "SASL_SSL"},
                                "refresh.interval.ms": {"refresh.interval.ms": "0"}, "muir.tenants.listeners": {"tenant": "acme"}}.items():
            m.assert_refused(linked, words, settings)
        m.assert_refused(linked, "this cluster itself", source=destination.bootstrap)

        m.add_acl(source, "link", "closed", m.ALL)
        linked.link("create", *linked.definition(login | {"topics": "orders,closed"}, address), "--accept", "acls-unenforced")
        linked.wait_until_copied("orders", "closed")
        m.remove_acls(source, "closed")
        m.wait_for_problem(linked, "needs Describe on the topic closed")
        self.assertIn("closed", destination.topics())
        linked.name = "second"
        m.assert_refused(linked, "overlaps the link move", {"topics": "o.*"})
        linked.link("create", *linked.definition({"topics": "payments"}), "--accept", "acls-unenforced")

    def test_wrong_metadata_changes_no_copy(self) -> None:
        linked = Linked()
        front = self.enterContext(SourceFront(linked.source))
        self.enterContext(linked)
        for topic in "orders", "other":
            linked.source.create_topic(topic)
        linked.create(m.FAST, front.address)
        linked.wait_until_copied()

        def orders(response: Fields) -> list[Fields]:
            return [one for topic in response.topics if topic.name == "orders" for one in topic.partitions]

        def omit_from_list(request: Fields, response: Fields) -> None:
            response["topics"] = [one for one in response.topics if request.topics or one.name != "orders"]

        for words, front.edits["Metadata"] in (
                ("disagree about the topic orders", omit_from_list),
                ("has no metadata yet", lambda _, response: response.update(brokers=[], topics=[])),
                ("has the cluster id other", lambda _, response: response.update(cluster_id="other", topics=[])),
                ("more than 1000 brokers", lambda _, response: response.update(brokers=response.brokers * 1001)),
                ("cannot describe the topic orders", lambda _, response: [one.update(partition_index=-7) for one in orders(response)]),
                ("epoch is too high", lambda _, response: [one.update(leader_epoch=2**31 - 1) for one in orders(response)])):
            m.wait_for_problem(linked, words)
            self.assertEqual(linked.destination.topics(), {"orders": 1, "other": 1})
        front.edits["Metadata"] = lambda _, response: response.brokers[0].update(port=int(linked.destination.bootstrap.split(":")[1]))
        m.becomes(lambda: "does not belong to the cluster" in linked.try_link("check", "--json").stdout, True)
        front.edits["Metadata"] = lambda _, response: [one.update(leader_epoch=70) for one in orders(response)]
        m.becomes(lambda: orders(linked.destination.metadata())[0].leader_epoch >= 170, True)

        foreign = {"confluent.tier.enable": "true", "remote.storage.enable": "true", "segment.bytes": "100"}
        front.edits = {"DescribeConfigs": lambda _, response: [
            one.configs.extend({"name": key, "value": value, "config_source": 1} for key, value in foreign.items())
            for one in response.results]}
        m.becomes(lambda: m.own_settings(linked.destination, m.TOPIC, "orders"), {"segment.bytes": "1048576"})
        self.assertEqual({subject for _, code, subject in m.findings(linked) if code == "unknown-setting"},
                         {"confluent.tier.enable", "remote.storage.enable"})

    def test_many_topics_and_acls(self) -> None:
        linked = self.enterContext(Linked(source_settings=m.AUTHORIZER, destination_settings=m.AUTHORIZER))
        source, destination = linked.source, linked.destination
        names = {f"topic_{number}" for number in range(120)}
        m.ask(source, "CreateTopics", timeout_ms=60_000,
              topics=[{"name": one, "num_partitions": 1, "replication_factor": 1} for one in names])
        m.ask(source, "CreateAcls", creations=[{"resource_type": m.TOPIC, "resource_name": "*", "principal": f"User:{number}", "host": "*",
                                                "operation": m.READ, "permission_type": m.ALLOW} for number in range(1200)])
        destination.create_topic("topic.99")
        linked.create(m.FAST)
        m.wait_for_problem(linked, "topic_99")
        m.becomes(lambda: names - set(destination.topics()), {"topic_99"})
        m.becomes(lambda: len(m.acls(destination)), 1200)
        m.remove_acls(source, "*")
        m.becomes(lambda: m.acls(destination), set())


if __name__ == "__main__":
    unittest.main()
