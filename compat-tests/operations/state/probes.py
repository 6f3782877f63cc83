"""For each kind of state: how to change it, and how to read it.  Step N adds something, and removes what step N - 1 has added."""

import contextlib
import dataclasses
import json
import operator
import re
import time
from collections.abc import Callable, Iterator
from typing import Any

from harness import tiering
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.registry import Registry, avro_record, request_for
from harness.schema_client import Client, call_once, errors_in
from harness.schema_messages import assignment, subscription
from harness.security.raw_login import log_in
from harness.tenants.belongings import INSTANCE, join
from operations.state.sites import PASSWORD, Owner

GROUP, CLIENT_METRICS = 32, 16  # Types of resources.
GAP_MIN = 1_000_000


@dataclasses.dataclass(frozen=True)
class Probe:
    change: Callable[[Owner, int], object]
    read: Callable[[Owner], Any]
    for_tenant: bool | None = None  # None: for both owners.
    holds: Callable[[Any, Any], bool] = operator.eq


def create_topics(owner: Owner) -> None:
    for name, settings in (("plain", []), ("configured", []), ("compacted", ["-c", "cleanup.policy=compact"])):
        owner.muir("topic", "create", name, *settings)
    owner.site.muir("topic", "create", owner.prefix + "tiered",
                    *(f"-c{key}={value}" for key, value in (tiering.TIERED_TOPIC | tiering.SMALL_SEGMENTS).items()))


def set_setting(owner: Owner, resource_type: int, name: str, key: str, value: object) -> None:
    with contextlib.closing(Client(owner.address)) as client:
        tiering.alter_configs(client, resource_type, name, {key: str(value)})


def setting(owner: Owner, resource_type: int, name: str, key: str) -> list[str]:
    with contextlib.closing(Client(owner.address)) as client:
        found = client.until(bool, "DescribeConfigs",
                             resources=[{"resource_type": resource_type, "resource_name": name, "configuration_keys": [key]}])
    return [one.value for one in found.results[0].configs]


def setting_probe(resource_type: int, name: str, key: str, first: int, for_tenant: bool | None = None) -> Probe:
    return Probe(lambda owner, step: set_setting(owner, resource_type, owner.names.get(name, name), key, first + step),
                 lambda owner: setting(owner, resource_type, owner.names.get(name, name), key), for_tenant)


def write(owner: Owner, name: str, step: int) -> None:
    with owner.topic(name) as topic:
        topic.produce(record_batch([b"step %d" % step], int(time.time() * 1000)))
        if name == "tiered":
            topic.fill_store(3)


def records(owner: Owner, name: str) -> dict[int, bytes]:
    with owner.topic(name) as topic:
        return {offset: value for offset, value in topic.read(topic.offset(tiering.EARLIEST)).items() if value.startswith(b"step")}


def change_table(owner: Owner, step: int) -> None:
    owner.muir("produce", "-t", owner.names["compacted"], "-K:", "-Z", given=f"same:{step}\n{step}:new\n{step - 1}:\n")


def table(owner: Owner) -> dict[str, str]:
    lines = owner.muir("consume", "-t", owner.names["compacted"], "-e", "-q", "-f", "%k:%s\n").splitlines()
    return {key: value for key, value in dict(line.split(":") for line in lines).items() if value}


def call_registry(owner: Owner, method: str, path: str, body: object = None) -> Any:
    with contextlib.closing(Registry(owner.address)) as registry:
        status, text = registry.exchange(method, path, body)
    assert status == 200, (status, text)
    return json.loads(text)


def register(owner: Owner, step: int) -> None:
    schema = request_for(avro_record(f"R{step}", n="long"))
    add_schema_id(owner, call_registry(owner, "POST", f"/subjects/s{step}-value/versions", schema)["id"])


def schemas(owner: Owner) -> list[Any]:
    return [call_registry(owner, "GET", path) for path in ("/subjects", *(f"/schemas/ids/{one}" for one in owner.schema_ids))]


def add_schema_id(owner: Owner, new: int) -> None:
    distance = new - max(owner.schema_ids, default=0)
    assert distance > GAP_MIN if owner.skips_ids else distance == 1, f"the id {new} follows {owner.schema_ids}"
    owner.schema_ids.append(new)
    owner.skips_ids = False


def replace(owner: Owner, step: int, add: Callable[[int], list[str]], remove: Callable[[int], list[str]], listing: str) -> None:
    owner.muir(*add(step), given=f"{PASSWORD}\n")
    for old in {int(number) for number in re.findall(r"item-(\d+)", owner.muir(*listing.split()))} - {step}:
        owner.muir(*remove(old))


