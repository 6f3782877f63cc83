#!/usr/bin/env python3
"""Three applications leave Apache Kafka one after the other, with TLS, SCRAM and ACLs on every leg.

The first wave has clients of librdkafka and 1,000 further connections, the second Java with Streams, and the third
Connect.  The links have only filters for topics, except where Connect's group has no offsets.  The clients' pause is printed.
"""

import asyncio
import contextlib
import functools
import hashlib
import json
import os
import resource
import ssl
import struct
import subprocess
import threading
import time
import unittest.mock

from harness.applications import Connect
from harness.broker_process import die_with_parent
from harness.cluster.link_side import SECONDS_MAX
from harness.links import Linked
from harness.polling import eventually
from harness.proxy_process import Proxy
from harness.record_batch import record_batch
from harness.schema_client import one_batch, request_frame
from harness.security.certificates import Authority
from harness.security.raw_login import Scram
from operations.links import mirrored as m
from operations.links.load.client_load import LIGHT, ClientLoad
from operations.links.load.load_checks import longest_waits_ms
from operations.links.load.switch_run import NEW_GROUPS, QUICK_GROUPS

MECHANISM, MODULE = "SCRAM-SHA-512", "org.apache.kafka.common.security.scram.ScramLoginModule required"
CONNECTIONS = 1000


class Crowd(threading.Thread):
    """Each connection writes twice a second, and connects and authenticates again when it is closed."""

    def __init__(self, address: str, authority: Authority) -> None:
        super().__init__(daemon=True)
        self.address, self.tls = address.split(":"), ssl.create_default_context(cafile=authority.certificate)
        self.produce = request_frame("Produce", 7, **one_batch("crowd", record_batch([b"x"], int(time.time() * 1000))))
        self.counts, self.longest, self.ends = [0] * CONNECTIONS, 0.0, False

    async def write(self, number: int) -> None:
        async def call(frame: bytes) -> bytes:
            writer.write(struct.pack(">i", len(frame)) + frame)
            return await reader.readexactly(int.from_bytes(await reader.readexactly(4), "big"))

        await asyncio.sleep(number / 200)
        began = time.monotonic()
        while not self.ends:
            with contextlib.suppress(OSError, asyncio.IncompleteReadError), contextlib.ExitStack() as cleanup:
                reader, writer = await asyncio.open_connection(self.address[0], self.address[1], ssl=self.tls)
                cleanup.callback(writer.close)
                await call(request_frame("SaslHandshake", 1, mechanism=MECHANISM))
                scram = Scram(MECHANISM, "app", "pass-word")
                challenge = await call(request_frame("SaslAuthenticate", 0, auth_bytes=scram.first()))
                await call(request_frame("SaslAuthenticate", 0, auth_bytes=scram.final(challenge[challenge.index(b"r="):])))
                while not self.ends:
                    if (await call(self.produce))[23:25] == b"\0\0":
                        self.longest = max(self.longest, time.monotonic() - began)
                        self.counts[number] += 1
                        await asyncio.sleep(0.5)
                        began = time.monotonic()

    def run(self) -> None:
        async def write_all() -> None:
            await asyncio.gather(*map(self.write, range(CONNECTIONS)))

        # Real clients have their own processors.  On a busy machine, one round of this thread could outlast all logins' deadline.
        with contextlib.suppress(PermissionError):
            os.setpriority(os.PRIO_PROCESS, threading.get_native_id(), -20)
        with unittest.mock.patch("hashlib.pbkdf2_hmac", functools.cache(hashlib.pbkdf2_hmac)):
            asyncio.run(write_all())

    def await_progress(self) -> None:
        goals = [count + 2 for count in self.counts]
        eventually("each connection writes", lambda: all(map(int.__ge__, self.counts, goals)), SECONDS_MAX)


