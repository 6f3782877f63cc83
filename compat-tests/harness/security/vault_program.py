"""Vault from conda-forge.  The program is linked statically, so it needs no package manager, only `zstd`."""

import pathlib
import platform
import zipfile

from harness.test_cache import CannotPrepare, download, made_once, step

PACKAGE = "vault-2.0.1-hfc2019e_0"
URL = f"https://conda.anaconda.org/conda-forge/linux-64/{PACKAGE}.conda"
SHA256 = "c76ca68dffd0ef1a685e5261e1e4ab9b40afc7e45ddc599b39cd65eddaef3f95"


def unpack(folder: pathlib.Path) -> None:
    archive = folder / "package.zip"
    download(URL, archive, SHA256)
    with zipfile.ZipFile(archive) as packed:
        inner = pathlib.Path(packed.extract(f"pkg-{PACKAGE}.tar.zst", folder))
    step("tar", "--zstd", "--no-same-owner", "-xf", inner, "-C", folder, "bin/vault")
    archive.unlink()
    inner.unlink()


def vault_program() -> pathlib.Path:
    if platform.machine() != "x86_64":
        raise CannotPrepare("the pinned Vault is for x86-64: set TRANSIT_SERVER to another program")
    return pathlib.Path(made_once(PACKAGE, [], unpack)) / "bin" / "vault"
