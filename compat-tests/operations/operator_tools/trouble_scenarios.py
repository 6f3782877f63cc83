"""For each background job, a way to make it fail or hang.  troubles_test.py runs them."""

import contextlib
import json
import os
import pathlib
import signal
import threading
import time
import typing
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from harness import tiering
from harness.broker_process import Broker, new_cluster_id
from harness.cluster.cluster import BOTH_ROLES, Cluster
from harness.commands import try_muir
from harness.exposition import get, scrape
from harness.free_ports import free_ports
from harness.freezing import freeze
from harness.injection import Injection
from harness.links import Linked
from harness.polling import eventually
from harness.proxy_process import Proxy, Settings
from harness.record_batch import record_batch
from harness.s3_mock import METHODS, S3Mock
from harness.schema_client import Client, errors_in
from harness.security.authorization_server import AuthorizationServer, Request, Response
from harness.security.certificates import Authority
from harness.security.logins import OAUTH_LOGIN_HANDLER, OAUTH_MODULE, OAUTH_VALIDATOR
from harness.security.raw_login import log_in
from harness.security.revocation_list import revocation_list
from harness.security.sasl_broker import PLAIN_MODULE
from harness.security.transit_server import TransitServer
from harness.shifted_clock import DAY_SECONDS, ShiftedClock
from harness.tenants.hosting import Host
from harness.tiered_case import KEEPS_LOCAL, TieredCase

LOCAL = KEEPS_LOCAL | {"remote.storage.enable": "false"}
FAILS, HANGS = "fails", "hangs"
SECONDS_MAX = 180
FIRST_SEGMENT = f"{0:020}.log"
REPORTER = "cruise.control.metrics.reporter."
CRUISE_CONTROL = {"metric.reporters": "com.linkedin.kafka.cruisecontrol.metricsreporter.CruiseControlMetricsReporter",
                  f"{REPORTER}metrics.reporting.interval.ms": "1000", "cruise.control.metrics.topic": "load"}
# A broker that hangs keeps its partitions, and idle brokers need little CPU.
PATIENT = {**tiering.quick_settings(interval_ms=1000), "muir.shards": "1", "broker.session.timeout.ms": "600000",
           "replica.lag.time.max.ms": "600000", "broker.heartbeat.interval.ms": "500", "muir.tenants.usage.interval.ms": "5000"}


def result_of(broker: Broker, *command: str) -> Any:
    return json.loads(try_muir(*command, "-b", broker.address, "-o", "json").stdout)


def troubles_of(client: Client, node_id: int = 1) -> dict[str, dict[str, str]]:
    """Returns one trouble of each kind.  Unlike `muir cluster health`, it does not wait for other brokers."""
    resource = {"resource_type": tiering.BROKER_RESOURCE, "resource_name": str(node_id), "configuration_keys": ["@troubles"]}
    entries = client.call("DescribeConfigs", resources=[resource]).results[0].configs
    return {entry.value: {one.name: one.value for one in entry.synonyms} for entry in entries if entry.name == "@troubles"}


def wait_for_troubles(broker: Broker, kinds: set[str], provoke: Callable[[], object] = lambda: None) -> dict[str, dict[str, str]]:
    found: dict[str, dict[str, str]] = {}

    def are_listed() -> bool:
        nonlocal found
        provoke()
        found = troubles_of(client, broker.node_id)
        return set(found) == kinds

    with contextlib.closing(Client(broker.address)) as client:
        eventually(lambda: f"the troubles are {kinds}, not {found}", are_listed, SECONDS_MAX, 1)
    return found


@contextlib.contextmanager
def frozen(broker: Broker) -> Iterator[None]:
    freeze(broker.process.pid)
    yield
    os.kill(broker.process.pid, signal.SIGCONT)


@contextlib.contextmanager
def stopped(broker: Broker) -> Iterator[None]:
    broker.stop()
    yield
    broker.start()


