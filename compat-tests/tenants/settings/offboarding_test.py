#!/usr/bin/env python3
# test compat/tenants/offboarding tier=deep seconds=400
"""Proxies delete the data of a tenant with state=deleted, and give the data of a name only to its owner."""

import contextlib
import os
import re
import signal
import unittest

from harness.broker_process import Broker
from harness.exposition import scrape
from harness.free_ports import free_ports
from harness.freezing import freeze
from harness.polling import eventually
from harness.proxy_process import Proxy, ProxyRefusal, Settings
from harness.schema_client import Client, errors_in
from harness.tenants.belongings import ANY_ACL, GROUP, INSTANCE, acl, create_objects, fetch, offsets, produce, topic
from harness.tenants.hosting import stored_names
from tenants.rules.rules_case import RulesCase, resource

FIRST, SECOND, THIRD = (f"the secret of the {which} customer" for which in ("first", "second", "third"))
DELETED = {"state": "deleted"}
DENY = 2


class Offboarding(RulesCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.start_broker({"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                          "allow.everyone.if.no.acl.found": "true"})
        for key_type in (0, 1):
            cls.operator.must("FindCoordinator", 3, key="any", key_type=key_type)

    def setUp(self) -> None:
        self.name = "t" + os.urandom(4).hex()

    def tenant(self, secret: str, *more: dict[str, str]) -> Settings:
        keys = {"listeners": "PLAINTEXT", "secret": secret, **{key: value for one in more for key, value in one.items()}}
        return {f"muir.tenant.{self.name}.{key}": value for key, value in keys.items()}

    def proxy(self, tenant: Settings) -> Proxy:
        port = free_ports(1)[0]
        own: Settings = {"muir.tenants.listeners": "PLAINTEXT", "muir.proxy.node.ids": 1, "muir.shards": 2,
                         "muir.admin.listener": f"127.0.0.1:{port}"}
        proxy: Proxy = self.enterContext(Proxy(self.folder / f"proxy-{port}", self.host.broker.address, own | tenant))
        return proxy

    def change(self, proxy: Proxy, tenant: Settings, restarts: bool = False) -> None:
        settings = {key: value for key, value in proxy.settings.items() if not key.startswith(("muir.tenant.", "muir.proxy.tenants"))}
        if not restarts:
            proxy.reload(settings | tenant)
            return
        proxy.stop()
        proxy.settings = settings | tenant
        proxy.start()

    def client_of(self, proxy: Proxy) -> Client:
        client = Client(proxy.broker_address(1))
        self.addCleanup(client.close)
        return client

    def write_orders(self, proxy: Proxy) -> None:
        client = self.client_of(proxy)
        client.must("CreateTopics", topics=[topic("orders")])
        client.until(lambda response: not errors_in(response), "Produce", 12, **produce("orders", value=b"an order"))
        self.wait_for_owner("active")

    def wait_for_owner(self, state: str) -> None:
        def last_state() -> list[bytes]:
            records = self.operator.call("Fetch", 12, **fetch("__muir_proxy_tenants")).responses[0].partitions[0].records or b""
            return re.findall(rb"(?s)%b/\d+.{1,2}cluster.id=.{22},state=(\w+)" % self.name.encode(), records)[-1:]

        eventually(f"the name is {state}", lambda: last_state() == [state.encode()], pause=0.1)

    def reads_orders(self, proxy: Proxy) -> bool:
        response = self.client_of(proxy).call("Fetch", 12, **fetch("orders"))
        return response is not None and b"an order" in (response.responses[0].partitions[0].records or b"")

    def is_refused(self, proxy: Proxy) -> bool:
        return self.client_of(proxy).call("Metadata", 12, topics=None) is None

    def wait_for_log(self, proxy: Proxy, pattern: str) -> re.Match[str]:
        eventually(lambda: f"{pattern} in {proxy.log_tail()}", lambda: re.search(pattern, proxy.log.read_text()))
        found = re.search(pattern, proxy.log.read_text())
        assert found
        return found

    def adoption(self, proxy: Proxy) -> dict[str, str]:
        return {"adopt.cluster.id": self.wait_for_log(proxy, r"adopt.cluster.id=([\w-]{22})")[1]}

    def wait_for_troubles(self, proxy: Proxy, count: int) -> None:
        port = int(str(proxy.settings["muir.admin.listener"]).split(":")[1])
        eventually(f"{count} troubles", lambda: scrape(port).value("muir_troubles", kind="proxy-tenant") == count, pause=0.2)

    def stored(self) -> dict[str, list[str]]:
        return {kind: names for kind, names in stored_names(self.operator, f"{self.name}__").items() if kind != "transactions"}

    def test_the_next_customer_starts_empty(self) -> None:
        first, stale = self.proxy(self.tenant(FIRST)), self.proxy(self.tenant(FIRST))
        client = self.client_of(first)
        made = create_objects(client, "orders", "an order")
        client.must("IncrementalAlterConfigs", resources=[resource("orders", {"share.auto.offset.reset": "earliest"}, kind=GROUP)])
        self.operator.must("CreateTopics", topics=[topic(f"{self.name}-2__orders"), topic(f"{self.name}_orders")])
        self.wait_for_owner("active")
        self.assertTrue(self.reads_orders(stale))

        self.change(first, self.tenant(FIRST, DELETED))
        self.wait_for_log(first, r"Deleting tenant.*left=.1 groups.\n")
        eventually("the other proxy refuses the tenant", lambda: self.is_refused(stale))
        self.change(first, self.tenant(FIRST, DELETED), restarts=True)
        self.change(first, self.tenant(SECOND))
        self.wait_for_log(first, "deletion of the last tenant of this name is not complete")
        member = {"member_id": made.member_id, "group_instance_id": INSTANCE}
        self.operator.must("LeaveGroup", group_id=f"{self.name}__orders", members=[member])
        self.wait_for_log(first, "Deleted tenant")
        self.assertEqual(self.stored(), {})
        self.assertEqual(len(stored_names(self.operator, self.name)["topics"]), 2)

        client = self.client_of(first)
        self.assertEqual(stored_names(client, ""), {})
        self.assertEqual(errors_in(client.call("DescribeTransactions", transactional_ids=["orders"])), {"TRANSACTIONAL_ID_NOT_FOUND"})
        self.assertFalse(self.reads_orders(first))
        create_objects(client, "orders", "an order")
        self.assertEqual(stored_names(client, "")["transactions"], ["orders"])
        self.assertTrue(self.is_refused(stale))
        self.change(stale, self.tenant(FIRST, DELETED), restarts=True)
        self.wait_for_log(stale, "It is not deleted, because its name belongs to a tenant with another secret")
        self.assertTrue(self.reads_orders(first))

    def test_missing_keys_and_a_wrong_secret_delete_nothing_and_open_nothing(self) -> None:
        proxy = self.proxy(self.tenant(FIRST))
        self.write_orders(proxy)
        self.change(proxy, {})
        self.change(proxy, self.tenant(SECOND), restarts=True)
        self.assertTrue(self.is_refused(proxy))
        self.wait_for_troubles(proxy, 1)
        self.change(proxy, self.tenant(SECOND, DELETED))
        self.wait_for_log(proxy, "It is not deleted")
        self.change(proxy, self.tenant(FIRST))
        self.assertTrue(self.reads_orders(proxy))
        self.wait_for_troubles(proxy, 0)
        self.change(proxy, self.tenant(THIRD, self.adoption(proxy)))
        self.assertTrue(self.reads_orders(proxy))

    def test_a_tenant_of_an_earlier_release_keeps_its_data(self) -> None:
        proxy = self.proxy(self.tenant(FIRST) | {"muir.proxy.tenants.topic": ""})
        client = self.client_of(proxy)
        client.must("CreateTopics", topics=[topic("orders")])
        client.must("OffsetCommit", 9, group_id="shop", topics=offsets("orders"))
        before = self.stored()
        self.change(proxy, self.tenant(FIRST, DELETED), restarts=True)
        self.wait_for_log(proxy, "no proxy of this release has served it")
        self.change(proxy, self.tenant(SECOND))
        self.assertTrue(self.is_refused(proxy))
        self.assertEqual(self.stored(), before)
        self.change(proxy, self.tenant(SECOND, DELETED, self.adoption(proxy)))
        self.wait_for_log(proxy, "Deleted tenant")
        self.assertEqual(self.stored(), {})

        self.operator.must("CreateTopics", topics=[topic(f"{self.name}__late")])
        self.change(proxy, self.tenant(THIRD))
        self.assertTrue(self.is_refused(proxy))
        self.operator.must("DeleteTopics", 5, topic_names=[f"{self.name}__late"])
        eventually("the name is free", lambda: not self.is_refused(proxy), pause=0.2)

    def test_a_deletion_outlasts_a_hanging_cluster_and_its_keys(self) -> None:
        proxy = self.proxy(self.tenant(FIRST))
        self.write_orders(proxy)
        freeze(self.host.broker.process.pid)
        try:
            self.change(proxy, self.tenant(FIRST, DELETED))
            self.change(proxy, {})
            self.proxy(self.tenant(FIRST)).reload()
            self.wait_for_troubles(proxy, 1)
        finally:
            os.kill(self.host.broker.process.pid, signal.SIGCONT)
        self.wait_for_log(proxy, "Deleted tenant")
        self.assertEqual(self.stored(), {})
        self.wait_for_troubles(proxy, 0)

    def test_acls_stay_in_force_over_a_reload_and_a_restart(self) -> None:
        proxy = self.proxy(self.tenant(FIRST, {"super.users": "User:ANONYMOUS"}))
        self.write_orders(proxy)
        self.assertRaisesRegex(ProxyRefusal, "acls.enable", self.change, proxy, self.tenant(FIRST))
        self.change(proxy, self.tenant(FIRST), restarts=True)
        self.assertTrue(self.is_refused(proxy))
        self.change(proxy, self.tenant(FIRST, {"acls.enable": "true"}))
        eventually("the tenant is served", lambda: not self.is_refused(proxy))
        self.assertFalse(self.reads_orders(proxy))
        self.change(proxy, self.tenant(FIRST, {"acls.enable": "false"}))
        self.assertTrue(self.reads_orders(proxy))

    def test_the_topic_of_the_owners_is_synced_unless_the_cluster_forbids_that(self) -> None:
        for rules, value in ({}, "1"), ({"muir.topic.min.flush.messages": "1000"}, str(2**63 - 1)):
            folder = self.folder / f"flush-{value}"
            keys: Settings = {"muir.tenants.listeners": "PLAINTEXT", "muir.proxy.node.ids": 1}
            with Broker(folder, "muir", rules) as broker, Proxy(folder / "proxy", broker.address, keys | self.tenant(FIRST)):
                with contextlib.closing(Client(broker.address)) as operator:
                    wanted = {"resource_type": 2, "resource_name": "__muir_proxy_tenants", "configuration_keys": ["flush.messages"]}
                    described = operator.until(lambda one: not errors_in(one), "DescribeConfigs", resources=[wanted])
                self.assertEqual(described.results[0].configs[0].value, value)

    def test_tenants_work_without_the_permission_for_the_topic(self) -> None:
        self.operator.must("CreateAcls", creations=[acl("__muir_proxy_tenants", "User:*", permission_type=DENY)])
        self.addCleanup(self.operator.must, "DeleteAcls", filters=[ANY_ACL])
        self.operator.until(errors_in, "Metadata", 12, topics=[{"name": "__muir_proxy_tenants"}], allow_auto_topic_creation=False)
        proxy = self.proxy(self.tenant(FIRST))
        self.assertFalse(self.is_refused(proxy))
        self.wait_for_log(proxy, "a restart forgets the owners")
        self.change(proxy, {})
        self.change(proxy, self.tenant(SECOND))
        self.assertTrue(self.is_refused(proxy))


if __name__ == "__main__":
    unittest.main()
