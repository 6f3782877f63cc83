"""The requests and waits that the tests of a link's metadata share."""

import contextlib
import json
from collections.abc import Callable
from typing import Any

from harness.cluster.link_side import POLL_SECONDS, SECONDS_MAX, Side
from harness.links import Linked
from harness.polling import last_result
from harness.schema_messages import Fields

FAST = {"refresh.interval.ms": "100"}
AUTHORIZER = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"}
TOPIC, GROUP, CLUSTER, GROUP_SETTINGS = 2, 3, 4, 32
ALL, READ, DESCRIBE, CLUSTER_ACTION, DESCRIBE_CONFIGS = 2, 3, 8, 9, 10
ANY, DENY, ALLOW = 1, 2, 3
EVERY_ACL = {"resource_type_filter": ANY, "resource_name_filter": None, "pattern_type_filter": ANY, "principal_filter": None,
             "host_filter": None, "operation": ANY, "permission_type": ANY}


def ask(side: Side, api: str, /, **request: Any) -> Fields:
    with contextlib.closing(side.client()) as client:
        return client.must(api, None if side.kind in ("muir", "kafka") else 1, **request)


def becomes(read: Callable[[], object], expected: object) -> None:
    last = last_result(read, lambda one: one == expected, SECONDS_MAX, POLL_SECONDS)
    assert last == expected, f"{last} != {expected}"


def add_acl(side: Side, user: str, name: str, operation: int = READ, permission: int = ALLOW) -> None:
    ask(side, "CreateAcls", creations=[{"resource_type": CLUSTER if name == "kafka-cluster" else TOPIC, "resource_name": name, "host": "*",
                                        "principal": f"User:{user}", "operation": operation, "permission_type": permission}])
    only = {"resource_name_filter": name, "principal_filter": f"User:{user}", "operation": operation}
    becomes(lambda: len(ask(side, "DescribeAcls", **EVERY_ACL | only).resources), 1)


def remove_acls(side: Side, name: str) -> None:
    ask(side, "DeleteAcls", filters=[EVERY_ACL | {"resource_name_filter": name}])


def acls(side: Side) -> set[tuple[str, str]]:
    return {(acl.principal.removeprefix("User:"), one.resource_name) for one in ask(side, "DescribeAcls", **EVERY_ACL).resources
            for acl in one.acls}


def set_quota(side: Side, user: str | None, rate: float) -> None:
    """A rate of 0 removes the quota."""
    ask(side, "AlterClientQuotas", entries=[{"entity": [{"entity_type": "user", "entity_name": user}], "ops": [
        {"key": key, "value": rate, "remove": not rate} for key in ("producer_byte_rate", "consumer_byte_rate")]}])


def quotas(side: Side) -> dict[str | None, float]:
    return {one.entity[0].entity_name: one["values"][0].value for one in ask(side, "DescribeClientQuotas").entries}


def set_settings(side: Side, kind: int, name: str, settings: dict[str, str]) -> None:
    ask(side, "AlterConfigs", resources=[{"resource_type": kind, "resource_name": name,
                                          "configs": [{"name": key, "value": value} for key, value in settings.items()]}])


def own_settings(side: Side, kind: int, name: str) -> dict[str, str]:
    described = ask(side, "DescribeConfigs", resources=[{"resource_type": kind, "resource_name": name, "configuration_keys": None}])
    return {one.name: one.value for one in described.results[0].configs if one.config_source in (1, 8)}


def topic_ids(side: Side) -> dict[str, object]:
    with contextlib.closing(side.client()) as client:
        return {one.name: one.topic_id for one in client.until(bool, "Metadata", 11, topics=None).topics if not one.name.startswith("__")}


def delete_topic(side: Side, name: str) -> None:
    with contextlib.closing(side.client()) as client:
        client.must("DeleteTopics", 1, topic_names=[name], timeout_ms=60_000)
    becomes(lambda: name in side.topics(), False)


def findings(linked: Linked, *arguments: str) -> set[tuple[str, str, str]]:
    """Returns the severity, code and subject of each finding of `muir link check`."""
    done = linked.try_link("check", *arguments, "--json")
    assert done.stdout.startswith("["), done
    return {(one["severity"], one["code"], one["subject"]) for one in json.loads(done.stdout)}


def assert_refused(linked: Linked, words: str, settings: dict[str, str] | None = None, source: str = "") -> None:
    done = linked.try_link("create", *linked.definition(settings, source))
    assert done.returncode != 0 and words in " ".join((done.stdout + done.stderr).split()), done


def wait_for_problem(linked: Linked, words: str) -> None:
    linked.wait_for_status(lambda status: any(words in one for one in status.get("problems", ())), f"the problem '{words}'")


def plain_listener(side: Side) -> tuple[dict[str, str], str]:
    """Adds a listener for the user `link`.  Returns the settings of a link, and the address."""
    module = "org.apache.kafka.common.security.plain.PlainLoginModule required"
    address, = side.add_listener("LOGIN", "SASL_PLAINTEXT").values()
    side.nodes[0].settings |= {"sasl.enabled.mechanisms": "PLAIN",
                               "listener.name.login.plain.sasl.jaas.config": f'{module} user_link="pw";'}
    return FAST | {"source.security.protocol": "SASL_PLAINTEXT", "source.sasl.mechanism": "PLAIN",
                   "source.sasl.jaas.config": f'{module} username="link" password="pw";'}, address
