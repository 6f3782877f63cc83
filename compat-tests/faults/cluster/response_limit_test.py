#!/usr/bin/env python3
# test compat/cluster/response_limit tier=deep seconds=600
"""No small request makes a broker or a proxy use much memory for its response, whatever the API."""

import gzip
import pathlib
import re
import struct
import tempfile
import unittest
from typing import Any

from faults.cluster.long_form import IS_LONG
from faults.cluster.repeating_requests import RepeatingCodec, Requests
from harness.broker_process import Broker
from harness.crc32c import crc32c
from harness.free_ports import free_ports
from harness.polling import eventually
from harness.proxy_process import Proxy
from harness.raw_connection import RawConnection, request_header
from harness.record_batch import NO_PRODUCER, record, record_batch
from harness.schema_client import Client, errors_in
from harness.schema_messages import APIS, is_flexible
from harness.tenants import belongings

LIMITS = {"muir.decoded.request.max.bytes": str(4 << 20)}  # So a response may take 16 MiB.
GROWTH_MIB_MAX = 80  # The heap keeps what earlier requests have freed.  Without a limit, single requests take 200 and more.
TIMES, PARTITIONS, PRODUCERS = 2000, 20, 100
NAME, LONG_NAME = "large", "n" * 30_000
TENANT = {"muir.tenants.listeners": "TENANT", "muir.tenant.acme.listeners": "TENANT", "muir.tenant.acme.super.users": "User:ANONYMOUS"}
# The default rates would reject the requests before they have a response.
TENANT |= {f"muir.tenant.acme.max.{what}.per.second": "1000000000" for what in ("changes", "topic.mutations")}
SETTINGS = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS",
            "offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1", "muir.shards": "2",
            "group.initial.rebalance.delay.ms": "0", "share.coordinator.state.topic.replication.factor": "1",
            "share.coordinator.state.topic.min.isr": "1", "share.coordinator.state.topic.num.partitions": "1",
            "auto.create.topics.enable": "false"}

# For each API that describes something large: the list of its request, an element, and the list of its response.
DESCRIPTIONS = {
    "DescribeGroups": ("groups", NAME, "groups"),
    **{f"{api}Describe": ("group_ids", NAME + suffix, "groups") for suffix, api in belongings.NEWER_GROUPS.items()},
    "OffsetFetch": ("groups", {"group_id": NAME, "topics": None}, "groups"),
    "DescribeConfigs": ("resources", {"resource_type": 2, "resource_name": NAME, "configuration_keys": None}, "results"),
}


def create_large_objects(client: Client) -> bytes:
    """Returns the id of the topic."""
    for key_type in 0, 1:
        client.must("FindCoordinator", key_type=key_type, coordinator_keys=[NAME])
    made = belongings.create_objects(client, NAME, "x" * 100_000, PARTITIONS)
    offsets = [{"partition_index": index, "committed_metadata": "m" * 4000} for index in range(PARTITIONS)]
    client.must("OffsetCommit", 9, group_id=NAME, generation_id_or_member_epoch=made.generation, member_id=made.member_id,
                group_instance_id=belongings.INSTANCE, topics=[{"name": NAME, "partitions": offsets}])
    for suffix, api in belongings.NEWER_GROUPS.items():
        large = {"process_id": "p" * 30_000} if api == "StreamsGroup" else {"subscribed_topic_names": [f"{n:0>200}" for n in range(500)]}
        client.must(f"{api}Heartbeat", **belongings.first_heartbeat(api, NAME + suffix, NAME) | large, rack_id="r" * 30_000)
    for _ in range(PRODUCERS):
        producer = client.must("InitProducerId", 4, transactional_id=None)
        client.must("Produce", 12, **belongings.produce(NAME, producer=(producer.producer_id, producer.producer_epoch, 0)))
    client.must("CreateAcls", creations=[belongings.acl(f"{n:0>200}", "User:" + "u" * 800) for n in range(100)])
    return made.topic_id


def values_for(api: str, topic_id: bytes, address: str) -> dict[str, Any]:
    """Returns values with which a request names the large objects.  Addresses are that of the server itself."""
    suffix = next((suffix for suffix, start in belongings.NEWER_GROUPS.items() if start in api), "")
    return {"topic_name": NAME, "group": NAME + suffix, "transactional_id": NAME, "coordinator_key": NAME, "topic_id": topic_id,
            "config_resource_name": NAME, "acl_resource_name": NAME, "resource_type": 2, "resource_pattern_type": 3,
            "resource_type_filter": 1, "pattern_type_filter": 1, "operation": 1 if api == "DeleteAcls" else 3,
            "permission_type": 3, "acks": 1, "max_bytes": 1 << 20, "partition_max_bytes": 1 << 20, "timeout_ms": 1000,
            "include_synonyms": True, "include_documentation": True, "host": "127.0.0.1", "port": int(address.split(":")[1])}


