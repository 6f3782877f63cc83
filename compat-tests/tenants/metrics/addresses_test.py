#!/usr/bin/env python3
# test compat/tenants/addresses tier=deep seconds=400
"""The host names of tenants are shown, and their certificates are checked: docs/features/tenant-security.md."""

import json
import pathlib
import ssl
import subprocess
import tempfile
import unittest

from harness.broker_process import muir_program
from harness.cluster.cluster import BOTH_ROLES, Cluster
from harness.commands import try_muir
from harness.exposition import scrape
from harness.free_ports import free_ports
from harness.polling import eventually
from harness.proxy_process import Proxy
from harness.security.certificates import Authority, Identity, run
from harness.tenants.hosting import SETTINGS, Host

EXPIRY = "muir_tenant_certificate_expiry_timestamp_seconds"


def expiry_of(certificate: pathlib.Path) -> int:
    text = subprocess.check_output(["openssl", "x509", "-noout", "-enddate", "-in", certificate], text=True)
    return ssl.cert_time_to_seconds(text.strip().removeprefix("notAfter="))


def hosted(name: str) -> list[str]:
    return [f"server.names={name}.kafka.test", f"advertised.host={{node}}-{name}.kafka.test"]


def own(identity: Identity) -> list[str]:
    return [f"ssl.keystore.key={identity.key.read_text()}", f"ssl.keystore.certificate.chain={identity.certificate.read_text()}"]


