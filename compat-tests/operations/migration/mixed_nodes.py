"""What the tests of feature levels and of quorums have in common: nodes of either kind, and requests to them."""

import base64
import contextlib
import pathlib
import re
from collections.abc import Iterator
from typing import Any

from harness.broker_process import START_SECONDS_MAX, wait_for_end
from harness.cluster.cluster import Cluster, Node
from harness.polling import eventually
from harness.schema_client import Client, errors_in
from harness.schema_messages import APIS, Codec, Fields, is_flexible

__all__ = ["APIS", "Client", "Cluster", "Codec", "Fields", "Node", "errors_in", "is_flexible"]

MUIR = "muir"
NEWEST_RELEASE = "4.4"
METADATA_VERSION, KRAFT_VERSION = "metadata.version", "kraft.version"
UPGRADE, SAFE_DOWNGRADE = 1, 2
METADATA_TOPIC = "__cluster_metadata"


def kind_of(release: str) -> str:
    return "kafka" if release == NEWEST_RELEASE else f"kafka-{release}"


@contextlib.contextmanager
def connect(address: str) -> Iterator[Client]:
    with contextlib.closing(Client(address)) as client:
        yield client


def call(address: str, api: str, version: int | None = None, /, **request: Any) -> Fields:
    """Sends the request once, whatever error its response has."""
    with connect(address) as client:
        return client.until(lambda _: True, api, version, **request)


def must(address: str, api: str, version: int | None = None, /, **request: Any) -> Fields:
    with connect(address) as client:
        return client.must(api, version, **request)


def api_versions(address: str) -> Fields:
    return must(address, "ApiVersions", 4, client_software_name="test", client_software_version="1")


def finalized_levels(address: str) -> dict[str, int]:
    return {row.name: row.max_version_level for row in api_versions(address).get("finalized_features", [])}


def update_features(address: str, levels: dict[str, int], upgrade_type: int = UPGRADE, validate_only: bool = False) -> str:
    """Returns the message of a refusal, or an empty string."""
    updates = [{"feature": name, "max_version_level": level, "upgrade_type": upgrade_type} for name, level in levels.items()]
    response = call(address, "UpdateFeatures", feature_updates=updates, validate_only=validate_only)
    return "" if response.error_code == "NONE" else response.error_message or response.error_code


def wait_for_levels(nodes: list[Node], levels: dict[str, int]) -> None:
    for node in nodes:
        eventually(f"node {node.node_id} has {levels}", lambda node=node: levels.items() <= finalized_levels(node.address).items())


def exit_code(node: Node) -> int:
    """Waits until the node ends by itself."""
    process = node.process
    assert wait_for_end(process.pid, START_SECONDS_MAX), f"node {node.node_id} still runs"
    node.kill()
    return int(process.returncode)


def directory_id(directory: pathlib.Path) -> bytes:
    return base64.urlsafe_b64decode(re.findall(r"directory\.id=(\S+)", (directory / "meta.properties").read_text())[0] + "==")


def metadata_directory(node: Node) -> pathlib.Path:
    return node.metadata / f"{METADATA_TOPIC}-0"
