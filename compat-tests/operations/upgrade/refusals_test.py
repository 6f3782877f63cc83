#!/usr/bin/env python3
# test compat/upgrade/refusals tier=deep seconds=300
"""An upgrade in place that cannot succeed leaves the old program serving, and `muir upgrade` says why."""

import os
import pathlib
import signal
import socket
import subprocess
import unittest

from harness.broker_process import is_alive
from harness.free_ports import free_ports
from harness.polling import eventually
from harness.proxy_process import Proxy
from harness.raw_connection import RawConnection
from operations.upgrade.installation import BUILT, SECONDS_MAX, try_upgrade
from operations.upgrade.upgrade_case import UpgradeCase, is_served


class Refusals(UpgradeCase):
    def expect_failure(self, pid: int, text: str, *options: str) -> None:
        done = try_upgrade(pid, *options)
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        self.assertIn(text, done.stderr)

    def expect_refusal(self, text: str) -> None:
        connection = self.served()
        self.expect_failure(self.broker.process.pid, text)
        self.assertTrue(is_served(connection))
        self.assertIn("Refused to upgrade in place", self.broker.log_tail(3))
        self.assertNotIn("Shutting down", self.broker.log.read_text())

    def test_a_broken_program_is_refused(self) -> None:
        self.start()
        for text, mode, why in (
                ("not a program", 0o755, "Exec format error"),
                ("#!/bin/sh\n", 0o644, "Permission denied"),
                ("#!/bin/sh\n", 0o755, "status 0: no output"),
                ("#!/bin/sh\nprintf 'no\\033[2Jlibrary\\nsucceeded x' >&2; exit 127\n", 0o755, "status 127: no [2Jlibrary succeeded x"),
                ("#!/bin/sh\nkill -KILL $$\n", 0o755, "ended by signal 9"),
                (f'#!/bin/sh\nexec "{BUILT}" broker --check-upgrade=2 "$3"\n', 0o755, "writes version 2 of the upgrade state")):
            self.installation.install_text(text, mode)
            self.expect_refusal(why)
        self.installation.path.unlink()
        self.expect_refusal("No such file or directory")
        self.upgrade()

    def test_settings_with_which_the_program_would_not_start_are_refused(self) -> None:
        self.start()
        original, listeners = self.broker.file.read_text(), self.setting("listeners")
        taken = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        protocols = {"listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,MORE:PLAINTEXT,SSL:SSL"}
        for settings, why in (
                ({"num.partitions": "many"}, "num.partitions"),
                ({"muir.admin.listener": str(taken.getsockname()[1])}, "Failed to bind muir.admin.listener"),
                ({"muir.admin.listener": "0.0.0.0:0"}, "needs https://"),
                ({"log.dirs": str(self.folder / "unformatted")}, "No readable meta.properties"),
                ({"listeners": f"{listeners},MORE://127.0.0.1:{taken.getsockname()[1]}", **protocols}, "Address already in use"),
                ({"listeners": f"{listeners},SSL://127.0.0.1:0", **protocols, "ssl.keystore.type": "PEM",
                  "ssl.keystore.location": str(self.folder / "missing.pem")}, "missing.pem")):
            self.configure(settings)
            self.expect_refusal(why)
            self.broker.file.write_text(original)

    def test_the_port_of_the_admin_listener_is_no_obstacle(self) -> None:
        (port,) = free_ports(1)
        self.start(settings={"muir.admin.listener": str(port)})
        self.upgrade()
        with RawConnection(f"127.0.0.1:{port}", SECONDS_MAX) as connection:
            connection.socket.sendall(b"GET /readyz HTTP/1.0\r\n\r\n")
            self.assertTrue(connection.socket.recv(100).startswith(b"HTTP/1.1 200"))

    def test_the_old_program_runs_again_if_the_new_one_changes_after_its_check(self) -> None:
        self.start()
        connection, process = self.served(), pathlib.Path(f"/proc/{self.broker.process.pid}")
        self.installation.install_text(f'#!/bin/sh\n"{BUILT}" "$@" && rm "$0"\n')
        self.expect_failure(self.broker.process.pid, "The old program runs again")
        self.assertTrue(self.installation.copies[0].samefile(process / "exe"))
        self.assertEqual((process / "comm").read_text(), "muir\n")
        self.upgrade()
        self.assertTrue(is_served(connection))

    def test_an_upgrade_follows_a_replaced_symbolic_link(self) -> None:
        self.installation.next.symlink_to(self.installation.copies[0])
        self.installation.next.replace(self.installation.path)
        self.launch()
        self.installation.next.symlink_to(self.installation.copies[1])
        self.installation.next.replace(self.installation.path)
        self.assertEqual(try_upgrade(self.broker.process.pid).returncode, 0)
        self.assertTrue(self.installation.copies[1].samefile(f"/proc/{self.broker.process.pid}/exe"))

    def test_a_stop_ends_a_check_that_hangs(self) -> None:
        self.start()
        pid_file = self.folder / "check.pid"
        self.installation.install_text(f'#!/bin/sh\necho $$ >"{pid_file}.new"; mv "{pid_file}.new" "{pid_file}"; exec sleep 600\n')
        self.expect_failure(self.broker.process.pid, "has not finished the upgrade within 1 s", "--timeout", "1")
        eventually("the check runs", pid_file.exists)
        self.served()
        self.broker.stop()
        self.assertFalse(is_alive(int(pid_file.read_text())))

    def test_only_a_broker_gets_the_signal_and_a_proxy_ignores_it(self) -> None:
        self.start()
        self.expect_failure(0, "--pid must be")
        with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as other:
            self.expect_failure(other.pid, "is not a Muir broker")
        self.assertEqual(other.returncode, 0)
        with Proxy(self.folder / "proxy", self.broker.address) as proxy:
            self.expect_failure(proxy.process.pid, "is not a Muir broker")
            proxy.process.send_signal(signal.SIGUSR2)
            eventually("the proxy logs the signal", lambda: "Ignored SIGUSR2" in proxy.log.read_text())

    def test_a_malformed_state_prevents_the_start(self) -> None:
        header = b"MUIRUPGR\0\0\0\1"
        for state, why in ((b"", "not the state of an upgrade"), (b"MUIRUPGR\0\0\0\2", "it has version 2"),
                           (header + b"\xff" * 20, "it is malformed"),
                           (header + bytes(8) + b"\0\0\3\xe7" + bytes(16), "one that is not open")):
            with open(os.memfd_create("state"), "wb", buffering=0) as file:
                file.write(state)
                done = subprocess.run([BUILT, "broker", str(self.folder / "unread.properties")], pass_fds=[file.fileno()],
                                      env={**os.environ, "MUIR_UPGRADE_STATE_FD": str(file.fileno())},
                                      capture_output=True, text=True, timeout=SECONDS_MAX, check=False)
            self.assertEqual(done.returncode, 1)
            self.assertIn(why, done.stderr)


if __name__ == "__main__":
    unittest.main()
