#!/usr/bin/env python3
"""Tests the files in build/release; `./dev release --test [-k NAME]` ends up here.  Needs root, amd64 and micromamba."""

import json
import pathlib
import re
import tarfile
import tempfile
import unittest

from harness.container import keep_data_over_a_restart
from harness.paths import ROOT
from harness.test_cache import CannotPrepare, install_from_conda_forge, made_once, step
from install.container.image import Image, buildah
from install.container.image_container import DATA, ImageContainer
from install.package.clean_root import CleanRoot, Service
from install.release.archive_cases import Archive, OnDebian13, WithGlibc228  # noqa: F401
from install.release.release_files import RELEASE, block_of_the_manual, released, unpack


class Files(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="release-")))
        self.version = released("*-linux-amd64.tar.gz").name.removeprefix("muir-").removesuffix("-linux-amd64.tar.gz")

    def test_each_file_has_a_checksum(self) -> None:
        checked = re.findall(r"^(.*): OK$", step("sha256sum", "--check", "SHA256SUMS", cwd=RELEASE), re.MULTILINE)
        self.assertCountEqual([*checked, "SHA256SUMS"], [file.name for file in RELEASE.iterdir()])

    def test_the_packages_and_the_chart_are_for_both_architectures_and_one_version(self) -> None:
        for debian, rpm, machine in ("amd64", "x86_64", "X86-64"), ("arm64", "aarch64", "AArch64"):
            package = released(f"*_{debian}.deb")
            step("dpkg-deb", "--extract", package, self.folder / debian)
            self.assertIn(machine, step("readelf", "--file-header", self.folder / debian / "usr/bin/muir"))
            self.assertIn("libssl3", step("dpkg-deb", "--field", package, "Depends"))
            versions = (step("dpkg-deb", "--field", package, "Version").strip(),
                        step("rpm", "-qp", "--queryformat", "%{VERSION}", released(f"*.{rpm}.rpm")))
            self.assertEqual([re.sub("[~+]", "-", version) for version in versions], [self.version] * 2)
        self.assertIn(f"appVersion: {self.version}\n", step("tar", "-xzOf", released("*.tgz"), "muir/Chart.yaml"))

    def test_each_library_of_an_archive_is_in_the_bill_and_has_its_licence(self) -> None:
        for architecture, root in ("amd64", "/"), ("arm64", ROOT / "build/arm64-root"):
            top = unpack(architecture, self.folder / architecture).parents[1]
            components = json.loads(released(f"*-linux-{architecture}.cdx.json").read_text())["components"]
            names = {component["name"] for component in components}
            self.assertLessEqual({"libboost1.81-dev", "libcli11-dev", "libprotozero-dev"}, names)
            self.assertLessEqual(names, {file.name for file in (top / "share/doc/muir/licences").iterdir()})
            bundled = [one["name"] for one in components if one["properties"][1]["value"] == "bundled library"]
            listed = step("dpkg-query", f"--admindir={root}/var/lib/dpkg", "--listfiles", *bundled).splitlines()
            libraries = {file.name for file in (top / "lib/muir/runtime").rglob("*.so*")}
            self.assertLessEqual(libraries, {line.rsplit("/", 1)[-1] for line in listed})

    def test_the_rpm_installs_serves_upgrades_and_keeps_the_data_when_it_is_removed(self) -> None:
        root, package = CleanRoot(self.folder / "root", "trixie"), released("*.x86_64.rpm")
        needs = [line for line in step("rpm", "-qp", "--requires", package).split("\n") if not line.startswith(("rpmlib(", "config("))]
        self.assertEqual(set(needs) - {""}, {"/bin/sh", "/usr/sbin/useradd", "/usr/sbin/groupadd"})
        rpm = ("rpm", "--root", root.path, "--dbpath", "/var/lib/rpm")
        settings, records = root.inside("/etc/muir/server.properties"), []
        for action in ["--install"], ["--upgrade", "--replacepkgs"]:
            step(*rpm, *action, "--nodeps", package)  # Debian has those files, but not in the database of rpm.
            self.assertEqual(root.run("stat", "-c", "%U:%G %a", "/etc/muir/server.properties", "/var/lib/muir"),
                             "root:muir 640\nmuir:muir 750\n")
            service = Service(root, "/usr/lib/systemd/system/muir.service")
            service.start()
            self.addCleanup(service.process.kill)
            records.append(action[0])
            service.client("produce", "-t", "greetings", text=f"{action[0]}\n")
            self.assertEqual(service.client("consume", "-t", "greetings", "-e").splitlines(), records)
            service.stop()
            settings.write_text(f"{settings.read_text()}# {action[0]}\n")
        root.run("sh", "-ec", "mv /var/lib/muir /disk; ln -s /disk /var/lib/muir")
        step(*rpm, "--erase", "muir")
        self.assertFalse(root.inside("/usr/lib/muir").exists())
        self.assertTrue(settings.with_name("server.properties.rpmsave").read_text().endswith("# --install\n# --upgrade\n"))
        self.assertTrue(root.inside("/disk/meta.properties").exists())
        step(*rpm, "--install", "--nodeps", package)
        self.assertTrue(settings.read_text().endswith("# --upgrade\n"))
        self.assertEqual(root.run("readlink", "/var/lib/muir"), "/disk\n")
        step(*rpm, "--erase", "muir")
        settings.write_text("# written since\n")
        step(*rpm, "--install", "--nodeps", package)
        self.assertEqual(settings.read_text(), "# written since\n")
        root.run("mkdir", "/opt/muir")
        step(*rpm, "--erase", "muir")
        self.assertEqual(settings.read_text(), "# written since\n", "the archive uses the settings")

    def test_a_purge_spares_the_data_of_another_installation(self) -> None:
        root = CleanRoot(self.folder / "root")
        step("dpkg-deb", "--control", released("*_amd64.deb"), root.inside("/control"))
        root.run("mkdir", "-p", "/opt/muir", "/var/lib/muir/orders-0")
        self.assertIn("kept /var/lib/muir", root.run("/control/postrm", "purge"))
        root.run("rmdir", "/opt/muir")
        step("unshare", "--mount", "--pid", "--fork", "chroot", root.path, "sh", "-ec", "mount -t proc proc /proc; cd /var/lib/muir; "
             "mount -t tmpfs disk orders-0; touch orders-0/file; /control/postrm purge; test -e orders-0/file")
        root.run("/control/postrm", "purge")
        self.assertFalse(root.inside("/var/lib/muir").exists())

    def test_the_archive_becomes_a_service_as_the_manual_says(self) -> None:
        root = CleanRoot(self.folder / "root", "trixie")
        step("cp", released("*-linux-amd64.tar.gz"), root.path)
        systemctl = "systemctl() { install -d -o muir /var/lib/muir; }\n"  # As the unit's StateDirectory= does.
        root.run("ln", "-s", "/dev/null", "/etc/systemd/system/muir.service")  # As a removed Debian package leaves it.
        for line in "# first", "# second":
            root.run("sh", "-ec", f"{systemctl}{block_of_the_manual('folder=')}\necho '{line}' >>/etc/muir/server.properties")
        self.assertTrue(root.inside("/etc/muir/server.properties").read_text().endswith("# first\n# second\n"))
        service = Service(root, "/etc/systemd/system/muir.service")
        service.start()
        self.addCleanup(service.process.kill)
        service.client("produce", "-t", "greetings", text="hello\n")
        self.assertEqual(service.client("consume", "-t", "greetings", "-e"), "hello\n")
        service.stop()
        self.assertTrue(root.inside("/var/lib/muir/meta.properties").exists())
        root.run("chown", "-R", "root", "/var/lib/muir/__cluster_metadata-0")  # As after a start as root.
        with self.assertRaisesRegex(CannotPrepare, r"belongs to user 0, .* run `chown -R \d+` on its files"):
            step("unshare", "--net", "chroot", "--userspec=muir:muir", root.path, *service.command)
        self.assertRegex(root.run("/usr/local/bin/muir", "--version"), "^muir ")

    def test_the_image_loads_serves_and_has_its_health_check(self) -> None:
        with tarfile.open(released("*.oci.tar")) as archive:
            manifest = json.load(archive.extractfile("manifest.json"))[0]
            self.assertEqual(manifest["RepoTags"], [f"muir:{self.version}"])
            config = json.load(archive.extractfile(manifest["Config"]))["config"]
            self.assertEqual(config["Healthcheck"]["Test"][:3], ["CMD", "muir", "health"])
        for form in "docker-archive", "oci-archive":
            image = Image(buildah("pull", "--quiet", f"{form}:{released('*.oci.tar')}").splitlines()[-1])
            self.addCleanup(image.remove_containers)
            data = self.folder / form
            step("install", "-d", "-o", 1000, data)
            containers = [ImageContainer(image, {data: DATA}, {}, self.folder / "broker.log") for _ in range(2)]
            for container in containers:
                self.addCleanup(container.kill)
            keep_data_over_a_restart(self, *containers, [])

    def test_actionlint_accepts_the_workflows(self) -> None:
        tools = made_once("actionlint", [], lambda folder: install_from_conda_forge(folder / "root", "actionlint"))
        workflows = sorted((ROOT / ".github/workflows").glob("*.yml"))
        self.assertEqual(step(tools / "root/bin/actionlint", *workflows), "")
        commands = [command for file in workflows for command in re.findall(r"run: (.*)", file.read_text())]
        self.assertEqual({command.split()[0] for command in commands}, {"./dev"})


if __name__ == "__main__":
    step("cmake", "--preset", "release", "-DMUIR_TESTS=clients", cwd=ROOT)
    step("cmake", "--build", "--preset", "release", "--target", "rdkafka_logins", cwd=ROOT)
    unittest.main(verbosity=2)
