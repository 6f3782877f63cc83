"""Reads the code blocks of the manual, and follows them as a reader would: docs/internals/testing-security.md."""

import dataclasses
import os
import pathlib
import re
import shlex
import subprocess
from collections.abc import Callable

from harness.polling import eventually

SECONDS_MAX = 60
PARTS = re.compile(r"^#+ (?P<heading>[^\n]+)|^ *```(?P<language>\w*)\n(?P<text>.*?)^ *```$|^\n(?P<indented> {4,}\S[^\n]*\n)",
                   re.MULTILINE | re.DOTALL)
COMMAND_AND_OUTPUT = re.compile(r"^\$ ((?:[^\n]*\\\n)*[^\n]*)\n(.*?)(?=^\$ |\Z)", re.MULTILINE | re.DOTALL)
NOTICE_OF_RETRY = re.compile(r"^.*; retrying\n", re.MULTILINE)  # A command prints it when the broker is slow.


@dataclasses.dataclass(frozen=True)
class Block:
    heading: str
    language: str
    text: str


def blocks_of(page: str) -> list[Block]:
    """Returns the fenced and the indented blocks of a page's text, except for examples of output."""
    heading, blocks = "", []
    for part in PARTS.finditer(page):
        if part["heading"]:
            heading = part["heading"]
        elif part["language"] != "text":
            blocks.append(Block(heading, part["language"] or "", part["text"] or part["indented"]))
    return blocks


def wait_until_started(broker: subprocess.Popen[bytes], log: pathlib.Path) -> None:
    eventually(lambda: f"the broker has started\n{log.read_text()}", lambda: b"Kafka Server started" in log.read_bytes(),
               SECONDS_MAX, process=broker)


class Reader:
    """A reader with an empty directory, in which `muir` and `build/muir` work, and at most one running broker."""

    def __init__(self, folder: pathlib.Path, program: str, before_exec: Callable[[], None]) -> None:
        self.folder = folder
        self.log = folder / "broker.log"
        self.replacements: dict[str, str] = {}  # For addresses that the test cannot use.
        self.environment = {**os.environ, "PATH": f"{folder / 'build'}:{os.environ['PATH']}"}
        self._before_exec = before_exec
        self._broker: subprocess.Popen[bytes] | None = None
        self._broker_command: list[str] = []
        (folder / "build").mkdir()
        (folder / "build" / "muir").symlink_to(os.path.abspath(program))

    def follow(self, block: Block) -> str:
        """Does what the block says, and returns the output of a script."""
        text = block.text
        for old, new in self.replacements.items():
            text = text.replace(old, new)
        actions = {"properties": self._save, "sh": self.run, "console": self._compare}
        assert block.language in actions, f"a block needs one of the languages {list(actions)}:\n{text}"
        return actions[block.language](text) or ""

    def run(self, script: str) -> str:
        """Runs the script, which must succeed.  If its last line starts a broker, returns when that is ready."""
        *first, last = script.strip().splitlines()
        starts_broker = last.startswith("muir broker")
        done = self._shell("\n".join(first) if starts_broker else script)
        assert done.returncode == 0, f"{script}\n{done.stdout}"
        if starts_broker:
            self._start_broker(shlex.split(last))
        return done.stdout

    def launch(self, command: list[str], log: pathlib.Path) -> subprocess.Popen[bytes]:
        """Starts a command as in another terminal.  The caller ends it."""
        with open(log, "wb") as output:
            return subprocess.Popen(command, cwd=self.folder, env=self.environment, stdout=output, stderr=output,
                                    preexec_fn=self._before_exec)

    def stop_broker(self) -> None:
        if self._broker is not None:
            broker, self._broker = self._broker, None
            broker.terminate()
            assert broker.wait(SECONDS_MAX) == 0, self.log.read_text()

    def _start_broker(self, command: list[str]) -> None:
        self.stop_broker()
        self._broker_command = command
        self._broker = self.launch(command, self.log)
        wait_until_started(self._broker, self.log)

    def _save(self, text: str) -> None:
        name = re.match(r"# (Add to )?([\w.-]+)\n", text)
        assert name, f"settings begin with `# FILE` or `# Add to FILE`:\n{text}"
        with open(self.folder / name[2], "a" if name[1] else "w", encoding="utf-8") as file:
            file.write(text)
        if name[2] in self._broker_command:
            self._start_broker(self._broker_command)

    def _run_until_it_prints(self, command: str, shown: str) -> subprocess.CompletedProcess[str]:
        """Repeats a command whose output differs, because a broker learns of a change shortly after it is confirmed."""
        pattern = ".*".join(map(re.escape, shown.strip().split("...")))
        runs: list[subprocess.CompletedProcess[str]] = []

        def matches() -> bool:
            runs.append(self._shell(command))
            return bool(re.fullmatch(pattern, NOTICE_OF_RETRY.sub("", runs[-1].stdout).strip(), re.DOTALL))
        eventually(lambda: f"$ {command}\nThe page shows:\n{shown}\nIt printed:\n{runs[0].stdout}", matches, SECONDS_MAX, pause=0.2)
        return runs[-1]

    def _compare(self, session: str) -> None:
        assert session.startswith("$ "), session
        for command, shown in COMMAND_AND_OUTPUT.findall(session):
            done = self._run_until_it_prints(command, shown)
            assert (done.returncode != 0) == bool(re.search("_FAILED|DENIED", shown)), f"{command}: exit code {done.returncode}"

    def _shell(self, script: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(["bash", "-e", "-o", "pipefail", "-c", script], cwd=self.folder, env=self.environment, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=SECONDS_MAX,
                              check=False)
