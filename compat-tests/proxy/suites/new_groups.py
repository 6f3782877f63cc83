"""The rows in which Java clients use consumer, share and streams groups, through the proxy and inside a tenant.

The two runs of a row use the same names in one cluster, so the tenant's run also fails if it sees a topic or record of the other.
"""

import pathlib
import subprocess

from harness.cluster.cluster import BOTH_ROLES, Cluster
from harness.java_jars import SMOKE, jars, java
from harness.test_cache import made_once, step
from proxy.suites.access import TENANT, Access, InsideTenant, ThroughProxy, Way, started_cluster
from proxy.suites.network import Network
from proxy.suites.operator_requests import read_metadata

SOURCE = pathlib.Path(__file__).resolve().parent / "applications" / "NewGroups.java"
RUN_SECONDS_MAX = 900
TOPICS = {"orders-eu", "old-orders-eu", "invoices", "jobs", "words", "counts", "counter-totals-repartition",
          "counter-totals-changelog"}
SETTINGS = {"auto.create.topics.enable": "false", "default.replication.factor": "1", "min.insync.replicas": "1",
            "offsets.topic.replication.factor": "1", "offsets.topic.num.partitions": "3",
            "share.coordinator.state.topic.replication.factor": "1", "share.coordinator.state.topic.min.isr": "1",
            "share.coordinator.state.topic.num.partitions": "3", "group.streams.initial.rebalance.delay.ms": "0",
            **{f"group.{kind}.{key}heartbeat.interval.ms": "500"
               for kind in ("consumer", "share", "streams") for key in ("", "min.")}}


def compiled_application() -> pathlib.Path:
    """Needs Maven Central the first time, so it runs before the private network is entered."""
    def compile_into(classes: pathlib.Path) -> None:
        step("javac", "-Xlint:all,-processing,-path", "-Werror", "-d", classes, "-cp", f"{jars(SMOKE)}/*", SOURCE)
    return made_once("proxy-suites-classes", [SMOKE / "pom.xml", SOURCE], compile_into)


def run_application(access: Access, folder: pathlib.Path, mark: str) -> bool:
    command = java(SMOKE, "NewGroups", access.bootstrap, str(folder / f"state-{mark}"), mark, memory="256m",
                   path=(compiled_application(),))
    done = subprocess.run([*access.runner, *command], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          timeout=RUN_SECONDS_MAX, check=False)
    print("\n".join(f"    {line}" for line in done.stdout.splitlines()), flush=True)
    return done.returncode == 0


def has_expected_topics(cluster: Cluster) -> bool:
    stored = {topic for topic in read_metadata(cluster.nodes[0].address)[1] if not topic.startswith("__")}
    if unexpected := stored ^ {prefix + topic for topic in TOPICS for prefix in ("", f"{TENANT}__")}:
        print(f"  FAILED: topics that are missing or unexpected in the cluster: {', '.join(sorted(unexpected))}")
    return not unexpected


def new_groups_of_muir_row(network: Network, folder: pathlib.Path) -> bool:
    passed = True
    with started_cluster(network, folder, "muir", [BOTH_ROLES] * 3, SETTINGS, InsideTenant()) as cluster:
        for title, way, mark in ("through the proxy", ThroughProxy(), "plain"), ("inside a tenant", InsideTenant(), TENANT):
            print(f"  {title}", flush=True)
            with way.open(network, cluster) as access:
                passed &= run_application(access, folder, mark)
        return has_expected_topics(cluster) and passed


def new_groups_row(network: Network, folder: pathlib.Path) -> bool:
    passed = True
    with started_cluster(network, folder, "kafka", [BOTH_ROLES], SETTINGS, Way()) as cluster:
        for has_tenant in False, True:
            print(f"  through the proxy, {'with' if has_tenant else 'without'} a tenant", flush=True)
            with ThroughProxy(has_tenant).open(network, cluster) as access:
                passed &= run_application(access, folder, TENANT if has_tenant else "plain")
        return has_expected_topics(cluster) and passed
