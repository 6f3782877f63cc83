"""The removed versions of administrative requests, and all removed versions from a user without permissions."""

import pathlib
from typing import Any

from harness.schema_messages import APIS
from harness.old_versions.compressors import NONE, ZSTD
from protocol.old_versions.fetch_cases import fetch
from protocol.old_versions.offset_cases import committed, listed
from harness.old_versions.records import message, message_set, with_wrong_crc
from harness.old_versions.session import LATEST, TOPIC, Session, new_topic, produce_request, wanted

ANY, GROUP, BROKER, CLUSTER = 1, 3, 4, 4  # Types of resources.
LITERAL, PREFIXED = 3, 4
READ, DESCRIBE = 3, 8
ALLOW = 3
HOUR_MS = 3_600_000
SETTINGS_OF_KAFKA_3 = {"message.format.version": "0.10.2", "message.downconversion.enable": "true",
                       "message.timestamp.difference.max.ms": HOUR_MS, "segment.bytes": 1000}


def advertised_versions(session: Session) -> None:
    names = {api.key: name for name, api in APIS.items()}
    for version in (0, 3):
        rows = session.must("ApiVersions", version, client_software_name="old", client_software_version="1").api_keys
        minimum = {row.api_key: row.min_version for row in rows}
        for key in range(APIS["DescribeDelegationToken"].key + 1):  # Later APIs have lost no version that clients send.
            session.note(f"ApiVersions v{version}: the minimum of {names.get(key, key)}", minimum.get(key, "not advertised"))


def topics(session: Session) -> None:
    for version in range(2):
        name = f"made-{version}"
        assigned = {**new_topic(f"{name}-assigned", None, -1, -1), "assignments": [{"partition_index": 0, "broker_ids": [1]}]}
        for label, topic in {
            "a topic": new_topic(name, {"retention.ms": HOUR_MS}, 2),
            "the same again": new_topic(name),
            "an assignment": assigned,
            "the defaults": new_topic(f"{name}-defaults", None, -1, -1),
            "no partitions": new_topic("never", partitions=0),
            "too many replicas": new_topic("never", replicas=2),
            "an illegal name": new_topic("not legal"),
            "an unknown setting": new_topic("never", {"unknown": 1}),
            "a null setting": new_topic("never", {"retention.ms": None}),
            "settings of Kafka 3": new_topic(f"{name}-settings", SETTINGS_OF_KAFKA_3),
        }.items():
            session.step(label, "CreateTopics", version, topics=[topic])
        session.step("a topic twice", "CreateTopics", version, topics=[new_topic("never")] * 2)
        session.step("no topics", "CreateTopics", version)
        session.await_topic(name, 2)
    session.step("only a validation", "CreateTopics", 1, topics=[new_topic("validated")], validate_only=True)
    for label, names in {"a topic": ["made-0"], "only validated": ["validated"], "a topic twice": ["made-1"] * 2, "no topics": []}.items():
        session.step(label, "DeleteTopics", 0, topic_names=names, timeout_ms=30_000)
    session.await_no_topic("made-0")


def configs(session: Session) -> None:
    session.create(new_topic("described", {"retention.ms": HOUR_MS}))
    for label, (kind, name, keys) in {
        "a setting of the topic": (TOPIC, "described", ["retention.ms"]),
        "a default": (TOPIC, "described", ["max.message.bytes"]),
        "an unknown key": (TOPIC, "described", ["unknown"]),
        "an unknown topic": (TOPIC, "missing", None),
        "an illegal name": (TOPIC, "not legal", None),
        "a setting of the broker": (BROKER, "1", ["auto.create.topics.enable"]),
        "a default of the broker": (BROKER, "1", ["num.partitions"]),
        "a secret": (BROKER, "1", ["delegation.token.secret.key"]),
        "another broker": (BROKER, "2", None),
    }.items():
        session.step(label, "DescribeConfigs", 0, resources=[{"resource_type": kind, "resource_name": name, "configuration_keys": keys}])
    everything = session.must("DescribeConfigs", 0, resources=[{"resource_type": TOPIC, "resource_name": "described",
                                                                "configuration_keys": None}])
    session.note("DescribeConfigs v0: is_default of all keys", sorted({one.is_default for one in everything.results[0].configs}))


