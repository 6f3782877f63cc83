#!/usr/bin/env python3
# test compat/settings/described tier=deep seconds=400
# test compat/settings/described-by-kafka tier=deep seconds=600 cpus=1: {} --with-kafka
"""DescribeConfigs of a controller, a broker and a combined node, on files like those of Strimzi's operator.

The operator's rule must find no difference.  With --with-kafka, Apache Kafka runs on the same files, and every field of every
entry must be equal, also after dynamic changes.  So must the errors for a range of values of each dynamic key.
"""

import argparse
import contextlib
import os
import pathlib
import shutil
import sys
import tempfile
from collections.abc import Iterator, Mapping

from harness.broker_process import Broker, new_cluster_id
from harness.free_ports import free_ports
from harness.kafka_messages import alter_config
from harness.polling import eventually
from harness.schema_client import Client
from harness.schema_messages import Fields
from harness.security.certificates import Authority
from harness.security.sasl_broker import SCRAM_MODULE
from harness.strimzi_settings import BROKER_RESOURCE, DEFAULT_CONFIG, describe_node, differences, kafka_keys, read_server_config
from operations.settings.changes import change

Settings = dict[str, str]
Descriptions = dict[str, Mapping[str, object]]

PROVIDERS = "org.apache.kafka.common.config.provider"
SECRET = "not-for-clients"
ENVIRONMENT = {"RACK": "zone-a", "CLIENT_AUTH": "required", "SECRET": SECRET}
# Java classes, and what is rejected for an open TLS listener: docs/reference/deviations.md.
REJECTED_OTHERWISE = {"metric.reporters", "ssl.provider", "ssl.cipher.suites", "ssl.protocol"}


def operator_settings(folder: pathlib.Path) -> Settings:
    tls, scram = "listener.name.tls-9093.", "listener.name.scram-9094."
    return {
        "controller.listener.names": "CONTROLPLANE-9090",
        "listener.security.protocol.map": "CONTROLPLANE-9090:PLAINTEXT,REPLICATION-9091:PLAINTEXT,TLS-9093:SSL,SCRAM-9094:SASL_PLAINTEXT",
        "inter.broker.listener.name": "REPLICATION-9091", "sasl.enabled.mechanisms": "", "ssl.endpoint.identification.algorithm": "HTTPS",
        "config.providers": "strimzienv,strimzifile,strimzidir",
        "config.providers.strimzienv.class": f"{PROVIDERS}.EnvVarConfigProvider",
        "config.providers.strimzienv.param.allowlist.pattern": ".*",
        "config.providers.strimzifile.class": f"{PROVIDERS}.FileConfigProvider",
        "config.providers.strimzidir.class": f"{PROVIDERS}.DirectoryConfigProvider",
        "config.providers.strimzidir.param.allowed.paths": str(folder),
        "broker.rack": "${strimzienv:RACK}", "min.insync.replicas": "1", "log.retention.hours": "24",
        "log.cleaner.io.max.bytes.per.second": "100000000",
        tls + "ssl.client.auth": "${strimzienv:CLIENT_AUTH}", tls + "ssl.keystore.type": "PEM", tls + "ssl.truststore.type": "PEM",
        tls + "ssl.keystore.key": f"${{strimzidir:{folder}:node.key}}",
        tls + "ssl.keystore.certificate.chain": f"${{strimzidir:{folder}:node.crt}}",
        tls + "ssl.truststore.certificates": f"${{strimzidir:{folder}:authority.crt}}",
        tls + "ssl.enabled.protocols": "TLSv1.3, TLSv1.2", tls + "max.connections": "0100",
        scram + "sasl.enabled.mechanisms": "SCRAM-SHA-512", scram + "scram-sha-512.sasl.jaas.config": f"{SCRAM_MODULE} required;",
        scram + "scram-sha-512.connections.max.reauth.ms": "3600000", scram + "connections.max.reauth.ms": "7200000",
        scram + "oauthbearer.sasl.oauthbearer.expected.audience": "kafka", scram + "unknown": "${strimzienv:SECRET}",
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": "User:ANONYMOUS;User:CN=cluster-operator,O=io.strimzi", "allow.everyone.if.no.acl.found": "false",
        "client.quota.callback.static.produce": "1000000", "cruise.control.metrics.topic": "strimzi.cruisecontrol.metrics",
        "opa.authorizer.allow.on.error": "false", "prometheus.metrics.reporter.allowlist": "kafka_server.*",
        "strimzi.authorization.client.id": "kafka", "inter.broker.protocol.version": "3.9",
    }


def every_default() -> Settings:
    """Returns every key that has a default, with that value, unless it contradicts another key."""
    return {key: row["default"][1:] for key, row in kafka_keys().items()
            if row["default"].startswith("=") and key not in ("broker.id", "security.inter.broker.protocol")}


def node_settings(folder: pathlib.Path, node_id: int, roles: str, voter: tuple[int, int]) -> Settings:
    ports = {"CONTROLPLANE-9090": voter[1]} if "controller" in roles else {}
    if "broker" in roles:
        ports |= zip(("TLS-9093", "SCRAM-9094", "REPLICATION-9091"), free_ports(3), strict=True)
    listeners = ",".join(f"{name}://127.0.0.1:{port}" for name, port in ports.items())
    return {**operator_settings(folder), "node.id": str(node_id), "process.roles": roles, "listeners": listeners,
            "advertised.listeners": listeners, "log.dirs": str(folder / f"node-{node_id}/data"),
            "controller.quorum.voters": f"{voter[0]}@127.0.0.1:{voter[1]}"}


