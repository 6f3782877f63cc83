#!/usr/bin/env python3
"""Prints the version of the packages of this commit.

Only the commit with the tag vNUMBER has the plain number of CMakeLists.txt.  Any other adds its time and its hash, so
that package managers order them: NUMBER~... before the tag exists, and NUMBER+... after it.
"""

import pathlib
import re

from debian_root import output_of

ROOT = pathlib.Path(__file__).resolve().parents[2]


def version_number(tree: pathlib.Path = ROOT) -> str:
    return str(re.findall(r"^project\(muir VERSION (\S+)", (tree / "CMakeLists.txt").read_text(encoding="utf-8"), re.MULTILINE)[0])


def package_version(tree: pathlib.Path = ROOT) -> str:
    number = version_number(tree)
    if not (tree / ".git").exists():
        return number
    git = ("git", "-C", tree)
    if output_of(*git, "tag", "--points-at", "HEAD", "--list", f"v{number}"):
        return number
    is_later = bool(output_of(*git, "tag", "--merged", "HEAD", "--list", f"v{number}"))
    commit = output_of(*git, "log", "-1", "--abbrev=8", "--date=format-local:%Y%m%d%H%M%S", "--format=%cd.g%h").strip()
    return f"{number}{'+' if is_later else '~'}{commit}"


if __name__ == "__main__":
    print(package_version())