def peak_mib(pid: int) -> int:
    return int(re.findall(r"VmHWM:\s+(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[0]) >> 10


def send(address: str, name: str, version: int, request: dict[str, Any]) -> bool:
    """Returns when the response has been built.  Returns False if the connection is closed instead."""
    api = APIS[name]
    header = request_header(api.key, version, 1) + b"\0" * is_flexible(api.request, version)
    with RawConnection(address, 120) as connection:
        connection.send(header + RepeatingCodec(api.request, version).encode(request))
        try:
            return bool(connection.socket.recv(1))
        except ConnectionResetError:
            return False


class ResponseLimit(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.broker = Broker(self.folder / "broker", "muir", SETTINGS | LIMITS | TENANT)
        self.broker.format()
        self.tenants_address = f"127.0.0.1:{free_ports(1)[0]}"
        listener = f"TENANT://{self.tenants_address}"
        self.broker.settings |= {
            "listeners": re.findall("^listeners=(.*)", self.broker.file.read_text(), re.MULTILINE)[0] + f",{listener}",
            "advertised.listeners": f"PLAINTEXT://{self.broker.address},{listener}",
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,TENANT:PLAINTEXT"}
        self.addCleanup(self.broker.kill)
        self.broker.start()

    def connect(self, address: str) -> Client:
        client = Client(address)
        self.addCleanup(client.close)
        eventually("it is served", lambda: client.call("Metadata", 12) is not None)
        return client

    def check_all_apis(self, address: str, with_details: bool) -> None:
        client = self.connect(address)
        topic_id = create_large_objects(client)
        if with_details:
            self.check_descriptions(client)
        pid = self.broker.process.pid
        before = peak_mib(pid)
        # Those that only read come first, because the others may remove the large objects.
        for name in sorted(client.advertised, key=lambda name: not re.search("Describe|List|Fetch|Metadata|DeleteAcls", name)):
            versions = [version for version in client.advertised[name] if version in APIS[name].versions]
            for version in versions if IS_LONG else {versions[0], versions[-1]} if with_details else versions[-1:]:
                requests = Requests(APIS[name], version, values_for(name, topic_id, address))
                for path, request in [*requests.repeating(TIMES), *requests.repeating(4 * TIMES, LONG_NAME)]:
                    send(address, name, version, request)
                    self.assertLess(peak_mib(pid) - before, GROWTH_MIB_MAX, f"{name} v{version} with a long {path}")
        self.assertTrue(client.must("Metadata").brokers)

    def check_descriptions(self, client: Client) -> None:
        """A few duplicates are described as in Kafka, and very many as far as there is room."""
        for api, (field, element, results) in DESCRIPTIONS.items():
            with self.subTest(api):
                few = client.must(api, **{field: [element] * 12})[results]
                self.assertEqual(few, few[:1] * 12)
                many = client.call(api, **{field: [element] * TIMES})[results]
                self.assertEqual((len(many), many[0], many[-1].error_code), (TIMES, few[0], "INVALID_REQUEST"))
        (topic,) = client.call("DescribeProducers", topics=[{"name": NAME, "partition_indexes": [0] * TIMES}]).topics
        self.assertEqual((len(topic.partitions[1].active_producers), topic.partitions[-1].error_code), (PRODUCERS + 1, "INVALID_REQUEST"))
        for times, errors in (12, set()), (2 * TIMES, {"INVALID_REQUEST"}):
            topics = [{"name": NAME, "partition_indexes": [0] * times}]
            self.assertEqual(errors_in(client.call("OffsetFetch", 9, groups=[{"group_id": NAME, "topics": topics}])), errors)

    def test_every_api_of_a_broker(self) -> None:
        self.check_all_apis(self.broker.address, with_details=True)

    def test_every_api_of_a_tenant(self) -> None:
        self.check_all_apis(self.tenants_address, with_details=IS_LONG)

    def test_a_proxy_limits_its_own_refusals(self) -> None:
        proxy = Proxy(self.folder / "proxy", self.broker.address, {**LIMITS, "authorizer.class.name": SETTINGS["authorizer.class.name"]})
        self.addCleanup(proxy.kill)
        client = self.connect(proxy.start())
        few, many = ({"topics": [{"name": "n" * 249, "partition_indexes": [0] * times}]} for times in (12, 100_000))
        self.assertEqual(errors_in(client.call("DescribeProducers", **few)), {"TOPIC_AUTHORIZATION_FAILED"})
        self.assertFalse(send(proxy.address, "DescribeProducers", 0, many))

    def test_a_compressed_batch_has_a_short_list_of_invalid_records(self) -> None:
        client = self.connect(self.broker.address)
        client.must("CreateTopics", topics=[belongings.topic(NAME, cleanup_policy="compact")])
        client.until(lambda response: not errors_in(response), "ListOffsets", topics=[{"name": NAME, "partitions": [{"timestamp": -1}]}])
        count = 5000
        rest = struct.pack(">hiqqqhii", 1, count - 1, belongings.NOW_MS, belongings.NOW_MS, *NO_PRODUCER, count)
        rest += gzip.compress(b"".join(record(delta, b"") for delta in range(count)))
        compressed = struct.pack(">qiibI", 0, len(rest) + 9, -1, 2, crc32c(rest)) + rest
        for batch, errors in (record_batch([b""] * count, belongings.NOW_MS), count), (compressed, len(compressed) // 7):
            response = client.call("Produce", 12, acks=1, topic_data=[{"name": NAME, "partition_data": [{"records": batch}]}])
            (result,) = response.responses[0].partition_responses
            self.assertEqual((result.error_code, len(result.record_errors)), ("INVALID_RECORD", errors))


if __name__ == "__main__":
    unittest.main()
