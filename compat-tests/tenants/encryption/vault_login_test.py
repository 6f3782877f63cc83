#!/usr/bin/env python3
# test compat/encryption/vault-login tier=deep seconds=600
"""How a broker gets, renews and replaces its token for Vault.  `./dev suites vault` runs this with the real server."""

import contextlib
import itertools
import secrets
import time
import unittest

from harness.broker_process import Broker
from harness.commands import try_muir
from harness.disk.marked_records import create_tenant, create_topic_on
from harness.free_ports import free_ports
from harness.kubernetes_api import KubernetesApi
from harness.polling import eventually
from harness.s3_mock import MockRequest, MockResponse, MockServer
from harness.security.authorization_server import AuthorizationServer
from harness.security.transit_server import INVALID_TOKEN, replace_text
from tenants.encryption.key_case import SETTINGS, TransitTest, admin_page

PREFIX = "muir.encryption.transit."
LEASE = 4


class Logins(TransitTest):
    def setUp(self) -> None:
        super().setUp()
        self.tenant = f"t{secrets.token_hex(4)}"  # Also the name of the role and of its mount.
        self.topic, self.key, self.version = f"{self.tenant}_aes_orders", f"transit/keys/muir-{self.tenant}", 1
        self.secret_file = self.folder / "secret"
        self.secrets: list[str] = []
        self.server.call(self.key)

    def login_settings(self, method: str) -> dict[str, str]:
        return {"token.file": "", "auth.method": method, "auth.path": f"auth/{self.tenant}", "auth.role": self.tenant,
                "auth.secret.file": str(self.secret_file)}

    def write_secret(self, secret: str) -> None:
        self.secrets.append(secret)
        replace_text(self.secret_file, secret + "\n")

    def start(self, transit: dict[str, str], has_tenant: bool = True) -> None:
        settings = {**SETTINGS, **self.server.settings, "muir.encryption.key.refresh.ms": "300", "muir.tenants.listeners": "TENANT",
                    "muir.admin.listener": str(free_ports(1)[0]), **{PREFIX + key: value for key, value in transit.items()}}
        self.broker = Broker(self.folder / "broker", "muir", settings, listeners={"TENANT": "PLAINTEXT"})
        self.addCleanup(self.broker.kill)
        self.address = self.broker.start()
        if has_tenant:
            self.add_tenant()

    def add_tenant(self) -> None:
        self.assertEqual(create_tenant(self.address, self.tenant, "encryption=true").stderr, "")
        self.assertEqual(create_topic_on(self.address, self.topic, [1]), 0)

    def count(self, text: str) -> int:
        log = self.broker.log.read_text()
        self.assertEqual([secret for secret in [*self.secrets, "hvs.", "hvb."] if secret in log], [])
        return log.count(text)

    def wait_for_trouble(self, is_set: bool) -> None:
        series = f'muir_troubles{{kind="transit-token"}} {int(is_set)}'
        eventually(series, lambda: series in admin_page(self.broker, "/metrics"), pause=0.2)

    def assert_reaches_server(self) -> None:
        self.server.call(f"{self.key}/rotate")
        self.version += 1
        self.wait_for(f"key.rotation.1=version {self.version}")
        self.write_and_read(self.topic)

    def test_approle_renews_and_logs_in_again_before_the_end(self) -> None:
        self.write_secret(self.server.add_approle(self.tenant, self.tenant, token_ttl=LEASE, token_max_ttl=2 * LEASE))
        self.start(self.login_settings("approle"))
        self.assert_reaches_server()
        eventually("the second login", lambda: self.count("Logged in to Vault") >= 2, pause=0.2)
        self.assert_reaches_server()
        self.assertEqual(self.count("Failed to"), 0)

    def test_a_standby_may_redirect_or_lag_behind(self) -> None:
        def respond(request: MockRequest) -> MockResponse:
            return MockResponse(next(statuses), headers={"Location": location + request.path})

        statuses, location = itertools.cycle((412, 307)), f"https://127.0.0.1:{self.server.port}"
        standby = self.enterContext(MockServer(respond))
        self.start({"url": f"{standby.url}/v1/transit"})
        self.assert_reaches_server()
        location = standby.url.replace("127.0.0.1", "vault.invalid")
        eventually("http is not followed", lambda: self.count("redirects to another machine by http"))

    def test_a_revoked_token_is_replaced_and_a_denied_one_is_not(self) -> None:
        self.write_secret(self.server.add_approle(self.tenant, self.tenant))
        self.start(self.login_settings("approle"))
        self.assert_reaches_server()
        self.server.call(f"sys/leases/revoke-prefix/auth/{self.tenant}")
        self.assert_reaches_server()
        self.assertEqual(self.count("Logged in to Vault"), 2)
        self.broker.stop()
        self.broker.settings[PREFIX + "key.prefix"] = "forbidden-"
        self.broker.start()
        eventually("the denial", lambda: self.count("permission denied"))
        logins = self.count("Logged in to Vault")
        time.sleep(2)  # Several requests are denied meanwhile.
        self.assertEqual(self.count("Logged in to Vault"), logins)

    def test_a_corrected_role_takes_effect(self) -> None:
        self.write_secret(self.server.add_approle(self.tenant, self.tenant))
        role = f"auth/{self.tenant}/role/{self.tenant}"
        self.server.call(role, token_policies=["misspelled"])
        self.start(self.login_settings("approle"))
        eventually("the denial", lambda: self.count("permission denied"))
        self.server.call(role, token_policies=["muir"])
        self.wait_for("key.rotation.1=version 1")
        self.write_and_read(self.topic)

    def test_a_wrong_secret_is_a_trouble_without_any_tenant(self) -> None:
        secret = self.server.add_approle(self.tenant, self.tenant, token_type="batch", token_ttl=LEASE)
        self.write_secret("a-wrong-secret")
        self.start(self.login_settings("approle"), has_tenant=False)
        self.wait_for_trouble(True)
        eventually("a pause before Vault locks the role", lambda: self.count("trying again in 16 minutes"), pause=0.2)
        self.write_secret("\ufeff" + secret + "\r")  # As Windows saves it.
        self.secrets.append(secret)
        self.assertEqual(self.count("invalid role or secret ID"), 2)  # With and without the pause.
        self.wait_for_trouble(False)
        eventually("a token that cannot be renewed is replaced", lambda: self.count("Logged in to Vault") >= 2, pause=0.2)

    def test_kubernetes_follows_the_file_and_outlasts_a_sealed_server(self) -> None:
        api = self.enterContext(KubernetesApi(self.folder))
        self.server.add_kubernetes(api, self.tenant, self.tenant, token_ttl=LEASE, audience="vault")
        self.write_secret(api.new_account_token())
        self.start(self.login_settings("kubernetes"))
        self.assert_reaches_server()
        with self.server.seal():
            self.wait_for_trouble(True)  # That takes longer than the rest of the lease.
            self.write_and_read(self.topic)
            api.account_tokens.clear()
            self.write_secret(api.new_account_token())
        self.wait_for_trouble(False)
        self.assert_reaches_server()
        self.assertGreaterEqual(self.count("Logged in to Vault"), 2)

    def test_the_token_of_a_file_is_renewed_without_any_tenant(self) -> None:
        self.addCleanup(self.server.write_new_token)
        self.server.write_new_token()
        self.start({}, has_tenant=False)
        self.server.write_new_token(period=7)  # The broker looks for a new token every 5 s.
        time.sleep(8)
        self.add_tenant()
        self.assert_reaches_server()
        self.assertEqual(self.count("Failed to"), 0)

    def error_with(self, changes: dict[str, str]) -> str:
        """Returns the error of a command that uses AppRole."""
        broker = Broker(self.folder / secrets.token_hex(4), "muir")
        broker.format()
        settings = self.server.settings | {PREFIX + key: value for key, value in (self.login_settings("approle") | changes).items()}
        overrides = [word for key, value in settings.items() for word in ("--override", f"{key}={value}")]
        return str(try_muir("tenant", "shred", self.tenant, "--yes", "--config", str(broker.file), *overrides).stderr)

    def test_wrong_settings_name_their_key(self) -> None:
        for changes, error in (({"auth.role": ""}, "needs muir.encryption.transit.auth.role"), ({"auth.path": "approle"}, "below /v1/"),
                               ({"auth.secret.file": ""}, "needs muir.encryption.transit.auth.secret.file"),
                               ({"token.file": "token"}, "remove one"), ({"auth.method": "token"}, "approle or kubernetes"),
                               ({"url": ""}, "must name the engine"), ({}, f"failed to log in: .*{self.secret_file}")):
            self.assertRegex(self.error_with(changes), error)

    def test_a_secret_that_the_server_quotes_is_hidden(self) -> None:
        quoting = self.enterContext(contextlib.closing(AuthorizationServer(self.folder)))
        quoting.routes["/v1/team/auth/apps/login"] = lambda _: (400, {"errors": ["invalid secret_id s3cr3t"]})
        self.write_secret("s3cr3t")
        error = self.error_with({"url": f"{quoting.url}/v1/team/transit", "auth.path": "team/auth/apps"})
        self.assertIn("invalid secret_id ******", error)
        self.assertNotIn("s3cr3t", error)

    def test_a_hanging_login_delays_neither_the_start_nor_the_stop(self) -> None:
        self.write_secret(self.server.add_approle(self.tenant, self.tenant))
        with self.server.pause():
            self.start(self.login_settings("approle") | {"timeout.ms": "3600000"})
            self.broker.stop()
            self.broker.start()
        self.assert_reaches_server()

    def test_the_mock_responds_as_the_server(self) -> None:
        role, batch, pods = (self.tenant + end for end in ("", "-batch", "-pods"))
        secret_ids = {role: self.server.add_approle(role, role, token_ttl=60, token_max_ttl=100),
                      batch: self.server.add_approle(batch, batch, token_type="batch")}
        api = self.enterContext(KubernetesApi(self.folder))
        self.server.add_kubernetes(api, pods, pods, audience="vault")
        deleted = api.new_account_token()
        api.account_tokens.clear()
        tokens = {name: self.server.call(f"auth/{name}/login", role_id=name, secret_id=secret)["auth"]["client_token"]
                  for name, secret in secret_ids.items()}
        self.assertEqual(self.server.request("auth/token/renew-self", tokens[role], {})[1]["auth"]["lease_duration"], 60)
        old = self.server.call(f"transit/datakey/wrapped/muir-{role}", bits=256)["data"]["ciphertext"]
        self.server.call(f"{self.key}/rotate")
        self.server.call(f"{self.key}/config", min_decryption_version=2)
        for path, token, body, status, error in (
                ("auth/token/renew-self", "hvs.unknown", {}, 403, INVALID_TOKEN),
                ("auth/token/renew-self", tokens[batch], {}, 400, "batch tokens cannot be renewed"),
                (f"auth/{role}/login", "", {"role_id": role, "secret_id": "wrong"}, 400, "invalid role or secret ID"),
                (f"auth/{pods}/login", "", {"role": "other", "jwt": deleted}, 400, 'invalid role name "other"'),
                (f"auth/{pods}/login", "", {"role": pods, "jwt": deleted}, 403, "permission denied"),
                ("transit/rewrap/other", tokens[role], {"ciphertext": old}, 403, "1 error occurred:\n\t* permission denied\n\n"),
                ("transit/rewrap/muir-other", tokens[role], {"ciphertext": old}, 400, "encryption key not found"),
                (f"transit/decrypt/muir-{role}", tokens[role], {"ciphertext": old}, 400,
                 "ciphertext or signature version is disallowed by policy (too old)")):
            with self.subTest(path=path, status=status):
                self.assertEqual(self.server.request(path, token, dict(body)), (status, {"errors": [error]}))


if __name__ == "__main__":
    unittest.main()
