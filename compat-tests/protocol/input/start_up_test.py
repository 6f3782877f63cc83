#!/usr/bin/env python3
# test compat/start-up tier=deep seconds=240
"""How the program starts, refuses to start, and stops.  Apache Kafka does the same where the text is not looked at."""

import fcntl
import os
import resource
import shutil
import signal
import socket
import subprocess
import tempfile
import termios
import time
import unittest
from collections.abc import Callable

from harness import kafka_messages as kafka
from harness.broker_process import Broker, command_of, default_kind, die_with_parent, muir_program, new_cluster_id, wait_for_end
from harness.muir_version import muir_version
from harness.polling import eventually
from harness.raw_connection import RawConnection, api_versions_request
from harness.record_batch import record_batch

SECONDS_MAX = 60
OURS = default_kind() == "muir"
USER_WITHOUT_PROCESSES = 54321
THREADS_ENOUGH = 12


class StartUp(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.TemporaryDirectory(prefix="start-up-")
        self.broker = Broker(self.folder.name)

    def tearDown(self):
        self.broker.kill()
        self.folder.cleanup()

    def refuses(self, command):
        """Ends by itself, with an error; gives what it printed."""
        done = subprocess.run(command, cwd=self.folder.name, capture_output=True, text=True, timeout=SECONDS_MAX)
        self.assertGreater(done.returncode, 0, done.stdout + done.stderr)
        return (done.stdout + done.stderr).splitlines()

    def broker_command(self, *settings):
        command = command_of(self.broker.kind)[1] + [str(self.broker.file)]
        for setting in settings:
            command += ["--override", setting]
        return command

    def one_line_with(self, lines, *words):
        found = [line for line in lines if all(word in line for word in words)]
        self.assertTrue(found, f"no line names {words}:\n" + "\n".join(lines))
        if OURS:
            self.assertEqual(len(found), 1, lines)

    def test_the_log_says_what_started(self):
        self.broker.start()
        if OURS:  # Apache Kafka says it in hundreds of lines.
            text = self.broker.log.read_text()
            for word in (*muir_version().values(), self.broker.address, str(self.broker.data), self.cluster_id()):
                self.assertIn(word, text)
            self.assertLessEqual(len(text.splitlines()), 25, text)

    def cluster_id(self):
        for line in (self.broker.data / "meta.properties").read_text().splitlines():
            if line.startswith("cluster.id="):
                return line.removeprefix("cluster.id=")
        raise AssertionError("meta.properties names no cluster")

    def test_an_override_counts_more_than_the_file(self):
        self.broker.format()
        lines = self.refuses(self.broker_command(f"log.dirs={self.broker.directory}/elsewhere"))
        self.one_line_with(lines, "meta.properties")  # The file's directory has one.

    def test_an_unknown_key_is_no_reason_to_stop(self):
        self.broker.settings = {"no.such.key": "17"}
        self.broker.start()
        if OURS:
            self.one_line_with(self.broker.log.read_text().splitlines(), "no.such.key")

    def test_a_bad_value_stops_the_start(self):
        self.broker.format()
        for key, value in (("log.segment.bytes", "lots"), ("num.partitions", "0"), ("log.cleanup.policy", "burn")):
            with self.subTest(key=key):
                self.one_line_with(self.refuses(self.broker_command(f"{key}={value}")), key, value)

    def test_a_directory_that_is_not_formatted_stops_the_start(self):
        self.broker.format()
        shutil.rmtree(self.broker.data)
        self.one_line_with(self.refuses(self.broker_command()), "meta.properties")

    @unittest.skipUnless(OURS, "a command of ours")
    def test_a_misspelled_command_is_told_the_one_that_is_close(self) -> None:
        self.one_line_with(self.refuses([muir_program(), "borker"]), "no command `borker`", "Did you mean `muir broker`?")

    @unittest.skipUnless(OURS, "a message of ours")
    def test_a_misspelled_key_is_named_when_the_settings_do_not_load(self) -> None:
        self.broker.format()
        text = self.broker.file.read_text()
        for right, wrong in ("listeners", "listners"), ("process.roles", "proces.roles"):
            self.broker.file.write_text(f"\n{text}".replace(f"\n{right}=", f"\n{wrong}="))
            self.one_line_with(self.refuses(self.broker_command()), f"The key {wrong} is unknown (did you mean {right}?)")

    @unittest.skipUnless(OURS, "an option of ours")
    def test_the_first_start_formats_if_it_may(self) -> None:
        self.broker.format()
        shutil.rmtree(self.broker.data)
        command = [*self.broker_command(), "--format-if-needed"]
        clusters = {self.cluster_after_run(command) for _ in range(2)}
        self.assertEqual(len(clusters), 1)
        (self.broker.data / "meta.properties").unlink()
        self.one_line_with(self.refuses(command), "meta.properties", "there is data in", str(self.broker.data))
        again = [muir_program(), "format", "--standalone", "-t", new_cluster_id(), "-c", str(self.broker.file)]
        self.assertIn("Restore that file", subprocess.run(again, capture_output=True, text=True, check=False).stderr)

    def cluster_after_run(self, command: list[str]) -> str:
        with open(self.broker.log, "ab") as log, subprocess.Popen(
                command, cwd=self.folder.name, stdout=log, stderr=log, preexec_fn=die_with_parent) as process:
            eventually(lambda: f"the broker responds\n{self.broker.log_tail()}", self.broker.answers, SECONDS_MAX, process=process)
            process.terminate()
        self.assertEqual(process.returncode, 0, self.broker.log_tail())
        return self.cluster_id()

    def test_a_port_in_use_stops_the_start(self):
        self.broker.format()
        host, port = self.broker.address.rsplit(":", 1)
        with socket.create_server((host, int(port))):
            done = subprocess.run(self.broker_command(), cwd=self.folder.name, capture_output=True, text=True,
                                  timeout=SECONDS_MAX)
        lines = (done.stdout + done.stderr).splitlines()
        self.assertEqual(done.returncode, 1, lines)
        if OURS:  # Apache Kafka says it with a stack.
            self.one_line_with(lines, "Cannot listen", port, "Address already in use")
        self.broker.start()  # Nothing was left behind.

    def test_a_missing_file_stops_the_start(self):
        self.refuses(command_of(self.broker.kind)[1] + [os.path.join(self.folder.name, "nowhere.properties")])

    def test_format_leaves_a_formatted_directory_alone(self):
        self.broker.format()
        before = self.cluster_id()
        command = command_of(self.broker.kind)[0] + ["--standalone", "-c", str(self.broker.file), "-t"]
        self.one_line_with(self.refuses(command + [before]), "already formatted")
        self.one_line_with(self.refuses(command + [new_cluster_id()]), "Invalid cluster.id", before)
        done = subprocess.run(command + [before, "--ignore-formatted"], capture_output=True, timeout=SECONDS_MAX)
        self.assertEqual(done.returncode, 0, done)
        self.assertEqual(self.cluster_id(), before)

    def test_format_writes_what_the_storage_tool_writes(self):
        self.broker.format()
        names = sorted(path.name for path in self.broker.data.iterdir())
        self.assertEqual(names, ["__cluster_metadata-0", "bootstrap.checkpoint", "meta.properties"])
        lines = (self.broker.data / "meta.properties").read_text().splitlines()
        keys = sorted(line.split("=")[0] for line in lines if not line.startswith("#"))
        self.assertEqual(keys, ["cluster.id", "directory.id", "node.id", "version"])
        self.assertIn("version=1", lines)
        self.assertIn("node.id=1", lines)

    def test_a_second_broker_on_the_directory_refuses(self):
        self.broker.start()
        self.refuses(self.broker_command())
        self.serves()

    def serves(self):
        with RawConnection(self.broker.address) as connection:
            self.assertIsNotNone(connection.call(api_versions_request()))

    def test_a_clean_stop_leaves_its_mark_and_a_kill_does_not(self):
        mark = self.broker.data / ".kafka_cleanshutdown"
        self.broker.start()
        self.assertFalse(mark.exists())
        self.broker.stop()
        self.assertTrue(mark.exists())
        self.broker.start()
        self.assertFalse(mark.exists())
        self.broker.kill()
        self.assertFalse(mark.exists())
        self.broker.start()
        self.serves()

    def test_a_stop_ends_connections_that_are_open(self):
        with RawConnection(self.broker.start()) as connection:
            self.assertIsNotNone(connection.call(api_versions_request()))
            self.broker.stop()
            self.assertIsNone(connection.receive())

    def start_with(self, preexec: Callable[[], None]) -> subprocess.Popen[bytes]:
        """A broker whose process has run `preexec` first: what decides about signals and limits."""
        if not self.broker.file.exists():
            self.broker.format()
        with open(self.broker.log, "ab") as log:
            process = subprocess.Popen(self.broker_command(), cwd=self.folder.name, stdout=log, stderr=log,
                                       preexec_fn=preexec)
        self.broker.process = process
        self.broker.pid_file.write_text(str(process.pid))
        eventually("the broker responds or ends", lambda: process.poll() is not None or self.broker.answers(), SECONDS_MAX)
        return process

    def stops_cleanly(self, process: subprocess.Popen[bytes]) -> None:
        self.assertTrue(wait_for_end(process.pid, SECONDS_MAX))
        self.assertTrue((self.broker.data / ".kafka_cleanshutdown").exists())
        self.broker.kill()  # What is left of it.

    def test_an_interrupt_and_a_hangup_are_clean_stops_too(self) -> None:
        for number in (signal.SIGINT, signal.SIGHUP):
            with self.subTest(signal=number):
                process = self.start_with(lambda number=number: signal.signal(number, signal.SIG_DFL))
                os.kill(process.pid, number)
                self.stops_cleanly(process)

    def test_a_signal_that_was_ignored_at_the_start_stays_ignored(self) -> None:
        """SIGHUP under nohup, SIGINT in the background of a script."""
        def ignore() -> None:
            signal.signal(signal.SIGHUP, signal.SIG_IGN)
            signal.signal(signal.SIGINT, signal.SIG_IGN)

        process = self.start_with(ignore)
        os.kill(process.pid, signal.SIGHUP)
        os.kill(process.pid, signal.SIGINT)
        self.assertFalse(wait_for_end(process.pid, 1))
        self.serves()
        os.kill(process.pid, signal.SIGTERM)
        self.stops_cleanly(process)

    def test_a_closed_terminal_is_a_clean_stop(self) -> None:
        ours, theirs = os.openpty()

        def take_terminal() -> None:
            signal.signal(signal.SIGHUP, signal.SIG_DFL)
            os.setsid()
            fcntl.ioctl(theirs, termios.TIOCSCTTY, 0)
            os.dup2(theirs, 1)
            os.dup2(theirs, 2)

        process = self.start_with(take_terminal)
        os.close(theirs)
        os.close(ours)
        self.stops_cleanly(process)

    @unittest.skipUnless(OURS and os.geteuid() == 0, "only root may start a process as a user without others")
    def test_files_of_another_user_are_no_reason_to_delete_anything(self) -> None:
        os.chmod(self.folder.name, 0o755)
        self.broker.format()
        done = subprocess.run(self.broker_command(), cwd=self.folder.name, capture_output=True, text=True, timeout=SECONDS_MAX,
                              user=USER_WITHOUT_PROCESSES, extra_groups=[])
        self.assertEqual(done.returncode, 1)
        self.assertIn("chown", done.stdout + done.stderr)
        self.assertNotRegex(done.stdout + done.stderr, r"(?i)\b(remove|delete|format)\b")

    @unittest.skipUnless(OURS and os.geteuid() == 0, "only root may start a process as a user without others")
    def test_a_limit_on_threads_is_named_and_a_few_are_enough(self) -> None:
        os.chmod(self.folder.name, 0o755)

        def as_user_with(threads: int) -> Callable[[], None]:
            def prepare() -> None:
                resource.setrlimit(resource.RLIMIT_NPROC, (threads, threads))
                os.setgroups([])
                os.setuid(USER_WITHOUT_PROCESSES)
            return prepare

        self.broker.settings = {"muir.shards": "1"}
        self.broker.format()
        for path in (self.broker.data, *self.broker.data.rglob("*")):
            os.chown(path, USER_WITHOUT_PROCESSES, -1)
        command = self.broker_command("muir.shards=1")
        done = subprocess.run(command, cwd=self.folder.name, capture_output=True, text=True, timeout=SECONDS_MAX,
                              preexec_fn=as_user_with(4))
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.one_line_with((done.stdout + done.stderr).splitlines(), "Cannot start a thread", "4 for all processes",
                           "ulimit -u")
        process = self.start_with(as_user_with(THREADS_ENOUGH))
        self.assertIsNone(process.poll(), self.broker.log_tail())
        with RawConnection(self.broker.address) as connection:
            self.assertEqual(kafka.create_topic(connection, "few-threads", 20, {"flush.messages": "1"}), 0)
            batch = record_batch([b"record"], int(time.time() * 1000))
            deadline = time.monotonic() + SECONDS_MAX
            for partition in range(20):
                while kafka.produce(connection, "few-threads", partition, batch).error != 0:  # Not open yet.
                    self.assertLess(time.monotonic(), deadline)
        os.kill(process.pid, signal.SIGTERM)
        self.stops_cleanly(process)


if __name__ == "__main__":
    unittest.main()
