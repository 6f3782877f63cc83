#!/usr/bin/env python3
"""Stock clients use 85 % of each limit of their tenant while its host changes the cluster, and its services fail.

No application may get an error or miss a record, and the bill must be within 1 % of the bytes that the applications counted.
The limits are derived from what the applications use on the quiet cluster.
"""

import argparse
import contextlib
import itertools
import json
import math
import os
import pathlib
import sys
import tempfile
import time
from collections.abc import Callable

from harness import private_machine
from harness.polling import eventually, last_result
from tenants.honest.customer import Customer, install_clients
from tenants.honest.host import TENANT, Host, Outage

USED_PART = 0.85
BILL_TOLERANCE = 0.01
WARM_UP_SECONDS, MEASURED_SECONDS, PAUSE_SECONDS, CATCH_UP_SECONDS_MAX = 125, 45, 10, 180
SHORT_LIVED = {"segment.bytes": 1 << 20, "retention.ms": 75_000}
TOPICS = {"orders": SHORT_LIVED, "invoices": SHORT_LIVED, "jobs": SHORT_LIVED,
          "events": SHORT_LIVED | {"remote.storage.enable": "true", "local.retention.ms": 10_000, "retention.ms": 120_000}}
IDLE_TOPICS = [1, 2] * 5  # Their partitions.  With them, 85 % of the limits of topics and partitions are whole numbers.

Combine = Callable[[list[float]], float]
# The metric of each limit, and how its values on the brokers combine.
AMOUNTS: dict[str, tuple[str, Combine]] = {
    "max.topics": ("cluster_topics", max), "max.partitions": ("cluster_partitions", max), "max.stored.bytes": ("stored_bytes", sum),
    "max.remote.bytes": ("remote_bytes", sum), "max.state.bytes": ("state_bytes", max), "max.connections": ("connections", max)}
RATES: dict[str, tuple[str, Combine]] = {
    "max.cluster.produce.bytes.per.second": ("produced_bytes_total", sum), "max.logins.per.second": ("logins_total", max),
    "max.cluster.fetch.bytes.per.second": ("fetched_bytes_total", sum),
    "max.cpu.percent": ("cpu_seconds_total", lambda values: 100 * max(values))}
PACED = dict.fromkeys(["max.topic.mutations.per.second", "max.changes.per.second"], USED_PART)  # By Applications.java.


def say(text: str) -> None:
    print(time.strftime("%T"), text, flush=True)


def create_topics(host: Host) -> None:
    for name, settings in TOPICS.items():
        host.muir("topic", "create", f"{TENANT}_aes_{name}", "-p", "3", *(f"--config={key}={value}" for key, value in settings.items()))
    for number, partitions in enumerate(IDLE_TOPICS):
        host.muir("topic", "create", f"{TENANT}_aes_idle-{number}", "-p", str(partitions))


def measure_use(host: Host) -> dict[str, float]:
    """Returns the highest amounts and the mean rates, by the key of their limit."""
    def read() -> dict[str, list[float]]:
        scrapes = host.metrics()
        return {key: [one.total(f"muir_tenant_{metric}", tenant=TENANT) for one in scrapes]
                for key, (metric, _) in (AMOUNTS | RATES).items()}

    began, samples = time.monotonic(), [read()]
    while time.monotonic() < began + MEASURED_SECONDS:
        time.sleep(1)
        samples.append(read())
    seconds = time.monotonic() - began
    amounts = {key: max(combine(sample[key]) for sample in samples) for key, (_, combine) in AMOUNTS.items()}
    rates = {key: combine([(last - first) / seconds for first, last in zip(samples[0][key], samples[-1][key], strict=True)])
             for key, (_, combine) in RATES.items()}
    return amounts | rates | PACED


def set_limits(host: Host) -> None:
    use = measure_use(host)
    limits = {key: max(round(used / USED_PART), math.ceil(used)) for key, used in use.items()}
    for key, limit in limits.items():
        print(f"{key:38}{limit:12}  {use[key] / limit:4.0%} used")
    host.muir("tenant", "alter", TENANT, *(f"--set={key}={limit}" for key, limit in limits.items()))


