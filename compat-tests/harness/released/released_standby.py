"""A primary and its standby, with one node and one bucket each.  The operator and an encrypted tenant have the same kinds of state."""

import contextlib
import json
import pathlib
from collections.abc import Callable
from typing import Any

from harness import tiering
from harness.broker_process import Broker, new_cluster_id
from harness.commands import must_muir, try_muir
from harness.disk.marked_records import TENANT, key_settings, new_key
from harness.free_ports import free_ports
from harness.polling import eventually, last_result
from harness.registry import ENABLED, Registry, avro_record
from harness.released.released_features import LINK, NO_ROLL, SETTINGS
from harness.tiering import EARLIEST, Topic

CENTURY_MS = 100 * 365 * 86_400_000
KEPT_END, REMOVED_END = 2 * tiering.SEGMENT_RECORDS, tiering.SEGMENT_RECORDS
TIERED = tiering.TIERED_TOPIC | tiering.SMALL_SEGMENTS
TOPICS = {"tiered": TIERED, "plain": {}, "compacted": {"cleanup.policy": "compact"}, "deleted": TIERED, "truncated": {}}
ACL = ("--operation", "Read", "--resource", "topic:plain", "--principal")


def expect(read: Callable[[], Any], wanted: Any) -> None:
    """Blocks until `read` returns `wanted`.  It may fail while the cluster loads or copies the state."""
    def attempt() -> Any:
        try:
            return read()
        except AssertionError as error:
            return error

    found = last_result(attempt, lambda one: one == wanted, pause=0.1)
    assert found == wanted, f"expected {wanted}\n   found {found}"


class Owner:
    """The operator or the tenant, at its own listener of one cluster."""

    def __init__(self, address: str, operator_address: str, prefix: str) -> None:
        self.address, self.operator_address, self.prefix = address, operator_address, prefix

    def muir(self, *words: object, given: str = "") -> str:
        return must_muir(*words, "-b", self.address, given=given)

    def topic(self, name: str) -> "contextlib.closing[Topic]":
        return contextlib.closing(Topic(self.address, name))

    def create_topics(self) -> None:
        for name, settings in TOPICS.items():
            must_muir("topic", "create", self.prefix + name, *(f"-c{key}={value}" for key, value in (settings | NO_ROLL).items()),
                      "-b", self.operator_address)
        with self.topic("deleted") as deleted, self.topic("truncated") as truncated:
            deleted.fill_store(2)
            truncated.fill(2)

    def change(self, step: int) -> int:
        """Adds to each kind of state.  Returns the id of the new schema."""
        with self.topic("tiered") as tiered, self.topic("plain") as plain:
            tiered.fill_store(2)
            plain.fill(0.25)
        self.muir("produce", "-t", "compacted", "-K:", given=f"same:{step}\n{step}:new\n")
        self.muir("group", "reset-offsets", "readers", "--topic", "tiered", "--to-offset", step, "--execute")
        self.muir("topic", "protect", f"protected-{step}*")
        self.muir("acl", "add", *ACL, f"User:reader-{step}")
        with contextlib.closing(Registry(self.address)) as registry:
            return registry.add(f"s{step}-value", avro_record(f"R{step}", n="long"))

    def delete(self) -> None:
        self.muir("topic", "delete", "deleted", "--yes")
        with self.topic("truncated") as truncated:
            assert truncated.delete_records(REMOVED_END).error_code == "NONE"

    def undelete(self) -> None:
        """Undoes delete(), and checks the records."""
        for name, new_name, end in ("deleted", "deleted", KEPT_END), ("truncated", "truncated-undeleted", REMOVED_END):
            self.muir("topic", "undelete", name)
            with self.topic(new_name) as topic:
                topic.verify(0, end)

    def offsets(self, name: str) -> list[int]:
        """Returns the first offset and the end of a topic, after a check of all its records."""
        with self.topic(name) as topic:
            start, end = topic.offset(EARLIEST), topic.offset(tiering.LATEST)
            topic.verify(start, end, seconds=0)  # If a copy has grown meanwhile, the caller reads it again.
        return [start, end]

    def schemas(self) -> dict[str, Any]:
        with contextlib.closing(Registry(self.address)) as registry:
            versions = {subject: registry.get(f"/subjects/{subject}/versions/1") for subject in registry.get("/subjects")}
        return {subject: [one["id"], json.loads(one["schema"])] for subject, one in versions.items()}

    def names(self, prefix: str, *listing: str) -> list[str]:
        return sorted({word for word in self.muir(*listing).split() if word.startswith(prefix)})

    def protections(self) -> list[str]:
        return self.names("protected-", "topic", "protected")

    def committed(self) -> int:
        with self.topic("tiered") as topic:
            found = topic.admin.must("OffsetFetch", 7, group_id="readers", topics=[{"name": "tiered", "partition_indexes": [0]}])
        return int(found.topics[0].partitions[0].committed_offset)

    def acls(self) -> list[str]:
        return self.names("User:reader-", "acl", "list")

    def table(self) -> dict[str, str]:
        return dict(line.split(":") for line in self.muir("consume", "-t", "compacted", "-e", "-q", "-f", "%k:%s\n").split())

    def copied_state(self) -> dict[str, Any]:
        """Returns what a standby of each release has before its promotion, as JSON."""
        return {**{name: self.offsets(name) for name in ("tiered", "plain", "truncated")}, "schemas": self.schemas(),
                "compacted": self.table(), "acls": self.acls()}


