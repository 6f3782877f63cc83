#!/usr/bin/env python3
# test compat/migration/other-levels tier=deep seconds=600
"""Muir nodes at the edges of their levels: they stop at metadata of a later release, and follow an upgrade from level 7."""

import contextlib
import pathlib
import socket
import socketserver
import struct
import tempfile
import threading
import time
import unittest
from typing import Any

from harness.broker_process import Broker
from harness.cluster.machines import LOOPBACK
from harness.cluster.replicas import log_of
from harness.crc32c import crc32c
from harness.cursor import Cursor
from harness.free_ports import free_ports
from harness.polling import eventually
from harness.record_batch import record
from harness.request_fields import compact_text
from operations.migration.mixed_nodes import (APIS, METADATA_VERSION, MUIR, Cluster, Codec, Fields, Node, call, directory_id, exit_code,
                                              finalized_levels, is_flexible, metadata_directory, update_features)

REMEDY = "run a release of Muir or Apache Kafka that supports it on this node"
CONTROL_BATCH, KRAFT_VERSION_RECORD = 0x20, 5
CONTROLLER_ENDPOINTS = 2


def feature_level(name: str, level: int) -> bytes:
    return b"\x01\x0c\x00" + compact_text(name) + struct.pack(">h", level) + b"\0"


def batch_of(offset: int, epoch: int, key: bytes | None, value: bytes) -> bytes:
    now = int(time.time() * 1000)
    rest = struct.pack(">hiqqqhii", CONTROL_BATCH if key else 0, 0, now, now, -1, -1, -1, 1) + record(0, value, key)
    return struct.pack(">qiibI", offset, len(rest) + 9, epoch, 2, crc32c(rest)) + rest


class LaterController(socketserver.ThreadingTCPServer):
    """Continues as the leader at the address of a stopped controller, and commits `value`.  It refuses all brokers."""

    allow_reuse_address = daemon_threads = True

    def __init__(self, former: Node, value: bytes | None, key: bytes | None, levels: dict[str, int]) -> None:
        super().__init__((former.machine.host, former.controller_port), socketserver.BaseRequestHandler)
        self.leader_id, self.value, self.key, self.levels = former.node_id, value, key, levels

    def finish_request(self, request: socket.socket, _: Any) -> None:
        with contextlib.suppress(ConnectionError), request.makefile("rb") as stream:
            while size := stream.read(4):
                cursor = Cursor(stream.read(struct.unpack(">i", size)[0]))
                key, version, correlation_id = cursor.take("hhi")
                api = next(api for api in APIS.values() if api.key == key)
                cursor.string()
                if is_flexible(api.request, version):
                    cursor.tags()
                fields = self.respond(api.name, Codec(api.request, version).decode(cursor.data[cursor.at:]))
                header = struct.pack(">i", correlation_id) + b"\0" * (api.name != "ApiVersions")
                response = header + Codec(api.response, version).encode(fields)
                request.sendall(struct.pack(">i", len(response)) + response)

    def respond(self, api: str, request: Fields) -> dict[str, Any]:
        if api == "ApiVersions":
            return {"api_keys": [{"api_key": one.key, "max_version": one.versions[-1]} for one in APIS.values()],
                    "finalized_features": [{"name": name, "max_version_level": level} for name, level in self.levels.items()]}
        if api != "Fetch":
            return {"error_code": 35} if api == "BrokerRegistration" else {}
        time.sleep(0.05)
        wanted = request.topics[0].partitions[0]
        offset, epoch = wanted.fetch_offset, max(wanted.current_leader_epoch, 1)
        records = batch_of(offset, epoch, self.key, self.value) if self.value else b""
        partition = {"high_watermark": offset + bool(records), "records": records,
                     "current_leader": {"leader_id": self.leader_id, "leader_epoch": epoch}}
        host, port = self.server_address
        return {"responses": [{"topic_id": request.topics[0].topic_id, "partitions": [partition]}],
                "node_endpoints": [{"node_id": self.leader_id, "host": host, "port": port}]}


