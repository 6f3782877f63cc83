#!/usr/bin/env python3
# test compat/key-stores tier=deep seconds=180 cpus=1
"""Key and trust stores in the forms that tools write, and under the types that Java reads them with.

BROKER_KIND=kafka runs the same against Apache Kafka, whose results these are.
"""

from __future__ import annotations

import os
import pathlib
import re
import subprocess
import tempfile
import unittest

from harness.broker_process import Broker, default_kind
from harness.security.certificate_maker import AUTHORITY, CertificateMaker
from harness.security.certificates import PASSWORD, run

SECONDS_MAX = 30.0

# Listener: type, file, password of the store, and the certificates that are served.
STORES = {
    "LOWER": ("pkcs12", "modern.p12", PASSWORD, "broker, authority"),
    "MIXED": ("Jks", "store.jks", PASSWORD, "broker, authority"),
    "P12ASJKS": ("jks", "modern.p12", PASSWORD, "broker, authority"),
    "JKSASP12": ("PKCS12", "store.jks", PASSWORD, "broker, authority"),
    "JCEKS": ("JCEKS", "store.jceks", PASSWORD, "broker, authority"),
    "JKSASJCEKS": ("jceks", "store.jks", PASSWORD, "broker, authority"),
    "RC2": ("PKCS12", "rc2.p12", PASSWORD, "broker, authority"),
    "RC4": ("PKCS12", "rc4.p12", PASSWORD, "broker, authority"),
    "NOMAC": ("PKCS12", "nomac.p12", PASSWORD, "broker, authority"),
    "EMPTY": ("PKCS12", "empty.p12", "", "broker, authority"),
    "SEVERAL": ("PKCS12", "several.p12", PASSWORD, "new"),  # The first in the order of Java's hash tables.
    "SEVERALJKS": ("JKS", "several.jks", PASSWORD, "new"),
    "SHA1": ("PKCS12", "sha1.p12", PASSWORD, "sha1"),
    "SHORT": ("PKCS12", "short.p12", PASSWORD, "short"),
}


def make_stores(maker: CertificateMaker) -> None:
    def pack(name: str, certificate: str, *options: str, password: str = PASSWORD) -> None:
        run("openssl", "pkcs12", "-export", "-name", certificate, "-inkey", maker.path(certificate, "key"),
            "-in", maker.path(f"{certificate}-chain"), "-out", maker.path(name, "p12"), "-passout", f"pass:{password}",
            *options)

    def copy(source: str, target: str, kind: str) -> None:
        run("keytool", "-importkeystore", "-noprompt", "-srckeystore", maker.folder / source, "-srcstorepass", PASSWORD,
            "-destkeystore", maker.folder / target, "-deststoretype", kind, "-deststorepass", PASSWORD)

    maker.make("authority", "/CN=authority", extensions=[AUTHORITY])
    maker.make("broker", "/CN=broker", "authority")
    maker.bundle("broker-chain", ["broker", "authority"])
    maker.make("sha1", "/CN=sha1", kind="rsa", digest="sha1")
    maker.make("short", "/CN=short", kind="rsa1024")
    for name in ("old", "new"):
        maker.make(name, f"/CN={name}")
    for name in ("sha1", "short", "old", "new"):
        maker.bundle(f"{name}-chain", [name])
        pack(name, name)
    pack("modern", "broker")
    pack("rc2", "broker", "-legacy", "-certpbe", "PBE-SHA1-RC2-40", "-keypbe", "PBE-SHA1-3DES")
    pack("rc4", "broker", "-legacy", "-certpbe", "PBE-SHA1-RC4-128", "-keypbe", "PBE-SHA1-RC4-128")
    pack("nomac", "broker", "-nomac")
    pack("empty", "broker", password="")
    copy("modern.p12", "store.jks", "JKS")
    copy("modern.p12", "store.jceks", "JCEKS")
    for name in ("modern", "old", "new"):
        copy(f"{name}.p12", "several.p12", "PKCS12")
    copy("several.p12", "several.jks", "JKS")


class KeyStores(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="key-stores-")))
        cls.maker = CertificateMaker(cls.folder / "certificates")
        make_stores(cls.maker)

    def settings(self, listener: str) -> dict[str, str]:
        kind, file, password, _ = STORES[listener]
        prefix = f"listener.name.{listener.lower()}.ssl.keystore."
        return {prefix + "type": kind, prefix + "location": str(self.maker.folder / file),
                prefix + "password": password}

    def test_every_form_is_served(self) -> None:
        settings = {key: value for listener in STORES for key, value in self.settings(listener).items()}
        # A JKS trust store needs no password.
        run("keytool", "-importcert", "-noprompt", "-alias", "ca", "-file", self.maker.path("authority"), "-keystore",
            self.folder / "trust.jks", "-storetype", "JKS", "-storepass", PASSWORD)
        settings["ssl.truststore.location"] = str(self.folder / "trust.jks")
        broker = Broker(self.folder / "broker", listeners={name: "SSL" for name in STORES}, settings=settings)
        self.addCleanup(broker.kill)
        broker.start()
        for listener, (*_, served) in STORES.items():
            with self.subTest(listener):
                self.assertEqual(served_by(broker.addresses[listener]), served)

    @unittest.skipIf(default_kind() == "kafka", "Java has these ciphers itself")
    def test_a_missing_provider_of_old_ciphers_is_named(self) -> None:
        broker = Broker(self.folder / "without", listeners={"RC2": "SSL"}, settings=self.settings("RC2"))
        self.addCleanup(broker.kill)
        broker.format()
        os.environ["OPENSSL_MODULES"] = str(self.folder)
        self.addCleanup(os.environ.pop, "OPENSSL_MODULES")
        with self.assertRaisesRegex(RuntimeError, "RC2.*legacy provider is needed, and that is not installed"):
            broker.start()


def served_by(address: str) -> str:
    """The common names of the certificates that a listener sends."""
    done = subprocess.run(["openssl", "s_client", "-connect", address, "-cipher", "ALL:@SECLEVEL=0"], input=b"",
                          capture_output=True, timeout=SECONDS_MAX, check=False)
    return ", ".join(re.findall(r"^ \d s:CN = (.*)$", done.stdout.decode(), re.MULTILINE))


if __name__ == "__main__":
    unittest.main()
