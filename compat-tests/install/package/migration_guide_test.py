#!/usr/bin/env python3
"""The commands of docs/start/migration.md for bare machines and for Ansible replace three Kafka nodes, and bring them back.

migration_guide_test.py PACKAGE.deb: boots a new Debian with three units in a container without a network.  Needs root.
"""

import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

from harness.broker_process import new_cluster_id
from harness.paths import HARNESS, ROOT
from harness.test_cache import kafka_jars
from install.package.clean_root import CleanRoot
from install.package.probe_unit import UNIT as PROBE_UNIT

DOCS = ROOT / "docs" / "start"
SECONDS_MAX = 1200
UNITS = {1: "kafka", 2: "kafka-2", 3: "kafka-3"}  # The first has the names of the guide's examples.
JAVA = "/usr/bin/java -Xmx512m -XX:TieredStopAtLevel=1 -cp '/opt/kafka/*'"
SETTINGS = """\
process.roles=broker,controller
node.id={node}
listeners=PLAINTEXT://127.0.0.{node}:9092,CONTROLLER://127.0.0.{node}:9093
controller.listener.names=CONTROLLER
controller.quorum.voters=1@127.0.0.1:9093,2@127.0.0.2:9093,3@127.0.0.3:9093
log.dirs=/var/lib/kafka/{node}
default.replication.factor=3
min.insync.replicas=2
"""
KAFKA_UNIT = """\
[Service]
User=kafka
ExecStartPre={java} kafka.tools.StorageTool format -t {cluster_id} -c /etc/{unit}/server.properties --ignore-formatted
ExecStart={java} kafka.Kafka /etc/{unit}/server.properties
SuccessExitStatus=143
"""
# `show` writes a record, and prints the programs of the nodes and all records.
PROBE = """\
#!/bin/bash
exec 3>&1 >/root/log 2>&1
set -ex
trap 'systemctl poweroff --no-block' EXIT
cd /root
export HOME=/root LC_ALL=C.UTF-8 BROKERS=127.0.0.1:9092,127.0.0.2:9092,127.0.0.3:9092
show() {{
  echo "$1" | muir produce -b $BROKERS -t steps
  echo $(for unit in {units}; do cat /proc/$(systemctl show -p MainPID --value $unit)/comm; done) \\
    $(muir consume -b $BROKERS -t steps -e) >&3
}}
systemctl start {units}
{install}
muir cluster wait -b $BROKERS
{there}
show a
{back}
show b
{ansible_there}
show c
{ansible_there}
show d
{ansible_back}
show e
echo "the package's service is $(systemctl is-active muir)" >&3
systemctl kill -s KILL {units}
"""


def commands_of_guide() -> dict[str, str]:
    blocks = re.findall(r"```sh\n(.*?)\n```", (DOCS / "migration.md").read_text(encoding="utf-8"), re.DOTALL)
    return dict(zip(("install", "there", "back", "ansible_there", "ansible_back"), blocks, strict=False))


def add_kafka(root: CleanRoot) -> None:
    shutil.copytree(kafka_jars(HARNESS / "java"), root.inside("/opt/kafka"))
    root.inside("/opt/kafka").chmod(0o755)
    root.run("useradd", "--system", "--create-home", "--home-dir", "/var/lib/kafka", "kafka")
    cluster_id, inventory = new_cluster_id(), "[kafka]\n"
    for node, unit in UNITS.items():
        root.inside(f"/etc/{unit}").mkdir()
        root.inside(f"/etc/{unit}/server.properties").write_text(SETTINGS.format(node=node))
        root.inside(f"/etc/systemd/system/{unit}.service").write_text(KAFKA_UNIT.format(java=JAVA, unit=unit, cluster_id=cluster_id))
        inventory += f"node-{node} ansible_connection=local kafka_unit={unit} kafka_settings=/etc/{unit}/server.properties\n"
    root.inside("/root/inventory").write_text(inventory)


class MigrationGuide(unittest.TestCase):
    package: pathlib.Path

    def prepare(self, root: CleanRoot) -> None:
        root.run("apt-get", "update", "-q")
        subprocess.run(["mount", "-t", "proc", "proc", root.inside("/proc")], check=True)  # Java's package runs Java.
        try:
            root.install(self.package, "systemd-sysv", "dbus", "openjdk-17-jre-headless", "ansible-core", "python3-apt",
                         "libsasl2-modules-gssapi-mit")
        finally:
            subprocess.run(["umount", root.inside("/proc")], check=True)
        root.run("dpkg", "--purge", "muir")  # Its dependencies stay installed, so the guide's command needs no network.
        add_kafka(root)
        for file in self.package, DOCS / "migration" / "replace-nodes.yaml":
            shutil.copy(file, root.inside("/root"))
        root.inside("/root/probe").write_text(PROBE.format(units=" ".join(UNITS.values()), **commands_of_guide()))
        root.inside("/root/probe").chmod(0o755)
        root.inside("/etc/systemd/system/probe.service").write_text(PROBE_UNIT)
        root.run("systemctl", "enable", "probe.service")
        root.run("systemctl", "mask", "systemd-networkd-wait-online.service")
        root.inside("/etc/machine-id").unlink(missing_ok=True)

    def test_the_commands_replace_the_nodes_and_bring_them_back(self) -> None:
        root = CleanRoot(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="migration-guide-"))) / "root")
        self.prepare(root)
        subprocess.run(["systemd-nspawn", "--boot", f"--directory={root.path}", "--private-network", "--register=no", "--keep-unit"],
                       stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, timeout=SECONDS_MAX,
                       check=False)
        self.assertEqual(root.inside("/root/found").read_text().splitlines(), [
            "muir java java a", "java java java a b", "muir muir muir a b c", "muir muir muir a b c d", "java java java a b c d e",
            "the package's service is inactive"], root.inside("/root/log").read_text(errors="replace")[-6000:])


if __name__ == "__main__":
    MigrationGuide.package = pathlib.Path(sys.argv.pop()).resolve()
    unittest.main()