class TroubleCase(TieredCase):
    def nodes(self, count: int, settings: dict[str, str] | None = None, has_tenants: bool = False) -> Sequence[Broker]:
        """Starts brokers.  The first one is the controller."""
        settings = PATIENT | (settings or {})
        cluster = Cluster(self.folder, settings, ["muir"] * count, roles=[BOTH_ROLES, *["broker"] * (count - 1)])
        self.hosts = [Host(node, **settings) for node in cluster.nodes if has_tenants]
        for node in cluster.nodes:
            self.adopt(node)
        cluster.start()
        self.topic("").admin.until(lambda response: len(response.brokers) == count, "Metadata", topics=[])
        return cluster.nodes

    def broker_with_key(self, settings: dict[str, str] | None = None, has_tenants: bool = False) -> tuple[Broker, pathlib.Path]:
        key = self.folder / "acme.key"
        key.write_text("5a" * 32)
        source = {"muir.encryption.key.dir": str(self.folder), "muir.encryption.key.refresh.ms": "500"}
        return self.nodes(1, source | (settings or {}), has_tenants)[0], key


class Scenario(typing.NamedTuple):
    play: Callable[["Play"], None]
    kinds: set[str]
    modes: Sequence[str] = (FAILS, HANGS)


class Play(TroubleCase):
    """One scenario in one mode.  The scenario calls appear() during its fault, and has removed the fault when it returns."""

    def __init__(self, scenario: Scenario, mode: str) -> None:
        super().__init__("check")
        self.scenario, self.mode, self.hangs = scenario, mode, mode == HANGS
        self.watched: tuple[Broker, Callable[[], object]] | None = None

    def id(self) -> str:
        return f"{self.scenario.play.__name__}_{self.mode}"

    def check(self) -> None:
        self.scenario.play(self)
        assert self.watched, "the scenario has seen no trouble"
        broker, provoke = self.watched
        wait_for_troubles(broker, set(), provoke)
        eventually("no broker has a trouble", lambda: not result_of(broker, "cluster", "health")["troubles"], SECONDS_MAX, 1)

    def appear(self, broker: Broker, provoke: Callable[[], object] = lambda: None) -> dict[str, dict[str, str]]:
        self.watched = broker, provoke
        found = wait_for_troubles(broker, self.scenario.kinds, provoke)
        self.assertTrue(all(one["message"] for one in found.values()), found)
        return found

    def start_proxy(self, upstream: Broker, settings: Settings | None = None) -> Proxy:
        """Returns when the proxy is healthy."""
        (self.proxy_port,) = free_ports(1)
        proxy: Proxy = self.enterContext(Proxy(self.folder / "proxy", upstream.address, {
            "muir.admin.listener": self.proxy_port, "muir.shards": 1, **(settings or {})}))
        self.watched = upstream, lambda: None
        self.wait_for_proxy(set())
        return proxy

    def wait_for_proxy(self, kinds: set[str]) -> None:
        def are_listed() -> bool:
            status, text = get(f"http://127.0.0.1:{self.proxy_port}/healthz")
            counted = {one.labels["kind"] for one in scrape(self.proxy_port).samples if one.name == "muir_troubles" and one.value}
            return bool(counted == kinds and status == (503 if kinds else 200) and all(f"trouble {kind}:" in text for kind in kinds))

        eventually(f"the troubles of the proxy are {kinds}", are_listed, SECONDS_MAX, 1)
        self.assertEqual(get(f"http://127.0.0.1:{self.proxy_port}/readyz")[0], 200)

    def absent(self, broker: Broker) -> contextlib.AbstractContextManager[None]:
        return frozen(broker) if self.hangs else stopped(broker)

    def bad_disk(self, broker: Broker, calls: str, error: str, path: pathlib.Path, *more: str) -> Injection:
        """These system calls on `path` hang, or fail with `error`."""
        fault = "delay_enter=1000s" if self.hangs else f"error={error}"
        return Injection(broker.process.pid, [f"{calls}:{fault}", *more], [path], self.folder / "strace.txt")


