#!/usr/bin/env python3
# test compat/late-removal tier=deep seconds=200
"""An administrator does not get its access back through a broker that has not learned of its removal."""

import base64
import concurrent.futures
import contextlib
import pathlib
import tempfile
import threading
import time
import unittest
from typing import Any

from harness.cluster.cluster import Cluster, kill_all
from harness.cluster.relay import relay
from harness.commands import must_muir
from harness.console_node import AUTHORIZER
from harness.free_ports import free_ports
from harness.polling import SECONDS_MAX, eventually, last_result
from harness.schema_client import Client, errors_in, try_call
from harness.security import raw_tokens
from harness.security.raw_login import log_in
from harness.tenants.belongings import acl, scram_user, topic

PRODUCE, FETCH = 0, 1
DENIED = {"CLUSTER_AUTHORIZATION_FAILED"}
SETTINGS = {**AUTHORIZER, "super.users": "User:ANONYMOUS;User:root", "sasl.enabled.mechanisms": "SCRAM-SHA-256", "muir.shards": "1",
            "muir.connections.close.on.removal": "true", "delegation.token.secret.key": "a key", "metadata.max.idle.interval.ms": "0",
            "offsets.topic.replication.factor": "1", "default.replication.factor": "1", "min.insync.replicas": "1",
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,STAFF:SASL_PLAINTEXT,CUSTOMERS:SASL_PLAINTEXT",
            "muir.tenants.listeners": "CUSTOMERS"}


def cluster_acl(user: str) -> dict[str, Any]:
    return acl("kafka-cluster", f"User:{user}") | {"resource_type": 4}


def set_password(client: Client, user: str, password: str = "secret") -> set[str]:
    return errors_in(client.call("AlterUserScramCredentials", 0, upsertions=[scram_user(user, password)]))


def delete_acls(client: Client, user: str) -> None:
    client.must("DeleteAcls", 2, filters=[{"resource_type_filter": 1, "resource_name_filter": None, "pattern_type_filter": 1,
                                           "principal_filter": f"User:{user}", "host_filter": None, "operation": 1, "permission_type": 1}])


