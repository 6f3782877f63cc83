#!/usr/bin/env python3
"""Installs, runs, upgrades and removes Muir in a new Debian, from its package, by `cmake --install` and as an image.

package_test.py [PACKAGE.deb]: the upgrade is from that package, or from one of the commit before HEAD, which is built first.
`./dev package --test [PACKAGE.deb]` ends up here.  Needs root.
"""

import pathlib
import subprocess
import sys
import tempfile
import unittest

from harness.paths import COMPAT, ROOT
from harness.test_cache import step
from harness.timed_step import timed
from install.container import image
from install.package.clean_root import CleanRoot, Service

CONTAINER = COMPAT / "install" / "container"
BUILD = ROOT / "build"
PREFIX = "/opt/muir"
UNIT = "lib/systemd/system/muir.service"
SETTINGS, DATA = "/etc/muir/server.properties", "/var/lib/muir"


def build_package(tree: pathlib.Path) -> pathlib.Path:
    """The package of the commit that is checked out in `tree`."""
    seconds = 3600
    if not (tree / "build" / "build.ninja").exists():
        step("cmake", "--preset", "release", cwd=tree)
    step("cmake", "--build", "--preset", "release", "--target", "muir", cwd=tree, seconds=seconds)
    step("rm", "-rf", "build/package", cwd=tree)
    step("cpack", cwd=tree / "build", seconds=seconds)
    return next((tree / "build" / "package").glob("*.deb"))


class Package(unittest.TestCase):
    previous: pathlib.Path | None = None

    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="package-")))
        with timed("make a new Debian"):
            self.root = CleanRoot(self.folder / "root")

    def run_service(self, unit: str, kept: list[str]) -> None:
        """One life of the broker: `kept` are the records that it must have from its last one."""
        service = Service(self.root, unit)
        with timed("start"):
            service.start()
        self.addCleanup(service.process.kill)
        with timed("muir produce"):
            service.client("produce", "-t", "greetings", text=f"hello {len(kept)}\n")
        kept.append(f"hello {len(kept)}")
        with timed("muir consume"):
            self.assertEqual(service.client("consume", "-t", "greetings", "-e").splitlines(), kept)
        with timed("stop"):
            service.stop()

    def previous_package(self) -> pathlib.Path:
        if self.previous is not None:
            return self.previous
        tree = self.folder / "previous"
        step("git", "clone", "--quiet", "--shared", ROOT, tree)
        step("git", "checkout", "--quiet", "HEAD~1", cwd=tree)
        return build_package(tree)

    def test_installs_upgrades_and_is_removed(self) -> None:
        with timed("build the package"):
            package = build_package(ROOT)
        with timed("find or build an earlier one"):
            previous = self.previous_package()
        with timed("apt-get update"):
            self.root.run("apt-get", "update", "-q")
        with timed(f"install {previous.name}"):
            self.root.install(previous)
        records: list[str] = []
        self.run_service(f"/usr/{UNIT}", records)

        settings = self.root.inside(SETTINGS)
        settings.write_text(settings.read_text(encoding="utf-8") + "log.retention.hours=24\n", encoding="utf-8")
        with timed(f"upgrade to {package.name}"):
            self.root.install(package)
        self.assertIn("log.retention.hours=24", settings.read_text(encoding="utf-8"))
        self.run_service(f"/usr/{UNIT}", records)

        with timed("remove"):
            self.root.run("apt-get", "remove", "-q", "-y", "muir")
        self.assertFalse(self.root.inside("/usr/bin/muir").exists())
        self.assertTrue(settings.exists())
        self.assertTrue(self.root.inside(f"{DATA}/meta.properties").exists())
        self.purge_beside_an_archive(package)
        with timed("purge"):
            self.root.run("apt-get", "purge", "-q", "-y", "muir")
        self.assertFalse(settings.parent.exists())
        self.assertFalse(self.root.inside(DATA).exists())
        self.install_by_cmake()
        self.upgrade_an_image({"muir-previous": previous, "muir-current": package})

    def purge_beside_an_archive(self, package: pathlib.Path) -> None:
        """Leaves the package installed again."""
        self.root.inside(PREFIX).mkdir()
        self.root.run("apt-get", "purge", "-q", "-y", "muir")
        self.root.install(package)
        self.assertIn("log.retention.hours=24", self.root.inside(SETTINGS).read_text(encoding="utf-8"))
        self.assertTrue(self.root.inside(f"{DATA}/meta.properties").exists())
        self.root.inside(PREFIX).rmdir()

    def install_by_cmake(self) -> None:
        """Where the libraries and the user are already: the package has left them."""
        command = ["cmake", "--install", str(BUILD), "--strip", "--prefix", PREFIX]
        records: list[str] = []
        for what in ("cmake --install", "cmake --install again"):
            with timed(what):
                subprocess.run(command, env={"DESTDIR": str(self.root.path), "PATH": "/usr/bin:/bin"}, check=True,
                               stdout=subprocess.DEVNULL)
            self.root.run("install", "-d", "-o", "muir", "-g", "muir", f"{PREFIX}{DATA}")
            self.run_service(f"{PREFIX}/{UNIT}", records)

    def upgrade_an_image(self, packages: dict[str, pathlib.Path]) -> None:
        """Builds an image of each name with the program from its package."""
        image.make_base()
        for name, package in packages.items():
            tree = self.folder / name
            step("dpkg-deb", "--extract", package, tree)
            (tree / "usr/bin").rename(tree / "build")
            step("cp", "--recursive", ROOT / "docker", ROOT / "cmake", tree)
            with timed(f"build the image {name}"):
                image.build("given", name, tree)
        subprocess.run([sys.executable, CONTAINER / "image_upgrade_test.py", *packages], check=True)
        with timed("remove the images"):
            image.buildah("rmi", *packages)


if __name__ == "__main__":
    if len(sys.argv) > 1:
        Package.previous = pathlib.Path(sys.argv.pop()).resolve()
    unittest.main()
