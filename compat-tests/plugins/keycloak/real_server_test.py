#!/usr/bin/env python3
"""OAuth and Strimzi's authorizer with a real Keycloak: `./dev suites keycloak`.  Each test has its own realm."""

import contextlib
import json
import pathlib
import secrets
import tempfile
import unittest
import unittest.mock
from typing import Any

from harness.broker_process import Broker
from harness.commands import try_muir
from harness.polling import eventually, last_result
from harness.proxy_process import Proxy
from harness.raw_connection import RawConnection
from harness.schema_client import Client, errors_in
from harness.security.authorization_server import BROKER_ID, BROKER_SECRET, AuthorizationServer
from harness.security.keycloak import Keycloak, basic
from harness.security.logins import OAUTH_LOGIN_HANDLER, OAUTH_MODULE, all_ok, java_logins
from harness.security.raw_login import NETWORK_EXCEPTION, SASL_AUTHENTICATION_FAILED, plain, token_error
from plugins.authorizers.actions import ACTIONS, SMALL_CLUSTER, AuthorizerTest, create_topic, may, send
from plugins.authorizers.keycloak_messages import FORM, NOT_GRANTED, TOKEN_IS_REJECTED, grants
from plugins.oauth.handler_broker import REJECTED, UNAVAILABLE, HandlerBroker, Options, bearer, log_in

Json = dict[str, Any]
APPLICATIONS = ("alice", "bob", "mallory")  # Clients of Keycloak.  The tokens of mallory lack the audience.
SCOPES = ("Read", "Write", "Describe", "Create", "IdempotentWrite")
GRANTS = {"alice": {"Topic:a*": ["Create", "Describe", "Write"], "kafka-cluster:prod,Group:g": ["Read"],
                    "kafka-cluster:dev,Topic:d": ["Read"], "Topic:free": []}}


def application(name: str) -> Json:
    audience = {"name": "audience", "protocol": "openid-connect", "protocolMapper": "oidc-audience-mapper",
                "config": {"included.client.audience": BROKER_ID, "access.token.claim": "true", "introspection.token.claim": "true"}}
    return {"clientId": name, "secret": f"{name}-secret", "serviceAccountsEnabled": True,
            "protocolMappers": [] if name == "mallory" else [audience]}


def resource_server() -> Json:
    resources: list[Json] = []
    policies: list[Json] = []
    for client, granted in GRANTS.items():
        policies.append({"name": client, "type": "client", "config": {"clients": json.dumps([client])}})
        for name, scopes in granted.items():
            resources.append({"name": name, "scopes": [{"name": scope} for scope in SCOPES if scopes]})
            config = {"resources": [name], "applyPolicies": [client], **({"scopes": scopes} if scopes else {})}
            policies.append({"name": name, "type": "scope" if scopes else "resource",
                             "config": {key: json.dumps(value) for key, value in config.items()}})
    return {"clientId": BROKER_ID, "secret": BROKER_SECRET, "serviceAccountsEnabled": True, "authorizationServicesEnabled": True,
            "authorizationSettings": {"decisionStrategy": "AFFIRMATIVE", "scopes": [{"name": scope} for scope in SCOPES],
                                      "resources": resources, "policies": policies}}


def error_at(address: str, token: str) -> int:
    with RawConnection(address, 60) as connection:
        return token_error(connection, token)