class LateBroker(unittest.TestCase):
    """Node 1 is the controller and has the tenants.  Node 2 reaches it through relays, which can withhold what it fetches."""

    def setUp(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="late-")))
        self.nodes = first, second = Cluster(folder, SETTINGS, ("muir",) * 2, roles=("broker,controller", "broker")).nodes
        self.has_late_metadata, self.idle_response, self.releases_on_write = False, b"", False
        self.has_current_tenants = threading.Event()
        self.has_current_tenants.set()
        self.addCleanup(self.has_current_tenants.set)
        port, controller_port = free_ports(2)
        self.enterContext(relay(first.port, port, self.pass_tenants))
        self.enterContext(relay(first.controller_port, controller_port, self.pass_metadata))
        self.operator_address = f"127.0.0.1:{port}"
        self.staff, self.customers = ({node: f"127.0.0.1:{free_ports(1)[0]}" for node in (1, 2)} for _ in range(2))
        behind_relays = f"PLAINTEXT://{self.operator_address},CONTROLLER://127.0.0.1:{controller_port}"
        for node, own in (first, behind_relays), (second, second.listeners):
            more = f",STAFF://{self.staff[node.node_id]},CUSTOMERS://{self.customers[node.node_id]}"
            node.settings = SETTINGS | {"listeners": own + more, "advertised.listeners": node.listeners + more}
            self.addCleanup(node.kill)
        first.start()
        must_muir("tenant", "create", "acme", "--set=listeners=CUSTOMERS", "--user", "alice", "-b", self.operator_address, given="secret")
        second.start()
        self.operator = self.enterContext(contextlib.closing(Client(self.operator_address)))

    def pass_metadata(self, api: int, response: bytes) -> bytes:
        """A late broker gets a response without records again, so it still knows the controller."""
        if api != FETCH:
            return response
        if self.has_late_metadata:
            time.sleep(0.1)
            return response[:4] + self.idle_response[4:]
        self.idle_response = min(response, self.idle_response or response, key=len)
        return response

    def pass_tenants(self, api: int, response: bytes) -> bytes:
        """A late broker catches up when it writes to the topic of the tenants, so after it has authorized a change."""
        if api == PRODUCE and self.releases_on_write:
            self.has_current_tenants.set()
        if api == FETCH:
            self.has_current_tenants.wait()
        return response

    def become_late(self) -> None:
        self.idle_response = b""
        eventually("a response without records", lambda: 0 < len(self.idle_response) < 120)
        self.has_late_metadata = True

    def log_in(self, address: str, user: str, password: str = "secret", **details: str) -> Client:
        def attempt() -> Client | None:
            client = self.enterContext(contextlib.closing(Client(address)))
            with contextlib.suppress(TypeError, OSError):
                return client if log_in(client.connection, "SCRAM-SHA-256", user, password, **details)[0] == 0 else None
            return None

        client = last_result(attempt, pause=0.2)
        assert client, f"{user} cannot log in"
        return client

    def by_token(self, token: raw_tokens.Token) -> Client:
        return self.log_in(self.staff[2], token.id, base64.b64encode(token.hmac).decode(), extensions=",tokenauth=true")

    def test_a_deleted_user_and_an_expired_token_change_nothing(self) -> None:
        self.assertEqual(set_password(self.operator, "root"), set())
        root = self.log_in(self.staff[2], "root")
        kept, expired = (raw_tokens.create(root.connection) for _ in range(2))
        by_kept, by_expired = self.by_token(kept), self.by_token(expired)
        self.become_late()
        self.assertEqual(raw_tokens.expire(root.connection, expired.hmac)[0], 0)
        self.operator.must("AlterUserScramCredentials", 0, deletions=[{"name": "root", "mechanism": 1}])
        for client in root, self.log_in(self.staff[2], "root"), by_expired:
            self.assertEqual([set_password(client, user) for user in ("root", "accomplice")], [DENIED] * 2)
            self.assertEqual(errors_in(client.call("CreateAcls", 2, creations=[cluster_acl("accomplice")])), DENIED)
            self.assertEqual(errors_in(client.call("CreateTopics", 5, topics=[topic("new", 1)], timeout_ms=1000)), DENIED)
        self.assertEqual(errors_in(root.call("CreateDelegationToken", 2, max_lifetime_ms=-1)), DENIED)
        self.assertEqual([set_password(by_kept, user) for user in ("root", "other")], [DENIED, set()])
        described = self.operator.until(lambda one: one.results, "DescribeUserScramCredentials", 0, users=None)
        self.assertEqual([one.user for one in described.results], ["other"])

    def test_a_user_changes_its_own_password_at_a_late_broker(self) -> None:
        self.assertEqual(set_password(self.operator, "root"), set())
        root = self.log_in(self.staff[2], "root")
        self.become_late()
        self.assertEqual([set_password(root, "root", f"secret-{number}") for number in range(4)], [set()] * 4)
        self.has_late_metadata = False
        self.log_in(self.staff[2], "root", "secret-3")
        self.assertEqual(set_password(root, "other"), set())

    def test_a_request_in_progress_does_not_bring_back_a_deleted_acl(self) -> None:
        self.assertEqual(set_password(self.operator, "dave"), set())
        clients = [self.log_in(address, "dave") for address in self.staff.values() for _ in range(2)]

        def renew(client: Client, has_renewed: threading.Event) -> None:
            client.until(lambda response: not errors_in(response), "CreateAcls", 2, creations=[cluster_acl("dave")])
            has_renewed.set()
            while not errors_in(try_call(client.connection, "CreateAcls", 2, creations=[cluster_acl("dave")])):
                pass

        for _ in range(10):
            self.operator.must("CreateAcls", 2, creations=[cluster_acl("dave")])
            events = [threading.Event() for _ in clients]
            with concurrent.futures.ThreadPoolExecutor(len(clients)) as threads:
                loops = [threads.submit(renew, *pair) for pair in zip(clients, events, strict=True)]
                self.assertTrue(all(event.wait(SECONDS_MAX) for event in events))
                delete_acls(self.operator, "dave")
                if concurrent.futures.wait(loops, SECONDS_MAX).not_done:
                    kill_all(self.nodes)
                    self.fail("the user has its ACL again")

    def test_a_removed_administrator_of_a_tenant_changes_nothing(self) -> None:
        def alter(*changes: str) -> None:
            must_muir("tenant", "alter", "acme", *changes, "-b", self.operator_address)

        alter("--set=super.users=User:alice;User:bob")
        self.assertEqual(set_password(self.log_in(self.customers[1], "alice"), "bob"), set())
        bob = self.log_in(self.customers[1], "bob")
        for grant, remove in (
                (lambda: alter("--set=super.users=User:alice;User:bob"), lambda: alter("--set=super.users=User:bob")),
                (lambda: bob.must("CreateAcls", 2, creations=[cluster_acl("alice")]), lambda: delete_acls(bob, "alice")),
                (lambda: alter("--set=super.users=User:alice;User:bob"),
                 lambda: bob.must("AlterUserScramCredentials", 0, deletions=[{"name": "alice", "mechanism": 1}]))):
            grant()
            alice = self.log_in(self.customers[2], "alice")
            alice.until(lambda response: not errors_in(response), "CreateAcls", 2, creations=[acl("orders", "User:carol")])
            self.releases_on_write = False
            self.has_current_tenants.clear()
            remove()
            self.releases_on_write = True
            response = try_call(alice.connection, "CreateAcls", 2, creations=[cluster_acl("alice")])
            self.assertTrue(self.has_current_tenants.is_set(), "the broker was late, and has tried to make the change")
            self.assertTrue(response is None or errors_in(response) == {"POLICY_VIOLATION"}, response)
            found = bob.must("DescribeAcls", 2, resource_type_filter=4, resource_name_filter=None, pattern_type_filter=1, operation=1,
                             principal_filter=None, host_filter=None, permission_type=1)
            self.assertEqual(found.resources, [])


if __name__ == "__main__":
    unittest.main()
