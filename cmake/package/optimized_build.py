#!/usr/bin/env python3
"""Builds build-optimized/muir, which is optimised by a profile of three nodes under load, and at link time.

The folder is beside build/, so that the compiler cache supplies all objects that the profile does not change.
"""

import pathlib
import subprocess
import sys

from package_version import ROOT

OPTIMIZED = ROOT / "build-optimized"


def run(*command: object) -> None:
    """Runs a long command with its output."""
    words = [str(word) for word in command]
    if subprocess.run(words, cwd=ROOT, check=False).returncode != 0:
        raise SystemExit(f"{' '.join(words)} failed")


def build(preset: str, folder: pathlib.Path, *settings: str) -> pathlib.Path:
    run("cmake", "--preset", preset, "-B", folder, "-DMUIR_TESTS=OFF", "-DMUIR_COMMIT=", "--log-level=WARNING", *settings)
    run("cmake", "--build", folder, "--target", "muir", "launcher")
    return folder


def build_optimized() -> pathlib.Path:
    build("release", OPTIMIZED, "-DMUIR_PROFILE_STEP=generate")
    for old in OPTIMIZED.rglob("*.gcda"):
        old.unlink()
    run("env", f"MUIR={OPTIMIZED / 'muir'}", sys.executable, ROOT / "compat-tests/bench/training_load.py")
    if not any(OPTIMIZED.rglob("*.gcda")):
        raise SystemExit("The nodes have written no profile")
    return build("release", OPTIMIZED, "-DMUIR_PROFILE_STEP=use")


if __name__ == "__main__":
    print(build_optimized() / "muir")
