#!/usr/bin/env python3
# test compat/tenants/shared-trust tier=deep seconds=300
"""Two tenants with one token issuer or CA are rejected, or else their clients are, unless the operator says that it is meant."""

import json
import pathlib
import tempfile
import time
import unittest
from typing import Any

from harness.commands import try_muir
from harness.record_batch import record_batch
from harness.schema_client import Client
from tenants.security.secured_servers import Keys, KeyServer, Party, Peer, SecuredBroker, SecuredProxy, tls_of

CLAIM, RULES = "sasl.oauthbearer.expected.claim", "ssl.principal.mapping.rules"


class InProxy(unittest.TestCase):
    SERVER: Any = SecuredProxy

    def setUp(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.keys = self.enterContext(KeyServer(folder))
        self.addCleanup(self.keys.shutdown)
        self.company = Party(self.keys, "company")
        self.server = self.SERVER(folder, Party(self.keys, "operator"))
        self.enterContext(self.server.running())

    def takes_token(self, tenant: str, party: Party | None = None, **claims: Any) -> bool:
        with Peer(self.server.address("LOGIN"), "127.0.0.1", tls_of(), f"{tenant}.test", None) as peer:
            return peer.show_token((party or self.company).bearer(**claims)).cluster_id() is not None

    def takes_certificate(self, tenant: str) -> bool:
        with Peer(self.server.address("MUTUAL"), "127.0.0.1", tls_of(self.company.alice), f"{tenant}.test", None) as peer:
            return peer.cluster_id() is not None

    def force(self, tenant: str, keys: Keys) -> None:
        """Gives a tenant settings as a release without the check has."""
        self.server.proxy.stop()
        self.server.proxy.settings |= {f"muir.tenant.{tenant}.{key}": value for key, value in keys.items()}
        self.server.proxy.start()

    def test_a_second_tenant_needs_a_difference_or_the_word_of_the_operator(self) -> None:
        oauth, trust = self.company.oauth(), self.company.trust()
        self.server.create("acme", oauth | trust)
        for keys, what in ((oauth, "token issuer"), (oauth | {CLAIM: "org=zenith"}, "token issuer"), (trust, "CA"),
                           (trust | {RULES: "RULE:^CN=(.*)$/$1/"}, "CA")):
            with self.assertRaisesRegex(ValueError, f"zenith and acme would have the same {what}"):
                self.server.create("zenith", keys)
        self.server.create("zenith", oauth | {"sasl.oauthbearer.expected.audience": "zenith"})
        other = Party(self.keys, "other")
        self.server.create("other", other.oauth() | other.trust())
        self.server.create("staging", oauth | trust | {"principals": "Tenant:acme"})
        self.assertEqual([self.takes_token("other", other), self.takes_token("zenith", aud="zenith"), self.takes_token("zenith")],
                         [True, True, False])
        self.assertTrue(all(takes(name) for takes in (self.takes_token, self.takes_certificate) for name in ("acme", "staging")))
        with self.assertRaisesRegex(ValueError, "would have the same"):
            self.server.alter("staging", {"principals": "User:somebody"})

    def test_the_ambiguous_clients_of_an_existing_pair_are_rejected(self) -> None:
        oauth, trust = self.company.oauth(), self.company.trust()
        self.server.create("acme", oauth | trust | {CLAIM: "org=acme"})
        self.server.create("zenith", {})
        self.force("zenith", oauth | trust)
        self.assertEqual([self.takes_token("acme", org="acme"), self.takes_token("zenith", org="acme"), self.takes_token("zenith")],
                         [True, False, True])
        self.assertEqual([self.takes_certificate(name) for name in ("acme", "zenith")], [False, False])
        self.assertIn("both accept this certificate", self.server.log.read_text())
        self.check_doctor(["acme", "zenith"])
        self.server.alter("zenith", {"networks": "127.0.0.0/8"})
        self.server.alter("zenith", {"principals": "Tenant:*"})
        self.assertTrue(self.takes_token("zenith", org="acme") and self.takes_certificate("acme"))
        self.check_doctor([])

    def check_doctor(self, tenants: list[str]) -> None:
        """It does not examine the tenants of a proxy."""


class InBroker(InProxy):
    SERVER = SecuredBroker

    def force(self, tenant: str, keys: Keys) -> None:
        client = Client(self.server.broker.address, client_id="__admin_client")
        self.addCleanup(client.close)
        for key, value in sorted(keys.items()):
            batch = record_batch([value.encode()], int(time.time() * 1000), key=f"{tenant}/setting/{key}".encode())
            client.must("Produce", 9, transactional_id=None, acks=-1, timeout_ms=60_000,
                        topic_data=[{"name": "__muir_tenants", "partition_data": [{"index": 0, "records": batch}]}])
        self.server.tenant("describe", tenant)

    def check_doctor(self, tenants: list[str]) -> None:
        findings = json.loads(try_muir("doctor", "-b", self.server.broker.address, "--output", "json").stdout)["findings"]
        self.assertEqual([name for one in findings if one["rule"] == "shared-trust" for name in one["subjects"]], tenants)


if __name__ == "__main__":
    unittest.main()
