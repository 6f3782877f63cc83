"""A cluster whose controllers are named in controller.quorum.voters."""

import re
from collections.abc import Sequence

from harness.cluster.cluster import Cluster, Node


def name_voters(node: Node, voters: Sequence[Node]) -> None:
    """Writes the list into the file of `node`."""
    line = "controller.quorum.voters=" + ",".join(f"{voter.node_id}@{voter.controller}" for voter in voters)
    node.file.write_text(re.sub(r"(?m)^controller\.quorum\.(voters|bootstrap\.servers)=.*", line, node.file.read_text()))


class StaticCluster(Cluster):
    def prepare(self, node: Node, _: Sequence[str]) -> None:
        node.write_settings(self.controllers)
        name_voters(node, [one for one in self.all_nodes if "controller" in one.roles])
        node.format_for(self.cluster_id, [])
