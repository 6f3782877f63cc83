"""Listeners with Strimzi's OAuth handlers, and logins with the verdicts of the real library."""

import json
import pathlib
import ssl
import subprocess
import time
from collections.abc import Iterator
from typing import Any, NamedTuple

from harness.security.authorization_server import ABSENT, BROKER_TOKEN, AuthorizationServer
from harness.security.certificates import PASSWORD, Authority
from harness.security.issuer import base64url
from harness.security.raw_login import plain
from plugins.oauth import claim_checks
from plugins.oauth.handler_broker import REJECTED, UNAVAILABLE, Options, bearer, by_introspection, by_keys

# A system property wins over a variable, and a variable over the JAAS text.
VARIABLES = {"KAFKA_OPTS": "-Doauth.scope=property", "OAUTH_SCOPE": "variable", "OAUTH_AUDIENCE": "variable"}
KEYS = {"listener.name.no_builder.principal.builder.class": "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder"}

Row = tuple[str, dict[str, Any], str]  # A listener, changes to valid claims, and the verdict.
TokenRow = tuple[str, str, str, str]  # A listener, a description, a token, and the verdict.

SIGNED: list[Row] = [
    ("KEYS", {}, "alice"), ("KEYS", {"sub": " b\u00f6b "}, " b\u00f6b "), ("KEYS", {"sub": 7}, "7"), ("KEYS", {"sub": ABSENT}, REJECTED),
    ("KEYS", {"exp": ABSENT}, REJECTED), ("KEYS", {"exp": int(time.time()) - 2}, REJECTED), ("KEYS", {"exp": "soon"}, REJECTED),
    ("KEYS", {"exp": "4000000000"}, "alice"), ("KEYS", {"exp": 4000000000.5}, "alice"), ("KEYS", {"iat": ABSENT}, "alice"),
    ("KEYS", {"nbf": 4000000000}, "alice"), ("KEYS", {"iss": "https://issuer.example/"}, REJECTED), ("KEYS", {"iss": ABSENT}, REJECTED),
    ("KEYS", {"typ": "ID"}, REJECTED), ("KEYS", {"typ": "bearer"}, REJECTED), ("KEYS", {"typ": ABSENT}, REJECTED),
    ("KEYS", {"typ": ABSENT, "token_type": "Bearer"}, "alice"), ("KEYS", {"typ": "ID", "token_type": "Bearer"}, REJECTED),
    ("KEYS", {"aud": "other"}, "alice"), ("KEYS", {"scope": "a b a"}, REJECTED), ("KEYS", {"scope": ["a", "a"]}, "alice"),
    ("LENIENT", {"iss": ABSENT, "typ": "ID"}, "alice"),
    ("AUDIENCE", {}, "alice"), ("AUDIENCE", {"aud": ["web", "kafka"]}, "alice"), ("AUDIENCE", {"aud": "web kafka"}, "alice"),
    ("AUDIENCE", {"aud": ["web kafka"]}, REJECTED), ("AUDIENCE", {"aud": "kafka2"}, REJECTED), ("AUDIENCE", {"aud": ABSENT}, REJECTED),
    ("AUDIENCE", {"iss": "other"}, REJECTED), ("AUDIENCE", {"groups": ["a", 1]}, "alice"), ("AUDIENCE", {"groups": "a,b"}, "alice"),
    ("AUDIENCE", {"groups": None}, "alice"), ("AUDIENCE", {"groups": {"a": 1}}, REJECTED),
    ("NAMES", {"user.name": "bob", "client_id": "c"}, "user-bob"), ("NAMES", {"user": {"name": "bob"}}, REJECTED),
    ("NAMES", {"user.name": "", "client_id": "c"}, "client-c"), ("NAMES", {"user.name": ["bob"], "client_id": 5}, "client-5"),
    ("NAMES", {"user.name": None}, "user-null"), ("NAMES", {}, REJECTED),
    ("PATHS", {"user.info": {"name": " bob "}}, "bob"), ("PATHS", {"user.info": {"name": None}, "mails": ["m", "n"]}, "m"),
    ("PATHS", {"user.info": "bob", "mails": []}, REJECTED),
    ("CONCAT", {"org": "acme"}, "acme:alice"), ("CONCAT", {"org": 5, "sub": "bob"}, "5:bob"), ("CONCAT", {}, ":alice"),
    ("PREFIX_ONLY", {}, REJECTED), ("TLS_PEM", {}, "alice"), ("TLS_STORE", {}, "alice"), ("NO_KEYS", {}, UNAVAILABLE),
]

