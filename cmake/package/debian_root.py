"""The Debian system that a program was built for: its libraries, and the packages that they come from."""

import os
import pathlib
import re
import subprocess
from collections.abc import Iterable
from dataclasses import dataclass

FORMAT = "${Package}\t${source:Package}\t${Version}\t${Architecture}\n"
NEEDED = re.compile(r"\(NEEDED\).*\[(.+)\]")
TRIPLETS = {"amd64": "x86_64-linux-gnu", "arm64": "aarch64-linux-gnu"}


@dataclass(frozen=True, order=True)
class Package:
    name: str
    source: str
    version: str
    architecture: str


def output_of(*command: object, accepted: tuple[int, ...] = (0,)) -> str:
    words = [str(word) for word in command]
    done = subprocess.run(words, capture_output=True, text=True, check=False, env={**os.environ, "LC_ALL": "C", "TZ": "UTC"})
    if done.returncode not in accepted:
        raise SystemExit(f"{' '.join(words[:4])} failed: {done.stderr.strip() or done.stdout.strip()}")
    return done.stdout


def native_architecture() -> str:
    return output_of("dpkg", "--print-architecture").strip()


@dataclass(frozen=True)
class DebianRoot:
    """This machine, or a folder with unpacked packages and a database of dpkg."""

    path: pathlib.Path
    architecture: str

    @staticmethod
    def of_machine() -> "DebianRoot":
        return DebianRoot(pathlib.Path("/"), native_architecture())

    @staticmethod
    def of_build(build: pathlib.Path) -> "DebianRoot":
        is_for_arm64 = "arm64.cmake" in (build / "CMakeCache.txt").read_text(encoding="utf-8")
        return DebianRoot(build.resolve().parent / "arm64-root", "arm64") if is_for_arm64 else DebianRoot.of_machine()

    def library(self, name: str) -> pathlib.Path:
        for folder in "usr/lib", "lib":
            if (found := self.path / folder / TRIPLETS[self.architecture] / name).exists():
                return found
        raise SystemExit(f"{name} is not installed in {self.path}")

    def needed_libraries(self, files: Iterable[pathlib.Path]) -> set[pathlib.Path]:
        """Returns the shared libraries that the files need, directly or through others."""
        found: set[pathlib.Path] = set()
        waiting = list(files)
        while waiting:
            new = {self.library(name) for name in NEEDED.findall(output_of("readelf", "--dynamic", *waiting))} - found
            found |= new
            waiting = list(new)
        return found

    def query(self, *arguments: str) -> list[str]:
        return output_of("dpkg-query", f"--admindir={self.path}/var/lib/dpkg", *arguments, accepted=(0, 1)).splitlines()

    def files_of(self, package: str) -> list[pathlib.Path]:
        return [self.path / line[1:] for line in self.query("--listfiles", f"{package}:{self.architecture}") if line.startswith("/")]

    def packages(self, *names: str) -> set[Package]:
        """Returns the named packages, or without a name all that are installed."""
        return {Package(*line.split("\t")) for line in self.query("--show", "--showformat", FORMAT, *names)}

    def packages_of(self, files: Iterable[pathlib.Path]) -> set[Package]:
        """Returns the owners of the files.  A library in /usr/lib may belong to a package that has it in /lib."""
        paths = {f"/{file.relative_to(self.path)}".removeprefix("/usr") for file in files}
        lines = self.query("--search", *sorted(paths), *sorted(f"/usr{path}" for path in paths)) if paths else []
        names = {name for line in lines if ": " in line and not line.startswith("diversion") for name in line.split(": ")[0].split(", ")}
        return self.packages(*sorted(names)) if names else set()