def audit_file(play: Play) -> None:
    folder = play.folder / "audit"
    (broker,) = play.nodes(1, {"muir.tenants.audit.dir": str(folder)}, has_tenants=True)
    play.hosts[0].create("zenith", "listeners=ONE", "super.users=User:admin")

    def be_denied() -> None:
        with contextlib.closing(play.hosts[0].client("ONE")) as tenant:
            tenant.call("Metadata", 9, topics=[{"name": "orders"}])

    def files_of_denials() -> list[pathlib.Path]:
        be_denied()
        return [path for path in folder.glob("*.log") if not path.name.endswith(".changes.log")]

    eventually("the tenant has an audit file", files_of_denials, pause=1)
    with play.bad_disk(broker, "openat", "EACCES", files_of_denials()[0]):
        play.appear(broker, be_denied)


def cleaned_segment(play: Play) -> None:
    (broker,) = play.nodes(1, {"log.cleaner.backoff.ms": "1000", "log.cleaner.dedupe.buffer.size": "2000000"})
    topic = play.topic().create(LOCAL)
    topic.fill(3)
    with play.bad_disk(broker, "openat", "ENOSPC", broker.data / f"events-0/{FIRST_SEGMENT}.cleaned"):
        topic.configure({"cleanup.policy": "compact"})
        play.assertEqual(play.appear(broker)["compaction"]["subject"], "events-0")


def coordinator_log(play: Play) -> None:
    _, second = play.nodes(2)
    tiering.Transaction(play.topic().create(LOCAL), "writer")
    state = play.topic("__transaction_state")
    state.reassign([1, 2])
    with play.bad_disk(second, "pread64", "ENOMEM", second.data / f"{state.name}-0/{FIRST_SEGMENT}", "preadv2:error=EAGAIN"):
        state.reassign([2, 1])
        play.appear(second)


def snapshot_directory(play: Play) -> None:
    _, second = play.nodes(2, {"metadata.log.max.record.bytes.between.snapshots": "25000", "metadata.max.idle.interval.ms": "0"})
    topic = play.topic().create(LOCAL)
    with play.bad_disk(second, "fsync", "ENOSPC", second.directory / "metadata/__cluster_metadata-0"):
        topic.configure({"leader.replication.throttled.replicas": ",".join(f"0:{node}" for node in range(4000))})
        play.appear(second)


def follower_disk(play: Play, call: str) -> None:
    _, second = play.nodes(2)
    topic = play.topic().create(LOCAL | {"flush.messages": "1"}, [[1, 2]])
    topic.fill(0.25)
    with play.bad_disk(second, call, "ENOSPC", second.data / f"events-0/{FIRST_SEGMENT}"):
        data = [{"index": 0, "records": record_batch([b"record"], int(time.time() * 1000))}]
        topic.call(0, "Produce", 9, acks=1, topic_data=[{"name": topic.name, "partition_data": data}])
        play.appear(second)


def follower_write(play: Play) -> None:
    follower_disk(play, "pwritev")


def follower_sync(play: Play) -> None:
    follower_disk(play, "fdatasync")


def data_directory(play: Play) -> None:
    broker = Broker(play.folder / "node", "muir", PATIENT)
    broker.format()
    with broker.file.open("a") as file:
        file.write(f"log.dirs={play.folder}/one,{play.folder}/two\nmetadata.log.dir={play.folder}/metadata\n")
    broker.format_for(new_cluster_id(), ["--standalone"])
    play.adopt(broker)
    broker.start()
    topic = play.topic().create(LOCAL)
    topic.fill(0.25)
    with play.bad_disk(broker, "pwritev", "EIO", next(play.folder.glob(f"*/events-0/{FIRST_SEGMENT}"))):
        data = [{"index": 0, "records": record_batch([b"record"], int(time.time() * 1000))}]
        topic.admin.call("Produce", 9, acks=1, topic_data=[{"name": topic.name, "partition_data": data}])
        play.appear(broker)
    broker.stop()
    broker.start()


