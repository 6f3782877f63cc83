"""Compilers and runtimes that are newer than Debian 12's: the one on the path where it is new enough, a pinned one otherwise."""

import pathlib
import re
import shutil
import subprocess
import zipfile

from harness.test_cache import CannotPrepare, download, install_from_conda_forge, made_once

GO_MIN = (1, 26)
GO_VERSION = "v0.0.1-go1.26.8.linux-amd64"
GO_URL = f"https://proxy.golang.org/golang.org/toolchain/@v/{GO_VERSION}.zip"
GO_SHA256 = "30c2b1bf7dcc88d3eb0a1364e47ddd9128edb3110a30e8a0ef61cd5856b31de7"
CARGO_MIN = (1, 85)
OPENJDK_VERSION = "21.0.10"


def version(program, *arguments):
    """(major, minor) of what a program says its version is; (0, 0) where there is no such program."""
    if not program or not shutil.which(program):
        return 0, 0
    said = subprocess.run([program, *arguments], capture_output=True, text=True, check=False).stdout
    found = re.search(r"(\d+)\.(\d+)", said)
    return (int(found[1]), int(found[2])) if found else (0, 0)


def go():
    if version("go", "version") >= GO_MIN:
        return "go"
    return made_once("go", [__file__], unpack_go) / f"golang.org/toolchain@{GO_VERSION}" / "bin" / "go"


def unpack_go(folder):
    archive = folder / "toolchain.zip"
    download(GO_URL, archive, GO_SHA256)
    with zipfile.ZipFile(archive) as packed:
        packed.extractall(folder)
    for pattern in ("bin/*", "pkg/tool/*/*"):  # A zip of the module proxy keeps no permissions.
        for program in pathlib.Path(folder, f"golang.org/toolchain@{GO_VERSION}").glob(pattern):
            program.chmod(0o755)
    archive.unlink()


def cargo():
    if version("cargo", "--version") >= CARGO_MIN:
        return "cargo"
    raise CannotPrepare("cargo is not there, or older than 1.85: Debian has it in the package cargo-web")


def java_21() -> pathlib.Path:
    """Java 21 or later: an installed one, or that of conda-forge."""
    for release in sorted(pathlib.Path("/usr/lib/jvm").glob("*/release")):
        found = re.search(r'^JAVA_VERSION="(\d+)', release.read_text(errors="replace"), re.MULTILINE)
        if found and int(found[1]) >= 21:
            return release.parent / "bin" / "java"
    if not shutil.which("micromamba"):
        raise CannotPrepare("there is no Java 21 or later in /usr/lib/jvm: install one, or micromamba to fetch it from conda-forge")
    return made_once(f"openjdk-{OPENJDK_VERSION}", [], install_openjdk) / "env" / "bin" / "java"


def install_openjdk(folder: pathlib.Path) -> None:
    install_from_conda_forge(folder / "env", f"openjdk={OPENJDK_VERSION}")
