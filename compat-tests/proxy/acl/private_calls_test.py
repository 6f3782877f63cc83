#!/usr/bin/env python3
# test compat/proxy-private-calls tier=deep seconds=300
"""Sends each private call, with each set of permissions, to a broker and through a proxy.  The verdicts and the lines of the audit
log are equal, except where the table of the calls says otherwise.
"""

import contextlib
import pathlib
import re
import tempfile
import time
import unittest

from harness.acl import checks
from harness.broker_process import Broker
from harness.commands import must_muir, try_muir
from harness.polling import eventually
from harness.proxy_process import Proxy, Settings
from harness.raw_connection import RawConnection
from harness.schema_client import Client, request_frame, response_to
from harness.schema_messages import APIS
from proxy.acl.tables import Call, private_calls

AUTHORIZER = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}
FEATURES = {"muir.undelete.retention.ms": "86400000", "muir.schema.registry.enable": "true", "muir.tenants.listeners": "TENANT"}
ADMIN_HOST = "127.0.0.1"
OPERATIONS = ("DESCRIBE", "DESCRIBE_CONFIGS", "ALTER_CONFIGS", "ALTER", "CLUSTER_ACTION", "ALL")
IMPLIED = {"ALTER": "DESCRIBE", "ALTER_CONFIGS": "DESCRIBE_CONFIGS"}
# Each host has one operation, on the cluster and on all topics.  The last one has none.
HOSTS = {f"127.0.1.{number}": operation for number, operation in enumerate((*OPERATIONS, ""), 1)}
RESOURCES = {"describe_broker": (4, "1"), "describe_topic": (2, "orders"), "alter_tenant": (84, "acme"), "alter_link": (76, "east")}
EMPTY_BODY = b"\x01\xfc\x3b\x02{}"  # One tagged field, 7676.
UNKNOWN_CALL = Call("alter_link", "of-a-later-release", "CLUSTER_ACTION", checks_topics=False)


def rules() -> Settings:
    own = {f"muir.proxy.acl.{operation}": f"allow User:* to {operation.lower().replace('_', '-')} on cluster topic:* from {host}"
           for host, operation in HOSTS.items() if operation}
    return {**AUTHORIZER, **own}


def create_acls(broker: Broker) -> None:
    acls = [{"resource_type": type_, "resource_name": name, "resource_pattern_type": 3, "principal": "User:*", "host": host,
             "operation": getattr(checks, operation), "permission_type": 3}
            for host, operation in (HOSTS | {ADMIN_HOST: "ALL"}).items() if operation
            for type_, name in ((checks.CLUSTER, "kafka-cluster"), (checks.TOPIC, "*"))]
    with contextlib.closing(Client(broker.address)) as client:
        client.must("CreateAcls", creations=acls)


def denial_of(call: Call, address: str, host: str) -> str | None:
    """Sends the call from `host`.  Returns the message of its denial, or None if the client is authorized."""
    type_, name = RESOURCES[call.carrier]
    key = call.key + "x" if call.key.endswith(".") else call.key or "state"
    resource = {"resource_type": type_, "resource_name": name}
    keys = ("@user", "@host", "@listener", "@cluster.id") if key == "@user" else (key,)
    if call.carrier.startswith("describe"):
        api, version = "DescribeConfigs", 4
        frame = request_frame(api, version, resources=[resource | {"configuration_keys": [key]}])
    else:
        api, version = "IncrementalAlterConfigs", 1
        frame = request_frame(api, version, resources=[resource | {"configs": [{"name": one, "value": "0"} for one in keys]}])
    if call.carrier == "alter_link":
        frame = frame[:-3] + EMPTY_BODY + frame[-2:]
    with RawConnection(address, 60, host) as connection:
        response = response_to(frame, APIS[api], version, connection.call(frame))
    result = (response.results if api == "DescribeConfigs" else response.responses)[0]
    return (result.error_message or "") if result.error_code.endswith("AUTHORIZATION_FAILED") else None


def has(held: str, needed: str) -> bool:
    return needed in ("UNKNOWN", held, IMPLIED.get(held)) or held == "ALL"


