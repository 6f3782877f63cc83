#!/usr/bin/env python3
# test compat/shards/machines tier=deep seconds=1200 cpus=2: {} {build}/imitated_cpus 192:256
# test compat/shards/all-machines tier=rare seconds=7200 cpus=all: {} {build}/imitated_cpus all
"""machines_test.py LIBRARY all | CPUS:MIB[:SHARDS]...: stock clients with their defaults, on machines of these sizes.

They write and read a backlog of 1,000 partitions: plain, encrypted, tiered, by an old Fetch, and through the proxy.  They
also list 10,000 topics.  Threads and memory have the bounds of docs/operate/capacity.md.
"""

import contextlib
import dataclasses
import itertools
import pathlib
import re
import subprocess
import sys
import tempfile
import time

from harness import many_partitions, private_machine, tiering
from harness.broker_process import Broker
from harness.commands import SECONDS_MAX, kcat, must_muir
from harness.disk.marked_records import key_settings, new_key
from harness.paths import HARNESS
from harness.polling import eventually
from harness.proxy_process import Proxy
from harness.raw_connection import RawConnection

PARTITIONS, TOPICS = 1000, 10_000
RECORDS, RECORD_BYTES = 60_000, 1000  # More than the 50 MiB that clients request at once.
OLD_FETCH = ("-X", "api.version.request=false", "-X", "broker.version.fallback=0.9.0.1")
TIERED = {"remote.storage.enable": "true", "local.retention.ms": "1", "segment.ms": "3600000", "file.delete.delay.ms": "0"}


