#!/usr/bin/env python3
# test compat/links/proxies tier=deep seconds=900
"""Proxies that follow a real link: registrations, restarts, logins, and link calls of their clients."""

import contextlib
import unittest

from harness.cluster.link_side import Side
from harness.commands import must_muir
from harness.links import Linked
from harness.polling import eventually
from harness.proxy_process import Proxy, Settings
from harness.schema_client import Client, errors_in

PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"


def cluster_id_at(address: str, password: bytes = b"") -> str | None:
    with contextlib.closing(Client(address)) as client:
        if password and not (client.call("SaslHandshake", 1, mechanism="PLAIN") and
                             client.call("SaslAuthenticate", 1, auth_bytes=b"\0alice\0" + password)):
            return None
        response = client.call("Metadata", 4, topics=[])
        return response.cluster_id if response else None


def wait_for_side(address: str, side: Side, password: bytes = b"") -> None:
    expected = side.metadata([]).cluster_id
    eventually("the proxy uses this side", lambda: cluster_id_at(address, password) == expected)


class Proxies(unittest.TestCase):
    def test_registrations_and_restarts_over_several_reversals(self) -> None:
        with Linked(proxies=2) as linked:
            linked.source.create_topic("orders")
            linked.create()
            linked.wait_until_switchable()
            running, restarted = linked.proxies
            twin = linked.add_proxy({"muir.proxy.id": "proxy-1"})
            running.wait_for_line(0, "Lost the registration")
            linked.wait_until_switchable()
            twin.stop()
            linked.proxies.remove(twin)
            linked.wait_for_status(lambda status: len(status["proxies"]) == 2)
            for generation in range(3):
                if generation:
                    linked.reverse()
                for side in linked.source, linked.destination:
                    if side is linked.destination:
                        linked.switch(watch_ms=0)
                    restarted.kill()
                    self.assertEqual(cluster_id_at(restarted.start()), side.metadata([]).cluster_id)
                    wait_for_side(running.address, side)

    def test_logins_at_the_destination(self) -> None:
        linked = Linked()
        keys: Settings = {"muir.proxy.credentials": "passthrough", "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT"}
        for prefix, side in ("upstream", linked.source), ("destination", linked.destination):
            keys |= {f"muir.proxy.{prefix}.bootstrap.servers": ",".join(side.add_listener("USERS", "SASL_PLAINTEXT").values()),
                     f"muir.proxy.{prefix}.security.protocol": "SASL_PLAINTEXT"}
            side.nodes[0].settings |= {"sasl.enabled.mechanisms": "PLAIN",
                                       "listener.name.users.plain.sasl.jaas.config": f'{PLAIN} user_alice="a" user_proxy="p";'}
        keys |= {"muir.proxy.destination.sasl.mechanism": "PLAIN",
                 "muir.proxy.link.destination.sasl.jaas.config": f'{PLAIN} username="proxy" password="p";'}
        with linked:
            proxy = linked.add_proxy(keys | {"muir.proxy.destination.sasl.jaas.config": f'{PLAIN} username="proxy" password="wrong";'})
            linked.create()
            wait_for_side(proxy.address, linked.source, b"a")
            with self.assertRaisesRegex(AssertionError, "cannot use the new cluster"):
                linked.switch(watch_ms=0)
            proxy.reload(linked.proxy_keys("proxy-1") | keys)
            linked.switch(watch_ms=0)
            wait_for_side(proxy.broker_address(9), linked.destination, b"a")
            self.assertIsNone(cluster_id_at(proxy.address, b"wrong"))

    def test_link_calls_of_clients_need_alter_on_the_cluster(self) -> None:
        def allowing(operations: str) -> Settings:
            return {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    "muir.proxy.acl.a": f"allow User:ANONYMOUS to {operations} on cluster"}

        tenant: Settings = {"muir.tenants.listeners": "PLAINTEXT", "muir.tenant.acme.listeners": "PLAINTEXT",
                            "muir.tenant.acme.secret": "0123456789abcdef"}
        with Linked() as linked:
            linked.create()
            for settings, verb in (allowing("alter-configs,describe-configs"), "pause"), (tenant, "status"), (allowing("all"), "survey"):
                with Proxy(linked.folder / "proxy", linked.destination.bootstrap, settings) as proxy:
                    client = self.enterContext(contextlib.closing(Client(proxy.address)))
                    response = client.call("IncrementalAlterConfigs", 1, resources=[
                        {"resource_type": 76, "resource_name": linked.name, "configs": [{"name": verb, "value": "0"}]}])
                    self.assertEqual(errors_in(response), {"CLUSTER_AUTHORIZATION_FAILED"})
            with Proxy(linked.folder / "proxy", linked.destination.bootstrap, allowing("alter")) as proxy:
                must_muir("link", "pause", linked.name, "-b", proxy.address)
            linked.wait_for_status(lambda status: status["phase"] == "paused")


if __name__ == "__main__":
    unittest.main()
