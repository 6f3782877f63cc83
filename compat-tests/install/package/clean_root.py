"""A new Debian in a folder, and Muir running there as its systemd unit says, without systemd."""

import os
import pathlib
import re
import signal
import socket
import subprocess

from harness.test_cache import made_once, step

RELEASE = "bookworm"
SECONDS_MAX = 60
ENVIRONMENT = {**os.environ, "PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND": "noninteractive", "LC_ALL": "C"}
NOTIFY_SOCKET = "/run/notify"
# In a network of its own, so that neither ports nor clients meet those of this machine.
ENTER = """
set -e
mount -t proc proc "$0/proc"
ip link set lo up
exec chroot --userspec=muir:muir "$0" "$@"
"""


class CleanRoot:
    """What `debootstrap` makes, copied into `folder`.  Debian's mirror is asked once."""

    def __init__(self, folder: pathlib.Path, release: str = RELEASE) -> None:
        self.path = folder
        made = made_once(f"debian-{release}", [], lambda cached: step("debootstrap", "--variant=minbase", release, cached / "root"))
        step("cp", "-a", made / "root", folder)
        step("cp", "-L", "/etc/resolv.conf", self.inside("/etc/resolv.conf"))
        self.inside("/etc/hosts").write_text("127.0.0.1 localhost\n", encoding="ascii")  # As an installer does.

    def run(self, *command: str) -> str:
        """Runs a command as root; its output is in the exception if it fails."""
        return str(step("chroot", self.path, *command, env=ENVIRONMENT))

    def install(self, package: pathlib.Path, *others: str) -> None:
        """Installs a package file, what it depends on, and `others` by name."""
        inside = self.inside(f"/tmp/{package.name}")
        inside.write_bytes(package.read_bytes())
        self.run("apt-get", "install", "-q", "-y", "--no-install-recommends", f"/tmp/{package.name}", *others)

    def inside(self, path: str) -> pathlib.Path:
        return self.path / path.lstrip("/")


class Service:
    """The broker of one systemd unit: its ExecStart as the user muir, ready when it notifies the service manager."""

    def __init__(self, root: CleanRoot, unit: str) -> None:
        self.root = root
        text = root.inside(unit).read_text(encoding="utf-8")
        self.command = re.findall(r"^ExecStart=(.*)$", text, re.MULTILINE)[0].split()
        self.log = root.inside("/run/muir.log")

    def start(self) -> None:
        path = self.root.inside(NOTIFY_SOCKET)
        path.unlink(missing_ok=True)
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager, open(self.log, "wb") as log:
            manager.bind(str(path))
            path.chmod(0o777)
            manager.settimeout(SECONDS_MAX)
            self.process = subprocess.Popen(["unshare", "--mount", "--net", "sh", "-c", ENTER, self.root.path, *self.command],
                                            env={"NOTIFY_SOCKET": NOTIFY_SOCKET, "PATH": os.environ["PATH"]},
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log)
            try:
                state = manager.recv(1000).decode()
            except TimeoutError:
                state = ""
        if not state.startswith("READY=1"):
            self.process.kill()
            raise AssertionError(f"not ready after {SECONDS_MAX} s: {self.log.read_text(errors='replace')}")

    def client(self, *arguments: str, text: str = "") -> str:
        """What a client's command prints that runs beside the broker."""
        command = ["nsenter", f"--target={self.process.pid}", "--net", "chroot", self.root.path, self.command[0], *arguments]
        return subprocess.run(command, input=text, stdout=subprocess.PIPE, text=True, check=True, timeout=SECONDS_MAX).stdout

    def stop(self) -> None:
        self.process.send_signal(signal.SIGTERM)
        status = self.process.wait(SECONDS_MAX)
        if status != 0:
            raise AssertionError(f"ended with {status}: {self.log.read_text(errors='replace')}")
