"""Systems other than the one that builds Muir, each in a folder.  Needs root."""

import pathlib
import shlex

from harness.paths import ROOT
from harness.test_cache import install_from_conda_forge, made_once, step
from install.package.clean_root import CleanRoot

NOBODY = 65534
# The test's own files are at the same paths inside.
ENTER = """\
#!/bin/bash
exec unshare --mount bash -ec '
  for folder in {shared}; do mkdir -p "$0$folder"; mount --rbind "$folder" "$0$folder"; done
  exec unshare --root "$0" --wd /tmp "$@"' {root} {words} "$@"
"""


class ForeignRoot:
    def __init__(self, path: pathlib.Path, certificates: str) -> None:
        self.path = path
        self.certificates = path / certificates  # Where this system has its authorities.
        self.certificates.parent.mkdir(parents=True, exist_ok=True)

    def command(self, name: str, *words: str, shared: tuple[str, ...] = ("/tmp", str(ROOT))) -> pathlib.Path:
        """Writes a program that runs `words` and its own arguments inside, with the same process id."""
        program = self.path.with_name(f"{self.path.name}-{name}")
        program.write_text(ENTER.format(shared=" ".join(("/proc", "/dev", *shared)), root=self.path, words=shlex.join(words)))
        program.chmod(0o755)
        return program


def with_glibc_2_28(folder: pathlib.Path) -> ForeignRoot:
    """Has only the C library of RHEL 8's family, as conda-forge packs it, and BusyBox."""
    made = made_once("glibc-2.28", [], lambda cached: install_from_conda_forge(cached / "root", "sysroot_linux-64=2.28"))
    step("cp", "-a", made / "root/x86_64-conda-linux-gnu/sysroot", folder)
    for name in "bin", "etc", "tmp":
        (folder / name).mkdir(exist_ok=True)
    (folder / "tmp").chmod(0o1777)
    step("cp", "/bin/busybox", folder / "bin")
    step("chroot", folder, "/bin/busybox", "--install", "-s", "/bin")
    (folder / "etc/hosts").write_text("127.0.0.1 localhost\n")
    (folder / "etc/nsswitch.conf").write_text("passwd: sss files systemd\nhosts: files myhostname\n")
    assert "version 2.28" in step("grep", "-ao", "release version [0-9.]*", folder / "lib64/libc.so.6")
    return ForeignRoot(folder, "etc/pki/tls/certs/ca-bundle.crt")


def with_debian_13(folder: pathlib.Path) -> ForeignRoot:
    return ForeignRoot(CleanRoot(folder, "trixie").path, "etc/ssl/certs/ca-certificates.crt")
