"""The commands of the programs that use the published Kafka modules of Testcontainers.  They are fetched and built once.

For each name in its arguments, a program starts a container, prints the broker's address, reads a line, and stops the container.
"""

import os
import pathlib

from harness import toolchains
from harness.test_cache import install_from_conda_forge, kafka_jars, made_once, python_environment, step

HERE = pathlib.Path(__file__).resolve().parent
NODE_MIN = (22, 22)
Command = list[str | pathlib.Path]


def java() -> Command:
    return ["java", "-XX:TieredStopAtLevel=1", "-Duser.home=.", "-cp", f"{kafka_jars(HERE / 'java')}/*", HERE / "java/Modules.java"]


def python() -> Command:
    return [python_environment("testcontainers-python", HERE / "python/requirements.txt") / "bin/python", HERE / "python/module.py"]


def go() -> Command:
    def build(folder: pathlib.Path) -> None:
        step(toolchains.go(), "build", "-mod=readonly", "-o", folder / "module", cwd=HERE / "go",
             env={**os.environ, "GOTOOLCHAIN": "local", "CGO_ENABLED": "0"}, seconds=1800)

    return [made_once("testcontainers-go", sorted((HERE / "go").iterdir()), build) / "module"]


def node() -> Command:
    """Its first argument is the name of the module's package."""
    def install(folder: pathlib.Path) -> None:
        step("cp", *sources, folder)
        step("npm", "ci", "--no-audit", "--no-fund", "--ignore-scripts", cwd=folder)

    sources = sorted((HERE / "node").iterdir())
    program = "node"
    if toolchains.version(program, "--version") < NODE_MIN:
        program = made_once("nodejs-24", [], lambda folder: install_from_conda_forge(folder / "env", "nodejs=24")) / "env/bin/node"
    return [program, made_once("testcontainers-node", sources, install) / "module.mjs"]