OPAQUE: list[Row] = [
    ("OPAQUE", {}, "alice"), ("OPAQUE", {"active": False}, REJECTED), ("OPAQUE", {"active": "true"}, REJECTED),
    ("OPAQUE", {"active": ABSENT}, REJECTED), ("OPAQUE", {"exp": ABSENT}, REJECTED), ("OPAQUE", {"exp": 1}, REJECTED),
    ("OPAQUE", {"iss": "other"}, REJECTED), ("OPAQUE", {"typ": "ID"}, "alice"), ("OPAQUE", {"sub": ABSENT}, REJECTED),
    ("OPAQUE", {"scope": ["a", "b"]}, "alice"), ("OPAQUE", {"scope": None}, REJECTED), ("OPAQUE", {"aud": "other"}, REJECTED),
    ("OPAQUE", {"banned": 1}, REJECTED), ("OPAQUE", {"response": (500, {})}, UNAVAILABLE),
    ("OPAQUE", {"response": (200, b"<html>")}, UNAVAILABLE), ("OPAQUE", {"response": (400, {})}, REJECTED),
    ("OPAQUE", {"response": (401, {})}, UNAVAILABLE),
    ("USER_INFO", {"token_type": "access", "name": "bob", "user_info": {"name": "eve"}}, "bob"),
    ("USER_INFO", {"token_type": "access", "user_info": {"name": "eve"}}, "eve"),
    ("USER_INFO", {"token_type": "access", "user_info": {"sub": "eve"}}, REJECTED), ("USER_INFO", {"token_type": "access"}, REJECTED),
    ("USER_INFO", {"token_type": "refresh", "name": "bob"}, REJECTED), ("USER_INFO", {"name": "bob"}, REJECTED),
    ("SUBJECT", {"user_info": {"sub": "eve"}}, "eve"), ("SUBJECT", {"user_info": {}}, "alice"), ("SUBJECT", {}, REJECTED),
    ("RETRIES", {}, "alice"), ("TLS_ANY_NAME", {}, "alice"), ("TLS_OTHER_NAME", {}, UNAVAILABLE), ("TLS_UNTRUSTED", {}, UNAVAILABLE),
]


class Login(NamedTuple):
    listener: str
    what: str
    message: bytes
    verdict: str


def add_routes(server: AuthorizationServer) -> None:
    routes = server.routes
    for name in ("no-use", "for-encryption"):
        server.issuer.keys[name] = server.issuer.keys["key-1"] | {"kid": name, "use": "enc"}
    del server.issuer.keys["no-use"]["use"]
    server.issuer.add_edwards_key("edwards")
    server.issuer.keys["edwards"]["use"] = "sig"
    server.published = list(server.issuer.keys)
    routes["/private-jwks"] = lambda request: (routes["/jwks"](request)
                                               if request.is_from_broker() and "json" in request.accept else (401, {}))
    routes["/renamed"] = lambda request: (server.introspected[request.form["access_token"]]
                                          if request.is_from_broker() and "json" not in request.accept else (401, {}))
    routes["/third-token"] = lambda request: (503, {}) if server.count(request.path) % 3 else routes["/token"](request)
    routes["/third-introspect"] = lambda request: (503, {}) if server.count(request.path) % 3 else routes["/introspect"](request)
    routes["/echo"] = lambda request: (200, {"access_token": server.jwt(sub=" ".join(request.form.values())), "expires_in": 60})


