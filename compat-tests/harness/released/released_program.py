"""The program of a release: the file that $MUIR_RELEASED names, or else a build of its commit in the test cache."""

import os
import pathlib
import shutil

from harness.paths import ROOT
from harness.test_cache import made_once, step

COMMITS = ("30b618bb", "fca230a8")  # The last two releases, whose nodes run in one cluster with those of this tree.
BUILD_SECONDS_MAX = 4 * 3600


def build(commit: str, folder: pathlib.Path) -> None:
    print(f"Building {commit} once, in {folder}.  MUIR_RELEASED=PROGRAM uses a program that exists.", flush=True)
    source = folder / "source"
    source.mkdir()
    step("git", "archive", "--output", folder / "source.tar", commit, cwd=ROOT)
    step("tar", "-xf", folder / "source.tar", cwd=source)
    step("cmake", "--preset", "release", cwd=source)
    step("cmake", "--build", "--preset", "release", "--target", "muir", cwd=source, seconds=BUILD_SECONDS_MAX)
    (source / "build" / "muir").rename(folder / "muir")
    (folder / "source.tar").unlink()
    shutil.rmtree(source)


def released_program(commit: str) -> pathlib.Path:
    if given := os.environ.get("MUIR_RELEASED"):
        return pathlib.Path(given).resolve(strict=True)
    return pathlib.Path(made_once(f"muir-{commit}", [], lambda folder: build(commit, folder))) / "muir"
