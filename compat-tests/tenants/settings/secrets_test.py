#!/usr/bin/env python3
# test compat/tenants/secrets tier=deep seconds=400
"""Secrets leave the disks of all brokers when they are replaced or deleted, and are in no core dump."""

import base64
import os
import pathlib
import resource
import signal
import tempfile
import unittest

from harness.cluster.cluster import Cluster
from harness.live_files import file_contents
from harness.polling import eventually
from harness.proxy_process import Proxy
from harness.security.certificate_maker import CertificateMaker
from harness.tenants.belongings import scram_user
from harness.tenants.hosting import Host

# With these, an ordinary compaction would come too late.
RELUCTANT = {"log.cleaner.backoff.ms": "3600000", "log.cleaner.min.compaction.lag.ms": "3600000", "log.segment.delete.delay.ms": "3600000"}


def has_bytes(folder: pathlib.Path, wanted: bytes) -> bool:
    while True:
        try:
            return any(wanted in file.read_bytes() for file in list(folder.rglob("*"))
                       if file.is_file() and not file.name.endswith("index"))
        except FileNotFoundError:  # The broker has renamed a file, which may have the bytes.
            continue


class Disks(unittest.TestCase):
    def setUp(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="secrets-")))
        self.maker = CertificateMaker(folder / "certificates")
        self.cluster = Cluster(folder, kinds=("muir",) * 3)
        self.hosts = [Host(node, **RELUCTANT) for node in self.cluster.nodes]
        self.enterContext(self.cluster)

    def holders(self, secret: bytes) -> list[int]:
        return [node.node_id for node in self.cluster.nodes if has_bytes(node.data, secret)]

    def wait_for_holders(self, secret: bytes, *nodes: int) -> None:
        eventually(lambda: f"{nodes} have the secret, not {self.holders(secret)}", lambda: self.holders(secret) == list(nodes), pause=0.2)

    def set_key(self, tenant: str, name: str) -> bytes:
        """Returns a line of the new private key, when all brokers have it."""
        self.maker.make(name, f"/CN={name}")
        self.hosts[0].tenant("alter", tenant, "--set-file", f"ssl.keystore.key={self.maker.path(name, 'key')}",
                             "--set-file", f"ssl.keystore.certificate.chain={self.maker.path(name)}")
        line = self.maker.path(name, "key").read_bytes().splitlines()[2]
        self.wait_for_holders(line, 1, 2, 3)
        return line

    def set_password(self) -> bytes:
        """Returns the salt of the new credential."""
        client, salt = self.hosts[0].client("ONE"), os.urandom(24)
        self.addCleanup(client.close)
        client.must("AlterUserScramCredentials", upsertions=[{**scram_user("admin", "password"), "salt": salt}])
        self.wait_for_holders(salt, 1, 2, 3)
        return salt

    def secret_of(self, tenant: str) -> bytes:
        log = b"".join(file_contents(self.cluster.nodes[0].data, "__muir_tenants-0/*.log"))
        secret = log.split(f"{tenant}/setting/secret".encode())[1][1:44]
        self.assertEqual(len(base64.b64decode(secret + b"=")), 32)
        return secret

    def test_replaced_and_deleted_secrets_leave_all_disks(self) -> None:
        host = self.hosts[0]
        host.create("acme", "listeners=ONE")
        host.create("zenith", "listeners=TWO")
        secret, neighbours = self.secret_of("acme"), self.set_key("zenith", "neighbour")
        replaced = [self.set_key("acme", "first"), self.set_password()]
        key, salt = self.set_key("acme", "second"), self.set_password()
        for one in replaced:
            self.wait_for_holders(one)

        self.cluster.nodes[2].stop()
        self.assertIn("NOT complete", host.tenant("delete", "acme", "--yes"))
        self.assertEqual(self.holders(key), [3])
        self.cluster.nodes[2].start()
        eventually("the deletion is complete", lambda: "acme" not in host.tenant("list"), pause=0.2)
        self.assertEqual(self.holders(key), [])
        for one in (salt, secret):
            self.wait_for_holders(one)
        self.assertEqual(self.holders(neighbours), [1, 2, 3])


class CoreDumps(unittest.TestCase):
    def start(self, *environment: str) -> Proxy:
        proxy = Proxy(self.enterContext(tempfile.TemporaryDirectory(prefix="dumps-")), "127.0.0.1:1", {"muir.shards": 1})
        limit = resource.getrlimit(resource.RLIMIT_CORE)[1]
        if limit != resource.RLIM_INFINITY:
            self.skipTest("this process may not allow core dumps")
        # A sanitizer would set the limit itself.
        options = [f"{name}={os.environ.get(name, '')}:disable_coredump=0" for name in ("ASAN_OPTIONS", "TSAN_OPTIONS")]
        proxy.runner = ["prlimit", "--core=1000000:unlimited", "env", "-u", "MUIR_CORE_DUMPS", *options, *environment]
        self.addCleanup(proxy.kill)
        proxy.start()
        return proxy

    def limit_and_filter(self, proxy: Proxy) -> tuple[int, int]:
        pid = proxy.running().pid
        return resource.prlimit(pid, resource.RLIMIT_CORE)[0], int(pathlib.Path(f"/proc/{pid}/coredump_filter").read_text(), 16)

    def test_a_crash_leaves_no_dump(self) -> None:
        proxy = self.start()
        self.assertEqual(self.limit_and_filter(proxy), (1, 0))
        proxy.running().send_signal(signal.SIGQUIT)
        self.assertEqual(proxy.running().wait(), -signal.SIGQUIT)
        self.assertEqual(list(proxy.directory.glob("core*")), [])

    def test_a_developer_can_allow_dumps(self) -> None:
        own_filter = int(pathlib.Path("/proc/self/coredump_filter").read_text(), 16)
        self.assertEqual(self.limit_and_filter(self.start("MUIR_CORE_DUMPS=1")), (1_000_000, own_filter))


if __name__ == "__main__":
    unittest.main()
