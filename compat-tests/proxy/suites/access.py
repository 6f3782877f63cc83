"""The ways in which clients reach a cluster: directly, through the proxy, or as a tenant of the broker."""

import contextlib
import dataclasses
import pathlib
from collections.abc import Iterator, Sequence

from harness.cluster.cluster import Cluster, Node
from harness.polling import eventually
from harness.proxy_process import Proxy
from proxy.suites.network import PROXY_HOST, Network, public_host
from proxy.suites.operator_requests import brokers_of

TENANT = "acme"
TENANT_PORT = 9092


@dataclasses.dataclass(frozen=True)
class Access:
    bootstrap: str
    runner: Sequence[str] = ()  # The command that runs a client on its machine.


class Way:
    """A direct connection, for comparison."""

    def prepare(self, node: Node) -> None:
        """Adds settings to a node that has not started yet."""

    @contextlib.contextmanager
    def open(self, network: Network, cluster: Cluster) -> Iterator[Access]:
        yield Access(cluster.nodes[0].address)


@dataclasses.dataclass(frozen=True)
class ThroughProxy(Way):
    has_tenant: bool = False

    @contextlib.contextmanager
    def open(self, network: Network, cluster: Cluster) -> Iterator[Access]:
        settings = {"muir.proxy.node.ids": "1-5"}
        if self.has_tenant:
            settings |= {"muir.tenants.listeners": "PLAINTEXT", f"muir.tenant.{TENANT}.listeners": "PLAINTEXT",
                         f"muir.tenant.{TENANT}.secret": "only-for-these-tests"}
        folder = cluster.folder / ("tenant-proxy" if self.has_tenant else "proxy")
        with Proxy(folder, upstream=cluster.bootstrap, settings=settings, host=PROXY_HOST) as proxy:
            yield isolated(network, cluster, proxy.address)


class InsideTenant(Way):
    """Each broker has a listener that belongs to the tenant, in the network of the clients."""

    def prepare(self, node: Node) -> None:
        node.settings = {
            **node.settings, "listeners": f"{node.listeners},TENANT://{public_host(node.machine)}:{TENANT_PORT}",
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,TENANT:PLAINTEXT",
            "muir.tenants.listeners": "TENANT", f"muir.tenant.{TENANT}.listeners": "TENANT"}

    @contextlib.contextmanager
    def open(self, network: Network, cluster: Cluster) -> Iterator[Access]:
        yield isolated(network, cluster, f"{public_host(cluster.nodes[0].machine)}:{TENANT_PORT}")


def isolated(network: Network, cluster: Cluster, bootstrap: str) -> Access:
    """Returns an access from the machine of the clients, once all brokers are listed at `bootstrap`."""
    network.check_separation([node.address for node in cluster.nodes])
    eventually(f"{bootstrap} lists all brokers", lambda: len(brokers_of(bootstrap)) == len(cluster.nodes))
    return Access(bootstrap, network.clients.runner)


@contextlib.contextmanager
def started_cluster(network: Network, folder: pathlib.Path, kind: str, roles: Sequence[str], settings: dict[str, str],
                    way: Way) -> Iterator[Cluster]:
    """Starts one node for each of `roles`."""
    cluster = Cluster(folder, settings, [kind] * len(roles), network.brokers, roles)
    for node in cluster.nodes:
        way.prepare(node)
    with cluster:
        eventually("all brokers are listed",
                   lambda: all(len(brokers_of(node.address)) == len(roles) for node in cluster.nodes))
        yield cluster