class OtherLevels(unittest.TestCase):
    def start(self, *format_options: str) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="other-levels-")))
        self.cluster = self.enterContext(Cluster(self.folder, None, [MUIR] * 2, roles=["controller", "broker"],
                                                 format_options=format_options))
        self.controller, self.broker = self.cluster.all_nodes

    def continue_with(self, value: bytes | None, key: bytes | None = None, levels: dict[str, int] | None = None) -> None:
        self.controller.kill()
        server = self.enterContext(LaterController(self.controller, value, key, levels or {}))
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(server.shutdown)

    def assert_stops(self, node: Node, cause: str) -> None:
        self.assertEqual(exit_code(node), 1, node.log_tail())
        self.assertRegex(node.log.read_text(), f"{cause}.*: {REMEDY}")
        node.log.unlink()

    def assert_stops_and_does_not_start(self, node: Node, cause: str) -> None:
        self.assert_stops(node, cause)
        node.launch()
        self.assert_stops(node, cause)

    def test_a_broker_stops_at_an_unknown_record_type(self) -> None:
        self.start()
        self.continue_with(b"\x01\x1e\x00\x00")
        self.assert_stops_and_does_not_start(self.broker, "The metadata log has record type 30")

    def test_a_broker_stops_at_an_unknown_record_version(self) -> None:
        self.start()
        self.continue_with(b"\x01\x03\x03\x00")
        self.assert_stops_and_does_not_start(self.broker, "The metadata log has version 3 of record type 3")

    def test_a_broker_stops_at_an_unknown_frame(self) -> None:
        self.start()
        self.continue_with(b"\x02\x14\x00\x00")
        self.assert_stops_and_does_not_start(self.broker, "The metadata log has frame version 2")

    def test_a_broker_stops_at_an_unknown_metadata_version(self) -> None:
        self.start()
        self.continue_with(feature_level(METADATA_VERSION, 34))
        self.assert_stops_and_does_not_start(self.broker, "metadata.version 34, but this version supports only 7 to 33")

    def test_a_broker_stops_at_an_unknown_kraft_version(self) -> None:
        self.start()
        self.continue_with(struct.pack(">hhb", 0, 2, 0), key=struct.pack(">hh", 0, KRAFT_VERSION_RECORD))
        self.assert_stops_and_does_not_start(self.broker, "unsupported kraft.version")

    def test_a_controller_stops_at_an_unknown_level_of_any_feature(self) -> None:
        self.start()
        observer = Node(self.folder, LOOPBACK, 3, MUIR, None, free_ports(2), "controller")
        observer.write_settings(self.cluster.controllers)
        observer.format_for(self.cluster.cluster_id, ["--no-initial-controllers"])
        self.addCleanup(observer.kill)
        observer.start()
        eventually("the observer has started", lambda: "Kafka Server started" in observer.log_tail())
        self.continue_with(feature_level("share.version", 3))
        self.assert_stops_and_does_not_start(observer, "share.version 3, but this version supports only 0 to 2")

    def test_a_broker_explains_a_refused_registration(self) -> None:
        self.start()
        self.broker.kill()
        self.continue_with(None, levels={METADATA_VERSION: 33, "later.version": 1})
        self.broker.launch()
        self.assert_stops(self.broker, "later.version 1, but this version does not know this feature")

    def test_a_new_cluster_has_the_levels_that_the_tool_of_kafka_has_written(self) -> None:
        broker = Broker(self.enterContext(tempfile.TemporaryDirectory(prefix="other-levels-")), "kafka")
        broker.format_options = ["--release-version", "4.0"]
        broker.format()
        broker.kind = MUIR
        with broker:
            self.assertEqual(finalized_levels(broker.address),
                             {METADATA_VERSION: 25, "kraft.version": 1, "group.version": 1, "transaction.version": 2})

    def test_nodes_register_again_after_an_upgrade(self) -> None:
        """Controllers are recorded from level 15 on, and the directories of brokers from 17."""
        self.start("--feature", f"{METADATA_VERSION}=7")
        directory = directory_id(self.broker.data)
        self.assertNotIn(directory, log_of(metadata_directory(self.controller)))
        self.assertEqual(update_features(self.broker.address, {METADATA_VERSION: 21}), "")
        eventually("the broker reports its directory", lambda: directory in log_of(metadata_directory(self.controller)))
        eventually("the controller is registered", lambda: bool(
            call(self.controller.address, "DescribeCluster", endpoint_type=CONTROLLER_ENDPOINTS).brokers))


if __name__ == "__main__":
    unittest.main()