@contextlib.contextmanager
def running(settings: Settings, kind: str, cluster_id: str) -> Iterator[Broker]:
    node = Broker(pathlib.Path(settings["log.dirs"]).parent, "muir", node_id=int(settings["node.id"]))
    node.directory.mkdir()
    node.file.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    node.format_for(cluster_id, [])
    node.kind = kind
    try:
        node.start()
        yield node
    finally:
        node.kill()
        shutil.rmtree(node.directory)


def check_file(node: Broker, client: Client) -> dict[str, Fields]:
    eventually("the node has the cluster's defaults", lambda: "min.insync.replicas" in describe_node(client, ""))
    desired, described = read_server_config(node.file.read_text()), describe_node(client, node.node_id)
    assert not differences(desired, described), (node.kind, differences(desired, described))
    assert [key for key in desired if described[key].config_source == DEFAULT_CONFIG] == []
    assert described["broker.rack"].value == ENVIRONMENT["RACK"]
    assert described["config.providers.strimzienv.class"].is_sensitive
    assert SECRET not in repr(described) and "PRIVATE KEY" not in repr(described)
    # The rule notices a changed key and a removed one.
    del desired["config.providers"]
    found = differences({**desired, "num.partitions": "7"}, described)
    assert [(one.key, one.desired, one.scope) for one in found] == [("config.providers", None, "cluster-wide"),
                                                                    ("num.partitions", "7", "read-only")], found
    return described


def validate_every_key(node: Broker, client: Client) -> dict[str, str]:
    """Returns the error for each of some values of each dynamic key."""
    keys = {key: row for key, row in kafka_keys().items() if row["update"] != "read-only" and key not in REJECTED_OTHERWISE}
    keys |= {f"listener.name.scram-9094.{key}": keys[key] for key in ("num.network.threads", "max.connections")}
    errors = {}
    for key, row in keys.items():
        values = ["-1", "0", "1", "6", "2000000"] if row["type"] in ("SHORT", "INT", "LONG", "DOUBLE") else ["true"]
        values += [row["default"][1:]] if row["default"].startswith("=") else []
        for name, value in [("", values[-1]), *((str(node.node_id), value) for value in values)]:
            resource = {"resource_type": BROKER_RESOURCE, "resource_name": name, "configs": [{"name": key, "value": value}]}
            response = client.until(bool, "IncrementalAlterConfigs", resources=[resource], validate_only=True)
            errors[f"{key}={value} of broker '{name}'"] = response.responses[0].error_code
    return errors


def check_changes(node: Broker, client: Client) -> Descriptions:
    own, providers = str(node.node_id), "strimzienv,strimzifile,strimzidir"
    change(node, {"config.providers": providers}, for_all=True)
    change(node, {"log.retention.ms": "5000000"}, for_all=True)
    change(node, {"config.providers.more.class": f"{PROVIDERS}.EnvVarConfigProvider"})
    change(node, {"config.providers": f"{providers},more"})
    change(node, {"listener.name.tls-9093.max.connections": "50"})
    change(node, {"key.of.a.plugin": "1"})
    change(node, {"leader.replication.throttled.rate": "1000"})
    return {"changed": describe_node(client, own), "defaults": describe_node(client, "")}


def check_variables_stay_text(node: Broker, client: Client) -> None:
    own = str(node.node_id)
    for variable in ("${strimzienv:SECRET}", "${more:SECRET}"):
        change(node, {"sasl.kerberos.kinit.cmd": variable})
        for key, value in (("log.retention.ms", variable), ("sasl.jaas.config", f'{SCRAM_MODULE} required password="{variable}";')):
            response = alter_config(client.connection, BROKER_RESOURCE, own, {key: value})
            assert response.error_code == "INVALID_REQUEST" and SECRET not in response.error_message, response
    node.stop()
    node.start()
    assert SECRET not in repr(describe_node(Client(node.address), own)) + node.log.read_text()


def describe_all(kind: str, controller: Settings, broker: Settings, combined: Settings) -> Descriptions:
    found: Descriptions = {}
    cluster_id = new_cluster_id()
    with running(controller, kind, cluster_id) as first, running(broker, kind, cluster_id) as second:
        found["controller"] = check_file(first, Client(first.address))
        found["broker"] = check_file(second, Client(second.address))
    with running(combined, kind, new_cluster_id()) as node:
        client = Client(node.address)
        found["combined"] = check_file(node, client)
        found["combined, as a controller"] = check_file(node, Client(combined["controller.quorum.voters"].split("@")[1]))
        found["validated"] = validate_every_key(node, client)
        found |= check_changes(node, client)
        if kind == "muir":
            check_variables_stay_text(node, client)
    return found


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--with-kafka", action="store_true")
    with_kafka = parser.parse_args().with_kafka
    os.environ.update(ENVIRONMENT)
    with tempfile.TemporaryDirectory(prefix="described-") as directory:
        folder = pathlib.Path(directory)
        Authority(folder).server("node")
        first, second = free_ports(2)
        files = (node_settings(folder, 1, "controller", (1, first)), every_default() | node_settings(folder, 2, "broker", (1, first)),
                 node_settings(folder, 3, "broker,controller", (3, second)))
        muir = describe_all("muir", *files)
        print(f"The operator's rule finds no difference in {len(kafka_keys())} keys")
        if not with_kafka:
            return 0
        kafka = describe_all("kafka", *files)
    unequal = [f"{what}: {key}\n  Kafka: {kafka[what].get(key)}\n  Muir:  {muir[what].get(key)}"
               for what in kafka for key in sorted({*kafka[what], *muir[what]}) if kafka[what].get(key) != muir[what].get(key)]
    print(*unequal, f"{len(unequal)} of {sum(map(len, kafka.values()))} entries differ from Apache Kafka's", sep="\n")
    return 1 if unequal else 0


if __name__ == "__main__":
    sys.exit(main())
