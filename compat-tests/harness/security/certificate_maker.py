"""Certificates with every property that a test may want, made by `openssl`."""

from __future__ import annotations

import pathlib
from collections.abc import Sequence

from harness.security.certificates import run

AUTHORITY = "basicConstraints=critical,CA:TRUE"
KINDS = {"ec": ("EC", "ec_paramgen_curve:P-256"), "rsa": ("RSA", "rsa_keygen_bits:2048"),
         "rsa1024": ("RSA", "rsa_keygen_bits:1024")}


class CertificateMaker:
    """Writes `name`.key and `name`.pem into its folder; names are files' stems."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        folder.mkdir(parents=True, exist_ok=True)

    def path(self, name: str, end: str = "pem") -> pathlib.Path:
        return self.folder / f"{name}.{end}"

    def make(self, name: str, subject: str, issuer: str | None = None, extensions: Sequence[str] = (), *,
             kind: str = "ec", digest: str = "sha256", days: int = 30, serial: int = 1, key_of: str = "") -> str:
        """Issued by `issuer`, or by itself.  `days` of -1: it has expired.  Without extensions it is of version 1."""
        key, request, wanted = self.path(name, "key"), self.path(name, "csr"), self.path(name, "ext")
        if key_of:
            key.write_text(self.path(key_of, "key").read_text())
        else:
            algorithm, option = KINDS[kind]
            run("openssl", "genpkey", "-algorithm", algorithm, "-pkeyopt", option, "-out", key)
        run("openssl", "req", "-new", "-key", key, "-subj", subject, "-out", request)
        wanted.write_text("\n".join(extensions) + "\n")
        signer = ["-CA", self.path(issuer), "-CAkey", self.path(issuer, "key")] if issuer else ["-signkey", key]
        with_extensions = ["-extfile", wanted] if extensions else []
        run("openssl", "x509", "-req", "-in", request, *signer, "-days", days, f"-{digest}", "-set_serial", serial,
            *with_extensions, "-out", self.path(name))
        return name

    def bundle(self, name: str, members: Sequence[str]) -> pathlib.Path:
        """The certificates of `members`, in one file."""
        path = self.path(name)
        path.write_text("".join(self.path(member).read_text() for member in members))
        return path

    def with_key(self, name: str) -> pathlib.Path:
        path = self.path(name, "both")
        path.write_text(self.path(name, "key").read_text() + self.path(name).read_text())
        return path
