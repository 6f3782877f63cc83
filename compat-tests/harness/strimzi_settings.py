"""The rule by which Strimzi's operator compares the settings of a running node with its server.config.

At each reconciliation the operator alters every key that differs.  It restarts the node if one of them is read-only, or if the
request fails.  So a difference that remains after a restart makes it restart the node for ever.
"""

import csv
import dataclasses
import functools
from collections.abc import Mapping

from harness.paths import ROOT
from harness.schema_client import Client
from harness.schema_messages import Fields

BROKER_RESOURCE = 4
DEFAULT_CONFIG = 5

# The operator's file has variables in these.
NEVER_COMPARED = {"broker.id", "broker.rack", "advertised.listeners"}


@dataclasses.dataclass(frozen=True)
class Difference:
    key: str
    described: str | None
    desired: str | None  # None: the operator deletes the key.
    scope: str  # "read-only", "per-broker" or "cluster-wide".


@functools.cache
def kafka_keys() -> dict[str, dict[str, str]]:
    """Returns the definitions of Apache Kafka's broker keys, as recorded from its jars."""
    with open(ROOT / "server/config/testdata/keys.tsv", encoding="utf-8") as table:
        return {row["name"]: row for row in csv.DictReader(table, delimiter="\t", quoting=csv.QUOTE_NONE) if row["resource"] == "broker"}


def describe_node(client: Client, node_id: int | str) -> dict[str, Fields]:
    """Returns the entries of DescribeConfigs by key.  `client` is connected to that node; "" names the defaults of all."""
    resource = {"resource_type": BROKER_RESOURCE, "resource_name": str(node_id), "configuration_keys": None}
    response = client.must("DescribeConfigs", 4, resources=[resource], include_synonyms=True)
    return {entry.name: entry for entry in response.results[0].configs}


def read_server_config(text: str) -> dict[str, str]:
    """Reads a file as the operator writes it, with one `key=value` in a line.  Variables stay text."""
    pairs = (line.split("=", 1) for line in text.splitlines() if "=" in line and not line.lstrip().startswith(("#", "!")))
    return {key.strip(): value.lstrip() for key, value in pairs}


def differences(desired: Mapping[str, str], described: Mapping[str, Fields]) -> list[Difference]:
    """Returns what the operator would alter.  It ignores keys that Kafka does not define, such as those of listeners and plug-ins.

    Of a node that is only a controller the operator compares a selection of the keys.  This compares all of them.
    """
    is_controller = "controller" in desired["process.roles"]
    found = []
    for key, definition in kafka_keys().items():
        is_of_controllers = key.startswith("controller.quorum.") and key != "controller.quorum.voters"
        if key in NEVER_COMPARED or (is_of_controllers and not is_controller):
            continue
        entry = described.get(key)
        if not _matches(desired.get(key), entry, definition["type"]):
            found.append(Difference(key, None if entry is None else entry.value, desired.get(key), definition["update"]))
    return found


def _matches(desired: str | None, entry: Fields | None, key_type: str) -> bool:
    if entry is None:
        return desired is None
    if desired is None:
        return bool(entry.config_source == DEFAULT_CONFIG)
    if key_type == "DOUBLE":
        return float(entry.value) == float(desired)
    return desired == ("null" if entry.value is None else entry.value)