@dataclasses.dataclass(frozen=True)
class Size:
    cpus: int
    mib: int
    given_shards: int = 0

    @property
    def shards(self) -> int:
        return self.given_shards or max(1, min(self.cpus - 1, self.mib // 256))


ALL_SIZES = [*itertools.starmap(Size, itertools.product((1, 2, 16, 64, 192), (256, 2048, 65_536))), Size(64, 2048, 63)]


def status_of(pid: int, name: str) -> int:
    """Returns a number of threads, or of MiB."""
    number, unit = re.findall(rf"(?m)^{name}:\s+(\d+) ?(kB)?", pathlib.Path(f"/proc/{pid}/status").read_text())[0]
    return int(number) >> (10 if unit else 0)


def java_tool(name: str, *words: object) -> str:
    done = subprocess.run([HARNESS / "run-java", f"org.apache.kafka.tools.{name}", *map(str, words)], capture_output=True, text=True,
                          timeout=SECONDS_MAX, check=False)
    assert done.returncode == 0, f"{name}: {done.stdout}{done.stderr}"
    return done.stdout


def create(address: str, topic: str, settings: dict[str, str] | None = None) -> None:
    must_muir("topic", "create", topic, "--partitions", PARTITIONS, "-b", address,
              *(f"-c{key}={value}" for key, value in (settings or {}).items()))


def write(address: str, topic: str) -> None:
    """Each client writes a half.  The keys spread that of librdkafka over all partitions."""
    kcat(address, "-P", "-t", topic, "-K:", text="".join(f"{key}:{'x' * RECORD_BYTES}\n" for key in range(RECORDS // 2)))
    java_tool("ProducerPerformance", "--bootstrap-server", address, "--topic", topic, "--num-records", RECORDS // 2,
              "--record-size", RECORD_BYTES, "--throughput", -1)


def read_by_librdkafka(address: str, topic: str, *options: str, count: int = RECORDS) -> None:
    places = kcat(address, "-C", "-e", "-t", topic, "-f", "%p %o\n", *options).splitlines()
    assert len(places) == len(set(places)) == count, f"kcat has read {len(places)} of {count} records of {topic}"


def read(address: str, topic: str, count: int = RECORDS) -> None:
    read_by_librdkafka(address, topic, count=count)
    printed = java_tool("ConsumerPerformance", "--bootstrap-server", address, "--topic", topic, "--num-records", count,
                        "--timeout", 60_000)
    assert int(printed.splitlines()[-1].split(",")[4]) == count, f"Java has not read all of {topic}: {printed}"


def list_topics(address: str) -> None:
    assert kcat(address, "-L", "-m", "120").count('topic "many-') == TOPICS
    assert java_tool("TopicCommand", "--bootstrap-server", address, "--list").count("many-") == TOPICS


class Machine:
    """A broker and a proxy in front of it.  Each believes that it has a machine of this size."""

    def __init__(self, stack: contextlib.ExitStack, library: str, size: Size) -> None:
        self.size = size
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="machines-")))
        private_machine.replace_file("/proc/meminfo", [f"MemTotal: {size.mib << 10} kB"])
        stack.callback(subprocess.run, ["umount", "--lazy", "/proc/meminfo"], check=True)
        runner = ["env", f"LD_PRELOAD={library}", f"IMITATED_CPUS={size.cpus}"]
        shards = {"muir.shards": str(size.given_shards)} if size.given_shards else {}
        new_key(folder / "keys")
        quick = tiering.quick_settings(interval_ms=1000)
        del quick["muir.shards"]
        settings = {**quick, **tiering.file_store(folder / "store", 4 << 20), **key_settings(folder / "keys"), **shards,
                    "muir.tenants.listeners": "ACME", "group.initial.rebalance.delay.ms": "0"}
        self.broker = Broker(folder / "broker", "muir", settings, listeners={"ACME": "PLAINTEXT"})
        self.broker.runner = runner
        stack.callback(self.broker.kill)
        self.address = self.broker.start()
        self.proxy = Proxy(folder / "proxy", self.address, dict(shards))
        self.proxy.runner = runner
        stack.enter_context(self.proxy)
        self.pids = {"broker": self.broker.process.pid, "proxy": self.proxy.running().pid}

    def check_idle(self) -> None:
        for name, pid in self.pids.items():
            shards = sum(bool(re.fullmatch(r"shard-\d+\n", one.read_text())) for one in pathlib.Path(f"/proc/{pid}/task").glob("*/comm"))
            heap = status_of(pid, "RssAnon")
            print(f"  idle {name}: {shards} shards, {status_of(pid, 'Threads')} threads, {heap} MiB", flush=True)
            assert shards == self.size.shards
            assert heap <= 16 + shards / 2

    def check_use(self) -> None:
        for (name, pid), log in zip(self.pids.items(), (self.broker.log, self.proxy.log), strict=True):
            threads, peak = status_of(pid, "Threads"), status_of(pid, "VmHWM")
            print(f"  used {name}: {threads} threads, at most {peak} MiB", flush=True)
            assert threads <= 150 + 4 * self.size.shards
            assert peak < self.size.mib
            closed = [line for line in log.read_text(errors="replace").splitlines() if "Closing connection" in line]
            assert not closed, closed[:3]

    def use_plain(self) -> None:
        create(self.address, "plain")
        write(self.address, "plain")
        read(self.address, "plain")
        read_by_librdkafka(self.address, "plain", *OLD_FETCH)

    def use_encrypted(self) -> None:
        address = self.broker.addresses["ACME"]
        must_muir("tenant", "create", "acme", "--set", "listeners=ACME", "--set", "encryption=true", "-b", self.address)
        create(address, "secret")
        write(address, "secret")
        read(address, "secret")

    def use_proxy(self) -> None:
        create(self.proxy.address, "forwarded")
        write(self.proxy.address, "forwarded")
        read(self.proxy.address, "forwarded")
        read_by_librdkafka(self.proxy.address, "forwarded", *OLD_FETCH)

    def use_tiered(self) -> None:
        create(self.address, "tiered", TIERED)
        write(self.address, "tiered")
        must_muir("config", "set", "--topic", "tiered", "segment.ms=1", "-b", self.address)
        eventually("the records are only in the store",
                   lambda: not any(self.broker.data.glob(f"tiered-*/{0:020}.log")), SECONDS_MAX, 1)
        read(self.address, "tiered")

    def use_many_topics(self) -> None:
        with RawConnection(self.address, SECONDS_MAX) as connection:
            for group in many_partitions.in_groups(many_partitions.topics_of(TOPICS, 1), 1000):
                assert not many_partitions.create(connection, group)
                many_partitions.wait_until_open(connection, group)
        for address in self.address, self.proxy.address:
            list_topics(address)


def try_size(library: str, size: Size) -> None:
    print(size, flush=True)
    with contextlib.ExitStack() as stack:
        machine = Machine(stack, library, size)
        machine.check_idle()
        for use in machine.use_plain, machine.use_encrypted, machine.use_proxy, machine.use_tiered, machine.use_many_topics:
            began = time.monotonic()
            use()
            print(f"  {use.__name__}: {time.monotonic() - began:.0f} s", flush=True)
        machine.check_use()


if __name__ == "__main__":
    private_machine.enter()
    for one in ALL_SIZES if sys.argv[2:] == ["all"] else (Size(*map(int, word.split(":"))) for word in sys.argv[2:]):
        try_size(sys.argv[1], one)
