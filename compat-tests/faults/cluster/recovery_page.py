"""Runs the commands of docs/operate/recovery.md as they stand there."""

import os
import re
import shlex
import subprocess
import textwrap

from harness.broker_process import muir_program
from harness.cluster.cluster import Cluster, Node
from harness.cluster.kafka_tools import JAVA, PACKAGE
from harness.paths import ROOT

PAGE = ROOT / "docs" / "operate" / "recovery.md"
TOOLS = {"kafka-metadata-quorum": "MetadataQuorumCommand", "kafka-cluster": "ClusterTool",
         "kafka-leader-election": "LeaderElectionCommand"}
SECONDS_MAX = 120


def read_recipes() -> dict[tuple[str, int], list[str]]:
    """Returns the commands of each block, by its heading and its number below that heading."""
    _, *parts = re.split(r"(?m)^#+ (.*)\n", PAGE.read_text(encoding="utf-8"))
    return {(heading, number): textwrap.dedent(block).replace("\\\n", " ").strip().splitlines()
            for heading, text in zip(parts[::2], parts[1::2], strict=True)
            for number, block in enumerate(re.findall(r"```\n(.*?)```", text, re.DOTALL), 1)}


RECIPES = read_recipes()
followed: set[tuple[str, int]] = set()


def program_of(name: str) -> list[str]:
    if name == "muir":
        return [os.path.abspath(muir_program())]
    return [JAVA, f"{PACKAGE}.{TOOLS[name]}"] if name in TOOLS else [name]


class Operator:
    """Follows the page on the nodes of one cluster."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster

    def follow(self, heading: str, number: int, node: Node, **values: object) -> str:
        """Runs a block on `node`, with `values` for its placeholders.  Returns what the commands print."""
        running = [one for one in self.cluster.nodes if one.process]
        values = {"CLUSTER_ID": self.cluster.cluster_id, "METADATA_DIR": node.metadata,
                  "HOST:9092": ",".join(one.address for one in running), **values}
        placeholder = re.compile(r"\b(" + "|".join(values) + r")\b")
        printed = ""
        for line in RECIPES[heading, number]:
            if line == "systemctl start muir":
                node.start()
                continue
            name, *arguments = [placeholder.sub(lambda found: str(values[found[0]]), word) for word in shlex.split(line)]
            done = subprocess.run([*program_of(name), *arguments], cwd=node.directory, capture_output=True, text=True,
                                  timeout=SECONDS_MAX, check=False)
            assert done.returncode == 0, f"{line}: {done.stdout}{done.stderr}"
            printed += done.stdout
        followed.add((heading, number))
        return printed