def first_key_read(play: Play) -> None:
    broker, key = play.broker_with_key()
    with play.bad_disk(broker, "openat", "EACCES", key):
        play.topic().admin.must("CreateTopics", topics=[{"name": "acme_aes_orders", "num_partitions": 1, "replication_factor": 1}])
        play.appear(broker)


def later_key_read(play: Play) -> None:
    broker, key = play.broker_with_key()
    play.topic("acme_aes_orders").create(LOCAL).fill(1)
    with play.bad_disk(broker, "openat", "EACCES", key):
        play.appear(broker)


def transit_server(play: Play) -> None:
    server = play.enterContext(TransitServer(play.folder / "transit"))
    server.start()
    with server.pause() if play.hangs else server.seal():
        play.appear(play.nodes(1, server.settings)[0])


def wrapped_keys_file(play: Play) -> None:
    broker, key = play.broker_with_key()
    play.topic("acme_aes_orders").create(LOCAL).fill(1)
    with play.bad_disk(broker, "openat", "EACCES", broker.data / "muir-keys.acme.tmp"):
        with key.open("a") as file:
            file.write("\n" + "6b" * 32)
        play.appear(broker)


def oauth_endpoint(play: Play, path: str) -> None:
    """The reporter for Cruise Control gets a token, and authenticates with it at its own broker."""
    server = play.enterContext(contextlib.closing(AuthorizationServer(play.folder)))
    server.add_client("reporter", "secret", server.jwt())
    serve, repaired = server.routes[path], threading.Event()
    play.addCleanup(repaired.set)

    def serve_badly(request: Request) -> Response:
        return serve(request) if repaired.wait(None if play.hangs else 0) else (503, {})

    server.routes[path] = serve_badly
    broker = Broker(play.folder / "node", "muir", listeners={"OAUTH": "SASL_PLAINTEXT"})
    broker.format()
    client = {"bootstrap.servers": broker.addresses["OAUTH"], "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "OAUTHBEARER",
              "sasl.jaas.config": f'{OAUTH_MODULE} required clientId="reporter" clientSecret="secret";',
              "sasl.login.callback.handler.class": OAUTH_LOGIN_HANDLER, "sasl.oauthbearer.token.endpoint.url": f"{server.url}/token"}
    listener = {"jaas.config": f"{OAUTH_MODULE} required;", "server.callback.handler.class": OAUTH_VALIDATOR,
                "oauthbearer.jwks.endpoint.url": f"{server.url}/jwks", "oauthbearer.expected.audience": server.issuer.AUDIENCE,
                "oauthbearer.expected.issuer": server.issuer.URL}
    broker.settings = {**PATIENT, **CRUISE_CONTROL, "sasl.enabled.mechanisms": "OAUTHBEARER",
                       **{REPORTER + key: value for key, value in client.items()},
                       **{f"listener.name.oauth.oauthbearer.sasl.{key}": value for key, value in listener.items()}}
    play.adopt(broker)
    broker.start()
    play.topic("load").create(LOCAL | {"segment.bytes": "10000000"})
    play.appear(broker)
    repaired.set()


def token_endpoint(play: Play) -> None:
    oauth_endpoint(play, "/token")


def jwks_endpoint(play: Play) -> None:
    oauth_endpoint(play, "/jwks")


