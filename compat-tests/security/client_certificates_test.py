#!/usr/bin/env python3
# test compat/client-certificates tier=deep seconds=180
"""Which clients' certificates are taken: renewed authorities, odd anchors, chains in every order, old algorithms.

BROKER_KIND=kafka runs the same against Apache Kafka, whose results these are.
"""

from __future__ import annotations

import pathlib
import socket
import ssl
import tempfile
import unittest

from harness.broker_process import Broker
from harness.security.certificate_maker import AUTHORITY, CertificateMaker

SECONDS_MAX = 30.0

# Listener: the certificates that it trusts.
TRUSTED = {
    "OLDFIRST": ["old", "new", "root", "expired", "legacy", "strange", "version1"],
    "NEWFIRST": ["version1", "strange", "legacy", "expired", "root", "new", "old"],
    "OWN": ["self", "issued", "upper"],
    "RENEWED": ["renewed"],
}

# Listener, what the client sends (its own certificate first), whether it gets in.
CASES = [
    *[(listener, sent, gets_in) for listener in ("OLDFIRST", "NEWFIRST") for sent, gets_in in [
        ("of_old", True), ("of_new", True), ("of_unknown", False), ("of_unknown unknown", False),
        ("of_expired", True), ("of_strange", True), ("of_version1", True), ("of_sha1", True), ("of_md5", False),
        ("short", True), ("namesake", True), ("namesake root", True), ("stranger", False),
        ("below", False), ("below lower", False), ("below lower upper", True), ("below upper lower", True),
        ("below lower upper root", True), ("below stranger root upper lower", True),
        ("of_leaf leaf", False), ("of_late late", False), ("for_servers", False), ("for_any", True), ("gone", False)]],
    ("OWN", "self", True), ("OWN", "issued", True), ("OWN", "impostor", False), ("OWN", "of_self", False),
    ("OWN", "below lower", True), ("OWN", "below lower upper root", True), ("OWN", "of_old", False),
    ("RENEWED", "by_serial", False), ("RENEWED", "by_key", True), ("RENEWED", "by_key original", True),
]


def make_certificates(maker: CertificateMaker) -> None:
    make = maker.make
    make("server", "/CN=localhost", extensions=["subjectAltName=DNS:localhost"])
    for name in ("old", "new", "unknown"):  # An authority that was renewed with another key, and one with its name.
        make(name, "/O=Acme/CN=Kafka CA", extensions=[AUTHORITY])
        make(f"of_{name}", f"/CN=of {name}", name)
    make("expired", "/CN=expired", extensions=[AUTHORITY], days=-1)
    make("strange", "/CN=strange", extensions=[AUTHORITY + ",pathlen:0", "extendedKeyUsage=serverAuth",
                                               "nameConstraints=critical,permitted;DNS:elsewhere.org"])
    make("version1", "/CN=version 1")
    for name in ("expired", "strange", "version1"):
        make(f"of_{name}", f"/CN=of {name}", name)
    make("legacy", "/CN=legacy", extensions=[AUTHORITY], kind="rsa1024", digest="sha1")
    for digest in ("sha1", "md5"):
        make(f"of_{digest}", f"/CN=of {digest}", "legacy", digest=digest)
    make("short", "/CN=short", "legacy", kind="rsa1024")
    make("root", "/CN=root", extensions=[AUTHORITY])
    make("namesake", "/CN=root", "root")  # Its subject is its issuer's, and it is not self-signed.
    make("stranger", "/CN=root", extensions=[AUTHORITY])
    make("upper", "/CN=upper", "root", [AUTHORITY])
    make("lower", "/CN=lower", "upper", [AUTHORITY])
    make("below", "/CN=below", "lower")
    make("leaf", "/CN=leaf", "root", ["basicConstraints=CA:FALSE"])
    make("of_leaf", "/CN=of leaf", "leaf")
    make("late", "/CN=late", "root", [AUTHORITY], days=-1)
    make("of_late", "/CN=of late", "late")
    make("for_servers", "/CN=for servers", "root", ["extendedKeyUsage=serverAuth"])
    make("for_any", "/CN=for any", "root", ["extendedKeyUsage=anyExtendedKeyUsage"])
    make("gone", "/CN=gone", "root", days=-1)
    make("self", "/CN=self", extensions=["extendedKeyUsage=serverAuth"], days=-1)
    make("impostor", "/CN=self")
    make("of_self", "/CN=of self", "self")
    make("issued", "/CN=issued", "old", days=-1)
    # An authority that was renewed with its key: only the new certificate is trusted.
    identified = [AUTHORITY, "subjectKeyIdentifier=hash"]
    make("original", "/CN=renewed", extensions=identified, serial=1)
    make("renewed", "/CN=renewed", extensions=identified, serial=2, key_of="original")
    make("by_serial", "/CN=by serial", "original", ["authorityKeyIdentifier=keyid,issuer:always"])
    make("by_key", "/CN=by key", "original", ["authorityKeyIdentifier=keyid"])


class ClientCertificates(unittest.TestCase):
    def test_the_same_clients_get_in_as_with_kafka(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="client-certificates-")))
        maker = CertificateMaker(folder / "certificates")
        make_certificates(maker)
        settings = {"ssl.keystore.type": "PEM", "ssl.keystore.location": str(maker.with_key("server"))}
        for listener, members in TRUSTED.items():
            prefix = f"listener.name.{listener.lower()}.ssl."
            settings |= {prefix + "truststore.type": "PEM", prefix + "client.auth": "required",
                         prefix + "truststore.location": str(maker.bundle(f"trusted-{listener}", members))}
        broker = Broker(folder / "broker", listeners={name: "SSL" for name in TRUSTED}, settings=settings)
        self.addCleanup(broker.kill)
        broker.start()
        for listener, sent, gets_in in CASES:
            with self.subTest(listener=listener, sent=sent):
                chain = maker.bundle("sent", sent.split())
                outcome = connect(broker.addresses[listener], chain, maker.path(sent.split()[0], "key"))
                self.assertEqual(outcome == "", gets_in, outcome)


def connect(address: str, chain: pathlib.Path, key: pathlib.Path) -> str:
    """Why the broker refuses a client with this certificate; empty if it does not."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.maximum_version = ssl.TLSVersion.TLSv1_2  # Of which the handshake does not end before the verdict.
    context.set_ciphers("ALL:@SECLEVEL=0")
    context.load_cert_chain(chain, key)
    host, port = address.rsplit(":", 1)
    with socket.create_connection((host, int(port)), timeout=SECONDS_MAX) as connection:
        try:
            context.wrap_socket(connection).close()
        except (ssl.SSLError, ConnectionError) as refusal:
            return str(refusal) or "closed"
    return ""


if __name__ == "__main__":
    unittest.main()