def items_probe(listing: str, add: str, remove: str, for_tenant: bool | None = None) -> Probe:
    """The commands have {} in the place of an item's name."""
    def words(command: str) -> Callable[[int], list[str]]:
        return lambda number: command.format(f"item-{number}").split()

    return Probe(lambda owner, step: replace(owner, step, words(add), words(remove), listing),
                 lambda owner: set(re.findall(r"item-\d+", owner.muir(*listing.split()))), for_tenant)


def commit(owner: Owner, _: int) -> None:
    """The offset is one that the store has too."""
    offset = max(records(owner, "tiered"))
    owner.muir("group", "reset-offsets", "readers", "--topic", owner.names["tiered"], "--to-offset", offset, "--execute")


def committed(owner: Owner) -> int:
    with contextlib.closing(Client(owner.address)) as client:
        client.until(lambda one: not errors_in(one), "FindCoordinator", 3, key="readers")
        found = client.until(lambda one: not errors_in(one), "OffsetFetch", 7, group_id="readers",
                             topics=[{"name": owner.names["tiered"], "partition_indexes": [0]}])
    return int(found.topics[0].partitions[0].committed_offset)


def join_group(owner: Owner, step: int, **request: int) -> None:
    """The new member replaces the last one."""
    with contextlib.closing(Client(owner.address)) as client:
        joined = client.must("JoinGroup", **join("members", subscription(["configured"], b"")) | request)
        member = {"member_id": joined.member_id, "generation_id": joined.generation_id, "group_instance_id": INSTANCE}
        client.must("SyncGroup", 3, group_id="members", **member,
                    assignments=[{"member_id": joined.member_id, "assignment": assignment(["configured"], b"%d" % step)}])
        client.must("Heartbeat", group_id="members", **member)


def members(owner: Owner) -> list[tuple[str, bytes]]:
    with contextlib.closing(Client(owner.address)) as client:
        return [(one.member_id, one.member_assignment) for one in client.must("DescribeGroups", 5, groups=["members"]).groups[0].members]


def move_share_group(owner: Owner, _: int) -> None:
    topic = {"topic_name": "plain", "partitions": [{"partition_index": 0, "start_offset": max(records(owner, "plain"))}]}
    with contextlib.closing(Client(owner.address)) as client:
        client.until(lambda one: not errors_in(one), "AlterShareGroupOffsets", group_id="workers", topics=[topic])


def share_offsets(owner: Owner) -> list[int]:
    with contextlib.closing(Client(owner.address)) as client:
        found = client.until(lambda one: errors_in(one) <= {"GROUP_ID_NOT_FOUND"}, "DescribeShareGroupOffsets",
                             groups=[{"group_id": "workers", "topics": None}])
    return [one.start_offset for topic in found.groups[0].topics for one in topic.partitions]


@contextlib.contextmanager
def session(owner: Owner, user: str) -> Iterator[RawConnection | None]:
    """Yields None if the broker rejects the user."""
    with RawConnection(owner.site.logins[owner.name], 120) as connection:
        result = log_in(connection, "SCRAM-SHA-256" if owner.is_tenant else "PLAIN", user, PASSWORD)
        yield connection if result and result[0] == 0 else None


def call_as_admin(owner: Owner, api: str, **request: object) -> Any:
    with session(owner, "admin") as connection:
        assert connection and not errors_in(response := call_once(connection, api, 2, **request)), api
        return response


def note_access(owner: Owner, step: int) -> None:
    if not owner.step:
        owner.muir("user", "set", "clerk", "--mechanism", "SCRAM-SHA-256", given=f"{PASSWORD}\n")
    owner.step = step


def working_access(owner: Owner, steps: int = 0) -> set[tuple[str, int]]:
    """Tries the user and the ACL of each step so far, and returns those that the broker accepts."""
    found = set()
    with session(owner, "clerk") as clerk:
        for step in range(1, (steps or owner.step) + 1):
            with session(owner, f"item-{step}") as user:
                found |= {("user", step)} if user else set()
            topic = {"topic": f"item-{step}", "partitions": [{"partition": 0}]}
            if clerk and errors_in(call_once(clerk, "Fetch", 12, topics=[topic])) != {"TOPIC_AUTHORIZATION_FAILED"}:
                found.add(("ACL", step))
    return found


def new_producer_id(owner: Owner, transactional_id: str | None = None) -> int:
    with contextlib.closing(Client(owner.address)) as client:
        if transactional_id:
            client.until(lambda one: not errors_in(one), "FindCoordinator", 3, key=transactional_id, key_type=1)
        return int(client.must("InitProducerId", 4, transactional_id=transactional_id, transaction_timeout_ms=60000).producer_id)


def transactional_ids(owner: Owner) -> set[str]:
    with contextlib.closing(Client(owner.address)) as client:
        found = {one.transactional_id for one in client.must("ListTransactions", 0).transaction_states}
    return {one for one in found if owner.is_tenant or one.startswith("writer-")}  # The operator sees those of tenants too.