class Migration:
    def __init__(self) -> None:
        self.linked = Linked("kafka")
        self.authority = Authority(self.linked.folder)
        self.server = self.authority.server("broker").key_settings("PEM") | {"sasl.enabled.mechanisms": MECHANISM}
        self.addresses = []
        for side in self.linked.source, self.linked.destination:
            self.addresses.append(side.add_listener("SECURE", "SASL_SSL")[1])
            side.nodes[0].settings |= self.server | m.AUTHORIZER | QUICK_GROUPS | {
                "listener.name.secure.scram-sha-512.sasl.jaas.config": f"{MODULE};"}

    def login(self, user: str, prefix: str = "") -> dict[str, str]:
        keys = {"security.protocol": "SASL_SSL", "sasl.mechanism": MECHANISM, **self.authority.trust_settings("PEM"),
                "sasl.jaas.config": f'{MODULE} username="{user}" password="pass-word";'}
        return {prefix + key: value for key, value in keys.items()}

    def create_users(self) -> None:
        source = self.linked.source
        for side, user in (source, "link"), (source, "proxy"), (self.linked.destination, "proxy"):
            side.muir("user", "set", user, given="pass-word\n")
            m.add_acl(side, user, "kafka-cluster", m.ALL)
        m.ask(source, "CreateAcls", creations=[
            {"resource_type": kind, "resource_name": "*", "host": "*", "principal": f"User:{user}", "operation": m.ALL,
             "permission_type": m.ALLOW} for kind in (m.TOPIC, m.GROUP, 5) for user in ("link", "proxy")])
        os.environ["JAVA_CLIENT_KEYS"] = "\n".join(map("=".join, self.login("app").items()))
        os.environ["LIBRDKAFKA_KEYS"] = json.dumps({"security.protocol": "SASL_SSL", "sasl.mechanism": MECHANISM, "sasl.username": "app",
                                                    "sasl.password": "pass-word", "ssl.ca.location": str(self.authority.certificate)})

    def proxy(self, link: str) -> Proxy:
        keys = self.server | self.login("proxy", "muir.proxy.upstream.") | self.login("proxy", "muir.proxy.destination.") | {
            "muir.proxy.link.name": link, "muir.proxy.destination.bootstrap.servers": self.addresses[1],
            "listener.name.secure.scram-sha-512.sasl.jaas.config": f"{MODULE};",
            "muir.proxy.scram.app": f"{MECHANISM}=[name=app,password=pass-word]"}
        proxy = Proxy(self.linked.folder / f"proxy-{link}", self.addresses[0], {**keys}, {"SECURE": "SASL_SSL"})
        self.linked.proxies = [self.linked.cleanup.enter_context(proxy)]
        return proxy

    def prepare(self, link: str, filters: dict[str, str]) -> None:
        self.linked.name = link
        self.linked.create(self.login("link", "source.") | filters, self.addresses[0])
        self.linked.wait_until_switchable()
        alarms = {one for one in m.findings(self.linked) if one[0] != "note"} - {("warning", "passwords", "link")}
        assert not alarms, alarms

    def switch(self, load: ClientLoad) -> None:
        began_ns = time.monotonic_ns()
        status = self.linked.switch(watch_ms=2000)
        ended_ns = time.monotonic_ns()
        load.wait_for_progress()
        waits = longest_waits_ms(load.events(), began_ns, ended_ns)
        print(f"{self.linked.name}: the link paused for {status['pause_ms']} ms; longest writes of stock clients: {waits}", flush=True)

    def start_connect(self) -> Connect:
        (folder := self.linked.folder / "connect").mkdir()
        worker = Connect(self.proxy("third").address, folder)
        self.linked.source.create_topic(worker.outputs[0])
        worker.lines.touch()
        command = worker.command()
        with open(folder / "worker.properties", "a", encoding="utf-8") as file, open(folder / "log", "wb") as log:
            file.writelines(f"{key}={value}\n" for prefix in ("", "producer.", "consumer.", "admin.")
                            for key, value in self.login("app", prefix).items())
            file.flush()
            process = subprocess.Popen(command, stdout=log, stderr=log, preexec_fn=die_with_parent)
        self.linked.cleanup.callback(process.kill)
        eventually("Connect starts", worker.configure, SECONDS_MAX)
        return worker


def add_lines(worker: Connect, ends: threading.Event) -> None:
    with open(worker.lines, "a", encoding="ascii", buffering=1) as file:
        while not ends.wait(0.05):
            file.write(f"key {time.monotonic_ns()}\n")


def main() -> None:
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    migration = Migration()
    with migration.linked as linked:
        migration.create_users()
        crowd = Crowd(migration.proxy("first").address, migration.authority)
        first = ClientLoad(linked, LIGHT + NEW_GROUPS, tag="a")
        first.start()
        migration.proxy("second")
        second = ClientLoad(linked, ("idempotent",), (*LIGHT, "streams-classic", "streams-streams"), tag="b")
        second.start()
        worker, ends = migration.start_connect(), threading.Event()
        (feeder := threading.Thread(target=add_lines, args=(worker, ends), daemon=True)).start()
        linked.source.create_topic("crowd")
        crowd.start()
        crowd.await_progress()

        migration.prepare("first", {"topics": "rdkafkaa-.*,crowd", "groups.exclude": "connect"})
        crowd.longest = 0
        migration.switch(first)
        crowd.await_progress()
        crowd.ends = True
        crowd.join()
        assert linked.destination.end("crowd") == sum(crowd.counts)
        print(f"the slowest of {CONNECTIONS} connections waited for {crowd.longest * 1000:.0f} ms (target: 3000)", flush=True)
        migration.prepare("second", {"topics": "(rdkafka|java)b-.*", "groups.exclude": "connect"})
        migration.switch(second)
        migration.prepare("third", {"topics": "connect-.*", "groups": "connect", "transactional.ids": "connect-.*"})
        linked.switch()
        linked.source.nodes[0].kill()
        for load in first, second:
            load.wait_for_progress()
            load.stop_and_check()
        ends.set()
        feeder.join()
        lines = worker.lines.read_text().split()[1::2]
        m.becomes(lambda: linked.destination.muir("consume", "-t", worker.outputs[0], "-e", "-X", "isolation.level=read_committed").split(),
                  lines)
        print(f"Connect has written each of {len(lines)} lines once")


if __name__ == "__main__":
    main()
