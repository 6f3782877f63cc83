"""Reads the product's tables of APIs and of private calls, so that no row is without a test."""

import dataclasses
import re

from harness.paths import ROOT

COLUMN_TYPES = {"cluster": "CLUSTER", "or_cluster": "CLUSTER", "as_node": "CLUSTER", "group": "GROUP", "topic": "TOPIC",
                "shown_topic": "TOPIC", "configs": "TOPIC", "transactional_id": "TRANSACTIONAL_ID"}
KEYS = {"kTrafficKey": "@traffic", "kTroublesKey": "@troubles", "kDelegationKeys.front()": "@user"}


@dataclasses.dataclass(frozen=True)
class Call:
    carrier: str
    key: str
    operation: str  # UNKNOWN if the call needs none on the cluster.
    checks_topics: bool


def permissions_through_a_proxy() -> set[tuple[str, str, str]]:
    """Returns (API, resource type, operation) for the APIs that a proxy serves."""
    text = (ROOT / "server/request/api_permissions.cc").read_text()
    rows = re.findall(r"\{Key::(\w+), (\w+), \w+(?:,\s+\{(.*?)\})?\},", text)
    assert len(rows) == text.count("{Key::")
    return {(api.title().replace("_", ""), COLUMN_TYPES[column], operation) for api, audience, columns in rows if audience != "direct"
            for column, operation in re.findall(r"\.(\w+) = ([A-Z_]+)", columns)}


def private_calls() -> list[Call]:
    text = (ROOT / "server/metadata/calls/private_calls.cc").read_text()
    rows = re.findall(r"\{(\w+), (.+?), Kind::\w+, (\w+)(.*?)\},", text)
    assert len(rows) == text.count(", Kind::")
    return [Call(carrier, KEYS.get(key, key.strip('"')), operation, "kChecksTopics" in flags) for carrier, key, operation, flags in rows]
