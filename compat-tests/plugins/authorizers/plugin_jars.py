"""Puts a plug-in on the class path of Apache Kafka."""

import pathlib

from harness.broker_process import Broker
from harness.paths import HARNESS
from harness.test_cache import kafka_jars

OPA_JARS = pathlib.Path(__file__).resolve().parent
KEYCLOAK_JARS = OPA_JARS.parent / "oauth"


def with_plugin(node: Broker, pom_folder: pathlib.Path) -> Broker:
    """Changes nothing for Muir.  The last class path on Java's command line counts."""
    if node.kind == "kafka":
        node.runner = ["bash", "-c", 'exec "$1" -cp "$0" "${@:2}"', f"{kafka_jars(HARNESS / 'java')}/*:{kafka_jars(pom_folder)}/*"]
    return node
