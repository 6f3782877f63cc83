"""A copy of the program that a test replaces on the disk, as a package manager does."""

import os
import pathlib
import re
import shutil
import subprocess
import typing

from harness.broker_process import Broker, muir_program

BUILT = str(pathlib.Path(muir_program()).resolve())
SECONDS_MAX = 120


class Upgraded(typing.NamedTuple):
    pause_ms: int
    passed: int
    closed: int


def try_upgrade(pid: int, *options: str) -> "subprocess.CompletedProcess[str]":
    return subprocess.run([BUILT, "upgrade", "--pid", str(pid), *options], capture_output=True, text=True,
                          timeout=SECONDS_MAX, check=False)


class Installation:
    """The harnesses start `path` while this is entered.  It is one of two copies in turn."""

    def __init__(self, folder: pathlib.Path) -> None:
        folder.mkdir(parents=True)
        self.path, self.next = folder / "muir", folder / "next"
        self.copies = [pathlib.Path(shutil.copy(BUILT, folder / name)) for name in ("a", "b")]
        os.link(self.copies[0], self.path)

    def __enter__(self) -> "Installation":
        os.environ["MUIR"] = str(self.path)
        return self

    def __exit__(self, *_: object) -> None:
        os.environ["MUIR"] = BUILT

    def install(self, copy: pathlib.Path) -> None:
        self.next.unlink(missing_ok=True)
        os.link(copy, self.next)
        self.next.replace(self.path)
        self.next.unlink(missing_ok=True)  # A rename does nothing if both are the same file.

    def install_text(self, text: str, mode: int = 0o755) -> None:
        self.next.write_text(text)
        self.next.chmod(mode)
        self.next.replace(self.path)

    def replace_for(self, broker: Broker) -> pathlib.Path:
        """Installs the copy that the broker does not run, and returns it."""
        copy = next(copy for copy in self.copies if not copy.samefile(f"/proc/{broker.process.pid}/exe"))
        self.install(copy)
        return copy

    def upgrade(self, broker: Broker) -> Upgraded:
        """Replaces the program, and checks that the same process runs the new file with the same arguments."""
        process = pathlib.Path(f"/proc/{broker.process.pid}")
        before = [(process / name).read_bytes() for name in ("cmdline", "comm")]
        copy = self.replace_for(broker)
        done = try_upgrade(broker.process.pid)
        report = re.fullmatch(r"Upgraded to muir \S+: pause (\d+) ms, connections passed (\d+), closed (\d+)\n", done.stdout)
        assert done.returncode == 0 and report, f"{done.stdout}{done.stderr}\n{broker.log_tail()}"
        assert copy.samefile(process / "exe")
        assert [(process / name).read_bytes() for name in ("cmdline", "comm")] == before
        return Upgraded(*map(int, report.groups()))