def policy_server(play: Play) -> None:
    server, repaired = play.enterContext(contextlib.closing(AuthorizationServer(play.folder))), threading.Event()
    server.routes["/allow"] = lambda _: (200, {"result": True}) if repaired.wait(None if play.hangs else 0) else (503, {})
    play.addCleanup(repaired.set)
    broker = Broker(play.folder / "node", "muir", listeners={"USERS": "SASL_PLAINTEXT"}, settings={
        **PATIENT, "authorizer.class.name": "org.openpolicyagent.kafka.OpaAuthorizer", "opa.authorizer.url": f"{server.url}/allow",
        "super.users": "User:ANONYMOUS", "sasl.enabled.mechanisms": "PLAIN",
        "listener.name.users.plain.sasl.jaas.config": f'{PLAIN_MODULE} required user_alice="secret";'})
    play.enterContext(broker)

    def ask() -> None:
        with contextlib.suppress(ConnectionRefusedError), contextlib.closing(Client(broker.addresses["USERS"])) as alice:
            log_in(alice.connection, "PLAIN", "alice", "secret")
            alice.call("Metadata", 9, topics=[{"name": "orders"}], allow_auto_topic_creation=False)

    play.assertEqual(play.appear(broker, ask)["authorizer"]["subject"], "OPA")
    repaired.set()


def tiered_store(play: Play) -> None:
    s3 = play.enterContext(S3Mock())
    broker = play.start_broker(PATIENT | {"rsm.config.storage.s3.api.call.timeout": "600000"}, s3.settings())
    topic = play.topic().create()
    topic.fill_store(4)
    kept = play.topic("kept").create(KEEPS_LOCAL)
    kept.fill(2)
    kept.wait_for(tiering.LATEST_TIERED, 19)
    (s3.hanging if play.hangs else s3.failing).update(METHODS)
    kept.configure(tiering.TIERED_TOPIC)
    topic.fill(1)
    topic.configure({"retention.bytes": str(4 * tiering.SEGMENT_BYTES)})
    upload = play.appear(broker, lambda: topic.fetch(40))["tiered-upload"]
    play.assertEqual(upload["subject"], "events-0")
    play.assertRegex(upload["message"], "no progress|[Tt]ime" if play.hangs else r"\b5\d\d\b")
    s3.recover()


def leader_of_system_topics(play: Play) -> None:
    first, second = play.nodes(2, tiering.file_store(play.root) | {"muir.tenants.usage.resolution.ms": "2000"}, has_tenants=True)
    play.topic().create().fill_store(2)
    transaction = tiering.Transaction(play.topic("far").create(LOCAL, [[2]]), "writer").send()
    play.topic("__transaction_state").reassign([1])
    play.topic("__muir_tenants").reassign([2])
    play.topic("__muir_usage").reassign([2])
    for partition in range(3):
        play.topic(tiering.METADATA_TOPIC).reassign([2], partition)
    with play.absent(second):
        play.topic().admin.until(lambda response: not errors_in(response), "EndTxn", 3, committed=True, **transaction.identity)
        play.appear(first)


def advertised_host(play: Play) -> None:
    first, _ = play.nodes(2, has_tenants=True)
    play.hosts[0].create("acme", "server.names=acme.example.com")
    play.appear(first)
    play.hosts[0].tenant("alter", "acme", "--set", "advertised.host={node}-acme.example.com")


def users_file(play: Play) -> None:
    file = play.folder / "admin-users"
    file.write_text("ada=a-long-secret\n")
    (broker,) = play.nodes(1, {"muir.admin.users.file": str(file)})
    file.write_text("nonsense\n")
    play.appear(broker, lambda: get(f"http://127.0.0.1:{broker.settings['muir.admin.listener']}/metrics"))
    file.write_text("vera=a-long-secret\n")


def revocation_file(play: Play) -> None:
    authority, file = Authority(play.folder / "ca"), play.folder / "revoked.pem"
    file.write_text(revocation_list(authority.certificate, is_expired=True))
    broker = Broker(play.folder / "broker", "muir", listeners={"SSL": "SSL"}, settings={
        **authority.server("broker").key_settings("PKCS12"), **authority.trust_settings("PEM"), "ssl.client.auth": "required",
        "muir.ssl.crl.location": str(file), "muir.ssl.files.check.interval.ms": "1000"})
    play.enterContext(broker)
    play.appear(broker)
    file.write_text(revocation_list(authority.certificate))


