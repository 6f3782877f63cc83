#!/usr/bin/env python3
# test compat/bench-tenants tier=rare seconds=300: {} --few 10 --many 200 --pairs 1 --idle-seconds 0.1 --no-verdict
"""Compares what operations cost on three nodes with few and with many tenants, and measures what an idle tenant takes.

Both clusters run at once and take turns.  Each tenant has host names, limits and a SCRAM user, and no topic.  A cost is the
CPU time of all three nodes.
"""

import argparse
import base64
import concurrent.futures
import contextlib
import hashlib
import hmac
import itertools
import pathlib
import ssl
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable

from harness.cluster.cluster import Cluster
from harness.schema_client import Client, errors_in
from harness.security.raw_login import log_in
from harness.tenants.belongings import acl, scram_user, topic
from harness.tenants.hosting import SETTINGS, Host
from harness.meter import cpu_seconds, resident_mib
from ratios import median_interval, order, pairwise

RATIO_MAX = 1.5
IDLE_KIB_MAX = 25
TENANT_RESOURCE = 84
USER, PASSWORD = "admin", "secret"


def credential_record() -> str:
    """Returns the user as a UserScramCredentialRecord in base64, which is how `muir tenant` sends it."""
    user = scram_user(USER, PASSWORD)
    client_key, server_key = (hmac.digest(user["salted_password"], use, "sha256") for use in (b"Client Key", b"Server Key"))
    name, *secrets = (bytes([len(part) + 1]) + part
                      for part in (USER.encode(), user["salt"], hashlib.sha256(client_key).digest(), server_key))
    fields = name + bytes([user["mechanism"]]) + b"".join(secrets) + user["iterations"].to_bytes(4, "big")
    return base64.b64encode(b"\x01\x0b\x00" + fields + b"\x00").decode()


class Hosting:
    """Three nodes, and the operations that are measured."""

    def __init__(self, folder: pathlib.Path, stack: contextlib.ExitStack) -> None:
        self.cluster = Cluster(folder, kinds=("muir",) * 3)
        key = folder / "broker.pem"
        key.write_bytes(subprocess.run(
            ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=kafka",
             "-addext", "subjectAltName=DNS:*.kafka.test", "-keyout", "-"], check=True, capture_output=True).stdout)
        protocols = SETTINGS["listener.security.protocol.map"].replace("SASL_PLAINTEXT", "SASL_SSL")
        settings = {"listener.security.protocol.map": protocols, "ssl.keystore.type": "PEM", "ssl.keystore.location": str(key),
                    "muir.tenants.usage.interval.ms": "5000"}
        self.hosts = [Host(node, **settings) for node in self.cluster.nodes]
        stack.enter_context(self.cluster)
        self.tls = ssl.create_default_context(cafile=key)
        self.credential = credential_record()
        self.numbers, self.acl_numbers, self.login_numbers = itertools.count(), itertools.count(), itertools.count()
        self.operators = [host.client() for host in self.hosts]
        self.customers: list[Client] = []
        self.size = 0
        self.catch_up()

    def catch_up(self) -> None:
        for client in self.operators:
            client.until(lambda response: not errors_in(response), "DescribeConfigs",
                         resources=[{"resource_type": TENANT_RESOURCE, "resource_name": "t0" if self.size else ""}])

    def create_by(self, client: Client) -> None:
        name = f"t{next(self.numbers)}"
        keys = {"@create": "", "@credential.0": self.credential, "server.names": f"{name}.kafka.test",
                "advertised.host": f"{{node}}-{name}.kafka.test", "super.users": f"User:{USER}", "max.partitions": "100",
                "max.stored.bytes": "1000000000"}
        client.must("IncrementalAlterConfigs", resources=[{
            "resource_type": TENANT_RESOURCE, "resource_name": name,
            "configs": [{"name": key, "value": value} for key, value in keys.items()]}])

    def fill(self, count: int) -> None:
        def create_some(numbers: range) -> None:
            with contextlib.closing(self.hosts[numbers.start % 3].client()) as client:
                for number in numbers:
                    self.create_by(client)
                    if number % 1000 == 999:
                        print(f"created {number + 1} of {count} tenants", flush=True)

        threads = 9
        with concurrent.futures.ThreadPoolExecutor(threads) as pool:
            list(pool.map(create_some, (range(first, count, threads) for first in range(threads))))
        self.size = count
        self.catch_up()
        self.customers = [self.logged_in(node) for node in range(3)]
        for client in self.customers:
            client.must("CreateTopics", topics=[topic("orders", 3)])

    def logged_in(self, node: int) -> Client:
        name = f"t{next(self.login_numbers) % self.size}.kafka.test"
        client = Client(self.hosts[node].addresses["LOGIN"], tls=self.tls, server_name=name)
        error, message, *_ = log_in(client.connection, "SCRAM-SHA-256", USER, PASSWORD)
        assert error == 0, message
        client.must("Metadata", 12, topics=[])
        return client

    def cpu_seconds(self) -> float:
        return sum(cpu_seconds(node.process.pid) for node in self.cluster.nodes)

    def kib_per_node(self) -> float:
        return statistics.fmean(1024 * resident_mib(node.process.pid) for node in self.cluster.nodes)