class RealServer(AuthorizerTest):
    keycloak: Keycloak

    @classmethod
    def setUpClass(cls) -> None:
        cls.keycloak = cls.enterClassContext(Keycloak(pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))))
        cls.keycloak.start()

    def setUp(self) -> None:
        self.realm = f"r{secrets.token_hex(4)}"
        self.keycloak.admin("POST", "", {"realm": self.realm, "enabled": True, "accessTokenLifespan": 3600,
                                         "clients": [*map(application, APPLICATIONS), resource_server()]})

    def endpoint(self, name: str, has_tls: bool = False) -> str:
        return f"{self.keycloak.realm_url(self.realm, has_tls)}/protocol/openid-connect/{name}"

    def token(self, client: str, has_tls: bool = False) -> str:
        status, response = self.keycloak.post(self.endpoint("token", has_tls), basic(client, f"{client}-secret"),
                                              grant_type="client_credentials")
        self.assertEqual(status, 200, response)
        return str(response["access_token"])

    def revoke(self, client: str, token: str) -> None:
        self.assertEqual(self.keycloak.post(self.endpoint("revoke"), basic(client, f"{client}-secret"), token=token)[0], 200)

    def rotate_keys(self) -> None:
        """Replaces the key that signs tokens."""
        components = f"/{self.realm}/components"
        (old,) = (one for one in self.keycloak.admin("GET", components) if one["providerId"] == "rsa-generated")
        self.keycloak.admin("POST", components, {key: old[key] for key in ("name", "providerId", "providerType", "parentId")})
        self.keycloak.admin("DELETE", f"{components}/{old['id']}")

    def oauth(self, has_tls: bool = False) -> dict[str, str]:
        keys = {"jwks.endpoint.url": self.endpoint("certs", has_tls), "expected.issuer": self.keycloak.realm_url(self.realm, has_tls),
                "expected.audience": BROKER_ID, "sub.claim.name": "client_id"}
        return {f"sasl.oauthbearer.{key}": value for key, value in keys.items()}

    def by_keys(self) -> Options:
        return {"jwks.endpoint.uri": self.endpoint("certs"), "token.endpoint.uri": self.endpoint("token"), "client.id": BROKER_ID,
                "valid.issuer.uri": self.keycloak.realm_url(self.realm), "username.claim": "client_id", "check.audience": "true",
                "read.timeout.seconds": "10"}

    def start(self, broker: Broker) -> None:
        self.addCleanup(broker.kill)
        broker.start()

    def test_a_listener_follows_the_keys(self) -> None:
        folder = self.new_folder()
        settings = {**SMALL_CLUSTER, **self.oauth(), "sasl.enabled.mechanisms": "OAUTHBEARER",
                    "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms": "1000"}
        broker = Broker(folder / "broker", "muir", settings, listeners={"OAUTH": "SASL_PLAINTEXT"})
        self.start(broker)

        def error(token: str) -> int:
            return error_at(broker.addresses["OAUTH"], token)

        old = self.token("alice")
        self.assertEqual([error(token) for token in (old, self.token("mallory"), self.token("alice", has_tls=True), old[:-8])],
                         [0, *[SASL_AUTHENTICATION_FAILED] * 3])
        self.rotate_keys()
        new = self.token("alice")
        with self.keycloak.pause():
            self.assertEqual([error(new), error(old)], [NETWORK_EXCEPTION, 0])
        self.assertEqual(last_result(lambda: error(new), lambda found: found != NETWORK_EXCEPTION, pause=0.2), 0)
        self.assertEqual(error(old), SASL_AUTHENTICATION_FAILED)
        client = {"bootstrap.servers": broker.addresses["OAUTH"], "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "OAUTHBEARER",
                  "sasl.jaas.config": f'{OAUTH_MODULE} required clientId="alice" clientSecret="alice-secret";',
                  "sasl.login.callback.handler.class": OAUTH_LOGIN_HANDLER, "sasl.oauthbearer.token.endpoint.url": self.endpoint("token")}
        allowed = f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={self.endpoint('token')}"
        with unittest.mock.patch.dict("os.environ", JDK_JAVA_OPTIONS=allowed):
            self.assertEqual(java_logins(folder / "java", {"oauthbearer": client}), all_ok("oauthbearer"))

    def test_strimzis_handlers(self) -> None:
        opaque = self.by_keys() | {"jwks.endpoint.uri": None, "introspection.endpoint.uri": self.endpoint("token/introspect"),
                                   "client.secret": BROKER_SECRET}
        broker = HandlerBroker(self.new_folder(), {"KEYS": self.by_keys(), "OPAQUE": opaque, "STALE": opaque | {"client.secret": "old"}})
        self.start(broker)
        alice = self.token("alice")
        for listener in ("KEYS", "OPAQUE"):
            for message, verdict in ((bearer(alice), "alice"), (plain("alice", f"$accessToken:{alice}"), "alice"),
                                     (plain("bob", "bob-secret"), "bob"), (plain("bob", "wrong"), REJECTED),
                                     (plain("nobody", "wrong"), REJECTED), (bearer(self.token("mallory")), REJECTED),
                                     (bearer(alice[:-8]), REJECTED), (bearer("no-token"), REJECTED)):
                with self.subTest(listener=listener, message=message[:30]):
                    self.assertEqual(broker.verdict(listener, message), verdict)
        self.assertEqual(broker.verdict("STALE", bearer(alice)), UNAVAILABLE)
        with self.keycloak.pause():
            self.assertEqual([broker.verdict(listener, bearer(alice)) for listener in ("KEYS", "OPAQUE")], ["alice", UNAVAILABLE])
        self.revoke("alice", alice)
        self.assertEqual([broker.verdict(listener, bearer(alice)) for listener in ("KEYS", "OPAQUE")], ["alice", REJECTED])
        self.rotate_keys()
        self.assertEqual([broker.verdict("KEYS", bearer(token)) for token in (self.token("bob"), alice)], ["bob", REJECTED])

    def test_tenants_share_a_realm_behind_a_private_authority(self) -> None:
        """Each application has its tenant.  That of bob does not trust the CA."""
        listeners = {name.upper(): "SASL_PLAINTEXT" for name in APPLICATIONS}
        settings = {"muir.tenants.listeners": ",".join(listeners), "sasl.enabled.mechanisms": "OAUTHBEARER"}
        broker = Broker(self.new_folder(), "muir", SMALL_CLUSTER | settings, listeners=listeners)
        self.start(broker)
        for name in APPLICATIONS:
            keys = self.oauth(has_tls=True) | {"listeners": name.upper(), "sasl.oauthbearer.audience.claim.name": "azp",
                                               "sasl.oauthbearer.expected.audience": name}
            if name != "bob":
                keys["sasl.oauthbearer.ssl.truststore.certificates"] = self.keycloak.authority.pem()
            words = (f"--set={key}={value}" for key, value in keys.items())
            try_muir("tenant", "create", name, "-b", broker.address, *words).check_returncode()
            settings |= {f"muir.tenant.{name}.{key}": value for key, value in (keys | {"secret": name * 8}).items()}
        proxy = self.enterContext(Proxy(self.new_folder(), broker.address, settings | {"muir.proxy.node.ids": "1"}, listeners))
        for _ in range(2):
            tokens = [self.token(name, has_tls=True) for name in ("alice", "mallory")]
            for address_of in (broker.addresses.get, proxy.address_of):
                self.assertEqual([[error_at(address_of(listener), token) for token in tokens] for listener in listeners],
                                 [[0, SASL_AUTHENTICATION_FAILED], [NETWORK_EXCEPTION] * 2, [SASL_AUTHENTICATION_FAILED, 0]])
            self.rotate_keys()

    def test_the_authorizer_follows_the_grants(self) -> None:
        options = {"token.endpoint.uri": self.endpoint("token"), "client.id": BROKER_ID, "kafka.cluster.name": "prod",
                   "grants.refresh.period.seconds": "1", "read.timeout.seconds": "10"}
        broker = HandlerBroker(self.new_folder(), {"USERS": self.by_keys()}, {
            **SMALL_CLUSTER, "authorizer.class.name": "io.strimzi.kafka.oauth.server.authorizer.KeycloakAuthorizer",
            "super.users": "User:ANONYMOUS", **{f"strimzi.authorization.{key}": value for key, value in options.items()}})
        self.start(broker)

        def user(token: str) -> Client:
            client = self.connect(broker.addresses["USERS"])
            self.assertEqual(log_in(client.connection, bearer(token))[0], 0)
            return client

        create_topic(self.connect(broker.address), "a1")
        token = self.token("alice")
        alice, bob = user(token), user(self.token("bob"))
        with self.keycloak.pause():
            self.assertIsNone(user(token).call("Metadata", 12, topics=[{"name": "a1"}]))
        self.assertEqual(errors_in(send(alice, "write", "a1")), set())
        self.assertEqual(errors_in(alice.call("CreateTopics", 4, **ACTIONS["create"][2]("a2"))), set())
        words = "+describe:a1 -read:a1 -delete:a1 -write:b +read-group:g -describe-group:g -read:d +read:free +delete:free"
        self.assertEqual([word for word in words.split() if may(alice, *word[1:].split(":")) != (word[0] == "+")], [])
        self.assertFalse(may(bob, "describe", "a1"))

        (client,) = self.keycloak.admin("GET", f"/{self.realm}/clients?clientId={BROKER_ID}")
        policies = f"/{self.realm}/clients/{client['id']}/authz/resource-server/policy"
        (permission,) = self.keycloak.admin("GET", f"{policies}?name=Topic:free")
        self.keycloak.admin("DELETE", f"{policies}/{permission['id']}")
        eventually("the permission has ended", lambda: not may(alice, "read", "free"), pause=0.2)
        self.assertTrue(may(alice, "describe", "a1"))
        self.revoke("alice", token)
        eventually("the revoked token has no grants", lambda: not may(alice, "describe", "a1"), pause=0.2)
        self.assertNotIn(token, broker.log.read_text())

    def test_the_mocks_respond_as_the_server(self) -> None:
        mock = self.enterContext(contextlib.closing(AuthorizationServer(self.new_folder())))
        own = basic(BROKER_ID, BROKER_SECRET)
        for real, path, authorization, form in (("token", "/token", basic("alice", "wrong"), {"grant_type": "client_credentials"}),
                                                ("token", "/token", basic("nobody", "wrong"), {"grant_type": "client_credentials"}),
                                                ("token", "/token", own, {"grant_type": "other"}),
                                                ("token/introspect", "/introspect", own, {"token": "unknown"}),
                                                ("token/introspect", "/introspect", basic(BROKER_ID, "wrong"), {"token": "unknown"}),
                                                ("userinfo", "/userinfo", "Bearer unknown", {})):
            with self.subTest(path=path, form=form):
                responses = [self.keycloak.post(url, authorization, **form) for url in (self.endpoint(real), mock.url + path)]
                self.assertEqual(*[(status, body.get("active") if body else None) for status, body in responses])

        def grants_of(token: str) -> tuple[int, Any]:
            return self.keycloak.post(self.endpoint("token"), f"Bearer {token}", **FORM | {"audience": BROKER_ID})

        def sorted_grants(response: tuple[int, Any]) -> object:
            return response[0], sorted((one["rsname"], sorted(one["scopes"]) if "scopes" in one else None) for one in response[1])

        token = self.token("alice")
        expected = grants(*(f"{name}={' '.join(scopes)}" if scopes else name for name, scopes in GRANTS["alice"].items()))
        self.assertEqual(sorted_grants(grants_of(token)), sorted_grants(expected))
        self.assertEqual(grants_of(self.token("bob")), NOT_GRANTED)
        self.revoke("alice", token)
        self.assertEqual(grants_of(token), TOKEN_IS_REJECTED)


if __name__ == "__main__":
    unittest.main()
