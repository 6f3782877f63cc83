"""Builds docker/Dockerfile without Docker: buildah makes it from Debian's packages, in a chroot.  Needs root."""

import json
import os
import pathlib
import sys

from harness.paths import HARNESS, ROOT
from harness.test_cache import CACHE, kafka_jars, made_once, step

RELEASE = "bookworm"
BASE = "debian:12-slim"  # What the Dockerfile begins with.
SOURCES = f"""deb http://deb.debian.org/debian {RELEASE} main
deb http://deb.debian.org/debian {RELEASE}-updates main
deb http://deb.debian.org/debian-security {RELEASE}-security main
"""
NAME = "muir"
TOOLS_NAME = "muir-tools"
BUILD_SECONDS_MAX = 3600


def buildah(*words: object, seconds: int = 900) -> str:
    storage = CACHE / "images"
    return str(step("buildah", "--root", storage, "--runroot", storage / "run", *words, seconds=seconds)).strip()


def make_base() -> None:
    """Debian's own image cannot be fetched where there is no container registry."""
    debian = made_once(f"debian-{RELEASE}", [], lambda folder: step("debootstrap", "--variant=minbase", RELEASE, folder / "root"))
    if not buildah("images", "--quiet", "--filter", f"reference={BASE}"):
        container = buildah("from", "scratch")
        buildah("add", "--quiet", container, debian / "root", "/")
        (pathlib.Path(buildah("mount", container)) / "etc/apt/sources.list").write_text(SOURCES)
        buildah("commit", "--quiet", "--rm", container, BASE)


def build(program: str, name: str = NAME, tree: pathlib.Path = ROOT, target: str = "") -> None:
    """`program` is `compiled`, in the image, or `given`: build/muir of `tree`.  Uses the caches of this machine."""
    cache = step("ccache", "--get-config", "cache_dir").strip()
    docker = ROOT / "docker"
    jars = ["--volume", f"{kafka_jars(HARNESS / 'java').parent}:/root/.cache/muir-tests"] if target == "tools" else []
    buildah("build", "--format", "docker", "--isolation", "chroot", "--pull-never", "--layers", f"--target={target}",
            "--volume", f"{cache}:/root/.cache/ccache", *jars, "--build-arg", f"PROGRAM={program}", "--file", docker / "Dockerfile",
            "--ignorefile", docker / "Dockerfile.dockerignore", "--tag", name, tree, seconds=BUILD_SECONDS_MAX)


class Image:
    """What `docker run` would know of the image."""

    def __init__(self, name: str = NAME) -> None:
        self.name = name
        settings = json.loads(buildah("inspect", "--type", "image", name))["OCIv1"]["config"]
        health = json.loads(buildah("inspect", "--type", "image", name))["Docker"]["config"].get("Healthcheck") or {}
        self.user: str = settings["User"]
        self.entry_point: list[str] = settings["Entrypoint"]
        self.arguments: list[str] = settings["Cmd"]
        self.command = self.entry_point + self.arguments
        self.health: list[str] = health.get("Test", [])[1:]
        self.volumes: list[str] = list(settings["Volumes"])
        self.environment = dict(entry.split("=", 1) for entry in settings["Env"])
        self.directory: str = settings["WorkingDir"]
        self.containers: list[str] = []

    def new_root(self) -> pathlib.Path:
        """The files of a new container."""
        self.containers.append(buildah("from", "--pull-never", self.name))
        return pathlib.Path(buildah("mount", self.containers[-1]))

    def remove_containers(self) -> None:
        if self.containers:
            buildah("rm", *self.containers)


if __name__ == "__main__":
    if os.getuid() != 0:
        sys.exit("image.py: only root can build an image with buildah's chroot isolation")
    make_base()
    for image_name, stage in ((NAME, ""), (TOOLS_NAME, "tools")):
        build(sys.argv[1] if len(sys.argv) > 1 else "compiled", image_name, target=stage)