def intact_replica(play: Play) -> None:
    first, second, third = play.nodes(3)
    lost, damaged = (play.topic(name).create(LOCAL, [[2, 3]]) for name in ("lost", "damaged"))
    lost.fill(4)
    damaged.fill(4)
    third.stop()
    second.stop()  # It is the last one in the ISRs, so it leads again.
    third.start()
    (second.data / f"lost-0/{20:020}.log").unlink()
    with (second.data / f"damaged-0/{20:020}.log").open("r+b") as file:
        file.seek(200)
        file.write(b"damage")
    with play.absent(third):
        second.start()
        play.assertIn("[3]", play.appear(second, lambda: damaged.fetch(20))["log-gap"]["message"])
        listed = {(one["broker_id"], one["kind"]) for one in result_of(first, "cluster", "health")["troubles"]}
        play.assertEqual(listed, {(2, kind) for kind in play.scenario.kinds})


def link_source(play: Play) -> None:
    linked = play.enterContext(Linked())
    linked.create()
    driver = linked.driver()
    with play.absent(linked.source.nodes[0]):
        play.appear(driver)


def topic_of_schemas(play: Play) -> None:
    (broker,) = play.nodes(1, {"muir.schema.registry.enable": "true"})
    topic = play.topic("_schemas").create(LOCAL)
    play.appear(broker, lambda: try_muir("schema", "list", "-b", broker.address))
    topic.configure({"cleanup.policy": "compact"})


def upstream_broker(play: Play) -> None:
    """A broker that hangs stays in the cluster's list.  After a clean stop, only the loss of the last one is a trouble."""
    first, second = play.nodes(2)
    proxy = play.start_proxy(first)
    with play.absent(second), contextlib.nullcontext() if play.hangs else stopped(first):
        play.wait_for_proxy(play.scenario.kinds)
        proxy.wait_for_line(0, "Clients cannot use the upstream cluster")
    play.wait_for_proxy(set())


def unlisted_broker(play: Play) -> None:
    (broker,) = play.nodes(1)
    proxy = play.start_proxy(broker)
    proxy.reload(proxy.settings | {"muir.proxy.node.ids": "5"})
    play.wait_for_proxy(play.scenario.kinds)
    proxy.reload(proxy.settings | {"muir.proxy.node.ids": "1"})
    play.wait_for_proxy(set())


def topic_of_owners(play: Play) -> None:
    (broker,) = play.nodes(1)
    play.start_proxy(broker, {"muir.tenants.listeners": "PLAINTEXT", "muir.tenant.acme.listeners": "PLAINTEXT",
                              "muir.tenant.acme.secret": "a secret of acme's"})
    with play.absent(broker):
        play.wait_for_proxy(play.scenario.kinds)
    play.wait_for_proxy(set())


def time_of_day(play: Play) -> None:
    clock, broker = ShiftedClock(play.folder), play.new_broker(PATIENT)
    broker.environment = clock.environment
    broker.start()
    play.topic().create(LOCAL).fill(1)
    clock.shift(DAY_SECONDS)
    play.appear(broker)
    clock.shift(0)


