"""An installation that has all its libraries, and the archive and the RPM that are made of it (ADR 134)."""

import pathlib
import re
import shutil

import sbom
from debian_root import DebianRoot, Package, output_of

HERE = pathlib.Path(__file__).resolve().parent
# The program loads these when it needs them.
LOADED_LIBRARIES = ["libcurl.so.4"]
PLUGINS = ["ossl-modules/legacy.so", *(f"sasl2/lib{name}.so" for name in ("plain", "scram", "gssapiv2", "sasldb"))]
RPM_ARCHITECTURES = {"amd64": "x86_64", "arm64": "aarch64"}
SOURCES = """\
Muir is under the licence in ../LICENSE.  It contains the following packages of Debian without changes, as libraries in
lib/muir/runtime or as compiled headers.  The file with a package's name has its copyright and its licences.
https://snapshot.debian.org/ has the sources of each version.

package, version, source package:
"""


class Bundle:
    """The files of a package, in `folder`.  launcher.cc has the same paths."""

    def __init__(self, build: pathlib.Path, folder: pathlib.Path, version: str) -> None:
        self.folder, self.version = folder, version
        self.root = DebianRoot.of_build(build)
        self.prefix = folder / "usr"
        self.program = self.prefix / "lib/muir/program/muir"
        output_of("env", f"DESTDIR={folder}", "cmake", "--install", build, "--strip", "--prefix", "/usr")
        self.program.parent.mkdir()
        (self.prefix / "bin/muir").rename(self.program)
        shutil.copy(build / "launcher", self.prefix / "bin/muir")
        (self.prefix / "share/zsh/vendor-completions").rename(self.prefix / "share/zsh/site-functions")  # Only Debian has the first.
        (self.prefix / "share/doc/muir/copyright").unlink()
        libraries = self.root.packages_of(self.copy_libraries())
        self.headers = sbom.packages_of_headers(build)
        self.copy_licences(libraries | self.headers)
        self.bill = sbom.bill(version, {"bundled library": libraries, "headers": self.headers})
        (self.prefix / "share/doc/muir/muir.cdx.json").write_text(self.bill, encoding="utf-8")

    def copy_libraries(self) -> set[pathlib.Path]:
        runtime = self.prefix / "lib/muir/runtime"
        # All parts of the C library, because a module of the system's name service may need one, and they cannot be mixed.
        c_library = {file.name for file in self.root.files_of("libc6") if re.fullmatch(r"(lib|ld-).*\.so\.\d+", file.name)}
        files = {name: self.root.library(name) for name in (*c_library, *LOADED_LIBRARIES, *PLUGINS)}
        files |= {file.name: file for file in self.root.needed_libraries([self.program, *files.values()])}
        for name, file in files.items():
            copy = runtime / "glibc" / name if name in c_library else runtime / name
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(file, copy)
        return set(files.values())

    def copy_licences(self, packages: set[Package]) -> None:
        folder = self.prefix / "share/doc/muir/licences"
        shutil.copytree("/usr/share/common-licenses", folder / "common-licenses")
        for package in packages:
            places = [root / "usr/share/doc" / package.name / "copyright" for root in (self.root.path, pathlib.Path("/"))]
            found = next((place for place in places if place.exists()), None)
            if found is None:
                raise SystemExit(f"{places[0]} is missing: install {package.name} again, with its documentation")
            shutil.copy(found, folder / package.name)
        lines = [f"{package.name} {package.version} {package.source}\n" for package in sorted(packages)]
        (folder / "README").write_text(SOURCES + "".join(lines), encoding="utf-8")

    def write_archive(self, output: pathlib.Path, name: str) -> pathlib.Path:
        """The settings and the data of a service stay outside the archive, so that an upgrade does not replace them."""
        top = self.folder.with_name(f"{self.folder.name}-archive") / name
        shutil.copytree(self.prefix, top, symlinks=True)
        shutil.copy(self.folder / "etc/muir/server.properties", top / "share/muir")
        unit = top / "lib/systemd/system/muir.service"
        unit.write_text(unit.read_text(encoding="utf-8").replace("=/usr/bin/muir ", "=/opt/muir/bin/muir "), encoding="utf-8")
        archive = output / f"{name}.tar.gz"
        output_of("tar", "--create", "--gzip", "--sort=name", "--owner=root:0", "--group=root:0", "--mode=u+w,go-w,a+rX",
                  "--file", archive, "--directory", top.parent, name)
        return archive

    def write_rpm(self, output: pathlib.Path) -> None:
        macros = {"muir_version": self.version, "muir_files": self.folder, "_topdir": self.folder.with_name(f"{self.folder.name}-rpm"),
                  "_rpmdir": output, "_build_name_fmt": "%%{NAME}-%%{VERSION}-%%{RELEASE}.%%{ARCH}.rpm"}
        output_of("rpmbuild", "-bb", "--target", f"{RPM_ARCHITECTURES[self.root.architecture]}-linux",
                  *(f"--define={name} {value}" for name, value in macros.items()), HERE / "muir.spec")
