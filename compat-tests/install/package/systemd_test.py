#!/usr/bin/env python3
"""systemd runs the package's unit: start, kill -9 and restart, stop.

systemd_test.py PACKAGE.deb: boots a new Debian with it in a container without a network.  Needs root.
"""

import pathlib
import subprocess
import sys
import tempfile
import unittest

from install.package.clean_root import CleanRoot
from install.package.probe_unit import UNIT

SECONDS_MAX = 120
# Each line that it prints is a fact that the test knows.
PROBE = """\
#!/bin/sh
state() { systemctl show -p "$1" --value muir; }
echo "status: $(state StatusText)"
echo hello | muir produce -t greetings
systemctl kill -s KILL muir
until [ "$(state NRestarts)" = 1 ] && systemctl -q is-active muir; do sleep 0.1; done
echo "after kill -9: $(muir consume -t greetings -e)"
systemctl stop muir
echo "stopped: $(state Result) $(state ExecMainStatus)"
systemctl poweroff --no-block
"""


class Systemd(unittest.TestCase):
    package: pathlib.Path

    def test_runs_the_unit(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="systemd-")))
        root = CleanRoot(folder / "root")
        root.run("apt-get", "update", "-q")
        root.install(self.package, "systemd-sysv", "dbus")
        root.inside("/root/probe").write_text(PROBE, encoding="ascii")
        root.inside("/root/probe").chmod(0o755)
        root.inside("/etc/systemd/system/probe.service").write_text(UNIT, encoding="ascii")
        root.run("systemctl", "enable", "probe.service")
        root.run("systemctl", "mask", "systemd-networkd-wait-online.service")
        root.inside("/etc/machine-id").unlink(missing_ok=True)
        subprocess.run(["systemd-nspawn", "--boot", f"--directory={root.path}", "--private-network", "--register=no", "--keep-unit"],
                       stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, timeout=SECONDS_MAX,
                       check=False)
        self.assertEqual(root.inside("/root/found").read_text(encoding="utf-8").splitlines(), [
            "status: Serving clients at 127.0.0.1:9092", "after kill -9: hello", "stopped: success 0"])


if __name__ == "__main__":
    Systemd.package = pathlib.Path(sys.argv.pop()).resolve()
    unittest.main()
