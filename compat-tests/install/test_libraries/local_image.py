"""A stand-in for the image that is ready at once: its scripts and settings, with the programs and libraries of this machine."""

import json
import os
import pathlib
import re
import shutil
import sys
import tempfile

from harness import private_machine
from harness.broker_process import muir_program
from harness.paths import ROOT
from harness.test_cache import step

# The image adds programs to /usr/bin, so that folder has a link for each program of this machine.
PROGRAMS = "usr/machine-bin"
SHARED = {PROGRAMS: "/usr/bin", **{name: f"/{name}" for name in ("usr/lib", "usr/lib64", "etc/alternatives")}}
DOCKERFILE = (ROOT / "docker/Dockerfile").read_text().replace("\\\n", "")


def last_in_dockerfile(pattern: str) -> str:
    return re.findall(pattern, DOCKERFILE, re.MULTILINE)[-1]


def enter_machine() -> None:
    """Gives the test a /run of its own, which it never removes."""
    if os.getuid() != 0:
        print("skipped: only root can run a container as another user")
        sys.exit(private_machine.SKIPPED)
    private_machine.enter()
    os.umask(0o022)
    step("mount", "-t", "tmpfs", "tmpfs", "/run")
    private_machine.be("localhost", ["127.0.0.1 localhost"])


class LocalImage:
    """Has the interface of install.container.image.Image.  The test calls enter_machine() first."""

    def __init__(self) -> None:
        self.user = last_in_dockerfile(r"^USER (.*)")
        self.entry_point: list[str] = json.loads(last_in_dockerfile(r"^ENTRYPOINT (.*)"))
        self.arguments: list[str] = json.loads(last_in_dockerfile(r"^CMD (.*)"))
        self.command = self.entry_point + self.arguments
        self.health: list[str] = json.loads(last_in_dockerfile(r"^HEALTHCHECK .* CMD (.*)"))
        self.directory = last_in_dockerfile(r"^WORKDIR (.*)")
        self.environment = {"PATH": "/usr/local/bin:/usr/sbin:/usr/bin"}

    def new_root(self) -> pathlib.Path:
        root = pathlib.Path(tempfile.mkdtemp(dir="/run"))
        step("install", "--directory", ".", *SHARED, "usr/bin", "usr/sbin", "usr/local/bin", "proc", "dev", cwd=root)
        step("install", "--directory", "--mode=1777", root / "tmp")
        for name in ("bin", "lib", "lib64"):
            (root / name).symlink_to(f"usr/{name}")
        (root / "dev/fd").symlink_to("/proc/self/fd")
        (root / "usr/local/bin/muir").touch()
        for target, source in {**SHARED, "usr/local/bin/muir": muir_program()}.items():
            if pathlib.Path(source).exists():
                step("mount", "--bind", "--read-only", source, root / target)
        for program in (root / PROGRAMS).iterdir():
            if not program.name.startswith(("kafka-", "connect-")):
                (root / "usr/bin" / program.name).symlink_to(f"/{PROGRAMS}/{program.name}")
        *sources, scripts = last_in_dockerfile(r"^COPY (docker/scripts .*)").split()
        for source in sources:
            shutil.copytree(ROOT / source, f"{root}{scripts}", dirs_exist_ok=True)
        for command in (r"&& (install --directory .*)", r"^RUN (.*/install)$"):
            step("chroot", root, "/bin/sh", "-c", last_in_dockerfile(command))
        return root

    def remove_containers(self) -> None:
        """Their files end with the mount namespace of the test."""
