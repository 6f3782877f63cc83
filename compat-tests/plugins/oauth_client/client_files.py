"""Client files with OAUTHBEARER, and what each makes a client do."""

import dataclasses
import pathlib

from harness.security.certificates import Authority

PACKAGE = "org.apache.kafka.common.security.oauthbearer"
HANDLER = "sasl.login.callback.handler.class"
URL = "sasl.oauthbearer.token.endpoint.url"
ID, SECRET = (f"sasl.oauthbearer.client.credentials.client.{part}" for part in ("id", "secret"))
CLIENT = ["orders", "right-secret"]
ODD_CLIENT, ODD_CLIENT_ESCAPED = ["a b", "c&d+e"], ["a+b", "c%26d%2Be"]
GRANT = {"grant_type": "client_credentials"}
ASSERTION = GRANT | {"client_id": "orders", "client_assertion": "a.b.c",
                     "client_assertion_type": "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"}

Keys = dict[str, str]


@dataclasses.dataclass
class Case:
    name: str
    keys: Keys
    error: str = ""  # A part of Muir's message.  Empty: the client authenticates.
    request: tuple[list[str], Keys] | None = None  # The credentials and the form that the issuer gets.
    variables: Keys = dataclasses.field(default_factory=dict)
    is_like_java: bool = True


def module(options: Keys) -> Keys:
    words = "".join(f' {name}="{value}"' for name, value in options.items())
    return {"sasl.jaas.config": f"{PACKAGE}.OAuthBearerLoginModule required{words};"}


def kafka_login(url: str, options: Keys | None = None) -> Keys:
    return module(options or {}) | {HANDLER: f"{PACKAGE}.OAuthBearerLoginCallbackHandler", URL: url}


def with_credentials(url: str, options: Keys | None = None) -> Keys:
    return kafka_login(url, options) | {ID: CLIENT[0], SECRET: CLIENT[1]}


def strimzi_login(options: Keys) -> Keys:
    return module({f"oauth.{name}": value for name, value in options.items()}) | {
        HANDLER: "io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler"}


def kafka_cases(folder: pathlib.Path, http: str, https: str, authority: Authority) -> list[Case]:
    right, odd = with_credentials(http), kafka_login(http) | {ID: ODD_CLIENT[0], SECRET: ODD_CLIENT[1]}
    in_module = {"clientId": CLIENT[0], "clientSecret": CLIENT[1], "scope": "read"}
    trust = authority.trust_settings("PEM")
    return [
        Case("client credentials", right, request=(CLIENT, GRANT)),
        Case("credentials in the module", kafka_login(http, in_module), request=(CLIENT, GRANT | {"scope": "read"})),
        Case("keys before options", with_credentials(http, {"clientId": "x", "clientSecret": "y"}), request=(CLIENT, GRANT)),
        Case("scopes", right | {"sasl.oauthbearer.scope": "a b"}, request=(CLIENT, GRANT | {"scope": "a b"})),
        Case("odd credentials", odd, request=(ODD_CLIENT, GRANT)),
        Case("escaped credentials", odd | {"sasl.oauthbearer.header.urlencode": "true"}, request=(ODD_CLIENT_ESCAPED, GRANT)),
        Case("wrong secret", right | {SECRET: "wrong-secret"}, "status 401 (invalid_client)"),
        Case("no secret", kafka_login(http) | {ID: "orders"}, f"{SECRET} is missing"),
        Case("no URL", module({}), f"{URL} must be"),
        Case("wrong path", with_credentials(f"{http}/none"), "status 404"),
        Case("extension", with_credentials(http, {"extension_pool": "p-1"})),
        Case("reserved extension", with_credentials(http, {"extension_auth": "x"}), "extension_auth"),
        Case("file", kafka_login(f"file:{folder}/token")),
        Case("file with three slashes", kafka_login(f"file://{folder}/token")),
        Case("missing file", kafka_login(f"file:{folder}/none"), f"{folder}/none"),
        Case("token for another audience", kafka_login(f"file:{folder}/foreign"), "invalid_token"),
        Case("PEM trust store", with_credentials(https, trust)),
        Case("JKS trust store", with_credentials(https, authority.trust_settings("JKS"))),
        Case("unknown authority", with_credentials(https), "is not trusted"),
        Case("other host name", with_credentials(https.replace("127.0.0.1", "localhost"), trust), "is not trusted"),
        Case("private handler", right | {HANDLER: "com.example.Handler"}, "com.example.Handler is not supported"),
        Case("assertion", right | {"sasl.oauthbearer.assertion.file": "a"}, "assertion.file is not supported", is_like_java=False),
        Case("client certificate", with_credentials(https, {"ssl.keystore.location": "a"}), "is not supported", is_like_java=False),
    ]


def strimzi_cases(folder: pathlib.Path, http: str, https: str, authority: Authority) -> list[Case]:
    named = {"token.endpoint.uri": http, "client.id": CLIENT[0]}
    right = named | {"client.secret": CLIENT[1]}
    secure = right | {"token.endpoint.uri": https} | authority.trust_settings("PEM")
    other_host = secure | {"token.endpoint.uri": https.replace("127.0.0.1", "localhost")}
    purpose = {"scope": "a b&c", "audience": "kafka"}
    cases = [
        Case("client credentials", right, request=(CLIENT, GRANT)),
        Case("scope and audience", right | purpose, request=(CLIENT, GRANT | purpose)),
        Case("grant type", right | {"client.credentials.grant.type": "own"}, request=(CLIENT, {"grant_type": "own"})),
        Case("odd credentials", right | {"client.id": ODD_CLIENT[0], "client.secret": ODD_CLIENT[1]}, request=(ODD_CLIENT_ESCAPED, GRANT)),
        Case("variable", named | {"client.secret": "x"}, request=(CLIENT, GRANT), variables={"OAUTH_CLIENT_SECRET": CLIENT[1]}),
        Case("assertion", named | {"client.assertion": "a.b.c"}, request=(["", ""], ASSERTION)),
        Case("assertion file", named | {"client.assertion.location": f"{folder}/assertion"}, request=(["", ""], ASSERTION)),
        Case("wrong secret", named | {"client.secret": "wrong-secret"}, "status 401"),
        Case("no secret", named, "oauth.client.secret is missing"),
        Case("no id", {"token.endpoint.uri": http, "client.secret": "x"}, "oauth.client.id is missing"),
        Case("no URL", {}, "oauth.token.endpoint.uri is missing"),
        Case("token", {"access.token": (folder / "token").read_text()}),
        Case("file before token", {"access.token.location": f"{folder}/token", "access.token": "x"}),
        Case("token for another audience", {"access.token.location": f"{folder}/foreign"}, "invalid_token"),
        Case("extension", right | {"sasl.extension.pool": "p-1"}),
        Case("extension with a digit", right | {"sasl.extension.p1": "x"}, "oauth.sasl.extension.p1"),
        Case("trust store", secure),
        Case("unknown authority", right | {"token.endpoint.uri": https}, "is not trusted"),
        Case("other host name", other_host, "is not trusted"),
        Case("any host name", other_host | {"ssl.endpoint.identification.algorithm": ""}),
        Case("refresh token", right | {"refresh.token": "x"}, "oauth.refresh.token is not supported", is_like_java=False),
        Case("password", right | {"password.grant.username": "x"}, "username is not supported", is_like_java=False),
    ]
    return [dataclasses.replace(case, name=f"Strimzi: {case.name}", keys=strimzi_login(case.keys)) for case in cases]
