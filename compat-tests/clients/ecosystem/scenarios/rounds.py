#!/usr/bin/env python3
"""One round of every client of ../clients.py, each on a topic with three replicas."""

import pathlib

import scenario
import clients


def check(folder: pathlib.Path) -> str:
    commands = {name: prepare() for name, prepare in clients.CLIENTS.items()}
    versions = []
    with scenario.three_nodes(folder) as cluster:
        for name, command in commands.items():
            try:
                line = clients.run(command, cluster.nodes[0].address, scenario.NODES)
            except RuntimeError as failure:
                raise AssertionError(f"{name} {failure}") from failure
            versions.append(line.removeprefix("ok ").split(":")[0])
    return f"{len(versions)} clients produce, consume as a group and resume: {', '.join(versions)}"


if __name__ == "__main__":
    scenario.run(check)
