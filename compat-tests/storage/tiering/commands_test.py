#!/usr/bin/env python3
# test compat/tiering/commands tier=deep seconds=600
"""`muir tiered check`, and tiered topics in `topic describe`, `doctor` and the HTTP API."""

import concurrent.futures
import json
import threading
import unittest
from unittest import mock
from typing import Any

from harness.commands import try_muir
from harness.console_node import Console
from harness.polling import eventually
from harness.s3_mock import METHODS, S3Mock
from harness.tiered_case import KEEPS_LOCAL, TieredCase
from harness.tiering import LATEST_TIERED, SEGMENT_BYTES, Transaction


class Commands(TieredCase):
    def setUp(self) -> None:
        super().setUp()
        self.store = self.enterContext(S3Mock())
        self.broker = self.start_broker(store=self.store.settings("one/"))
        self.check = ["tiered", "check", *(f"--override={key}={value}" for key, value in self.store.settings("one/").items())]

    def text(self, *arguments: str, status: int | None = 0) -> str:
        done = try_muir(*arguments, "-b", self.broker.address)
        self.assertIn(status, (None, done.returncode), done.stdout + done.stderr)
        return done.stdout or done.stderr

    def result(self, *arguments: str, status: int | None = 0) -> Any:
        return json.loads(self.text(*arguments, "-o", "json", status=status))

    def name_of(self, offset: int, suffix: str) -> str:
        return next(name for name in self.store.objects.copy() if f"/{offset:020}-" in name and name.endswith(suffix))

    def test_check_finds_missing_damaged_and_orphaned_objects(self) -> None:
        self.topic().create().fill_store(7)
        self.topic("empty").create()
        objects, log = self.store.objects, self.name_of(0, ".log")
        orphan = log.replace("/0/", "/7/")
        for name in ("one/muir-keys/acme/key", log.replace("one/", "two/")):
            objects[name], self.store.modified[name] = b"other", self.store.modified[log]
        self.assertIn("segments 6, missing or damaged 0, orphaned objects 0", self.text(*self.check, "--read-records"))
        objects[orphan], self.store.modified[orphan] = objects.pop(log), self.store.modified[log]
        objects[self.name_of(20, ".indexes")] = b"cut"
        objects[self.name_of(40, ".rsm-manifest")] = b"{"
        for _ in range(3):
            del objects[self.name_of(60, "")]
        objects[self.name_of(80, ".log")] = objects[self.name_of(80, ".log")].replace(b"97...", b"79...")

        found = self.result(*self.check, status=4)
        self.assertEqual([one["start_offset"] for one in found["missing"]], [0, 20, 40, 60])
        self.assertEqual([(one["name"], one["size_bytes"]) for one in found["orphaned"]], [(orphan, SEGMENT_BYTES)])
        self.assertRegex(self.text(*self.check, "--read-records", status=4),
                         r"(?s)\.log object is missing.*has 3 bytes.*not JSON.*all objects are missing.* 80 +99 .*wrong CRC.*ORPHANED")
        self.text(*self.check, "--topic", "empty")
        self.text(*self.check, "--topic", "typo", status=1)
        self.assertIn("no tiered storage", self.text("tiered", "check", status=2))
        self.store.failing = set(METHODS)
        self.text(*self.check, status=3)

    def test_check_ignores_uploads_and_deletions_while_it_runs(self) -> None:
        topic = self.topic().create()
        topic.fill_store(3)
        is_listing, may_list = threading.Event(), threading.Event()

        def hold_listing(request: Any) -> None:
            if "list-type" in request.query:
                is_listing.set()
                may_list.wait(120)

        self.store.intercept = hold_listing
        first = self.name_of(0, ".log")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            found = pool.submit(self.result, *self.check)
            self.assertTrue(is_listing.wait(120))
            topic.fill_store(1)
            topic.delete_records(20)
            eventually("the first segment is deleted", lambda: first not in self.store.objects)
            may_list.set()
            self.assertEqual(found.result()["segment_count"], 1)

    def test_sizes_and_upload_lag(self) -> None:
        self.text("topic", "create", "plain")
        self.assertNotIn("tiered", self.result("topic", "describe", "plain"))
        topic = self.topic().create(KEEPS_LOCAL, [[1], [1]])
        for partition in (0, 1):
            topic.fill(3, partition)
            topic.wait_for(LATEST_TIERED, 39, partition)
        sizes = {"local_bytes": 6 * SEGMENT_BYTES, "remote_bytes": 4 * SEGMENT_BYTES, "upload_lag_bytes": 2 * SEGMENT_BYTES,
                 "upload_lag_segments": 0, "upload_lag_seconds": mock.ANY}
        self.assertEqual(self.result("topic", "describe", "events")["tiered"], sizes)
        self.assertGreater(self.result("topic", "describe", "events")["tiered"]["upload_lag_seconds"], 0)
        console = Console()
        console.address = f"127.0.0.1:{self.broker.settings['muir.admin.listener']}"
        self.assertEqual(json.loads(console.exchange("GET", "/api/v1/topics/events")[1])["tiered"], sizes)
        self.assertNotIn("upload-lag", self.text("doctor", status=None))

        Transaction(topic, "blocks-uploads").send()
        topic.fill(5.75)
        topic.wait_for(LATEST_TIERED, 59)
        self.assertRegex(self.text("topic", "describe", "events"), r"Local: .*KiB\nRemote: .*KiB\nUpload lag: .*KiB\n.*segments: +5\n")
        self.assertRegex(self.text("doctor", status=4), r"(?s)TIERED-TOPIC[^\n]*\nevents .*upload-lag.*in one partition: 5")


if __name__ == "__main__":
    unittest.main()
