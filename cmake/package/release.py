#!/usr/bin/env python3
"""release.py [archive | --publish]: makes the files of a release in build/release; `./dev release` ends up here.

`archive` makes only the archive for this machine.  `--publish` also creates the release of this commit's tag on GitHub.
"""

import hashlib
import os
import pathlib
import shutil
import sys
import tempfile

import sbom
from bundle import Bundle
from debian_root import DebianRoot, native_architecture, output_of
from optimized_build import OPTIMIZED, build, build_optimized, run
from package_version import ROOT, package_version, version_number

BUILD = ROOT / "build"
OUTPUT = BUILD / "release"
CHECKSUMS = "SHA256SUMS"


def clean_commit() -> str:
    if not (ROOT / ".git").exists():
        raise SystemExit("A release is made from a clone, because it names its commit")
    if changed := output_of("git", "-C", ROOT, "status", "--porcelain"):
        raise SystemExit(f"A release is made from one commit.  Commit or remove these changes:\n{changed}")
    return output_of("git", "-C", ROOT, "rev-parse", "HEAD").strip()


def file_version(version: str) -> str:
    """Returns the version as Helm, image tags and GitHub's file names accept it."""
    return version.replace("~", "-").replace("+", "-")


class Release:
    def __init__(self, scratch: pathlib.Path) -> None:
        self.scratch = scratch
        self.output = scratch / "output"
        self.output.mkdir()
        self.version = package_version()
        self.name = f"muir-{file_version(self.version)}"

    def add_archive(self, built: pathlib.Path) -> Bundle:
        print(f"== the archive of {built.relative_to(ROOT)}", flush=True)
        bundle = Bundle(built, self.scratch / built.name, self.version)
        name = f"{self.name}-linux-{bundle.root.architecture}"
        bundle.write_archive(self.output, name)
        (self.output / f"{name}.cdx.json").write_text(bundle.bill, encoding="utf-8")
        return bundle

    def add_debian_package(self, built: pathlib.Path, *settings: str) -> pathlib.Path:
        folder = pathlib.Path(tempfile.mkdtemp(dir=self.scratch))
        output_of("cpack", "--config", built / "CPackConfig.cmake", "-B", folder,
                  *(word for setting in (f"CPACK_OUTPUT_FILE_PREFIX={folder}", *settings) for word in ("-D", setting)))
        shutil.copy(next(folder.glob("*.cdx.json")), self.output)
        return pathlib.Path(shutil.copy(next(folder.glob("*.deb")), self.output))

    def add_image(self, bundle: Bundle) -> None:
        print("== the image", flush=True)
        context = self.scratch / "context"
        (context / "build").mkdir(parents=True)
        output_of("git", "-C", ROOT, "archive", "--output", self.scratch / "tree.tar", "HEAD")
        output_of("tar", "--extract", "--file", self.scratch / "tree.tar", "--directory", context)
        shutil.copy(bundle.program, context / "build")
        name, database = f"{self.name}-image-{bundle.root.architecture}", self.scratch / "image"
        run(sys.executable, "-m", "install.release.export_image", context, f"muir:{file_version(self.version)}",
            self.output / f"{name}.oci.tar", database)
        installed = DebianRoot(database, bundle.root.architecture).packages()
        bill = sbom.bill(self.version, {"package of the image": installed, "headers": bundle.headers})
        (self.output / f"{name}.cdx.json").write_text(bill, encoding="utf-8")

    def add_chart(self) -> None:
        helm = output_of(sys.executable, "-c", "from install.kubernetes.downloads import helm; print(helm())").splitlines()[-1]
        version = file_version(self.version)
        output_of(helm, "package", ROOT / "docker/chart", "--version", version, "--app-version", version, "--destination", self.output)

    def add_everything(self) -> None:
        native = self.add_archive(build_optimized())
        native.write_rpm(self.output)
        package = self.add_debian_package(OPTIMIZED)
        self.add_image(native)
        self.add_chart()
        run(ROOT / "cmake/make-arm64-root")
        self.add_archive(build("arm64", BUILD / "arm64")).write_rpm(self.output)
        # dpkg-shlibdeps knows only this machine's libraries.  Their packages have the same names on arm64.
        depends = output_of("dpkg-deb", "--field", package, "Depends").strip()
        self.add_debian_package(BUILD / "arm64", "CPACK_DEBIAN_PACKAGE_ARCHITECTURE=arm64", "CPACK_DEBIAN_PACKAGE_SHLIBDEPS=OFF",
                                f"CPACK_DEBIAN_PACKAGE_DEPENDS={depends}")

    def finish(self) -> list[pathlib.Path]:
        """Replaces the previous release only now, so that build/release never has a part of one."""
        shutil.copy(ROOT / "LICENSE", self.output)
        lines = [f"{hashlib.sha256(file.read_bytes()).hexdigest()}  {file.name}\n" for file in sorted(self.output.iterdir())]
        (self.output / CHECKSUMS).write_text("".join(lines), encoding="utf-8")
        shutil.rmtree(OUTPUT, ignore_errors=True)
        return sorted(self.output.rename(OUTPUT).iterdir())


def check_machine() -> None:
    is_debian_12 = "VERSION_CODENAME=bookworm" in pathlib.Path("/etc/os-release").read_text(encoding="utf-8")
    if not is_debian_12 or native_architecture() != "amd64" or os.getuid() != 0:
        raise SystemExit("A whole release is made as root on Debian 12 for amd64, because the image and the Debian package have "
                         "its libraries.  `./dev release archive` works here")


def main(arguments: list[str]) -> None:
    if arguments not in ([], ["archive"], ["--publish"]):
        raise SystemExit("usage: ./dev release [archive | --publish]")
    commit, tag = clean_commit(), f"v{version_number()}"
    if arguments == ["--publish"] and package_version() != version_number():
        raise SystemExit(f"Only the commit with the tag {tag} is published, as CMakeLists.txt has that number")
    if arguments != ["archive"]:
        check_machine()
    os.umask(0o022)
    BUILD.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="release-", dir=BUILD) as scratch:
        release = Release(pathlib.Path(scratch))
        if arguments == ["archive"]:
            release.add_archive(build("release", BUILD))
        else:
            release.add_everything()
        if clean_commit() != commit:
            raise SystemExit("The commit has changed while the release was made.  Run the command again")
        files = release.finish()
    print("".join(f"{file.stat().st_size / 1e6:7.1f} MB  {file.relative_to(ROOT)}\n" for file in files), end="", flush=True)
    if arguments == ["--publish"]:
        run("gh", "release", "create", tag, "--title", f"Muir {version_number()}", "--notes",
            output_of("git", "-C", ROOT, "tag", "--list", "--format=%(contents)", tag), *files)


if __name__ == "__main__":
    main(sys.argv[1:])