def delete_a_topic(owner: Owner, step: int) -> None:
    owner.muir("topic", "create", f"mistake-{step}")
    owner.muir("topic", "delete", f"mistake-{step}", "--yes")


def links(owner: Owner) -> list[str]:
    return re.findall("import", owner.muir("link", "status"))


def add_link(owner: Owner, _: int) -> None:
    if not links(owner):
        owner.muir("link", "create", "import", "--source", owner.source, "--set", "topics=imported")


def usage(owner: Owner) -> tuple[int, int, bool]:
    """Returns the written bytes in the totals and on the bill of all times, and whether that warns."""
    bill = owner.site.json("tenant", "usage", owner.name)
    total = owner.site.json("tenant", "describe", owner.name)["usage"]["written.bytes"]
    return total, sum(one["usage"]["written.bytes"] for one in bill["tenants"] if not one["is_deleted"]), bool(bill["warnings"])


def keeps_usage(before: tuple[int, int, bool], after: tuple[int, int, bool]) -> bool:
    return 0 < before[0] <= after[0] and (after[2] or abs(after[1] - after[0]) <= after[0] / 100)


ACL = "--principal User:clerk --operation Read --resource topic:{}"
ACLS = ("acl list", f"acl add {ACL}", f"acl remove --yes {ACL}")
USERS = ("user list", "user set {} --mechanism SCRAM-SHA-256", "user delete {}")
QUOTAS = ("quota list", "quota set --user {} producer_byte_rate=1000000", "quota delete --user {} producer_byte_rate")
TIERED = Probe(lambda owner, step: write(owner, "tiered", step), lambda owner: records(owner, "tiered"))

# The keys are the names of the rows, in the order of the changes.
PROBES: dict[str, list[Probe]] = {
    "topics and their settings": [setting_probe(tiering.TOPIC_RESOURCE, "configured", "max.message.bytes", 100_000)],
    "the records of topics that are neither tiered nor compacted":
        [Probe(lambda owner, step: write(owner, "plain", step), lambda owner: records(owner, "plain"))],
    "the records of tiered topics": [TIERED],
    "the records of compacted topics": [Probe(change_table, table)],
    "schemas": [Probe(register, schemas)],
    "protections": [items_probe("topic protected", "topic protect {}*", "topic unprotect {}*")],
    "deletions that can be undone":
        [Probe(delete_a_topic, lambda owner: set(re.findall(r"mistake-\d+", owner.muir("topic", "deleted"))))],
    "the offsets of groups": [Probe(commit, committed)],
    "the members of groups": [Probe(join_group, members)],
    "the state of share groups": [Probe(move_share_group, share_offsets)],
    "the settings of groups": [setting_probe(GROUP, "readers", "consumer.session.timeout.ms", 50_000)],
    "transactional ids": [Probe(lambda owner, step: new_producer_id(owner, f"writer-{step}"), transactional_ids)],
    "the next producer id": [Probe(lambda *_: None, new_producer_id, holds=operator.lt)],
    "the operator's ACLs": [items_probe(*ACLS, for_tenant=False)],
    "the operator's SCRAM users": [items_probe(*USERS, for_tenant=False)],
    "the operator's quotas": [items_probe(*QUOTAS, for_tenant=False)],
    "delegation tokens":
        [Probe(lambda owner, _: call_as_admin(owner, "CreateDelegationToken", max_lifetime_ms=-1),
               lambda owner: {one.token_id for one in call_as_admin(owner, "DescribeDelegationToken", owners=None).tokens}, False)],
    "the dynamic settings of brokers": [setting_probe(tiering.BROKER_RESOURCE, "", "max.connections", 10_000, for_tenant=False)],
    "subscriptions to client metrics": [setting_probe(CLIENT_METRICS, "all", "interval.ms", 60_000, for_tenant=False)],
    "links": [Probe(add_link, links, for_tenant=False)],
    "tenants and their settings":
        [Probe(lambda owner, step: owner.site.muir("tenant", "alter", owner.name, "--set", f"max.topics={1000 + step}"),
               lambda owner: owner.site.json("tenant", "describe", owner.name)["settings"].get("max.topics"), for_tenant=True)],
    "the users, ACLs and quotas of tenants":
        [*(items_probe(*commands, for_tenant=True) for commands in (ACLS, USERS, QUOTAS)),
         Probe(note_access, working_access, for_tenant=True, holds=lambda before, after: before == after and len(after) == 2)],
    "the usage of tenants": [Probe(lambda *_: None, usage, for_tenant=True, holds=keeps_usage)],
}

# Clients cannot read these, but the probes of the named rows fail without them.
SEEN_THROUGH = {"the first names and ids of undeleted topics": "the records of tiered topics",
                "the wrapped keys of tenants": "the records of tiered topics", "the gaps in the ids of schemas": "schemas",
                "nodes, features, and the list of remote segments": "the records of tiered topics"}
