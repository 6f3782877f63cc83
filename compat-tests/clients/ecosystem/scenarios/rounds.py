#!/usr/bin/env python3
"""One round of every client of ../client_rounds.py, each on a topic with three replicas."""

import pathlib

from clients.ecosystem import client_rounds
from clients.ecosystem.scenarios import scenario


def check(folder: pathlib.Path) -> str:
    commands = {name: prepare() for name, prepare in client_rounds.CLIENTS.items()}
    versions = []
    with scenario.three_nodes(folder) as cluster:
        for name, command in commands.items():
            try:
                line = client_rounds.run(command, cluster.nodes[0].address, scenario.NODES)
            except RuntimeError as failure:
                raise AssertionError(f"{name} {failure}") from failure
            versions.append(line.removeprefix("ok ").split(":")[0])
    return f"{len(versions)} clients produce, consume as a group and resume: {', '.join(versions)}"


if __name__ == "__main__":
    scenario.run(check)
