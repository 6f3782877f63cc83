"""Runs the image of docker/Dockerfile without a container engine.  Needs root."""

import os
import pathlib
import signal
import subprocess

from harness.container import SECONDS_MAX, Container
from install.container.image import Image

DATA = "/var/lib/kafka/data"
# Binds VOLUME=PATH, ... and runs the rest as USER, alone in a process namespace as the first process.
ENTER = """
set -e
root=$1 user=$2 directory=$3
shift 3
mount -t proc proc "$root/proc"
touch "$root/dev/null"
mount --bind /dev/null "$root/dev/null"
while [ "$1" != -- ]; do mount --bind "${1%%=*}" "$root${1#*=}"; shift; done
shift
# A change of the user would otherwise cancel --kill-child.
exec chroot --userspec="$user" "$root" /usr/bin/setpriv --pdeathsig KILL /usr/bin/env --chdir="$directory" "$@"
"""


def entering(root: pathlib.Path, user: str, directory: str, volumes: dict[pathlib.Path, str]) -> list[str]:
    """The beginning of a command that runs in the files of a container."""
    mounts = [f"{folder}={path}" for folder, path in volumes.items()]
    return ["unshare", "--mount", "--pid", "--fork", "--kill-child", "bash", "-c", ENTER, "bash", str(root), user, directory, *mounts, "--"]


class ImageContainer(Container):
    """A container of the image, with folders and files of this machine mounted."""

    def __init__(self, image: Image, volumes: dict[pathlib.Path, str], variables: dict[str, str], log: pathlib.Path) -> None:
        self.image = image
        root = image.new_root()
        (root / "etc/hosts").write_text("127.0.0.1 localhost kafka\n")
        for source, path in volumes.items():
            target = root / path.lstrip("/")
            (target if source.is_dir() else target.parent).mkdir(parents=True, exist_ok=True)
            target.touch()
        enter = entering(root, image.user, image.directory, volumes)
        super().__init__([*enter, "muir"], {**image.environment, **variables}, log)
        self.enter = enter

    def start_command(self) -> list[str]:
        return [*self.enter, *self.image.command]

    def is_healthy(self) -> bool:
        return subprocess.run([*self.enter, *self.image.health], env=self.variables, capture_output=True, timeout=SECONDS_MAX,
                              check=False).returncode == 0

    def first_process(self) -> int:
        assert self.process is not None
        return int(pathlib.Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().split()[0])

    def execute(self, script: str) -> subprocess.CompletedProcess[str]:
        """Runs a script among the processes of the started container, as `docker exec` does."""
        user, group = self.image.user.split(":")
        enter = ["nsenter", f"--target={self.first_process()}", "--mount", "--pid", "--root", "--wd", "-S", user, "-G", group]
        return subprocess.run([*enter, "/bin/bash", "-e"], input=f"{{\n{script}\n}} </dev/null", env=self.variables, capture_output=True,
                              text=True, timeout=2 * SECONDS_MAX, check=False)

    def stop(self) -> int:
        assert self.process is not None
        os.kill(self.first_process(), signal.SIGTERM)
        return self.process.wait(timeout=SECONDS_MAX)