Operation = Callable[[Hosting, int], object]  # The number is the index of a node.

# How often each is done in one turn.  Few tenants are created, so that the small cluster stays small.
OPERATIONS: dict[str, tuple[int, Operation]] = {
    "Metadata": (600, lambda hosting, node: hosting.customers[node].must("Metadata", 12, topics=None)),
    "login": (30, lambda hosting, node: hosting.logged_in(node).close()),
    "add an ACL": (30, lambda hosting, node: hosting.customers[node].must(
        "CreateAcls", creations=[acl(f"topic-{next(hosting.acl_numbers)}", "User:shop")])),
    "create a tenant": (9, lambda hosting, node: hosting.create_by(hosting.operators[node])),
}


def compare(name: str, few: Hosting, many: Hosting, pairs: int) -> bool:
    count, operation = OPERATIONS[name]
    costs: dict[Hosting, list[float]] = {few: [], many: []}
    for hosting in itertools.chain.from_iterable(order([few, many], pairs)):
        before = hosting.cpu_seconds()
        for number in range(count):
            operation(hosting, number % 3)
        costs[hosting].append((hosting.cpu_seconds() - before) / count * 1e6)
    ratio, low, high = median_interval(pairwise(costs[many], costs[few]))
    print(f"{name:<16} {statistics.median(costs[few]):>8.0f} {statistics.median(costs[many]):>8.0f}  "
          f"{ratio:.2f} [{low:.2f}, {high:.2f}]  {'ok' if ratio <= RATIO_MAX else f'ABOVE {RATIO_MAX}'}", flush=True)
    return bool(ratio <= RATIO_MAX)


def compare_idle(few: Hosting, many: Hosting, seconds: float) -> bool:
    time.sleep(seconds)  # The reports about the last requests end.
    before = [one.cpu_seconds() for one in (few, many)]
    time.sleep(seconds)
    percents = [(one.cpu_seconds() - then) / seconds / 3 * 100 for one, then in zip((few, many), before, strict=True)]
    print(f"an idle node uses {percents[0]:.2f} % of a processor with few tenants, and {percents[1]:.2f} % with many")
    kib = (many.kib_per_node() - few.kib_per_node()) / (many.size - few.size)
    print(f"an idle tenant takes {kib:.1f} KiB on each node  {'ok' if kib <= IDLE_KIB_MAX else f'ABOVE {IDLE_KIB_MAX}'}")
    return kib <= IDLE_KIB_MAX


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--few", type=int, default=100)
    parser.add_argument("--many", type=int, default=10_000)
    parser.add_argument("--pairs", type=int, default=8)
    parser.add_argument("--idle-seconds", type=float, default=15)
    parser.add_argument("--no-verdict", action="store_true", help="fail only if an operation fails")
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="many-tenants-")))
        few, many = Hosting(folder / "few", stack), Hosting(folder / "many", stack)
        few.fill(options.few)
        many.fill(options.many)
        print(f"{'µs of CPU with':<16} {options.few:>8} {options.many:>8}  ratio")
        verdicts = [compare(name, few, many, options.pairs) for name in OPERATIONS]
        verdicts.append(compare_idle(few, many, options.idle_seconds))
    return 0 if all(verdicts) or options.no_verdict else 1


if __name__ == "__main__":
    sys.exit(main())
