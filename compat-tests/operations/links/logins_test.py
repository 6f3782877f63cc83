#!/usr/bin/env python3
# test compat/links/logins tier=deep seconds=900
"""Shows links over TLS with each SASL mechanism, and the IAM of a mock of Amazon MSK for links, proxies and commands."""

import base64
import calendar
import contextlib
import hashlib
import http.server
import os
import threading
import time
import unittest
import unittest.mock
import urllib.parse

from harness.broker_process import NO_CLOUD
from harness.commands import try_muir
from harness.links import Linked
from harness.proxy_process import Proxy
from harness.s3_mock import signature_of
from harness.schema_client import Client
from harness.security.certificates import Authority
from harness.security.issuer import Issuer
from harness.security.kdc import Kdc
from operations.links import mirrored as m
from operations.links.source_front import SourceFront

PLAIN, SCRAM, OAUTH = (f"org.apache.kafka.common.security.{one}LoginModule required"
                       for one in ("plain.Plain", "scram.Scram", "oauthbearer.OAuthBearer"))
KERBEROS = 'com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true keyTab="{}" principal="{}@EXAMPLE.COM";'
IAM, REGION = "software.amazon.msk.auth.iam.IAM", "eu-west-1"
AWS_KEYS = {"PROCESS": ("secret-1", None), "PROFILE": ("secret-2", None), "ROLE": ("secret-3", "a+session/token=")}


def msk_file(options: str = "", mechanism: str = "AWS_MSK_IAM") -> dict[str, str]:
    keys = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": mechanism}
    if mechanism == "AWS_MSK_IAM":
        return keys | {"sasl.jaas.config": f"{IAM}LoginModule required {options};",
                       "sasl.client.callback.handler.class": f"{IAM}ClientCallbackHandler"}
    handlers = {f"sasl.{one}.callback.handler.class": f"{IAM}OAuthBearerLoginCallbackHandler" for one in ("login", "client")}
    return keys | handlers | {"sasl.jaas.config": f"{OAUTH} {options};"}


def prefixed(prefix: str, keys: dict[str, str]) -> dict[str, str]:
    return {prefix + key: value for key, value in keys.items()}


def signer_of(token: str) -> str:
    """Returns the access key of a valid token of MSK, or an empty text."""
    url = urllib.parse.urlsplit(base64.urlsafe_b64decode(token + "==").decode())
    query = dict(urllib.parse.parse_qsl(url.query))
    signature, _ = query.pop("X-Amz-Signature"), query.pop("User-Agent")
    key, stamp = query["X-Amz-Credential"].split("/")[0], query["X-Amz-Date"]
    (secret, session), scope = AWS_KEYS[key], f"{stamp[:8]}/{REGION}/kafka-cluster/aws4_request"
    expected = {"Action": "kafka-cluster:Connect", "X-Amz-Algorithm": "AWS4-HMAC-SHA256", "X-Amz-Credential": f"{key}/{scope}",
                "X-Amz-Date": stamp, "X-Amz-Expires": "900", "X-Amz-SignedHeaders": "host"}
    expected |= {"X-Amz-Security-Token": session} if session else {}
    host, target = f"kafka.{REGION}.amazonaws.com", f"/?{urllib.parse.urlencode(expected)}"
    is_signed = signature == signature_of(secret, scope, "GET", target, {"host": host}, hashlib.sha256().hexdigest())
    is_fresh = abs(time.time() - calendar.timegm(time.strptime(stamp, "%Y%m%dT%H%M%SZ"))) < 900
    return key if is_signed and is_fresh and query == expected and url[:3] == ("https", host, "/") and "=" not in token else ""


