#!/usr/bin/env python3
"""The CPU time of the schema registry beside Apicurio's, and that of validation.  Arguments: look-ups, crowd, tenants, validation."""

import concurrent.futures
import contextlib
import functools
import json
import pathlib
import random
import statistics
import subprocess
import sys
import tempfile
import threading
import time
import urllib.parse
from collections.abc import Callable

from harness import apicurio
from harness.broker_process import die_with_parent
from harness.cluster.link_side import Side
from harness.fake_registry import framed
from harness.meter import cpu_seconds, resident_mib
from harness.polling import eventually
from harness.record_batch import record_batch, varint
from harness.registry import ENABLED, Registry, avro_record, basic, request_for

FIELDS = [f"f{number}" for number in range(10)]
ORDER = avro_record(**dict.fromkeys(FIELDS, "string"))
SCHEMAS = {"AVRO": ORDER, "JSON": {"properties": {name: {"type": "string"} for name in FIELDS}, "required": FIELDS},
           "PROTOBUF": f'syntax = "proto3"; message R {{ {"".join(f"string {name} = {n};" for n, name in enumerate(FIELDS, 1))} }}'}


def new_side(stack: contextlib.ExitStack, settings: dict[str, str], has_tenants: bool = False) -> Side:
    return Side(pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory())), "muir", 1, ENABLED | settings, has_tenants)


def microseconds(calls: list[tuple[int, Callable[[], object]]], count: int, rounds: int = 11) -> list[float]:
    """Returns the median CPU time of each process for its call.  They take turns, and the first four rounds are the warm-up."""
    def measure(pid: int, call: Callable[[], object]) -> float:
        before = cpu_seconds(pid)
        for _ in range(count):
            call()
        return (cpu_seconds(pid) - before) / count * 1e6

    return list(map(statistics.median, zip(*[[measure(*one) for one in calls] for _ in range(rounds)][4:], strict=True)))


def look_ups(stack: contextlib.ExitStack) -> None:
    side = new_side(stack, {})
    stack.enter_context(side.cluster)
    url, command = apicurio.server(side.cluster.folder, {})
    command.remove("-XX:TieredStopAtLevel=1")
    java = stack.enter_context(subprocess.Popen(command, cwd=side.cluster.folder, stdout=subprocess.DEVNULL, preexec_fn=die_with_parent))
    stack.callback(java.kill)
    parts = urllib.parse.urlsplit(url)
    servers = [(side.nodes[0].process.pid, Registry(side.bootstrap), ""), (java.pid, Registry(parts.netloc), parts.path)]

    def register() -> bool:
        with contextlib.suppress(OSError):
            return all(one.exchange("POST", f"{root}/subjects/s/versions", request_for(ORDER))[0] == 200 for _, one, root in servers)
        return False

    eventually("both have the schema", register, 600, 0.5, java)
    for method, path, body in ("GET", "/schemas/ids/1", None), ("GET", "/subjects/s/versions/latest", None), ("POST", "/subjects/s",
                                                                                                              request_for(ORDER)):
        own, other = microseconds([(pid, functools.partial(one.must, method, root + path, body)) for pid, one, root in servers], 4000)
        print(f"{method} {path}: {own:.0f} µs, Apicurio {other:.0f} µs, ratio {own / other:.2f}")


def crowd(stack: contextlib.ExitStack) -> None:
    side = new_side(stack, {"sasl.enabled.mechanisms": "SCRAM-SHA-256", "muir.tenants.listeners": "LOGIN"})
    address, start = side.add_listener("LOGIN", "SASL_PLAINTEXT")[1], threading.Barrier(1000)
    stack.enter_context(side.cluster)
    side.muir("tenant", "create", "acme", "--set=listeners=LOGIN", "--user", "app", given="secret")

    def run(number: int) -> float:
        registry = stack.enter_context(contextlib.closing(Registry(address, basic("app:secret"))))
        start.wait()
        began = time.monotonic()
        registry.get(f"/schemas/ids/{registry.add(f't{number % 20}-value', ORDER)}")
        return time.monotonic() - began

    with concurrent.futures.ThreadPoolExecutor(start.parties) as pool:
        slowest = max(pool.map(run, range(start.parties)))
    threads = len(list(pathlib.Path(f"/proc/{side.nodes[0].process.pid}/task").iterdir()))
    print(f"1,000 clients log in, register and read, without a retry: the slowest in {slowest:.1f} s; the broker has {threads} threads")


