"""Switches during which a process is killed or a proxy is cut off."""

import contextlib
import json
import random
import subprocess
import time
from collections.abc import Iterator
from typing import Any

from harness.broker_process import die_with_parent, muir_program
from harness.cluster.link_side import SECONDS_MAX, Side
from harness.cluster.unsteady_link import unsteady_link
from harness.free_ports import free_ports
from harness.links import Linked
from harness.polling import eventually
from harness.record_batch import record_batch
from harness.schema_client import errors_in
from operations.links.load.client_load import PARTITIONS, ClientLoad

CANCELLABLE_STEPS = ("watch", "hold", "drain", "commit")
STEPS = (*CANCELLABLE_STEPS, "seal", "raise", "groups", "transactions", "release", "markers", "turn")
KINDS = ("driver", "broker", "controller", "source", "proxy", "command")
STEP_SECONDS = 0.3
SLOW_STEPS = {"switch.step.delay.ms": str(int(1000 * STEP_SECONDS))}
CONTROL_BATCH = 0x20


@contextlib.contextmanager
def switch_at(linked: Linked, step: str, hold_ms_max: int = 20_000) -> Iterator["subprocess.Popen[str]"]:
    """Starts `muir link switch`, and yields its process when the step begins."""
    def begun() -> int:
        line = f"Link switch step link={linked.name} step={step}\n"
        return sum(node.log.read_text().count(line) for node in linked.destination.nodes)

    linked.wait_until_switchable()
    before = begun()
    arguments = ["link", "switch", linked.name, "--yes", "--json", "--watch", "200", "--max-hold", str(hold_ms_max)]
    with subprocess.Popen([muir_program(), *arguments, "-b", linked.destination.bootstrap], stdout=subprocess.PIPE,
                          stderr=subprocess.DEVNULL, text=True, preexec_fn=die_with_parent) as command:
        try:
            eventually(lambda: f"the step {step}: {linked.status()}", lambda: begun() > before, SECONDS_MAX, process=command)
            yield command
        finally:
            command.kill()


def outcome_of(command: "subprocess.Popen[str]") -> Any:
    """Returns the last status of a switch.  Its exit status has to agree."""
    status = json.loads(command.communicate(timeout=SECONDS_MAX)[0])
    assert (status.get("phase"), command.returncode) in (("promoted", 0), ("copying", 1)), status
    return status


def data_batches(side: Side, load: ClientLoad) -> int:
    return sum(not batch[22] & CONTROL_BATCH for topic in load.topics for partition in range(PARTITIONS)
               for batch in side.batches(topic, partition))


def assert_one_writable_side(linked: Linked, load: ClientLoad, is_promoted: bool) -> None:
    """All clients work.  They add nothing to the source of a promoted link, and before that the copies take no record."""
    before = data_batches(linked.source, load)
    load.wait_for_progress()
    assert (data_batches(linked.source, load) == before) == is_promoted
    if not is_promoted:
        data = [{"name": load.topics[0], "partition_data": [{"index": 0, "records": record_batch([b"x"], int(time.time() * 1000))}]}]
        for node in linked.destination.nodes:
            with contextlib.closing(linked.destination.client(node.node_id)) as client:
                assert errors_in(client.until(bool, "Produce", 7, transactional_id=None, acks=1, timeout_ms=5000, topic_data=data))


def finish(linked: Linked, load: ClientLoad, status: Any) -> str:
    """Checks the sides, repeats a cancelled switch, and checks the history.  Returns the first outcome."""
    assert_one_writable_side(linked, load, status["phase"] == "promoted")
    if status["phase"] != "promoted":
        linked.link("alter", "--set", "switch.step.delay.ms=0")
        linked.switch()
        assert_one_writable_side(linked, load, is_promoted=True)
    load.stop_and_check(allows_errors=True)
    return f"cancelled: {status['cancellation']}" if status["cancellation"] else f"promoted after {status['pause_ms']} ms"


def victim_of(linked: Linked, kind: str) -> Any:
    driver = linked.driver()
    if kind == "controller":
        with contextlib.closing(linked.destination.client()) as client:
            topics = [{"topic_name": "__cluster_metadata", "partitions": [{"partition_index": 0}]}]
            leader = client.must("DescribeQuorum", 0, topics=topics).topics[0].partitions[0].leader_id
        return next(node for node in linked.destination.cluster.pure_controllers if node.node_id == leader)
    others = [node for node in linked.destination.nodes if node is not driver]
    return random.choice({"driver": [driver], "broker": others, "source": linked.source.nodes, "proxy": linked.proxies}[kind])


def kill_at(kind: str, step: str) -> str:
    """A node stays down until the switch has ended.  A proxy starts again at once, because its clients know no other."""
    with Linked("muir", 3, 3, proxies=2, controllers=3 if kind == "controller" else 0) as linked:
        load = ClientLoad(linked)
        load.expect_dead_brokers()
        load.start()
        linked.create(SLOW_STEPS)
        victim = None if kind == "command" else victim_of(linked, kind)
        with switch_at(linked, step) as command:
            time.sleep(random.uniform(0, STEP_SECONDS))
            (victim or command).kill()
            if kind == "proxy":
                victim.start()
            status = outcome_of(command) if victim else linked.wait_for_status(lambda one: one["phase"] in ("promoted", "copying"))
        assert status["phase"] == "promoted" or (step in CANCELLABLE_STEPS and victim), status
        if victim and not victim.process:
            victim.start()
        return finish(linked, load, status)


def cut_off_at(step: str) -> str:
    """One proxy loses its way to the link's state until the switch has ended.  It still reaches its clients and the source."""
    linked = Linked("muir", 3, 3, proxies=1)
    ways = []
    for node, address in zip(linked.destination.nodes, linked.destination.add_listener("POLLED", "PLAINTEXT").values(), strict=True):
        port = free_ports(1)[0]
        node.settings["advertised.listeners"] = node.settings["advertised.listeners"].replace(address, f"127.0.0.1:{port}")
        ways.append(linked.cleanup.enter_context(unsteady_link(port, int(address.split(":")[1]))))
    with linked:
        linked.add_proxy({"muir.proxy.link.destination.bootstrap.servers": f"127.0.0.1:{port}"})
        load = ClientLoad(linked)
        load.start()
        linked.create(SLOW_STEPS)
        with switch_at(linked, step, hold_ms_max=6_000) as command:
            for way in ways:
                way.admits = False
                way.forget_connections()
            status = outcome_of(command)
        assert status["phase"] == "promoted" or (step in CANCELLABLE_STEPS and "proxy-2" in status["cancellation"]), status
        before = data_batches(linked.source, load)
        linked.wait_for_status(lambda one: any(proxy["id"] == "proxy-2" and proxy["silent_ms"] > 3000 for proxy in one["proxies"]))
        assert status["phase"] != "promoted" or data_batches(linked.source, load) == before, "the proxy writes to the source"
        for way in ways:
            way.admits = True
        return finish(linked, load, status)
