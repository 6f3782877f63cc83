"""One switch under the load of stock clients."""

import time
from collections.abc import Mapping

from harness.cluster.link_side import Side
from harness.history.history import Event
from harness.links import Linked
from operations.links.load.client_load import LIGHT, PARTITIONS, ClientLoad
from operations.links.load.load_checks import longest_waits_ms

# Share groups and Streams groups need several heartbeats for their first assignment.
QUICK_GROUPS = {f"group.{kind}.{key}": "1000" for kind in ("share", "streams")
                for key in ("heartbeat.interval.ms", "min.heartbeat.interval.ms")} | {"group.streams.initial.rebalance.delay.ms": "0"}
NEW_GROUPS = ("member-consumer", "share")


def clusters(source: str, nodes: int = 3, tenant: str = "", source_settings: Mapping[str, str] | None = None) -> Linked:
    """Returns both clusters and two proxies.  A tenant of a Muir source moves."""
    return Linked(source, nodes, nodes, proxies=2, tenant=tenant, moves_tenant=bool(tenant) and source == "muir",
                  source_settings={**QUICK_GROUPS, **(source_settings or {})}, destination_settings=QUICK_GROUPS)


def full_load(linked: Linked, tag: str = "") -> ClientLoad:
    """Returns the clients of both libraries, with each type of group that the source has."""
    if linked.source.kind in ("muir", "kafka"):
        return ClientLoad(linked, LIGHT + NEW_GROUPS, (*LIGHT, *NEW_GROUPS, "streams-classic", "streams-streams"), tag)
    return ClientLoad(linked, LIGHT, (*LIGHT, "streams-classic"), tag)


def assert_transactions_are_open(side: Side, load: ClientLoad) -> None:
    """Each partition has the first records of the spanning transactions, and no marker."""
    for topic in (topic for topic in load.topics if topic.endswith("-spanning")):
        writers = sum(client.startswith(topic) for client in load.clients)
        for partition in range(PARTITIONS):
            ends = side.stable_end(topic, partition), side.end(topic, partition)
            assert ends == (0, writers), f"the stable end and the end of {topic}-{partition} in {side.cluster.folder.name} are {ends}"


def switch_under_load(linked: Linked, load: ClientLoad) -> None:
    """Switches, waits until all clients work at the destination, and prints the pause."""
    linked.wait_until_copied()
    linked.wait_until_switchable()
    load.wait_for_progress()
    began_ns = time.monotonic_ns()
    status = linked.switch()
    ended_ns = time.monotonic_ns()
    assert status["phase"] == "promoted", status
    load.wait_for_progress()
    held = [proxy["held_ms"] for proxy in linked.status()["proxies"]]
    waits = ", ".join(f"{client} {ms}" for client, ms in longest_waits_ms(load.events(), began_ns, ended_ns).items())
    print(f"pause in ms: link {status['pause_ms']}, proxies {held}; longest write or transaction: {waits}", flush=True)


def switch_unnoticed(linked: Linked, load: ClientLoad) -> list[Event]:
    """Switches a link under a running load.  Then kills the source, so that no client can depend on it, and checks the history."""
    switch_under_load(linked, load)
    for side in linked.source, linked.destination:
        assert_transactions_are_open(side, load)
    print(f"{linked.assert_same_batches(*load.topics, may_have_more=True)} batches are equal", flush=True)
    for node in linked.source.nodes:
        node.kill()
    load.wait_for_progress()
    return load.stop_and_check()


def take_over(source: str, nodes: int = 3, tenant: str = "") -> None:
    with clusters(source, nodes, tenant) as linked:
        load = full_load(linked)
        load.start()
        linked.create()
        switch_unnoticed(linked, load)
