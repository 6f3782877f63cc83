"""A broker whose listeners have Strimzi's OAuth handlers, and a client that logs in to them."""

import os
import pathlib

from harness.broker_process import Broker
from harness.java_jars import jars, java
from harness.paths import HARNESS
from harness.raw_connection import RawConnection, accepts_connections
from harness.schema_client import call_once
from harness.security.authorization_server import BROKER_ID, BROKER_SECRET
from harness.security.issuer import Issuer
from harness.security.logins import OAUTH_MODULE
from harness.security.raw_login import SASL_AUTHENTICATION_FAILED, authenticate, handshake
from harness.security.sasl_broker import PLAIN_MODULE

Options = dict[str, str | None]  # Without `oauth.`.  None leaves one out.

PACKAGE = "io.strimzi.kafka.oauth.server"
BEARER_HANDLER = f"{PACKAGE}.JaasServerOauthValidatorCallbackHandler"
PLAIN_HANDLER = f"{PACKAGE}.plain.JaasServerOauthOverPlainValidatorCallbackHandler"
NETWORK_EXCEPTION = 13
REJECTED, UNAVAILABLE = "(rejected)", "(unavailable)"
FAILURES = {SASL_AUTHENTICATION_FAILED: REJECTED, NETWORK_EXCEPTION: UNAVAILABLE}
SECONDS_MAX = 90


def by_keys(url: str) -> Options:
    return {"jwks.endpoint.uri": f"{url}/jwks", "token.endpoint.uri": f"{url}/token", "valid.issuer.uri": Issuer.URL}


def by_introspection(url: str) -> Options:
    return by_keys(url) | {"jwks.endpoint.uri": None, "introspection.endpoint.uri": f"{url}/introspect", "client.id": BROKER_ID,
                           "client.secret": BROKER_SECRET}


def handler_settings(listeners: dict[str, Options]) -> dict[str, str]:
    """Gives each listener both handlers."""
    settings = {"sasl.enabled.mechanisms": "OAUTHBEARER,PLAIN", "principal.builder.class": f"{PACKAGE}.OAuthKafkaPrincipalBuilder",
                "connection.failed.authentication.delay.ms": "0", "muir.authentication.timeout.ms": "0", "muir.shards": "3"}
    escapes = str.maketrans({"\\": "\\\\", '"': '\\"', "\n": "\\n"})
    for listener, options in listeners.items():
        text = " ".join(f'oauth.{name}="{value.translate(escapes)}"'
                        for name, value in {"config.id": listener, **options}.items() if value is not None)
        prefix = f"listener.name.{listener.lower()}"
        settings |= {f"{prefix}.oauthbearer.sasl.server.callback.handler.class": BEARER_HANDLER,
                     f"{prefix}.oauthbearer.sasl.jaas.config": f'{OAUTH_MODULE} required unsecuredLoginStringClaim_sub="-" {text};',
                     f"{prefix}.plain.sasl.server.callback.handler.class": PLAIN_HANDLER,
                     f"{prefix}.plain.sasl.jaas.config": f'{PLAIN_MODULE} required user_local="local-secret" {text};'}
    return settings


class HandlerBroker(Broker):
    """Set `kind` to "kafka" after the first start, to run Apache Kafka with the real plug-in on the same file."""

    LISTENER_HOST = "127.0.0.1"

    def __init__(self, directory: pathlib.Path, listeners: dict[str, Options], keys: dict[str, str] | None = None,
                 variables: dict[str, str] | None = None) -> None:
        super().__init__(directory, "muir", listeners=dict.fromkeys(listeners, "SASL_PLAINTEXT"))
        self.keys = handler_settings(listeners) | {"delegation.token.secret.key": "key", "num.network.threads": "1"} | (keys or {})
        self.variables = variables or {}
        self.environment = os.environ | self.variables

    def more_lines(self) -> list[str]:
        return [f"{key}={value}".replace("\\", "\\\\") for key, value in self.keys.items()]

    def command(self) -> list[str]:
        if self.kind == "muir":
            return list(super().command())
        return java(pathlib.Path(__file__).parent, *self.variables.get("KAFKA_OPTS", "").split(), "kafka.Kafka", str(self.file),
                    path=(jars(HARNESS / "java") / "*",))

    def answers(self) -> bool:
        """Kafka opens its listeners one by one."""
        return super().answers() and all(map(accepts_connections, self.addresses.values()))

    def verdict(self, listener: str, message: bytes) -> str:
        """Returns the name of the principal, REJECTED or UNAVAILABLE."""
        with RawConnection(self.addresses[listener], SECONDS_MAX) as connection:
            error, _ = log_in(connection, message)
            if error:
                return FAILURES[error]
            owner = call_once(connection, "CreateDelegationToken", 2, renewers=[], max_lifetime_ms=-1)
            assert owner.error_code == "NONE" and owner.principal_type == "User", owner
            return str(owner.principal_name)


def bearer(token: str, authorization_id: str = "") -> bytes:
    return f"n,{authorization_id and 'a=' + authorization_id},\x01auth=Bearer {token}\x01\x01".encode()


def choose_mechanism(connection: RawConnection, message: bytes) -> None:
    assert handshake(connection, "OAUTHBEARER" if message.startswith(b"n,") else "PLAIN")[0] == 0


def log_in(connection: RawConnection, message: bytes) -> tuple[int, int]:
    """Returns the error, and the lifetime of the session in milliseconds."""
    choose_mechanism(connection, message)
    error, _, challenge, lifetime = authenticate(connection, message)
    assert not challenge, challenge
    return error, lifetime