def tls_listeners(server: AuthorizationServer, folder: pathlib.Path) -> dict[str, Options]:
    authority = Authority(folder / "tls")
    urls = []
    for identity in (authority.server("right"), authority.issue("other", "/CN=other")):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(identity.certificate, identity.key)
        urls.append(server.listen(context))
    right, other = urls
    file: Options = {"ssl.truststore.type": "PEM", "ssl.truststore.location": str(authority.certificate)}
    return {
        "TLS_PEM": by_keys(right) | {"ssl.truststore.type": "pem", "ssl.truststore.certificates": authority.pem()},
        "TLS_STORE": by_keys(right) | {"ssl.truststore.location": str(authority.trust_store("JKS")), "ssl.truststore.password": PASSWORD},
        "TLS_ANY_NAME": by_introspection(other) | file | {"ssl.endpoint.identification.algorithm": ""},
        "TLS_OTHER_NAME": by_introspection(other) | file,
        "TLS_UNTRUSTED": by_introspection(right) | {"ssl.endpoint.identification.algorithm": ""}}


def listeners(server: AuthorizationServer, folder: pathlib.Path) -> dict[str, Options]:
    add_routes(server)
    url = server.url
    keys, opaque = by_keys(url), by_introspection(url)
    (folder / "token").write_text(BROKER_TOKEN)
    user_info = opaque | {"userinfo.endpoint.uri": f"{url}/userinfo", "client.id": None, "access.token.is.jwt": "false"}
    return tls_listeners(server, folder) | {
        "KEYS": keys | {"max.token.expiry.seconds": "5", "sasl.extension.a": "b", "enable.metrics": "false"},
        "LENIENT": keys | {"valid.issuer.uri": None, "check.issuer": "no", "check.access.token.type": "0", "jwks.ignore.key.use": "Y"},
        "AUDIENCE": opaque | {"introspection.endpoint.uri": None, "jwks.endpoint.uri": f"{url}/private-jwks", "check.audience": "true",
                              "check.issuer": "false", "groups.claim": "$.groups"},
        "NAMES": keys | {"username.claim": "user.name", "username.prefix": "user-", "fallback.username.claim": "client_id",
                         "fallback.username.prefix": "client-"},
        "PATHS": keys | {"username.claim": "['user.info'].name", "fallback.username.claim": "['mails'][0]"},
        "CONCAT": keys | {"username.claim": "$.concat($['org'], \":\", $.sub)", "force.jsonpath.username.extraction": "true"},
        "PREFIX_ONLY": keys | {"username.prefix": "user-"},
        "CHECKS": keys | {"custom.claim.check": claim_checks.COMBINED},
        "NO_KEYS": keys | {"jwks.endpoint.uri": f"{url}/missing", "fail.fast": "false"},
        "NO_BUILDER": keys,
        "NO_ENDPOINT": keys | {"token.endpoint.uri": None},
        "FORM": keys | {"token.endpoint.uri": f"{url}/echo", "scope": "jaas", "audience": "jaas", "client.credentials.grant.type": "a&b"},
        "OPAQUE": opaque | {"check.audience": "true", "custom.claim.check": "!@.banned"},
        "USER_INFO": user_info | {"username.claim": "name", "valid.token.type": "access", "server.bearer.token": BROKER_TOKEN},
        "SUBJECT": user_info | {"server.bearer.token.location": str(folder / "token"), "introspection.endpoint.uri": f"{url}/renamed",
                                "introspection.token.param.name": "access_token", "include.accept.header": "false"},
        "RETRIES": opaque | {"introspection.endpoint.uri": f"{url}/third-introspect", "token.endpoint.uri": f"{url}/third-token",
                             "http.retries": "2", "http.retry.pause.millis": "5"},
        "TIMEOUT": opaque | {"introspection.endpoint.uri": f"{url}/hang", "read.timeout.seconds": "1", "connect.timeout.seconds": "600"}}


def signature_rows(server: AuthorizationServer) -> Iterator[TokenRow]:
    def signed(digest: str = "-sha256", payload: object = None, **header: Any) -> str:
        text = ".".join(base64url(json.dumps(part).encode()) for part in ({"alg": "RS256"} | header, payload or server.claims()))
        command = ["openssl", "dgst", digest, "-sign", server.issuer.folder / "key-1.pem"]
        return f"{text}.{base64url(subprocess.run(command, input=text.encode(), check=True, capture_output=True).stdout)}"

    yield "KEYS", "RS512", signed("-sha512", kid="key-1", alg="RS512"), "alice"
    for what, token in {
            "no kid": signed(), "unknown kid": signed(kid="other"), "HS256": signed(kid="key-1", alg="HS256"),
            "crit": signed(kid="key-1", crit=["x"], x=1), "an array as payload": signed(payload=[1], kid="key-1"),
            "unsigned": server.issuer.token(claims=server.claims(), algorithm="none"), "no JWT": "text",
            "EdDSA": server.issuer.token("edwards", server.claims(), "EdDSA"),
            "another token's signature": f"{server.jwt().rpartition('.')[0]}.{server.jwt(sub='bob').rpartition('.')[2]}"}.items():
        yield "KEYS", what, token, REJECTED
    for key in ("no-use", "for-encryption"):
        yield "KEYS", key, signed(kid=key), REJECTED
        yield "LENIENT", key, signed(kid=key), "alice"


