"""Prints the build targets that the selected tests need: `test_targets.py PRESET CTEST_OPTION...`.

A unit test has its library among its labels, and a fuzzer is a program of its own.  A test with the label "compat"
may start build/muir, and names further programs among its arguments, some as NAME=PROGRAM.
"""

import json
import pathlib
import subprocess
import sys
from typing import Any


def targets_of(test: dict[str, Any], build: pathlib.Path) -> set[str]:
    labels = next((entry["value"] for entry in test.get("properties", []) if entry["name"] == "LABELS"), [])
    command = test.get("command", [])
    if "unit" in labels:
        return {f"{label}_test" for label in labels if label not in ("unit", "first")}
    if "fuzz" in labels:
        return {test["name"].removeprefix("fuzz/")}
    if "compat" not in labels:
        return set()
    arguments = [pathlib.Path(argument.split("=", 1)[-1]) for argument in command]
    return {"muir"} | {one.name for one in arguments if one.is_absolute() and one.parent.resolve().is_relative_to(build)}


def main(preset: str, *selection: str) -> None:
    shown = subprocess.run(["ctest", "--preset", preset, *selection, "--show-only=json-v1"], check=False, stdout=subprocess.PIPE)
    if shown.returncode != 0:
        sys.exit(shown.returncode)  # ctest has printed the reason.
    build = pathlib.Path("build" if preset == "release" else f"build/{preset}").resolve()
    needed = set().union(*(targets_of(test, build) for test in json.loads(shown.stdout)["tests"]))
    for target in sorted(needed):
        print(target)


if __name__ == "__main__":
    main(*sys.argv[1:])