def acl(name: str, kind: int = TOPIC, principal: str = "User:carol", operation: int = READ, **more: int) -> dict[str, Any]:
    return {"resource_type": kind, "resource_name": name, "principal": principal, "host": "*", "operation": operation,
            "permission_type": ALLOW, **more}


def acl_filter(name: str | None, kind: int = TOPIC, principal: str | None = "User:carol") -> dict[str, Any]:
    return {"resource_type_filter": kind, "resource_name_filter": name, "principal_filter": principal, "host_filter": None,
            "operation": ANY, "permission_type": ANY}


def acls(session: Session) -> None:
    def await_acls(label: str, count: int) -> None:
        found = session.until(lambda response: len(response.resources) == count, "DescribeAcls", 1, **acl_filter(None, ANY),
                              pattern_type_filter=ANY)
        session.note(f"DescribeAcls v1: {label}", sorted(found.resources, key=repr))

    session.must("CreateAcls", 1, creations=[acl("guarded", resource_pattern_type=PREFIXED)])
    for label, creation in {"a topic": acl("guarded"), "the same again": acl("guarded"), "a wildcard": acl("*", GROUP),
                            "an empty name": acl(""), "a principal without a type": acl("guarded", principal="carol"),
                            "a wrong name of the cluster": acl("other", CLUSTER)}.items():
        session.step(label, "CreateAcls", 0, creations=[creation])
    await_acls("after the creation", 3)
    for label, wanted_acls in {"a name": acl_filter("guarded"), "any topic": acl_filter(None), "a longer name": acl_filter("guarded-too"),
                               "a group under a wildcard": acl_filter("any", GROUP), "a wildcard": acl_filter("*", ANY)}.items():
        session.step(label, "DescribeAcls", 0, **wanted_acls)
    session.step("no match", "DeleteAcls", 0, filters=[acl_filter("guarded-too")])
    session.step("two filters", "DeleteAcls", 0, filters=[acl_filter("guarded"), acl_filter(None, GROUP)])
    session.step("only a prefixed ACL remains", "DeleteAcls", 0, filters=[acl_filter(None, ANY)])
    await_acls("after the deletion", 1)


def log_dirs(session: Session) -> None:
    session.create(new_topic("placed"))
    session.append("placed", message_set(2, NONE, [b"a"]))
    folder = session.must("DescribeLogDirs", 1, topics=[]).results[0].log_dir
    for label, name in {"a topic": "placed", "an unknown topic": "missing"}.items():
        response = session.step(label, "DescribeLogDirs", 0, topics=[{"topic": name, "partitions": [0]}])
        for result in response.results if response else ():
            result["log_dir"] = pathlib.Path(result.log_dir).name
    everything = session.must("DescribeLogDirs", 0, topics=None)
    session.note("DescribeLogDirs v0: all topics", [topic for topic in everything.results[0].topics if topic.name == "placed"])
    for label, (path, name) in {"the same directory": (folder, "placed"), "an unknown directory": (f"{folder}-missing", "placed"),
                                "an unknown topic": (folder, "missing")}.items():
        session.step(label, "AlterReplicaLogDirs", 0, dirs=[{"path": path, "topics": [{"name": name, "partitions": [0]}]}])


