#!/usr/bin/env python3
# test compat/oauth-keys tier=deep seconds=300
"""OAUTHBEARER: the servers and the forms in which issuers publish their keys, and what a listener must say of tokens."""

import base64
import http.server
import json
import os
import pathlib
import tempfile
import threading
import unittest
import unittest.mock

from harness.broker_process import default_kind
from harness.security.issuer import Issuer
from security.oauth_broker import INVALID, PREFIX, UNAVAILABLE, OAuthBroker, TokenLogins

GROUP = "00000000-0000-0000-0000-000000000000"
IS_MUIR = default_kind() == "muir"


class Proxy(http.server.BaseHTTPRequestHandler):
    """Serves keys as Envoy does: HTTP/1.1 only, in chunks, and the first address leads to another."""

    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        if self.request_version != "HTTP/1.1":
            self.respond(426, "Upgrade Required")
        elif self.path == "/keys":
            self.respond(302, "Found", Location="/realms/kafka/keys?version=1")
        elif self.path == "/realms/kafka/keys?version=1":
            self.send_response(200)
            self.send_header("Transfer-Encoding", "chunked")
            self.end_headers()
            text = self.server.issuer.file.read_bytes()
            for part in (text[:10], text[10:], b""):
                self.wfile.write(f"{len(part):x}\r\n".encode() + part + b"\r\n")
        else:
            self.respond(503, "Service Unavailable")

    def respond(self, status: int, reason: str, **headers: str) -> None:
        self.send_response(status, reason)
        for name, value in {"Content-Length": "0", **headers}.items():
            self.send_header(name, value)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


class IssuerKeys(TokenLogins):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="oauth-keys-")))
        self.issuer = OAuthBroker.issuer = Issuer(self.folder)
        self.issuer.publish("key-1")

    def start_broker(self, keys_url: str | None = None, expected: tuple[str, ...] | None = None) -> None:
        self.broker = OAuthBroker(self.folder / f"broker-{len(list(self.folder.iterdir()))}")
        self.broker.keys_url = keys_url
        if expected is not None:
            self.broker.expected = expected
        url = keys_url or self.issuer.file.as_uri()
        # Apache Kafka reads only from URLs that it was told of.
        allowed = f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={url},file://{self.issuer.file}"
        self.enterContext(unittest.mock.patch.dict(os.environ, JDK_JAVA_OPTIONS=allowed))
        self.addCleanup(self.broker.kill)
        self.broker.start()

    def proxy(self) -> str:
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Proxy)
        server.issuer = self.issuer
        thread = threading.Thread(target=server.serve_forever)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}"

    def test_keys_come_through_a_proxy(self) -> None:
        self.start_broker(self.proxy() + "/keys")
        self.assertEqual(self.log_in(self.issuer.token())[:2], (0, ""))

    @unittest.skipUnless(IS_MUIR, "Apache Kafka does not start")
    def test_a_failure_names_the_status(self) -> None:
        self.start_broker(self.proxy() + "/other")
        self.assertEqual(self.log_in(self.issuer.token())[1], UNAVAILABLE)
        self.assertIn("the server responded with status 503 Service Unavailable", self.broker.log.read_text())

    def test_keys_are_read_in_every_form(self) -> None:
        """One set with a key in each form; the last is of another type."""
        n = base64.urlsafe_b64decode(self.issuer.keys["key-1"]["n"] + "==")
        forms = {"padded": base64.urlsafe_b64encode(n), "standard": base64.b64encode(n), "lines": base64.encodebytes(n),
                 "zero": base64.b64encode(b"\0" + n)}
        for name, text in forms.items():
            self.issuer.keys[name] = {"kty": "RSA", "kid": name, "n": text.decode(), "e": "AQAB"}
        self.issuer.add_edwards_key("edwards")
        self.issuer.keys["encryption"] = {**self.issuer.keys["padded"], "kid": "encryption", "use": "enc", "alg": "RSA-OAEP"}
        self.issuer.keys["other"] = {"kty": "other", "kid": "other"}
        self.issuer.publish(*self.issuer.keys)
        self.start_broker()
        for name in forms:
            with self.subTest(form=name):
                token = self.issuer.token(name, signed_by="key-1")
                self.assertEqual(self.log_in(token)[:2], (0, ""))
        self.assertEqual(self.log_in(self.issuer.token("edwards", algorithm="EdDSA"))[:2], (0, ""))
        for name in ("encryption", "other"):
            self.assertEqual(self.log_in(self.issuer.token(name, signed_by="key-1"))[1], INVALID)
        if IS_MUIR:
            log = self.broker.log.read_text()
            for name, why in (("encryption", "use`=enc"), ("other", "kty`=other")):
                self.assertRegex(log, f"Ignored a key of a token issuer.*kid={name} .*{why}")

    def test_a_set_may_have_many_keys(self) -> None:
        key = self.issuer.keys["key-1"]
        keys = [{**key, "kid": f"old-{i}"} for i in range(3000)] + [key]
        self.issuer.file.write_text(json.dumps({"keys": keys}))
        self.assertGreater(self.issuer.file.stat().st_size, 1 << 20)
        self.start_broker()
        self.assertEqual(self.log_in(self.issuer.token())[:2], (0, ""))

    def test_users_may_be_in_thousands_of_groups(self) -> None:
        """Up to sasl.server.max.receive.size, 512 KiB by default."""
        self.start_broker()
        for groups in (10, 700, 1000, 9000):
            with self.subTest(groups=groups):
                token = self.issuer.token(claims=self.issuer.claims(groups=[GROUP] * groups))
                self.assertEqual(self.log_in(token)[:2], (0, ""))
        too_large = self.issuer.token(claims=self.issuer.claims(groups=[GROUP] * 10_000))
        self.assertGreater(len(too_large), 512 * 1024)
        with self.assertRaises((TypeError, OSError)):  # The connection is closed without a response.
            self.log_in(too_large)

    def test_a_subject_is_trimmed(self) -> None:
        self.start_broker()
        self.assertEqual(self.log_in(self.issuer.token(claims=self.issuer.claims(subject=" alice\n")), "a=alice")[:2], (0, ""))
        self.assertEqual(self.log_in(self.issuer.token(claims=self.issuer.claims(subject=" \t ")))[1], INVALID)

    def test_a_listener_names_its_audience_and_issuer_or_allows_any(self) -> None:
        audience, issuer = OAuthBroker.expected
        any_audience, any_issuer = (f"{PREFIX}.sasl.oauthbearer.allow.unverified.{claim}=true" for claim in ("audience", "issuer"))
        for expected, missing in (((), "audience"), ((audience,), "issuer"), ((issuer,), "audience"), ((any_audience,), "issuer")):
            with self.subTest(expected=expected), self.assertRaises(RuntimeError) as failure:
                self.start_broker(expected=expected)
            self.assertIn(f"sasl.oauthbearer.expected.{missing}", str(failure.exception))
            self.assertIn(f"sasl.oauthbearer.allow.unverified.{missing}", str(failure.exception))
        self.start_broker(expected=(any_audience, any_issuer))
        for claims in ({"aud": "other"}, {"iss": "https://other.example"}):
            self.assertEqual(self.log_in(self.issuer.token(claims=self.issuer.claims(**claims)))[:2], (0, ""))


if __name__ == "__main__":
    unittest.main()