def tenants(stack: contextlib.ExitStack) -> None:
    side = new_side(stack, {}, has_tenants=True)
    stack.enter_context(side.cluster)
    client, node = side.client(), side.nodes[0]
    client.address = side.bootstrap
    side.muir("tenant", "list")
    for number in range(10_000):
        client.must("IncrementalAlterConfigs", resources=[
            {"resource_type": 84, "resource_name": f"t{number}x", "configs": [{"name": "@create", "value": "true"}]}])
    for value in "false", "true":
        node.stop()
        node.settings |= dict.fromkeys(ENABLED, value)
        node.start()
        time.sleep(3)
        idle, = microseconds([(node.process.pid, lambda: time.sleep(1))], 1)
        print(f"10,000 tenants, registry {value}: {resident_mib(node.process.pid):.0f} MiB, {idle / 1000:.1f} ms of CPU per second")


def payload_of(kind: str, size: int) -> bytes:
    texts = [random.randbytes(size // 20).hex() for _ in FIELDS]
    if kind == "JSON":
        return json.dumps(dict(zip(FIELDS, texts, strict=True))).encode()
    if kind == "AVRO":
        return b"".join(varint(len(text)) + text.encode() for text in texts)
    return b"\0" + b"".join(bytes([number << 3 | 2, len(text)]) + text.encode() for number, text in enumerate(texts, 1))


def validation(stack: contextlib.ExitStack) -> None:
    side, without = new_side(stack, {}), new_side(stack, dict.fromkeys(ENABLED, "false"))
    for one in side, without:
        stack.enter_context(one.cluster)
        one.create_topic("plain")
    registry = Registry(side.bootstrap)
    side.create_topic("ids", configs={"confluent.value.schema.validation": "true"})
    registry.add("ids-value", ORDER)

    def producer(at: Side, topic: str, batch: bytes) -> tuple[int, Callable[[], object]]:
        return at.nodes[0].process.pid, functools.partial(at.client().must, "Produce", 12, transactional_id=None, acks=-1,
                                                          timeout_ms=60_000,
                                                          topic_data=[{"name": topic, "partition_data": [{"index": 0, "records": batch}]}])

    def batch_of(number: int, kind: str, size: int, total: int, is_gzipped: bool = False) -> bytes:
        values = [framed(number, payload_of(kind, size)) for _ in range(total // size)]
        return bytes(record_batch(values, int(time.time() * 1000), is_gzipped=is_gzipped))

    for size, is_gzipped in (1000, False), (100, False), (1000, True):
        batch = batch_of(1, "AVRO", size, 16_000, is_gzipped)
        off, plain, ids = microseconds([producer(without, "plain", batch), producer(side, "plain", batch), producer(side, "ids", batch)],
                                       200, 35)
        print(f"Produce of 16 kB, records of {size} bytes{', gzip' * is_gzipped}: {off:.1f} µs without a registry, {plain:.1f} µs beside "
              f"a validated topic, {ids:.1f} µs with ids checked ({ids / plain - 1:+.0%})")
    for kind, schema in SCHEMAS.items():
        side.create_topic(kind, configs={"muir.value.schema.payload.validation": "true"})
        batch = batch_of(registry.add(f"{kind}-value", schema, kind), kind, 200, 200_000)
        plain, checked = microseconds([producer(side, "plain", batch), producer(side, kind, batch)], 50)
        print(f"{kind} payloads with ten strings of 20 bytes: {len(batch) / (checked - plain):.0f} MB/s")


if __name__ == "__main__":
    for row in look_ups, crowd, tenants, validation:
        if row.__name__.replace("_", "-") in sys.argv or len(sys.argv) == 1:
            with contextlib.ExitStack() as cleanup:
                row(cleanup)
