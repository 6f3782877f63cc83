"""One broker that has its settings from environment variables alone, run as a container runs it."""

import pathlib
import signal
import subprocess
import unittest
from collections.abc import Sequence

from harness.broker_process import die_with_parent
from harness.polling import last_result

SECONDS_MAX = 60
POLL_SECONDS = 0.05


class Container:
    def __init__(self, program: Sequence[str], variables: dict[str, str], log: pathlib.Path) -> None:
        """`program` is what runs `muir` there.  It sees these variables and no others."""
        self.program = list(program)
        self.variables = variables
        self.log = log
        self.process: subprocess.Popen[bytes] | None = None

    def start(self) -> None:
        """Returns once the broker is healthy."""
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(self.start_command(), env=self.variables, stdin=subprocess.DEVNULL, stdout=log,
                                            stderr=log, preexec_fn=die_with_parent)
        if not last_result(self.is_healthy, lambda is_healthy: is_healthy or self.process.poll() is not None, SECONDS_MAX, POLL_SECONDS):
            self.kill()
            raise RuntimeError(f"the broker did not start\n{self.log.read_text(errors='replace')}")

    def start_command(self) -> list[str]:
        return [*self.program, "broker", "--env-config=auto", "--format-if-needed"]

    def is_healthy(self) -> bool:
        return self.run("health", "--env-config=auto").returncode == 0

    def run(self, *arguments: str, text: str = "") -> subprocess.CompletedProcess[str]:
        """Runs `muir` beside the broker, as `docker exec` does."""
        return subprocess.run([*self.program, *arguments], input=text, env=self.variables, capture_output=True, text=True,
                              timeout=SECONDS_MAX, check=False)

    def stop(self) -> int:
        """Sends SIGTERM, as `docker stop` does, and returns the exit code."""
        assert self.process is not None
        self.process.send_signal(signal.SIGTERM)
        return self.process.wait(timeout=SECONDS_MAX)

    def kill(self) -> None:
        if self.process is not None and self.process.poll() is None:
            self.process.kill()
            self.process.wait()


def keep_data_over_a_restart(test: unittest.TestCase, first: Container, second: Container, client: Sequence[str]) -> None:
    """Writes a record to a broker, and reads it from the one that is started on the same data.  `client` has the options
    of `muir produce` and `muir consume` that name the broker."""
    topic = [*client, "-t", "greetings"]
    first.start()
    produced = first.run("produce", *topic, text="hello\n")
    test.assertEqual(produced.returncode, 0, produced.stderr)
    test.assertEqual(first.stop(), 0)
    test.assertFalse(first.is_healthy())
    second.start()
    consumed = second.run("consume", *topic, "-e")
    test.assertEqual(consumed.stdout, "hello\n", consumed.stderr)
    test.assertEqual(second.stop(), 0)
