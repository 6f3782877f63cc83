"""The archive serves on other systems and on arm64, with everything that loads a library or executes the program again."""

import os
import pathlib
import shutil
import ssl
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Callable

from harness import tiering
from harness.broker_process import Broker, die_with_parent
from harness.cluster.cluster import Cluster
from harness.cluster.cluster_state import partitions_of
from harness.free_ports import free_ports
from harness.paths import COMPAT, ROOT
from harness.polling import eventually
from harness.raw_connection import RawConnection, api_versions_request
from harness.s3_mock import S3Mock
from harness.security.certificates import Authority
from harness.test_cache import step
from harness.tiered_case import TieredCase
from install.release.foreign_roots import NOBODY, ForeignRoot, with_debian_13, with_glibc_2_28
from install.release.release_files import block_of_the_manual, released, unpack

CERTIFICATES = ROOT / "auth/tls/testdata"
FIRST_RECORD = f"""
cd /tmp && id -u
{block_of_the_manual("tar -xzf")} >broker.log 2>&1 &
until grep -qs 'Kafka Server started' broker.log; do kill -0 $! || exec cat broker.log; sleep 0.02; done
echo hello | muir produce -t greetings && muir consume -t greetings -e
kill $! && wait $!
"""
# Only this process and its children execute programs for arm64 by qemu.  That needs Linux 6.7.
UNDER_QEMU = r"""#!/bin/sh
exec unshare --user --map-root-user --mount sh -ec '
  mount -t binfmt_misc none /proc/sys/fs/binfmt_misc
  printf %s ":arm64:M:18:\xb7\x00::/usr/bin/qemu-aarch64:" >/proc/sys/fs/binfmt_misc/register
  exec "$0" "$@"' PROGRAM "$@"
"""