def tokens(session: Session) -> None:
    def described(count: int) -> Any:
        return alice.until(lambda response: len(response.tokens) == count, "DescribeDelegationToken", 0, owners=None)

    def relative(fields: Any) -> dict[str, Any]:
        """Replaces what is random or depends on the clock."""
        return {name: value - token.issue_timestamp_ms if "timestamp" in name else value == token[name] if name in ("token_id", "hmac")
                else value for name, value in fields.items()}

    bob = [{"principal_type": "User", "principal_name": "bob"}]
    with session.of_user("alice") as alice:
        token = alice.must("CreateDelegationToken", 0, renewers=bob, max_lifetime_ms=HOUR_MS)
        session.note("CreateDelegationToken v0: a token", relative(token))
        session.note("DescribeDelegationToken v0: a token", relative(described(1).tokens[0]))
        session.note("RenewDelegationToken v0: a token",
                     relative(alice.until_ok("RenewDelegationToken", 0, hmac=token.hmac, renew_period_ms=2 * HOUR_MS)))
        alice.step("another owner", "DescribeDelegationToken", 0, owners=[{"principal_type": "User", "principal_name": "carol"}])
        alice.step("a wrong type of renewer", "CreateDelegationToken", 0, renewers=[{"principal_type": "Group", "principal_name": "bob"}])
        for verb in ("Renew", "Expire"):
            alice.step("an unknown token", f"{verb}DelegationToken", 0, hmac=b"unknown")
        alice.until_ok("ExpireDelegationToken", 0, hmac=token.hmac, expiry_time_period_ms=-1)
        session.note("DescribeDelegationToken v0: after the expiry", described(0))
    for verb in ("Create", "Renew", "Expire", "Describe"):
        session.step("an anonymous client", f"{verb}DelegationToken", 0)


def denials(session: Session) -> None:
    session.create(new_topic("closed"), new_topic("visible"))
    session.must("CreateAcls", 1, creations=[acl("visible", principal="User:bob", operation=DESCRIBE), acl("of-bob", GROUP, "User:bob")])
    session.until(lambda response: len(response.resources) == 2, "DescribeAcls", 1, **acl_filter(None, ANY, "User:bob"))
    with session.of_user("bob") as bob:
        for name in ("closed", "visible", "missing"):
            label = f"denied, {name}"
            for version in range(3):
                bob.step(label, "Produce", version, **produce_request(name, message(0, b"a")))
            bob.step(f"{label}, a wrong CRC", "Produce", 2, **produce_request(name, with_wrong_crc(message(0, b"a"))))
            bob.step(f"{label}, zstd", "Produce", 2, **produce_request(name, message_set(2, ZSTD, [b"a"])))
            for version in range(4):
                fetch(bob, label, version, wanted(name))
            bob.step(label, "ListOffsets", 0, replica_id=-1, topics=[listed(name, LATEST)])
            for group in ("of-bob", "of-others"):
                for version in range(2):
                    bob.step(f"{label}, {group}", "OffsetCommit", version, group_id=group, topics=[committed(name, 1)])
                bob.step(f"{label}, {group}", "OffsetFetch", 0, group_id=group, topics=[{"name": name, "partition_indexes": [0]}])
            for version in range(2):
                bob.step(label, "CreateTopics", version, topics=[new_topic(name)])
            bob.step(label, "DeleteTopics", 0, topic_names=[name], timeout_ms=30_000)
            bob.step(label, "DescribeConfigs", 0, resources=[{"resource_type": TOPIC, "resource_name": name}])
        fetch(bob, "denied, the replica id of a broker", 3, wanted("visible"), replica_id=0)
        bob.step("denied", "CreateAcls", 0, creations=[acl("closed")])
        bob.step("denied", "DescribeAcls", 0, **acl_filter(None))
        bob.step("denied", "DeleteAcls", 0, filters=[acl_filter(None)])
        bob.step("denied", "DescribeLogDirs", 0, topics=None)
        bob.step("denied", "AlterReplicaLogDirs", 0, dirs=[{"path": "/missing", "topics": [{"name": "closed", "partitions": [0]}]}])


CASES = [advertised_versions, topics, configs, acls, log_dirs, tokens, denials]