def token_logins(server: AuthorizationServer) -> Iterator[Login]:
    """Presents each token in all three ways."""
    rows = [(listener, str(changes), server.jwt(**changes), verdict) for listener, changes, verdict in SIGNED]
    rows += [(listener, str(changes), server.opaque(**changes), verdict) for listener, changes, verdict in OPAQUE]
    for number, (listener, what, token, verdict) in enumerate([*rows, *signature_rows(server)]):
        server.add_client(f"client-{number}", "client-secret", token)
        user = "alice" if verdict in (REJECTED, UNAVAILABLE) else verdict
        yield Login(listener, what, bearer(token), verdict)
        yield Login(listener, f"as a password: {what}", plain(user, f"$accessToken:{token}"), verdict)
        yield Login(listener, f"for a secret: {what}", plain(f"client-{number}", "client-secret"), verdict)


def logins(server: AuthorizationServer) -> Iterator[Login]:
    yield from token_logins(server)
    for number, text in enumerate(claim_checks.PASSING + claim_checks.FAILING):
        verdict = "alice" if text in claim_checks.PASSING else REJECTED
        yield Login("CHECKS", text, bearer(server.jwt(check=number, **claim_checks.CLAIMS)), verdict)
    token = server.jwt()
    server.add_client("app", "client-secret", token)
    server.add_client("a:b \u00e9", "+%&=\r\n", token)
    server.clients["no-expiry", "client-secret"] = (200, {"access_token": token})
    server.clients["no-token", "client-secret"] = (200, {"expires_in": 60})
    yield from map(Login._make, [
        ("KEYS", "own authorization id", bearer(token, "alice"), "alice"),
        ("KEYS", "other authorization id", bearer(token, "bob"), REJECTED),
        ("KEYS", "malformed message", b"n,,auth", REJECTED),
        ("TIMEOUT", "server hangs", bearer("token"), UNAVAILABLE),
        ("KEYS", "wrong secret", plain("app", "wrong"), REJECTED),
        ("KEYS", "empty secret", plain("app", ""), REJECTED),
        ("KEYS", "special characters", plain("a:b \u00e9", "+%&=\r\n"), "alice"),
        ("KEYS", "no expires_in", plain("no-expiry", "client-secret"), REJECTED),
        ("KEYS", "no access_token", plain("no-token", "client-secret"), REJECTED),
        ("KEYS", "user of the JAAS text", plain("local", "local-secret"), REJECTED),
        ("KEYS", "token of another user", plain("bob", f"$accessToken:{token}"), REJECTED),
        ("KEYS", "token without its prefix", plain("alice", token), REJECTED),
        ("KEYS", "only the prefix", plain("alice", "$accessToken:"), REJECTED),
        ("KEYS", "line end after the token", plain("alice", f"$accessToken:{token}\n"), "alice"),
        ("KEYS", "client as authorization id", plain("app", "client-secret", "app"), "alice"),
        ("KEYS", "user as authorization id", plain("app", "client-secret", "alice"), REJECTED),
        ("NO_BUILDER", "client's id as name", plain("app", "client-secret"), "app"),
        ("NO_BUILDER", "token", bearer(token), "alice"),
        ("NO_ENDPOINT", "token", plain("alice", token), "alice"),
        ("NO_ENDPOINT", "token with a prefix", plain("alice", f"$accessToken:{token}"), "alice"),
        ("NO_ENDPOINT", "token of another user", plain("bob", token), REJECTED),
        ("NO_ENDPOINT", "secret", plain("app", "client-secret"), REJECTED),
        ("FORM", "options of the environment", plain("echo", "client-secret"), "a&b property variable")])
