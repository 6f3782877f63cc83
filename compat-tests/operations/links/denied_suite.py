#!/usr/bin/env python3
"""With a source that denies its internal topics, clients notice what `muir link check` has said, and nothing else."""

import contextlib
import re
import typing
import unittest

from harness.cluster.link_side import Side
from operations.links.load.load_checks import complaints, noticed, without_allowed_repeats
from operations.links.load.switch_run import assert_transactions_are_open, clusters, full_load, switch_under_load

PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
LOGIN = {"source.security.protocol": "SASL_PLAINTEXT", "source.sasl.mechanism": "PLAIN",
         "source.sasl.jaas.config": f'{PLAIN} username="link" password="secret";'}
TOPIC, GROUP, CLUSTER, TRANSACTIONAL_ID = 2, 3, 4, 5
ALL, READ, DESCRIBE, DESCRIBE_CONFIGS = 2, 3, 8, 10
LITERAL, PREFIXED = 3, 4
DENY, ALLOW = 2, 3
GRANTS = ((TOPIC, READ), (TOPIC, DESCRIBE_CONFIGS), (GROUP, DESCRIBE), (GROUP, DESCRIBE_CONFIGS), (TRANSACTIONAL_ID, DESCRIBE),
          (CLUSTER, DESCRIBE), (CLUSTER, DESCRIBE_CONFIGS))


class Effect(typing.NamedTuple):
    """The roles are regular expressions.  A possible effect depends on what the client does at the moment of the switch."""

    kinds: set[str]
    certain: str = ""
    possible: str = ""


# Kafka Streams handles the error of a transaction by joining again.  As `check` says, it fails if that comes in a commit.
IN_STREAMS = Effect({"rejoined", "fatal"}, possible="streams-.*")
EFFECTS = {
    "classic-groups-rejoin": [Effect({"rejoined"}, "member-classic|copier|streams-classic"),
                              Effect({"error"}, possible="member-classic|copier")],
    "streams-groups-rejoin": [Effect({"rejoined"}, "streams-streams")],
    "offset-transactions-abort": [Effect({"error"}, "spanning-commit", "spanning-abort|copier"), IN_STREAMS],
    "open-transactions-abort": [Effect({"error"}, "spanning-(commit|records)", "spanning-abort|copier|transactional"), IN_STREAMS],
    "transactional-producers-fenced": [Effect({"error", "fatal"}, "spanning-.*|copier|transactional", "streams-.*"), IN_STREAMS],
}


def source_settings(kind: str) -> dict[str, str]:
    authorizer = "kafka.security.authorizer.Acl" if kind == "kafka-2.8" else "org.apache.kafka.metadata.authorizer.Standard"
    return {"authorizer.class.name": f"{authorizer}Authorizer", "super.users": "User:ANONYMOUS", "sasl.enabled.mechanisms": "PLAIN",
            "listener.name.link.plain.sasl.jaas.config": f'{PLAIN} user_link="secret";'}


def restrict_link(source: Side, denied_operation: int) -> None:
    rules = [(kind, "kafka-cluster" if kind == CLUSTER else "*", LITERAL, operation, ALLOW) for kind, operation in GRANTS]
    rules.append((TOPIC, "__", PREFIXED, denied_operation, DENY))
    fields = "resource_type", "resource_name", "resource_pattern_type", "operation", "permission_type"
    with contextlib.closing(source.client()) as client:
        client.must("CreateAcls", 1, creations=[dict(zip(fields, rule, strict=True), principal="User:link", host="*") for rule in rules])


class DeniedInternalTopics(unittest.TestCase):
    def assert_effects(self, client: str, seen: set[str], codes: set[str]) -> None:
        role = client.split("-", 1)[1]
        kinds = {one if one in ("rejoined", "fatal") else "error" for one in seen}
        allowed: set[str] = set()
        for code in codes:
            for effect in EFFECTS.get(code, []):
                # If librdkafka is aborting anyway, it gets a new producer id without telling the application.
                if re.fullmatch(effect.certain, role) and client != "rdkafka-transactional":
                    self.assertTrue(kinds & effect.kinds, f"{client} has not noticed {code}")
                if re.fullmatch(f"{effect.certain}|{effect.possible}", role):
                    allowed |= effect.kinds
        self.assertLessEqual(kinds, allowed, f"`check` has not said that {client} would notice {seen}")

    def switch(self, kind: str, denied_operation: int, expected_code: str) -> None:
        linked = clusters(kind, source_settings=source_settings(kind))
        address = ",".join(linked.source.add_listener("LINK", "SASL_PLAINTEXT").values())
        settings = {**LOGIN, "acls.enable": "false"}  # The destination has no authorizer.
        with linked:
            restrict_link(linked.source, denied_operation)
            load = full_load(linked)
            load.start()
            codes = {finding["code"] for finding in linked.link("check", *linked.definition(settings, address))}
            print(f"check: {', '.join(sorted(codes))}", flush=True)
            self.assertIn(expected_code, codes)
            load.restarts_clients = True
            linked.create(settings, address)
            switch_under_load(linked, load)
            assert_transactions_are_open(linked.source, load)
            events = load.finish(linked.destination)
            seen = noticed(events, load.steady_ns)
            print(*(f"{client}: {', '.join(sorted(seen[client]))}" for client in sorted(seen)), sep="\n", flush=True)
            for client in load.clients:
                self.assert_effects(client, seen.get(client, set()), codes)
            announced = {"broken", "accepted"} if "share-groups-redeliver" in codes else {"broken"}
            self.assertEqual(complaints(event for event in without_allowed_repeats(events) if event["op"] not in announced), [])

    def test_unreadable_topics(self) -> None:
        self.switch("kafka", READ, "offset-transactions-abort")

    def test_hidden_topics(self) -> None:
        self.switch("kafka-3.9", ALL, "open-transactions-abort")

    def test_without_descriptions_of_transactions(self) -> None:
        self.switch("kafka-2.8", ALL, "transactional-producers-fenced")


if __name__ == "__main__":
    unittest.main(verbosity=2)