class RoleHandler(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        is_allowed = (form["RoleArn"], form.get("ExternalId")) == ("arn:role", "host") and "=CUSTOMER/" in self.headers["Authorization"]
        self.send_response_only(200 if is_allowed else 403)
        self.end_headers()
        self.wfile.write("<Response><Result><Credentials><AccessKeyId>ROLE</AccessKeyId><SecretAccessKey>{}</SecretAccessKey>"
                         "<SessionToken>{}</SessionToken><Expiration>2099-01-01T00:00:00Z</Expiration></Credentials></Result></Response>"
                         .format(*AWS_KEYS["ROLE"]).encode() * is_allowed)


def copy_a_topic(linked: Linked, name: str, keys: dict[str, str], address: str) -> None:
    linked.name = name
    linked.source.create_topic(name)
    linked.source.produce(name, [b"one"])
    linked.create(prefixed("source.", keys) | {"topics": name}, address)
    linked.wait_until_copied(name)


class Logins(unittest.TestCase):
    def test_each_mechanism_over_tls(self) -> None:
        linked = Linked()
        authority, issuer, kdc = Authority(linked.folder), Issuer(linked.folder), Kdc(linked.folder / "kdc")
        issuer.publish("key-1")
        kdc.start()
        self.addCleanup(kdc.stop)
        self.enterContext(unittest.mock.patch.dict(os.environ, kdc.environment()))
        (token := linked.folder / "token").write_text(issuer.token())
        address, = linked.source.add_listener("SECURE", "SASL_SSL", "localhost").values()
        modules = {"plain": f'{PLAIN} user_link="pass-word";', "scram-sha-256": f"{SCRAM};", "scram-sha-512": f"{SCRAM};",
                   "oauthbearer": f"{OAUTH};", "gssapi": KERBEROS.format(kdc.keytab("broker", "kafka/localhost"), "kafka/localhost")}
        linked.source.nodes[0].settings |= authority.server("broker").key_settings("PEM") | authority.trust_settings("PEM") | {
            "sasl.enabled.mechanisms": ",".join(modules).upper(), "sasl.kerberos.service.name": "kafka",
            "sasl.oauthbearer.jwks.endpoint.url": f"file:{issuer.file}", "sasl.oauthbearer.expected.audience": issuer.AUDIENCE,
            "sasl.oauthbearer.expected.issuer": issuer.URL, "listener.name.secure.ssl.client.auth": "required",
            "listener.name.secure.oauthbearer.sasl.server.callback.handler.class":
                "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler",
            **{f"listener.name.secure.{name}.sasl.jaas.config": line for name, line in modules.items()}}
        linked.destination.nodes[0].settings["muir.links.allowed.urls"] = f"file://{token}"
        self.enterContext(linked)
        linked.source.muir("user", "set", "link", given="pass-word\n")
        common = authority.issue("link", "/CN=link").key_settings("PEM") | authority.trust_settings("PEM") | {
            "security.protocol": "SASL_SSL", "sasl.kerberos.service.name": "kafka", "sasl.oauthbearer.token.endpoint.url": f"file:{token}"}
        user = 'username="link" password="pass-word";'
        lines = {"plain": f"{PLAIN} {user}", "scram-sha-256": f"{SCRAM} {user}", "scram-sha-512": f"{SCRAM} {user}",
                 "oauthbearer": f"{OAUTH};", "gssapi": KERBEROS.format(kdc.keytab("link", "link"), "link")}
        logins = {name: common | {"sasl.mechanism": name.upper(), "sasl.jaas.config": line} for name, line in lines.items()}
        strimzi = {"sasl.login.callback.handler.class": "io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler",
                   "sasl.jaas.config": f'{OAUTH} oauth.access.token.location="{token}2";'}
        for words, keys in (("muir.links.allowed.urls", logins["oauthbearer"] | {"sasl.oauthbearer.token.endpoint.url": f"file:{token}2"}),
                            ("muir.links.allowed.urls", logins["oauthbearer"] | strimzi), ("muir.links.aws.credentials.enable", msk_file()),
                            ("Authentication failed", logins["plain"] | {"sasl.jaas.config": lines["plain"].replace("-word", "")}),
                            ("certificate", logins["plain"] | Authority(linked.folder, "untrusted").trust_settings("PEM"))):
            m.assert_refused(linked, words, prefixed("source.", keys), address)
        for name, keys in logins.items():
            copy_a_topic(linked, name, keys, address)
            self.assertNotIn("pass-word", str(linked.status()) + linked.destination.nodes[0].log.read_text())

    def test_iam_of_msk(self) -> None:
        linked = Linked(destination_settings={"muir.links.aws.credentials.enable": "true"})
        signers: list[str] = []

        def accepts(token: str) -> bool:
            signers.append(signer := signer_of(token))
            return bool(signer)

        msk = self.enterContext(SourceFront(linked.source, accepts))
        roles = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), RoleHandler))
        threading.Thread(target=roles.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(roles.shutdown)
        (profiles := linked.folder / "credentials").write_text("[east]\naws_access_key_id=PROFILE\naws_secret_access_key=secret-2\n"
                                                               "[wrong]\naws_access_key_id=PROFILE\naws_secret_access_key=other\n")
        self.enterContext(unittest.mock.patch.dict(os.environ, NO_CLOUD | {
            "AWS_REGION": REGION, "AWS_ACCESS_KEY_ID": "PROCESS", "AWS_SECRET_ACCESS_KEY": "secret-1", "no_proxy": "*",
            "AWS_SHARED_CREDENTIALS_FILE": str(profiles), "AWS_ENDPOINT_URL_STS": f"http://127.0.0.1:{roles.server_port}"}))
        linked.destination.nodes[0].environment = dict(os.environ)
        self.enterContext(linked)
        file = linked.folder / "client.properties"
        for mechanism in "OAUTHBEARER", "AWS_MSK_IAM":
            file.write_text("".join(f"{key}={value}\n" for key, value in msk_file('awsProfileName="east"', mechanism).items()))
            done = try_muir("topic", "list", "-b", msk.address, "--command-config", file)
            self.assertEqual((done.returncode, done.stderr), (0, ""))
            linked.link("check", "--source", msk.address, "--source-config", str(file))
        self.assertEqual(set(signers), {"PROFILE"})
        with (Proxy(linked.folder / "proxy", msk.address, {**prefixed("muir.proxy.upstream.", msk_file())}) as proxy,
              contextlib.closing(Client(proxy.address)) as client):
            client.until(lambda response: response.brokers, "Metadata", 7, topics=[])
        role = 'awsRoleArn="arn:role" awsRoleAccessKeyId="CUSTOMER" awsRoleSecretAccessKey="s"'
        copy_a_topic(linked, "role", msk_file(f'{role} awsRoleExternalId="host"'), msk.address)
        self.assertEqual(set(signers), set(AWS_KEYS))
        linked.name = "refused"
        for words, options in ("Access denied", 'awsProfileName="wrong"'), ("403", role), ("awsColour in", 'awsColour="red"'):
            m.assert_refused(linked, words, prefixed("source.", msk_file(options)), msk.address)


if __name__ == "__main__":
    unittest.main()