def forgotten_transaction(play: Play) -> None:
    """The partition gets a batch that no coordinator has seen, beside a transaction that is in order."""
    (broker,) = play.nodes(1, {"transaction.partition.verification.enable": "false", "transaction.max.timeout.ms": "900000"})
    topic = play.topic().create(LOCAL)
    topic.produce(record_batch([b"open"], int(time.time() * 1000), (777, 0, 0), tiering.TRANSACTIONAL), 0, "forgotten")
    known = tiering.Transaction(topic, "writer").send()
    listed = result_of(broker, "topic", "abort-hanging", topic.name)
    play.assertEqual(listed["transactions"], [{"partition": 0, "producer_id": 777, "first_offset": 0}])
    known.end(True)
    broker.stop()
    broker.settings |= {"transaction.max.timeout.ms": "1000", "transaction.abort.timed.out.transaction.cleanup.interval.ms": "500"}
    broker.start()
    play.assertEqual(play.appear(broker)["hanging-transaction"]["subject"], "events-0")
    play.assertEqual(topic.read(is_committed=True), {})
    for aborted in listed["transactions"], []:
        play.assertEqual(result_of(broker, "topic", "abort-hanging", topic.name, "--yes")["transactions"], aborted)
    play.assertEqual(list(topic.read(is_committed=True)), known.offsets)


def late_upload(play: Play) -> None:
    """An open transaction keeps its segment from the store."""
    broker = play.start_broker({"muir.tiered.roll.ms": "500"})
    transaction = tiering.Transaction(play.topic().create(KEEPS_LOCAL), "writer").send()
    play.appear(broker)
    checked = try_muir("tiered", "check", broker.file, *(f"--override={key}={value}" for key, value in broker.settings.items()),
                       "-b", broker.address, "-o", "json")
    report = json.loads(checked.stdout)
    play.assertEqual((checked.returncode, [one["partition"] for one in report["late"]]), (4, ["events-0"]))
    play.assertGreater(report["upload_lag_seconds"], 0)
    play.assertGreater(result_of(broker, "doctor")["tiered_topics"][0]["upload_lag_seconds"], 0)
    transaction.end(True)


SCENARIOS = [
    Scenario(time_of_day, {"clock"}, [FAILS]),
    Scenario(forgotten_transaction, {"hanging-transaction"}, [FAILS]),
    Scenario(late_upload, {"tiered-lag"}, [FAILS]),
    Scenario(upstream_broker, {"proxy-upstream"}),
    Scenario(unlisted_broker, {"proxy-upstream"}, [FAILS]),
    Scenario(topic_of_owners, {"proxy-tenant", "proxy-upstream"}),
    Scenario(follower_write, {"replication", "full-disk"}, [FAILS]),
    Scenario(leader_of_system_topics, {"tenants", "tiered-metadata", "transaction-markers", "usage-history"}),
    Scenario(advertised_host, {"tenant-address"}, [FAILS]),
    Scenario(topic_of_schemas, {"schema-registry"}, [FAILS]),
    Scenario(users_file, {"unapplied-file"}, [FAILS]),
    Scenario(revocation_file, {"revocation-list"}, [FAILS]),
    Scenario(intact_replica, {"log-gap", "damaged-records"}),
    Scenario(token_endpoint, {"oauth-token", "cruise-control"}),
    Scenario(jwks_endpoint, {"issuer-keys", "cruise-control"}),
    Scenario(policy_server, {"authorizer"}),
    Scenario(link_source, {"link"}),
    Scenario(tiered_store, {"tiered-gap", "tiered-owner", "tiered-state", "tiered-upload", "tiered-read", "tiered-deletion"}),
    Scenario(follower_sync, {"replication"}, [HANGS]),
    Scenario(data_directory, {"log-dir"}, [FAILS]),
    Scenario(audit_file, {"audit-log"}),
    Scenario(cleaned_segment, {"compaction"}),
    Scenario(coordinator_log, {"coordinator"}),
    Scenario(snapshot_directory, {"metadata-snapshot"}),
    Scenario(first_key_read, {"encryption-key"}),
    Scenario(later_key_read, {"key-source"}),
    Scenario(transit_server, {"transit-token"}),
    Scenario(wrapped_keys_file, {"key-rotation"}),
]
# These are states, or the errors of calls that have returned.  hanging_disk_test.py has calls that hang.
CANNOT_HANG = ["full-disk", "log-dir", "tenant-address", "unapplied-file", "revocation-list", "schema-registry", "clock",
               "hanging-transaction", "tiered-lag"]
