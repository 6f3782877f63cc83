"""Runs commands of `muir` against one cluster, checks their results, and keeps a transcript."""

import json
import os
import pty
import select
import shlex
import subprocess
from collections.abc import Callable, Sequence
from typing import Any

from harness.commands import try_muir
from harness.polling import last_result

SECONDS_MAX = 90
REFUSED, INVALID_ARGUMENT, UNREACHABLE, UNHEALTHY = 1, 2, 3, 4


def has(found: Any, wanted: Any) -> bool:
    """Returns whether the two are equal, apart from keys that `wanted` leaves out."""
    if isinstance(wanted, dict) and wanted:
        return isinstance(found, dict) and all(key in found and has(found[key], value) for key, value in wanted.items())
    if isinstance(wanted, list):
        return isinstance(found, list) and len(found) == len(wanted) and all(map(has, found, wanted))
    return bool(found == wanted)


def on_terminal(words: Sequence[str], typed: Sequence[tuple[str, str]] = (), **variables: str) -> tuple[int, str]:
    """Runs a program on a terminal, and types each text after its prompt.  Returns the exit code and all it has shown."""
    ours, theirs = pty.openpty()
    environment = {"PATH": os.environ["PATH"], "TERM": "xterm", **variables}
    shown, seen, waiting = b"", 0, list(typed)
    with subprocess.Popen(words, stdin=theirs, stdout=theirs, stderr=theirs, env=environment, start_new_session=True) as process:
        os.close(theirs)
        try:
            while select.select([ours], [], [], SECONDS_MAX)[0]:
                shown += os.read(ours, 65536)
                if waiting and waiting[0][0].encode() in shown[seen:]:
                    seen = len(shown)
                    os.write(ours, waiting.pop(0)[1].encode())
            process.kill()
        except OSError:  # The program has closed the terminal.
            pass
        os.close(ours)
    return process.returncode, shown.decode()


class Session:
    def __init__(self, address: str) -> None:
        self.address = address
        self.transcript: list[tuple[str, str]] = []  # Each command, with its exit code and what it has printed.

    def run(self, command: str, text: str = "") -> subprocess.CompletedProcess[str]:
        return try_muir(*shlex.split(command), "--bootstrap-server", self.address, given=text)

    def record(self, command: str, done: subprocess.CompletedProcess[str]) -> None:
        self.transcript.append((command, f"{done.stdout}{done.stderr}exit {done.returncode}"))

    def does(self, command: str, printed: str, text: str = "", code: int = 0) -> None:
        """Runs the command once.  `printed` is a part of its result or of its error, with single spaces."""
        done = self.run(command, text)
        self.record(command, done)
        output = " ".join((done.stderr if code in (REFUSED, INVALID_ARGUMENT, UNREACHABLE) else done.stdout).split())
        assert done.returncode == code and printed in output, f"expected exit {code} and {printed!r}: {done}"

    def fails(self, command: str, printed: str, code: int = REFUSED) -> None:
        self.does(command, printed, code=code)

    def shows(self, command: str, wanted: Any, row: str = "", code: int = 0, before: Callable[[], None] | None = None) -> Any:
        """Repeats the command until its JSON has `wanted`, because brokers learn of a change after its response.

        Then looks for `row` in its table.
        """
        def attempt() -> subprocess.CompletedProcess[str]:
            if before:
                before()
            return self.run(f"{command} --output json")

        def is_expected(one: subprocess.CompletedProcess[str]) -> bool:
            printed = json.loads(one.stdout)
            return one.returncode == code and has(printed, wanted)

        done = last_result(attempt, is_expected, SECONDS_MAX, pause=0.1)
        assert is_expected(done), f"expected {wanted}: {done}"
        self.record(f"{command} --output json", done)
        self.does(command, row, code=code)
        return json.loads(done.stdout)
