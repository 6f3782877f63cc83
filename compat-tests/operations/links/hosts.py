"""One link keeps the standby of a host with many tenants: two drills, a failover and the way back.

Their clients authenticate with their own users, at their own host names.
"""

import contextlib
import ssl
import time

from harness.cluster.link_side import Side, offsets_of
from harness.links import Linked
from harness.record_batch import record_batch
from harness.schema_client import Client, errors_in, one_batch
from harness.security.certificates import Authority
from harness.security.raw_login import log_in
from operations.links import mirrored as m
from operations.links.scripted_clients import Producer, await_log, await_offset, commit, committed


class Host:
    def __init__(self, nodes: int) -> None:
        self.linked = Linked("muir", nodes, nodes, name="standby")
        authority = Authority(self.linked.folder)
        self.tls = ssl.create_default_context(cafile=authority.certificate)
        self.tls.check_hostname = False
        keys = authority.server("broker").key_settings("PEM") | {
            "muir.tenants.listeners": "CUSTOMERS", "sasl.enabled.mechanisms": "SCRAM-SHA-256",
            "listener.name.customers.scram-sha-256.sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required;"}
        self.addresses = {side: side.add_listener("CUSTOMERS", "SASL_SSL") for side in (self.linked.source, self.linked.destination)}
        for node in *self.linked.source.nodes, *self.linked.destination.nodes:
            node.settings |= keys
        self.written: dict[str, list[bytes]] = {}

    def create(self, side: Side, name: str) -> None:
        side.muir("tenant", "create", name, "--set", f"server.names={name}.test", "--set", f"advertised.host=b{{node}}.{name}.test",
                  "--user", "admin", given=f"{name}-secret\n")
        side.create_topic(f"{name}__orders")

    def write(self, side: Side, name: str, value: bytes) -> int:
        address = self.addresses[side][side.leader(f"{name}__orders").node_id]
        with contextlib.closing(Client(address, tls=self.tls, server_name=f"{name}.test")) as client:
            assert log_in(client.connection, "SCRAM-SHA-256", "admin", f"{name}-secret")[0] == 0, name
            batch = record_batch([value], int(time.time() * 1000))
            response = client.until(lambda one: not errors_in(one), "Produce", 7, **one_batch("orders", batch))
        return int(response.responses[0].partition_responses[0].base_offset)

    def work(self, side: Side, names: list[str], value: bytes, is_kept: bool = True) -> None:
        for name in names:
            commit(side, f"{name}__readers", f"{name}__orders", self.write(side, name, value) + 1)
            self.written.setdefault(name, []).extend([value] * is_kept)

    def expect(self, side: Side) -> None:
        for name, values in self.written.items():
            batches = side.batches(f"{name}__orders")
            assert [offsets_of(one)[0] for one in batches] == list(range(len(values))), (name, batches, values)
            assert all(value in batch for value, batch in zip(values, batches, strict=True)), (name, batches, values)
            assert committed(side, f"{name}__readers", f"{name}__orders") == len(values), name

    def await_standby(self) -> None:
        """The second new group shows that a whole pass over the offsets has followed the last commit."""
        for _ in range(2):
            commit(self.linked.source, f"mark-{time.monotonic_ns()}", "own", 0)
            count = self.linked.source.muir("group", "list").count("mark-") + len(self.written)
            self.linked.wait_for_status(lambda status, count=count: status["groups"] >= count)
        self.linked.wait_until_copied()


def rehearse_and_fail_over(count: int, nodes: int) -> None:
    host = Host(nodes)
    with host.linked as linked:
        east, west = linked.source, linked.destination
        names = [f"t{number}" for number in range(count)]
        east.create_topic("own")
        for name in names:
            host.create(east, name)
            if name == names[count // 2]:
                m.assert_refused(linked, "--all-tenants")
                linked.link("create", *linked.definition({"standby": "true"}), "--all-tenants")
        for number in range(2):
            host.work(east, names, b"before drill %d" % number)
            host.await_standby()
            linked.link("drill", "--yes")
            host.expect(west)
            host.work(west, names, b"drill", is_kept=False)
            host.work(east, names, b"during drill %d" % number)
            linked.link("drill", "--end", "--yes")
        assert "link" in west.try_muir("tenant", "delete", names[0], "--yes").stderr
        host.await_standby()
        east.muir("tenant", "suspend", names[1])
        m.becomes(lambda: "suspended" in west.muir("tenant", "describe", names[1]), True)
        linked.link("pause")
        host.work(east, names[::3], b"lost", is_kept=False)
        for node in east.nodes:
            node.kill()
        report = linked.link("failover", "--yes")
        ends = {one["topic"]: one["begin"] for one in report["ends"]}
        assert ends == {"own": 0} | {f"{name}__orders": len(values) for name, values in host.written.items()}, ends
        host.expect(west)
        assert "suspended" in west.muir("tenant", "describe", names[1])
        assert [one["command"] for one in report["restrictions"]] == [f"muir tenant resume {names[1]}"], report
        west.muir("tenant", "resume", names[1])
        host.create(west, "newcomer")
        host.work(west, [*names, "newcomer"], b"after the failover")
        east.cluster.start()
        linked.wait_for_status(lambda status: status["late_records"] == len(names[::3]))
        lost = {(one["topic"], one["begin"], one["end"]) for one in linked.reverse()["discarded"]}
        assert lost == {(f"{name}__orders", 4, 5) for name in names[::3]}, lost
        status = linked.switch()
        host.work(east, [*names, "newcomer"], b"back")
        host.expect(east)
        print(f"{count} tenants: two drills, a failover that lost the {len(lost)} reported records, "
              f"and the way back with a pause of {status['pause_ms']} ms")


def keep_tenants_apart() -> None:
    """Two imported tenants have the same producer id.  The standby has another customer under the name of a third."""
    host = Host(1)
    with host.linked as linked:
        east, west = linked.source, linked.destination
        producers = {}
        for name in "acme", "zenith":
            customer = Side(linked.folder / name, "muir", 1, {})
            linked.cleanup.enter_context(customer.cluster)
            customer.create_topic("paid")
            producer = producers[name] = Producer(customer, "writer")
            producer.send("paid")
            producer.send_offset("paid", 1)
            host.create(east, name)
            east.link("create", name, "--source", customer.bootstrap, "--tenant", name)
            east.link("switch", name, "--yes", "--no-proxy", "--watch", "0")
            producer.side, producer.name = west, f"{name}__writer"
        assert producers["acme"].id == producers["zenith"].id
        host.create(east, "leaving")
        linked.link("create", *linked.definition(), "--all-tenants")
        linked.wait_until_copied()
        for side in west, east:
            host.create(side, "twice")
        east.create_topic("twice__secret")
        m.wait_for_problem(linked, "another tenant with the name twice")
        east.muir("tenant", "delete", "leaving", "--yes")
        m.becomes(lambda: "leaving__orders" in west.topics(), False)
        assert "suspended" in west.muir("tenant", "describe", "leaving") and "twice__secret" not in west.topics()
        east.muir("tenant", "delete", "twice", "--yes")
        linked.switch()
        assert not producers["acme"].end() and not producers["zenith"].end(commits=False)
        for name, letters, offset in ("acme", "rC", 1), ("zenith", "rA", -1):
            await_log(west, f"{name}__paid", letters)
            await_offset(west, f"{name}__writer", f"{name}__paid", offset)