def maintain(host: Host, customer: Customer, minutes: float, chosen: list[str]) -> None:
    def backlog() -> int:
        return customer.unread_records()["java-replay"]

    def fail(outage: Outage, node_id: int) -> None:
        """The retention is long enough for the delay and one outage.  Near its limits, the tenant catches up slowly."""
        seconds = eventually(lambda: f"the delayed consumer has caught up: {customer.progress()}",
                             lambda: backlog() <= 1.1 * usual_backlog, CATCH_UP_SECONDS_MAX, pause=1)
        say(f"the delayed consumer needed {seconds:.0f} s to catch up")
        host.fail_for_a_while(outage, node_id)

    usual_backlog = backlog()
    steps: dict[str, Callable[[], None]] = {
        "roll": host.roll, "add-broker": host.add_broker, "balance": host.balance, "rotate-keys": host.rotate_keys,
        "replace-certificate": host.replace_certificate, "issuer-fails": lambda: fail(host.issuer_outage, 1),
        "vault-fails": lambda: fail(host.transit.seal, 2), "store-fails": lambda: fail(host.store_outage, 3),
        "replace-disk": host.replace_disk, "replace-broker": host.replace_broker, "remove-broker": host.remove_broker}
    names = chosen or list(steps)
    ends = time.monotonic() + 60 * minutes
    for count, name in enumerate(itertools.cycle(names)):
        if count >= len(names) and time.monotonic() > ends:
            return
        say(f"{name}; {customer.progress()}")
        steps[name]()
        time.sleep(PAUSE_SECONDS)


def check_bill(host: Host, customer: Customer) -> list[str]:
    end = round(1000 * (time.time() + PAUSE_SECONDS))  # Until then each broker reports twice.
    bill = last_result(lambda: json.loads(host.muir("tenant", "usage", TENANT, "--to", str(end), "-o", "json")),
                       lambda period: period["is_final"], pause=1)
    faults = [] if bill["is_final"] else ["the bill is not final"]
    for key, event in ("written.bytes", "wrote"), ("read.bytes", "read"):
        deviation = bill["tenants"][0]["usage"][key] / customer.bytes[event] - 1
        say(f"the bill has {deviation:+.2%} {key}")
        if abs(deviation) > BILL_TOLERANCE:
            faults.append(f"{key} is off by {deviation:+.2%}")
    return faults


def run(folder: pathlib.Path, minutes: float, steps: list[str]) -> list[str]:
    """Returns the faults."""
    with Host(folder) as host:
        host.start()
        create_topics(host)
        customer = host.enter_context(contextlib.closing(Customer(host)))
        say("waiting until retention keeps the topics at their size")
        time.sleep(WARM_UP_SECONDS)
        set_limits(host)
        maintain(host, customer, minutes, steps)
        customer.stop_writing()
        has_finished = last_result(customer.has_finished, seconds=180, pause=1)
        say(f"the applications wrote {customer.bytes['wrote']} bytes, read {customer.bytes['read']} and got {len(customer.errors)} errors")
        unfinished = [] if has_finished else [f"stopped: {customer.stopped}; unread records: {customer.unread_records()}"]
        return customer.errors[:20] + unfinished + check_bill(host, customer)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, epilog="KEEP=1 keeps the logs.")
    parser.add_argument("--minutes", type=float, default=15, help="each step runs at least once")
    parser.add_argument("steps", nargs="*", help="what the host does; default: everything")
    arguments = parser.parse_args()
    install_clients()
    private_machine.enter()
    with contextlib.ExitStack() as stack:
        folder = tempfile.mkdtemp(prefix="honest-") if "KEEP" in os.environ else stack.enter_context(tempfile.TemporaryDirectory())
        say(f"logs: {folder}")
        faults = run(pathlib.Path(folder), arguments.minutes, arguments.steps)
    print("\n".join(f"FAILED: {fault[:400]}" for fault in faults) or "passed")
    return bool(faults)


if __name__ == "__main__":
    sys.exit(main())
