#!/usr/bin/env python3
# test compat/old-clients tier=deep seconds=180 cpus=1
"""What clients of every age offer in a TLS handshake, with a key store that has an RSA and an EC key.

BROKER_KIND=kafka runs the same against Apache Kafka, whose results these are.
"""

from __future__ import annotations

import pathlib
import re
import subprocess
import tempfile
import unittest

from harness.broker_process import Broker, default_kind
from harness.free_ports import free_ports
from harness.polling import last_result
from harness.security.certificate_maker import CertificateMaker
from harness.security.certificates import PASSWORD, run

SECONDS_MAX = 30.0
ANY = "-cipher ALL:@SECLEVEL=0"

# Options of `openssl s_client`, and the key that it is served with; None: no handshake.
HANDSHAKES = {
    **{f"-tls1_2 -cipher {suite}:@SECLEVEL=0": "rsa" for suite in (
        "DHE-RSA-AES256-GCM-SHA384", "DHE-RSA-AES128-GCM-SHA256", "DHE-RSA-CHACHA20-POLY1305", "DHE-RSA-AES256-SHA256",
        "DHE-RSA-AES128-SHA256", "DHE-RSA-AES256-SHA", "DHE-RSA-AES128-SHA", "ECDHE-RSA-AES128-SHA", "AES128-SHA",
        "AES256-GCM-SHA384")},
    "-tls1_2 -cipher ECDHE-ECDSA-AES128-SHA:@SECLEVEL=0": "ec",
    f"-tls1_2 -sigalgs RSA+SHA1 {ANY}": "rsa",
    f"-tls1_2 -sigalgs ECDSA+SHA1 {ANY}": "ec",
    f"-tls1_2 -sigalgs RSA+SHA224 {ANY}": "rsa",
    f"-tls1_2 -sigalgs ECDSA+SHA1:RSA+SHA1 {ANY}": "ec",
    f"-tls1_2 -curves secp256k1 {ANY}": "rsa",  # No curve in common: DHE remains.
    f"-tls1_1 {ANY}": None,
    "-tls1_2 -cipher ADH-AES256-SHA256:@SECLEVEL=0": None,
    "-tls1_2 -cipher AECDH-AES256-SHA:@SECLEVEL=0": None,
    "-tls1_3": "ec",
    # In TLS 1.3 the client's order decides; Go's clients name RSA first.
    "-tls1_3 -sigalgs RSA-PSS+SHA256:ECDSA+SHA256": "rsa",
    "-tls1_3 -sigalgs RSA+SHA256:ECDSA+SHA256:RSA-PSS+SHA256": "rsa",
    "-tls1_3 -sigalgs RSA+SHA256:ECDSA+SHA256": "ec",
    "-tls1_3 -sigalgs RSA-PSS+SHA256:ECDSA+SHA384": "rsa",
    f"-tls1_2 -sigalgs RSA-PSS+SHA256:ECDSA+SHA256 {ANY}": "ec",
    f"-tls1_2 -sigalgs RSA+SHA256:ECDSA+SHA256 {ANY}": "ec",
    "-tls1_3 -sigalgs RSA+SHA1": None,
}


def handshake(address: str, options: str) -> str | None:
    """The organizational unit of the certificate that is served."""
    done = subprocess.run(["openssl", "s_client", "-connect", address, *options.split()], input=b"",
                          capture_output=True, timeout=SECONDS_MAX, check=False)
    text = done.stdout.decode()
    served = re.search(r"^subject=.*OU = (\w+)$", text, re.MULTILINE)
    return served[1] if served and "Cipher is (NONE)" not in text else None


class OldClients(unittest.TestCase):
    def start(self, **settings: str) -> str:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="old-clients-")))
        self.maker = maker = CertificateMaker(folder / "certificates")
        for kind in ("rsa", "ec"):
            maker.make(kind, f"/CN=localhost/OU={kind}", kind=kind)
            run("openssl", "pkcs12", "-export", "-name", kind, "-inkey", maker.path(kind, "key"),
                "-in", maker.path(kind), "-out", maker.path(kind, "p12"), "-passout", f"pass:{PASSWORD}")
        run("keytool", "-importkeystore", "-noprompt", "-srckeystore", maker.path("ec", "p12"),
            "-srcstorepass", PASSWORD, "-destkeystore", maker.path("rsa", "p12"), "-deststorepass", PASSWORD)
        store = {"ssl.keystore.type": "PKCS12", "ssl.keystore.location": str(maker.path("rsa", "p12")),
                 "ssl.keystore.password": PASSWORD}
        broker = Broker(folder / "broker", listeners={"TLS": "SSL"}, settings=store | settings)
        self.addCleanup(broker.kill)
        broker.start()
        return broker.addresses["TLS"]

    def start_openssl(self) -> str:
        """OpenSSL's own server.  What fails there is forbidden by the settings of this machine, which Muir follows, too."""
        port = free_ports(1)[0]
        certificates = [word for kind, prefix in (("rsa", "-"), ("ec", "-d"))
                        for word in (f"{prefix}cert", self.maker.path(kind), f"{prefix}key", self.maker.path(kind, "key"))]
        server = subprocess.Popen(["openssl", "s_server", "-port", str(port), *certificates, "-quiet", *ANY.split()],
                                  stdin=subprocess.PIPE, stdout=subprocess.DEVNULL)
        self.addCleanup(server.communicate)
        self.addCleanup(server.kill)
        address = f"localhost:{port}"
        last_result(lambda: handshake(address, ""), lambda agreed: agreed is not None, SECONDS_MAX, pause=0.05)
        return address

    def test_are_served_as_by_kafka(self) -> None:
        address = self.start()
        openssl = self.start_openssl()
        possible = {options for options, served in HANDSHAKES.items() if served is None or handshake(openssl, options)}
        self.assertGreater(len(possible), len(HANDSHAKES) // 3, "what OpenSSL can do here")
        print("forbidden by the settings of this machine:", *(HANDSHAKES.keys() - possible or ["nothing"]), sep="\n   ")
        for options in possible:
            with self.subTest(options):
                self.assertEqual(handshake(address, options), HANDSHAKES[options])

    @unittest.skipIf(default_kind() == "kafka", "the key is of this broker")
    def test_are_refused_where_old_algorithms_are_not_allowed(self) -> None:
        address = self.start(**{"muir.ssl.allow.legacy.algorithms": "false"})
        for options in ("-tls1_2 -cipher DHE-RSA-AES256-GCM-SHA384:@SECLEVEL=0", f"-tls1_2 -sigalgs RSA+SHA1 {ANY}"):
            with self.subTest(options):
                self.assertIsNone(handshake(address, options))
        self.assertEqual(handshake(address, "-tls1_2"), "ec")
        self.assertEqual(handshake(address, "-tls1_3"), "ec")


if __name__ == "__main__":
    unittest.main()