class Site:
    """One node.  Its settings are written with new ports, and nothing in them expires."""

    def __init__(self, root: pathlib.Path, name: str, store: pathlib.Path, host: str) -> None:
        self.store = store
        self.node = Broker(root / name, "muir", {
            **tiering.quick_settings(), **tiering.file_store(store), **key_settings(root / "keys"), **ENABLED,
            "muir.tiered.secrets.key.file": str(root / "keys" / "store.key"), "muir.undelete.retention.ms": str(CENTURY_MS),
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS",
            "muir.tenants.usage.resolution.ms": "1000"})
        address, controller, tenant = (f"{host}:{port}" for port in free_ports(3))
        self.node.directory.mkdir(exist_ok=True)
        self.node.file.write_text(SETTINGS.format(address=address, controller=controller, tenant=tenant))
        self.owners = self.operator, self.tenant = Owner(address, address, ""), Owner(tenant, address, f"{TENANT}_aes_")
        self.muir = self.operator.muir

    def json(self, *words: object) -> Any:
        """Also for a command that ends with a finding."""
        done = try_muir(*words, "-b", self.node.address, "--output", "json")
        assert done.stdout, done.stderr
        return json.loads(done.stdout)

    def store_words(self) -> list[str]:
        return [str(self.node.file), *(f"--override={key}={value}" for key, value in self.node.settings.items())]

    def start(self) -> None:
        self.node.start()
        eventually("the tenant is loaded", lambda: try_muir("topic", "list", "-b", self.tenant.address).returncode == 0, pause=0.1)

    def change(self, step: int) -> list[int]:
        return [owner.change(step) for owner in self.owners]

    def each(self, read: Callable[[Owner], Any]) -> list[Any]:
        return [read(owner) for owner in self.owners]

    def written_bytes(self) -> int:
        return int(self.json("tenant", "describe", TENANT)["usage"]["written.bytes"])

    def bill(self) -> tuple[int, bool]:
        """Returns the written bytes on the bill of all times, and whether it has a warning."""
        bill = self.json("tenant", "usage", TENANT)
        return sum(one["usage"]["written.bytes"] for one in bill["tenants"]), bool(bill["warnings"])

    def await_bill(self) -> int:
        """Blocks until the bill has all that the tenant has written, and returns these bytes."""
        for _ in range(2):  # A report that has this request was begun after the last write.
            before = self.json("tenant", "describe", TENANT)["usage"]["requests"]
            self.tenant.muir("topic", "list")
            eventually("a report", lambda before=before: self.json("tenant", "describe", TENANT)["usage"]["requests"] > before, pause=0.1)
        expect(lambda: self.bill()[0], total := self.written_bytes())
        return total

    def await_upload(self) -> None:
        """Blocks until the bucket has the cluster's present state."""
        def times() -> set[int]:
            return {path.stat().st_mtime_ns for path in self.store.glob("muir-clusters/*/cluster")}

        for _ in range(2):
            seen = times()
            eventually("the state is uploaded", lambda seen=seen: times() - seen)


class ReleasedStandby(contextlib.ExitStack):
    """Starts nothing.  The end of `with` kills the nodes.  Commands use the program that $MUIR names."""

    def __init__(self, folder: pathlib.Path, host: str = "127.0.0.1") -> None:
        super().__init__()
        self.folder, self.host = folder, host
        self.keys, self.served = folder / "keys", folder / "served.json"
        self.sites = self.primary, self.standby = [self.add_site(name, folder / f"{name}-store") for name in ("primary", "standby")]

    def add_site(self, name: str, store: pathlib.Path) -> Site:
        site = Site(self.folder, name, store, self.host)
        self.callback(site.node.kill)
        return site

    def create(self) -> None:
        """Formats, starts and fills the primary, and lets the standby follow it."""
        for name in TENANT, "store":
            new_key(self.keys, name)
        for site in self.sites:
            site.node.format_for(new_cluster_id(), [])
            site.node.start()
        self.primary.muir("tenant", "create", TENANT, "--set", "listeners=TENANT", "--set", "encryption=true",
                          "--set", "super.users=User:ANONYMOUS")
        self.primary.each(Owner.create_topics)
        self.primary.change(1)
        self.standby.muir("link", "create", LINK, "--source", self.primary.node.address, "--all-tenants",
                          "--set", "refresh.interval.ms=200", "--set", "topics.delete.enable=false")
        self.await_copies()

    def await_copies(self) -> list[Any]:
        """Blocks until the standby has the primary's state and no problem.  Returns that state."""
        self.standby.muir("link", "status", LINK, "--wait")
        expect(lambda: self.standby.each(Owner.copied_state), state := self.primary.each(Owner.copied_state))
        for _ in range(2):  # A pass that finds a new group has begun after the last commit.  The second shows that it has ended.
            count = len(self.primary.json("group", "list")["groups"]) + 1
            self.primary.muir("group", "reset-offsets", f"mark-{count}", "--topic", "plain", "--to-offset", 0, "--execute")
            eventually("the groups are copied", lambda count=count: self.standby.json("link", "status", LINK)["groups"] >= count, pause=0.1)
        expect(lambda: self.standby.json("link", "status", LINK)["problems"], [])
        return state

    def fail_over(self) -> Any:
        """Kills the primary, checks that the standby serves what it has copied, and returns the report."""
        state, committed = self.await_copies(), self.primary.each(Owner.committed)
        self.primary.node.kill()
        report = self.standby.json("link", "failover", LINK, "--yes")
        expect(lambda: self.standby.each(Owner.copied_state), state)
        expect(lambda: self.standby.each(Owner.committed), committed)
        return report