def is_rejected_by_the_proxy(call: Call, is_super_user: bool = False) -> bool:
    return (call.carrier, call.operation) == ("alter_link", "CLUSTER_ACTION") or (call.checks_topics and not is_super_user)


def changes_in(log: pathlib.Path, host: str) -> list[str]:
    return [line for line in re.findall(r"Change request=.*", log.read_text()) if f" host={host} " in line]


class PrivateCalls(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="private-calls-")))
        self.upstream = self.enterContext(self.broker("upstream", {}))
        must_muir("topic", "create", "orders", "-b", self.upstream.address)

    def broker(self, name: str, settings: dict[str, str]) -> Broker:
        return Broker(self.folder / name, "muir", FEATURES | settings, listeners={"TENANT": "PLAINTEXT"})

    def proxy(self, settings: Settings) -> Proxy:
        return self.enterContext(Proxy(self.folder / "proxy", self.upstream.address, settings))

    def test_a_proxy_decides_and_logs_as_a_broker_does(self) -> None:
        with self.broker("direct", AUTHORIZER | {"super.users": "User:ANONYMOUS"}) as broker:
            must_muir("topic", "create", "orders", "-b", broker.address)
            create_acls(broker)
        broker, proxy = self.enterContext(self.broker("direct", AUTHORIZER)), self.proxy(rules())
        calls = [*private_calls(), UNKNOWN_CALL]
        for host, held in HOSTS.items():
            time.sleep(1)  # The audit log takes 100 rejections a second.
            for call in calls:
                with self.subTest(call=call, held=held):
                    direct, proxied = denial_of(call, broker.address, host), denial_of(call, proxy.broker_address(1), host)
                    self.assertEqual(direct is None, has(held, call.operation), direct)
                    if is_rejected_by_the_proxy(call):
                        self.assertIn("proxy", proxied or "")
                    else:
                        self.assertEqual(proxied is None, direct is None or (call.carrier, held) == ("alter_link", "ALTER"), proxied)
            self.compare_changes(broker, proxy, host, {call.key for call in calls if call.checks_topics})

    def compare_changes(self, broker: Broker, proxy: Proxy, host: str, rejected: set[str]) -> None:
        def read(log: pathlib.Path) -> list[str]:
            lines = changes_in(log, host)
            return [re.sub(r"outcome=\w+", "", line) if re.findall(r" name=(\S+)", line)[0] in rejected else line for line in lines]

        eventually(lambda: f"the same lines for {host}: {set(read(broker.log)) ^ set(read(proxy.log))}",
                   lambda: read(broker.log) and read(broker.log) == read(proxy.log))

    def test_a_super_user_may_send_the_calls_about_topics(self) -> None:
        proxy = self.proxy({**AUTHORIZER, "super.users": "User:ANONYMOUS"})
        for call in private_calls():
            denial = denial_of(call, proxy.broker_address(1), ADMIN_HOST)
            if call.key != "@user":  # The broker accepts it only on its inter-broker listener.
                self.assertEqual(denial is not None, is_rejected_by_the_proxy(call, is_super_user=True), (call, denial))

    def test_the_commands_say_that_the_proxy_has_rejected_them(self) -> None:
        must_muir("topic", "delete", "orders", "--yes", "-b", self.upstream.address)
        proxy = self.proxy({**AUTHORIZER, "muir.proxy.acl.all": "allow User:* to all on cluster topic:*",
                            "muir.proxy.acl.closed": "deny User:* to all on topic:orders"})
        for command in (("topic", "undelete", "--since", "1h"), ("topic", "undelete", "orders", "--as", "mine"), ("topic", "deleted"),
                        ("topic", "purge", "--since", "1h", "--yes"), ("schema", "get", "orders-value"), ("schema", "list")):
            self.assertIn("only its super.users", try_muir(*command, "-b", proxy.address).stderr, command)
        self.assertIn("orders", must_muir("topic", "deleted", "-b", self.upstream.address))
        must_muir("topic", "protect", "pay*", "-b", proxy.address)


if __name__ == "__main__":
    unittest.main()