class OnAnotherSystem:
    make_root: Callable[[pathlib.Path], ForeignRoot]

    @classmethod
    def setUpClass(cls) -> None:
        cls.system = cls.make_root(pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="foreign-"))) / "root")
        unpack("amd64", cls.system.path / "opt/muir")
        cls.muir = cls.system.command("muir", "/opt/muir/bin/muir")

    def run_with_the_archive(self, script: str, *arguments: object) -> None:
        step(sys.executable, COMPAT / script, *arguments, env={**os.environ, "MUIR": str(self.muir)})

    def test_a_user_unpacks_it_and_has_a_first_record(self) -> None:
        shutil.copy(released("*-linux-amd64.tar.gz"), self.system.path / "tmp")
        enter = 'ip link set lo up; mount -t proc proc "$0/proc"; mount --rbind /dev "$0/dev"; exec chroot --userspec=$1:$1 "$0" sh -c "$2"'
        for name in "proc", "dev":
            (self.system.path / name).mkdir(exist_ok=True)
        began = time.monotonic()
        output = step("unshare", "--net", "--mount", "sh", "-ec", enter, self.system.path, NOBODY, FIRST_RECORD,
                      env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin"}, seconds=120)
        print(f"unpacked, started, produced, consumed and stopped in {time.monotonic() - began:.1f} s", end=" ", flush=True)
        self.assertEqual(output, f"{NOBODY}\nhello\n")

    def test_clients_log_in_by_every_mechanism(self) -> None:
        self.run_with_the_archive("security/matrix_test.py", ROOT / "build/rdkafka_logins")

    def test_the_plugins_of_cyrus_and_openssl_are_loaded(self) -> None:
        self.run_with_the_archive("security/gssapi_test.py", "-k", "the_command_line_logs_in")
        self.run_with_the_archive("security/plain_verifier_test.py", "-k", "users_of_sasldb", "-k", "a_user_of_ldap")
        self.run_with_the_archive("security/key_stores_test.py", "-k", "every_form")

    def test_a_tiered_topic_uses_the_authorities_of_the_system(self) -> None:
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(CERTIFICATES / "chain.pem", CERTIFICATES / "key.pem")
        broker = Broker(self.folder / "node", settings=tiering.quick_settings() | self.enterContext(S3Mock(tls)).settings())
        broker.program = self.muir
        broker.environment = {name: value for name, value in os.environ.items() if not name.endswith(("CERT_FILE", "CERT_DIR", "BUNDLE"))}
        broker.format()
        shutil.copy(Authority(self.folder / "other").certificate, self.system.certificates)
        refused = subprocess.run(broker.command(), env=broker.environment, capture_output=True, text=True, timeout=120, check=False)
        self.assertIn("certificate", refused.stdout + refused.stderr)
        shutil.copy(CERTIFICATES / "ca.pem", self.system.certificates)
        self.adopt(broker)
        broker.start()
        topic = self.topic().create()
        topic.verify(0, topic.fill_store(3))


class WithGlibc228(OnAnotherSystem, TieredCase):
    make_root = staticmethod(with_glibc_2_28)


class OnDebian13(OnAnotherSystem, TieredCase):
    make_root = staticmethod(with_debian_13)

    def test_a_module_of_the_name_service_is_used(self) -> None:
        run = ("chroot", self.system.path, "apt-get", "-q", "-y", "--no-install-recommends")
        step(*run, "update")
        step(*run, "install", "libnss-myhostname")
        (self.system.path / "etc/nsswitch.conf").write_text("hosts: files myhostname\n")
        broker = self.start_broker()
        self.assertIn("Cluster id", step(self.muir, "cluster", "nodes", "-b", broker.address.replace("127.0.0.1", "only.its.localhost")))


class Archive(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="archive ")))

    def test_upgrades_in_place_by_a_symbolic_link_and_stops_by_kafkas_script(self) -> None:
        old, _ = (unpack("amd64", self.folder / name) for name in ("old", "new"))
        current = self.folder / "current"
        current.symlink_to("old")
        broker = Broker(self.folder / "node", node_id=56134)
        broker.program = current / "bin/muir"
        self.addCleanup(broker.kill)
        broker.start()
        connection = self.enterContext(RawConnection(broker.address))
        connection.call(api_versions_request())
        process = pathlib.Path(f"/proc/{broker.process.pid}")
        for name in "new", "old", "new":
            step("ln", "-sfn", name, current)
            self.assertRegex(step(old, "upgrade", "--pid", broker.process.pid), "connections passed 1, closed 0")
            connection.call(api_versions_request())
            files = {line.split(maxsplit=5)[5] for line in (process / "maps").read_text().splitlines() if ".so" in line or "/muir" in line}
            self.assertEqual([file for file in files if not file.startswith(f"{self.folder / name}/")], [])
            self.assertEqual((process / "comm").read_text(), "muir\n")
        (self.folder / "old/lib/muir/program/muir").unlink()
        step("ln", "-sfn", "old", current)
        refused = subprocess.run([self.folder / "new/bin/muir", "upgrade", "--pid", process.name], capture_output=True,
                                 text=True, check=False)
        self.assertIn("keeps its old program", refused.stderr)
        connection.call(api_versions_request())
        step(self.folder / "new/lib/muir/bin/kafka-server-stop.sh", f"--node-id={broker.node_id}")
        self.assertEqual(broker.process.wait(60), 0)

    def test_a_link_to_the_launcher_works_and_a_copy_says_what_it_lacks(self) -> None:
        launcher = unpack("amd64", self.folder / "muir")
        (self.folder / "link").symlink_to(launcher)
        self.assertEqual(step("./link", "--version", cwd=self.folder), step(launcher, "--version"))
        copy = subprocess.run([shutil.copy(launcher, self.folder / "copy")], capture_output=True, text=True, check=False)
        self.assertEqual(copy.returncode, 1)
        self.assertIn("make a symbolic link instead of a copy", copy.stderr)

    def test_an_arm64_node_serves_librdkafka_over_tls_beside_two_others(self) -> None:
        amd64, arm64 = (unpack(name, self.folder / name) for name in ("amd64", "arm64"))
        emulated = self.folder / "emulated"
        emulated.write_text(UNDER_QEMU.replace("PROGRAM", f'"{arm64}"'))
        emulated.chmod(0o755)
        self.assertEqual(step(emulated, "--version"), step(amd64, "--version"))
        authority = Authority(self.folder / "authority")
        cluster = Cluster(self.folder, authority.server("broker").key_settings("PKCS12") | authority.trust_settings("PKCS12"))
        ports = free_ports(3)
        for node, program, port in zip(cluster.nodes, (emulated, amd64, amd64), ports, strict=True):
            node.program = program
            node.settings = node.settings | {"listeners": f"{node.listeners},SSL://localhost:{port}", "inter.broker.listener.name": "SSL",
                                             "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SSL:SSL"}
        kcat = ["kcat", "-b", f"localhost:{ports[0]}", "-X", "security.protocol=SSL", "-X", f"ssl.ca.location={authority.certificate}",
                "-t", "mixed"]
        with cluster:
            step(amd64, "topic", "create", "mixed", "--partitions", 3, "-b", cluster.bootstrap)
            cluster.wait_until_whole("mixed", 3)
            cluster.lead_by_preference("mixed", cluster.nodes[0])
            self.assertIn("qemu-aarch64", os.readlink(f"/proc/{cluster.nodes[0].process.pid}/exe"))
            written = []
            for codec in "none", "gzip", "snappy", "lz4", "zstd":
                lines = [f"{codec}-{number}:{'value ' * 20}\n" for number in range(300)]
                subprocess.run([*kcat, "-P", "-K:", "-z", codec, "-X", "acks=all"], input="".join(lines), text=True, check=True,
                               timeout=120, preexec_fn=die_with_parent)
                written += lines
            read = [*kcat, "-C", "-e", "-q", "-X", "check.crcs=true", "-f", "%k:%s\n"]
            self.assertCountEqual(step(*read).splitlines(keepends=True), written)
            cluster.nodes[0].stop()  # Now the others serve what they have copied from it.
            eventually("others lead", lambda: all(one.leader > 1 for one in partitions_of(cluster.nodes[1].address, "mixed")))
            self.assertCountEqual(step(*read, "-b", f"localhost:{ports[1]}").splitlines(keepends=True), written)