class Addresses(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="addresses-")))
        self.authority = Authority(self.folder / "certificates")

    def certificate(self, stem: str, *hosts: str) -> Identity:
        return self.authority.issue(stem, f"/CN={stem}", extensions=["subjectAltName=" + ",".join(f"DNS:{host}" for host in hosts)])

    def expired(self) -> Identity:
        identity = self.certificate("expired", "*.kafka.test")
        run("openssl", "x509", "-in", identity.certificate, "-key", identity.key, "-days", "0", "-out", self.folder / "expired.crt")
        identity.certificate = self.folder / "expired.crt"
        return identity

    def future(self) -> Identity:
        identity = self.certificate("future", "*.kafka.test")
        index, config = self.folder / "index", self.folder / "ca.cnf"
        index.touch()
        config.write_text(f"[ca]\ndefault_ca=ca\ndatabase={index}\nnew_certs_dir={self.folder}\nrand_serial=yes\ndefault_md=sha256\n"
                          "policy=any\n[any]\ncommonName=supplied\n")
        run("openssl", "ca", "-batch", "-notext", "-config", config, "-selfsign", "-keyfile", identity.key,
            "-in", identity.key.with_suffix(".csr"), "-startdate", "20900101000000Z", "-enddate", "20910101000000Z",
            "-out", identity.certificate)
        return identity

    def await_troubles(self, host: Host, wanted: set[str]) -> None:
        def named() -> set[str]:
            done = subprocess.run([muir_program(), "cluster", "health", "-b", host.broker.address, "-o", "json"],
                                  capture_output=True, check=False)
            return {one["subject"] for one in json.loads(done.stdout)["troubles"] if one["kind"] == "tenant-address"}
        eventually(lambda: f"the troubles are {wanted}, not {named()}", lambda: named() == wanted, pause=0.5)

    def test_a_broker_is_added(self) -> None:
        cluster = Cluster(self.folder, {"offsets.topic.replication.factor": "1", "min.insync.replicas": "1"}, ["muir"] * 2,
                          roles=[BOTH_ROLES, "broker"], first_id=7)
        (port,) = free_ports(1)
        protocols = {"listener.security.protocol.map": SETTINGS["listener.security.protocol.map"].replace("SASL_PLAINTEXT", "SASL_SSL")}
        wide, other = self.certificate("wide", "*.kafka.test"), self.certificate("other", "plain.kafka.test", "2-plain.kafka.test")
        first = Host(cluster.nodes[0], **protocols, **wide.key_settings("PEM"), **{"muir.admin.listener": str(port)})
        second = Host(cluster.nodes[1], **protocols, **other.key_settings("PEM"))
        self.addCleanup(second.broker.kill)
        self.enterContext(first.broker)
        narrow = self.certificate("narrow", "narrow.kafka.test", "1-NARROW.kafka.test")
        created = first.try_tenant("create", "narrow", *(f"--set={one}" for one in hosted("narrow") + own(narrow)))
        self.assertIn("warning: the tenant's certificate does not name 2-narrow.kafka.test, which the next broker needs", created.stderr)
        first.create("plain", *hosted("plain"), f"ssl.truststore.certificates={self.authority.pem()}")
        first.create("shared", *hosted("shared"))
        first.create("deep", "server.names=a.deep.kafka.test", "advertised.host={node}-deep.kafka.test")
        first.create("nameless", "server.names=nameless.kafka.test", *own(self.certificate("any", "*.kafka.test")))
        first.create("ended", *hosted("ended"), *own(self.expired()))
        self.await_troubles(first, {"deep", "ended", "nameless"})
        client_only = self.authority.issue("client", "/CN=client",
                                           extensions=["subjectAltName=DNS:*.kafka.test", "extendedKeyUsage=clientAuth"])
        for identity, words in ((client_only, "lacks the extended key usage serverAuth"), (self.future(), "is not valid yet")):
            changed = first.try_tenant("alter", "nameless", *(f"--set={one}" for one in own(identity)))
            self.assertIn(f"the tenant's certificate {words}", changed.stderr)
        first.tenant("alter", "nameless", *(f"--set={one}" for one in own(wide)))
        self.assertEqual(scrape(port).value(EXPIRY, tenant="ended", use="server"), expiry_of(self.folder / "expired.crt"))
        self.assertEqual(scrape(port).value(EXPIRY, tenant="plain", use="ca"), expiry_of(self.authority.certificate))

        second.broker.start()
        self.await_troubles(first, {"deep", "ended", "narrow", "nameless", "shared"})
        for name, words in (("narrow", "the tenant's certificate does not name 2-narrow.kafka.test"), ("ended", "has expired"),
                            ("shared", "the listener's certificate does not name 2-shared.kafka.test, shared.kafka.test"),
                            ("nameless", "server.names needs advertised.host")):
            self.assertIn(words, first.describe(name)["problem"])
        doctor = try_muir("doctor", "-b", first.broker.address)
        self.assertIn("2-narrow.kafka.test", doctor.stdout)
        described = json.loads(first.tenant("describe", "plain", "-o", "json"))
        self.assertEqual(described["hosts"], ["plain.kafka.test", "1-plain.kafka.test", "2-plain.kafka.test"])
        self.assertEqual([described["settings"][f"broker.{which}.host"] for which in (7, 8, "next")],
                         [f"{n}-plain.kafka.test" for n in (1, 2, 3)])

        first.tenant("alter", "narrow", *(f"--set={one}" for one in own(self.certificate("any", "*.kafka.test"))))
        first.tenant("alter", "nameless", "--set", "advertised.host={node}-nameless.kafka.test")
        first.tenant("suspend", "ended")
        first.tenant("delete", "deep", "--yes")
        self.await_troubles(first, {"shared"})

    def test_a_proxy(self) -> None:
        def keys(identity: Identity) -> dict[str, str]:
            pairs = (one.split("=", 1) for one in [*hosted("acme"), *own(identity), "secret=0123456789abcdef"])
            return {f"muir.tenant.acme.{key}": value.replace("\n", " ") for key, value in pairs}

        (port,) = free_ports(1)
        narrow = self.certificate("narrow", "acme.kafka.test", "1-acme.kafka.test")
        settings = {"muir.admin.listener": str(port), "muir.tenants.listeners": "SSL", "muir.proxy.node.ids": "1-2",
                    **self.authority.server("proxy").key_settings("PEM")}
        proxy = self.enterContext(Proxy(self.folder / "proxy", f"127.0.0.1:{free_ports(1)[0]}", settings | keys(narrow),
                                        listeners={"SSL": "SSL"}))
        eventually("the proxy has a trouble", lambda: scrape(port).value("muir_troubles", kind="tenant-address") == 1)
        self.assertEqual(scrape(port).value(EXPIRY, tenant="acme", use="server"),
                         min(map(expiry_of, (narrow.certificate, self.authority.certificate))))
        proxy.reload(settings | keys(self.certificate("any", "*.kafka.test")))
        eventually("it has ended", lambda: scrape(port).value("muir_troubles", kind="tenant-address") == 0)


if __name__ == "__main__":
    unittest.main()
