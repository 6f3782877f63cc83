#!/usr/bin/env python3
# test compat/tiering/ownership tier=deep seconds=600: {} Owners Metadata Starts FullDisk
"""A cluster changes only its own objects in its own store, and takes nothing that is missing for expired."""

import re
import shutil
import signal
import subprocess
import time
import unittest

from harness import private_machine, tiering
from harness.broker_process import Broker
from harness.cluster.cluster import Cluster
from harness.commands import must_muir, try_muir
from harness.free_ports import free_ports
from harness.kafka_messages import produce
from harness.live_files import file_contents, file_sizes
from harness.meter import cpu_seconds
from harness.freezing import freeze
from harness.polling import eventually
from harness.record_batch import record_batch
from harness.s3_mock import MockRequest, MockResponse, S3Mock, failure
from harness.tiered_case import KEEPS_LOCAL, let_tasks_run, local_segments, metric
from harness.tiering import EARLIEST, EARLIEST_LOCAL, LATEST_TIERED, METADATA_TOPIC, Topic, objects_in
from storage.tiering.metadata_records import DELETE_FINISHED, DELETE_STARTED, finished_upload, segments_of
from storage.tiering.restore_case import RestoreCase, run_tiered


def wait_for_trouble(node: Broker, pattern: str) -> None:
    eventually(f"health has {pattern}", lambda: re.search(pattern, try_muir("cluster", "health", "-b", node.address, "-o", "json").stdout),
               pause=0.5)


def delete_missing_segments(node: Broker) -> None:
    eventually("the uploaded state is newer than the segments",
               lambda: run_tiered("rebuild", node, "-b", node.address, "--accept-loss", "--execute").returncode == 0, pause=0.3)


class Owners(RestoreCase):
    def second_cluster(self, name: str) -> tuple[Broker, Topic]:
        """It has the cluster id of the first, as with a copied deployment."""
        node = Broker(self.folder / name, "muir", tiering.quick_settings() | tiering.file_store(self.root))
        node.format()
        shutil.rmtree(node.data)
        node.format_for(re.findall("cluster.id=(.*)", (self.brokers[0].data / "meta.properties").read_text())[0], ["--standalone"])
        self.addCleanup(node.kill)
        topic = Topic(node.address, "events")
        self.addCleanup(topic.close)
        return node, topic

    def wait_for_state(self, clusters: int = 1) -> None:
        eventually("the state is uploaded",
                   lambda: sum(b" events" in one for one in file_contents(self.root, "muir-clusters/*/cluster")) == clusters)

    def test_only_the_cluster_that_has_taken_the_objects_over_changes_them(self) -> None:
        old = self.start_broker()
        topic = self.topic().create()
        topic.fill_store(4)
        self.wait_for_state()
        (new, restored), (drill, rehearsed) = self.second_cluster("new"), self.second_cluster("drill")
        for node in new, drill:
            self.restore(node)
            node.start()
        topic.fill_store(1)
        objects = objects_in(self.root)
        restored.configure({"retention.bytes": "1"})
        restored.fill(2)
        wait_for_trouble(new, "this cluster is restored")
        restored.verify(0, 100)
        self.assertIn("1 further segments do not belong", self.tiered("check", new))
        self.assertIn("Only the owner", self.tiered("check", new, "--remove-orphans", "--execute", status=1))
        self.assertIn("Restore again", self.tiered("take-over", new, "--execute", "--force", status=1))
        restored.configure({"retention.bytes": "-1"})
        eventually("the running owner is noticed", lambda: "may still run" in self.tiered("take-over", new, "--execute", status=1))
        self.assertEqual(objects_in(self.root), objects)

        self.tiered("take-over", new, "--execute", "--force", "--accept-loss")
        topic.delete()
        rehearsed.delete()
        wait_for_trouble(old, "has taken the objects over")
        restored.wait_for(EARLIEST_LOCAL, 80)
        restored.verify(0, 100)

    def test_two_clusters_share_a_prefix_and_remove_only_their_own_old_orphans(self) -> None:
        node = self.start_broker()
        self.topic().create().fill_store(3)
        log = next(self.root.glob("events-*/0/*.log"))
        orphan = shutil.copy(log, log.with_name(f"{0:020}-{'B' * 21}A.log"))
        neighbour, other = self.second_cluster("neighbour")
        neighbour.start()
        other.create().fill_store(2)
        self.wait_for_state(2)
        at_once = "--override=muir.tiered.orphan.delay.ms=0"
        self.assertIn("Removed the 0", self.tiered("check", node, "--remove-orphans", "--execute", status=4))
        self.assertIn("would remove the 1", self.tiered("check", node, "--remove-orphans", at_once, status=4))
        objects = set(objects_in(self.root))
        self.tiered("check", node, "--remove-orphans", "--execute", at_once)
        self.assertEqual(objects - set(objects_in(self.root)), {orphan})
        new = self.second_cluster("new")[0]
        self.assert_rejected(new, "choose one of the clusters")
        lineage = re.findall(r"lineage=(\S+)", node.log.read_text())[0]
        self.assertRegex(self.restore(new, f"--lineage={lineage}"), r"events +\S+ +0 +0 +40 ")

    def test_the_way_to_another_bucket(self) -> None:
        store = self.enterContext(S3Mock())
        node = self.start_broker(store=store.settings("old/"))
        topic = self.topic().create()
        topic.fill_store(4)
        self.tiered("release", node, "--execute")
        topic.fill(2)
        wait_for_trouble(node, "were released")
        self.assertIn("already released", self.tiered("release", node, "--execute"))
        self.assertIn("released for a move", run_tiered("restore", node).stdout)
        too_early = f"--override=muir.tiered.url={store.settings('new/')['muir.tiered.url']}"
        self.assertIn("brokers use another store", self.tiered("take-over", node, too_early, "--execute", status=1))
        node.stop()
        node.settings |= store.settings("new/")
        node.start()
        wait_for_trouble(node, "the store lacks the objects")
        self.assertEqual(topic.offset(LATEST_TIERED), 59)
        first, *others = sorted(store.objects)
        execute = store.execute

        def copy_after_a_check(request: MockRequest) -> MockResponse:
            """The broker has just found no owner, and next looks for segments to adopt."""
            response = execute(request)
            while others and request.key.endswith("/owner"):
                name = others.pop()
                store.store(name.replace("old/", "new/"), store.objects.pop(name))
            return response

        store.execute = copy_after_a_check
        wait_for_trouble(node, "were released")
        self.assertIn("lacks 1 segments", self.tiered("take-over", node, "--execute", status=1))
        store.store(first.replace("old/", "new/"), store.objects.pop(first))
        self.tiered("take-over", node, "--execute")
        topic.wait_for(EARLIEST_LOCAL, 100)
        topic.verify(0, 120)

    def test_a_replica_with_another_store_frees_and_uploads_nothing(self) -> None:
        _, wrong = self.start_cluster(kinds=["muir"] * 2)
        topic = self.topic().create(KEEPS_LOCAL, [[1, 2]])
        topic.fill(3)
        topic.wait_for(LATEST_TIERED, 39)
        wrong.stop()
        wrong.settings |= tiering.file_store(self.folder / "other")
        wrong.start()
        topic.configure(tiering.TIERED_TOPIC)
        topic.reassign([2, 1])
        topic.fill(2)
        wait_for_trouble(wrong, "tiered-gap.*tiered-owner")
        self.assertEqual((local_segments(wrong, topic)[0], list((self.folder / "other").iterdir())), (0, []))

    def test_a_copied_directory_is_no_store_of_the_cluster_but_another_path_is(self) -> None:
        node = self.start_broker()
        self.topic().create().fill_store(3)
        shutil.copytree(self.root, self.folder / "copy")
        (self.folder / "link").symlink_to(self.root)
        self.topic().fill_store(2)
        root = f"--override=rsm.config.storage.root={self.folder}"
        self.assertIn("are a copy", self.tiered("rebuild", node, f"{root}/copy", "--accept-loss", "--execute", status=1))
        self.assertIn("deleted 0", self.tiered("rebuild", node, f"{root}/link", "--accept-loss", "--execute"))

    def wait_for_next_mark(self, node: Broker, name: str) -> None:
        """Adds metadata records, instead of waiting for those of a minute."""
        before = file_contents(self.root, "muir-clusters/*/broker-1")
        must_muir("topic", "create", name, "-p", "150", "-b", node.address)
        eventually("the broker has renewed its mark", lambda: file_contents(self.root, "muir-clusters/*/broker-1") != before)

    def test_a_cluster_on_copied_disks_changes_nothing(self) -> None:
        for copies_running in False, True:
            self.lose_all_nodes()
            shutil.rmtree(self.root / "muir-clusters", ignore_errors=True)
            original = self.start_broker()
            topic = self.topic().create()
            topic.fill_store(3)
            copy, copied = self.second_cluster(f"copy-{copies_running}")
            shutil.rmtree(copy.data)
            freeze(original.process.pid) if copies_running else original.stop()
            shutil.copytree(original.data, copy.data)
            original.process.send_signal(signal.SIGCONT) if copies_running else original.start()
            self.wait_for_next_mark(original, "later")
            end, objects = topic.fill_store(2), objects_in(self.root)
            original.stop()  # A copy that can reach its original does not start at all.
            copy.start()
            wait_for_trouble(copy, "copied or old disks")
            copied.verify(0, 60)
            self.assertIn("Only the owner", self.tiered("check", copy, "--remove-orphans", "--execute", status=1))
            copied.delete()
            let_tasks_run()
            self.assertEqual(objects_in(self.root), objects)
            copy.stop()
            original.start()
            topic.verify(0, end)
            topic.fill_store(1)

    def test_a_copy_that_starts_first_changes_nothing_until_a_take_over(self) -> None:
        original = self.start_broker()
        topic = self.topic().create()
        end = topic.fill_store(3)
        self.topic("other").create().fill_store(2)
        copy, copied = self.second_cluster("copy")
        original.stop()
        shutil.rmtree(copy.data)
        shutil.copytree(original.data, copy.data)
        objects = objects_in(self.root)
        for _ in range(2):
            copy.start()
            wait_for_trouble(copy, "runs on a copy of its disk")
            try_muir("topic", "delete", "other", "--yes", "-b", copy.address)
            copied.verify(0, end)
            let_tasks_run()
            self.assertEqual(objects_in(self.root), objects)
            copy.stop()
        original.start()
        topic.fill_store(2)
        self.topic("other").verify(0, 40)
        original.stop()
        copy.start()
        self.assertIn("offsets to other records", self.tiered("take-over", copy, "--execute", "--force", status=1))
        self.assertIn("now owns", self.tiered("take-over", copy, "--execute", "--force", "--accept-loss"))
        copied.fill_store(1)

    def test_a_broker_that_has_moved_to_another_disk_needs_no_step(self) -> None:
        _, second = self.start_cluster(kinds=["muir"] * 2)
        topic = self.topic().create(replicas=[[2]])
        topic.fill_store(2)
        second.stop()
        shutil.copytree(second.directory, self.folder / "moved")
        shutil.rmtree(second.directory)
        (self.folder / "moved").rename(second.directory)
        second.start()
        topic.fill_store(2)

    def test_an_old_copy_of_the_store_at_the_same_url_is_only_read(self) -> None:
        node = self.start_broker()
        topic = self.topic().create()
        topic.fill_store(3)
        node.stop()
        shutil.copytree(self.root, self.folder / "copy")
        node.start()
        end = topic.fill_store(2)
        node.stop()
        self.root.rename(self.folder / "original")
        (self.folder / "copy").rename(self.root)
        node.start()
        wait_for_trouble(node, "an older copy")
        self.assertIn("lacks 2 segments", self.tiered("take-over", node, "--execute", "--force", status=1))
        node.stop()
        shutil.rmtree(self.root)
        (self.folder / "original").rename(self.root)
        node.start()
        topic.verify(0, end)
        topic.fill_store(1)

    def test_a_restore_and_a_take_over_name_what_they_would_lose(self) -> None:
        old = self.start_broker()
        self.topic("quiet").create()
        self.topic().create().fill_store(3)
        self.wait_for_state()
        old.stop()
        new = self.second_cluster("new")[0]
        (state,) = self.root.glob("muir-clusters/*")
        neighbour = shutil.copytree(state, state.with_name("B" * 21 + "A"))
        (neighbour / "cluster").write_bytes(b"damaged")
        self.assert_rejected(new, f"{neighbour.name}/cluster")
        (state / "logs-1").unlink()
        self.assert_rejected(new, "offsets of the logs are missing")
        self.restore(new, "--topic=events", "--accept-loss")
        new.start()
        self.assertIn("afterwards: quiet.", self.tiered("take-over", new, "--execute", "--force", status=1))

    def test_a_store_without_an_owner_is_adopted(self) -> None:
        node = self.start_broker()
        self.topic().create().fill_store(3)
        node.stop()
        shutil.rmtree(self.root / "muir-clusters")
        node.start()
        self.topic().verify(0, self.topic().fill_store(2))


class Metadata(RestoreCase):
    def test_lost_metadata_expires_nothing_and_is_rebuilt(self) -> None:
        node = self.start_broker()
        topic = self.topic().create()
        topic.fill_store(60)
        topic.delete_records(40)
        eventually("a checkpoint", lambda: list(node.data.glob("muir-remote-segments-?")) and self.uploaded(topic)[0] == 40)
        node.stop()
        for folder in node.data.glob(f"{METADATA_TOPIC}-*"):
            shutil.rmtree(folder)
        node.start()
        end = topic.fill_store(2)
        wait_for_trouble(node, "no segment with offset 40")
        self.assertEqual((topic.offset(EARLIEST), topic.fetch(40).error_code), (40, "KAFKA_STORAGE_ERROR"))
        self.assertIn("run muir tiered rebuild", self.tiered("check", node, "--remove-orphans", "--execute",
                                                             "--override=muir.tiered.orphan.delay.ms=0", status=4))
        self.assertIn("added 57", self.tiered("rebuild", node, "--execute"))
        self.assertIn("added 0", self.tiered("rebuild", node, "--execute"))
        topic.verify(40, end)
        next(self.root.glob(f"events-*/0/{60:020}-*.log")).unlink()
        delete_missing_segments(node)
        self.assertIn("60 79 no segment has these offsets", self.tiered("check", node, status=4))

    def test_records_that_a_return_to_old_disks_gave_up_do_not_replace_newer_ones(self) -> None:
        node = self.start_broker()
        topic = self.topic().create()
        topic.fill_store(3)
        node.stop()
        shutil.copytree(node.data, self.folder / "backup")
        node.start()
        topic.fill(5, mark="lost")
        topic.wait_for(LATEST_TIERED, 139)
        node.stop()
        shutil.rmtree(node.data)
        (self.folder / "backup").rename(node.data)
        node.start()
        wait_for_trouble(node, "copied or old disks")
        self.tiered("take-over", node, "--execute", "--force", "--accept-loss")
        self.assertIn("60 79 its log has returned", self.tiered("check", node, status=4))
        self.tiered("rebuild", node, "--execute")
        topic.verify(0, topic.fill_store(3))
        self.assertIn("added 0", self.tiered("rebuild", node, "--execute"))
        node = self.replace_by_one_node()
        self.assert_rejected(node, "its log has returned")
        self.restore(node, "--accept-loss")
        node.start()
        self.topic().verify(0, 100)

    def test_local_segments_stay_while_their_list_has_fewer_replicas(self) -> None:
        nodes = self.start_cluster(tiering.quick_settings(1), ["muir"] * 2)
        topic, metadata = self.topic().create(replicas=[[1, 2]]), self.topic(METADATA_TOPIC)
        topic.fill(3)
        eventually("a segment is freed", lambda: any(local_segments(node, topic)[0] > 0 for node in nodes), 120, 0.02)
        place = next(index for index in range(3) if metadata.offset(tiering.LATEST, index) > 0)
        self.assertEqual(len(metadata.state(place).isr_nodes), 2)

    def test_a_quiet_topic_is_uploaded_by_time(self) -> None:
        node = self.start_broker({"muir.tiered.roll.ms": "1000"})
        topic = self.topic().create(KEEPS_LOCAL)
        end = topic.fill(0.5)
        topic.wait_for(LATEST_TIERED, end - 1)
        self.assertIn("All records of tiered topics are uploaded", self.tiered("check", node))
        let_tasks_run()
        self.assertEqual(local_segments(node, topic)[-1], end)
        new = self.replace_by_one_node()
        self.restore(new)
        new.start()
        self.topic().verify(0, end)

    def test_the_last_copy_of_a_segment_stays_and_is_uploaded_again(self) -> None:
        node = self.start_broker()
        topic = self.topic().create(KEEPS_LOCAL)
        topic.fill(4)
        topic.wait_for(LATEST_TIERED, 59)
        next(self.root.glob(f"events-*/0/{20:020}-*.log")).unlink()
        topic.configure(tiering.TIERED_TOPIC)
        wait_for_trouble(node, "tiered-gap")
        self.assertEqual(local_segments(node, topic), [20, 40, 60])
        delete_missing_segments(node)
        topic.wait_for(EARLIEST_LOCAL, 60)
        topic.verify(0, 80)

    def test_the_manager_has_its_own_listener_and_login(self) -> None:
        login = 'org.apache.kafka.common.security.plain.PlainLoginModule required username="manager" password="m" user_manager="m";'
        client = "rlmm.config.remote.log.metadata.common.client."
        cluster = Cluster(self.folder, tiering.quick_settings(2) | tiering.file_store(self.root) | {
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,OWN:SASL_PLAINTEXT",
            "sasl.enabled.mechanisms": "PLAIN", "listener.name.own.plain.sasl.jaas.config": login, "super.users": "User:manager",
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow.everyone.if.no.acl.found": "true",
            "remote.log.metadata.manager.listener.name": "OWN", f"{client}sasl.mechanism": "PLAIN", f"{client}sasl.jaas.config": login},
            ["muir"] * 2)
        for node in cluster.nodes:
            self.adopt(node)
            node.settings["listeners"] = f"{node.listeners},OWN://127.0.0.1:{free_ports(1)[0]}"
        cluster.start()
        self.topic(METADATA_TOPIC).state()
        topic = self.topic().create(replicas=[[1, 2]])
        topic.admin.must("CreateAcls", creations=[{"resource_type": 2, "resource_name": METADATA_TOPIC, "resource_pattern_type": 3,
                                                   "principal": "User:*", "host": "*", "operation": 2, "permission_type": 2}])
        for order in [1, 2], [2, 1]:
            topic.reassign(order)
            end = topic.fill_store(3)
        eventually("both disks are free", lambda: all(local_segments(node, topic) == [end - 20] for node in cluster.nodes))


class Starts(RestoreCase):
    EXPIRED = 20_000

    def cost_of_start(self, node: Broker) -> tuple[float, int]:
        """Returns CPU seconds and bytes read until a remote record has arrived."""
        node.stop()
        node.start()
        self.topic().fetch_records(0)
        let_tasks_run()
        with open(f"/proc/{node.process.pid}/io", encoding="ascii") as counts:
            return cpu_seconds(node.process.pid), int(counts.readline().split()[1])

    def test_expired_segments_are_not_read_again(self) -> None:
        node = self.start_broker({f"{tiering.METADATA_TOPIC_KEYS}num.partitions": "1"})
        self.topic().create().fill_store(3)
        expired, metadata = self.topic("expired").create(), self.topic(METADATA_TOPIC)
        before = sorted(self.cost_of_start(node) for _ in range(3))[1]
        for first in range(0, self.EXPIRED, 1000):
            uploads = (finished_upload(expired, offset, 1) for offset in range(first, first + 1000))
            values = [value for started, done in uploads
                      for value in (started, done, *(done[:-2] + bytes([state, 0]) for state in (DELETE_STARTED, DELETE_FINISHED)))]
            metadata.produce(record_batch(values, round(time.time() * 1000), is_gzipped=True))
        self.topic().fill_store(2)
        after = sorted(self.cost_of_start(node) for _ in range(3))[1]
        print(f"CPU time of a start after {self.EXPIRED:,} expired segments: {after[0] * 1000:.0f} ms, against {before[0] * 1000:.0f} ms")
        self.assertLess(after[1] - before[1], sum(file_sizes(node.data, f"{METADATA_TOPIC}-0/*.log")) / 2)
        node.stop()
        (node.data / "muir-remote-segments-0").write_bytes(b"damaged")
        node.start()
        self.topic().verify(0, 100)


class StartsAfterAYear(Starts):
    EXPIRED = 1_000_000


class FullDisk(RestoreCase):
    def test_it_drains_after_a_restart_during_an_outage(self) -> None:
        store = self.enterContext(S3Mock())
        node = self.new_broker(store=store.settings())
        node.data.mkdir(parents=True)
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=16m", "none", node.data], check=True)
        self.addCleanup(subprocess.run, ["umount", "-l", node.data], check=True)
        node.start()
        topic = self.topic().create({"segment.bytes": str(1 << 20)})
        batch = record_batch([bytes(100_000)], round(time.time() * 1000))
        for _ in range(12):
            topic.produce(batch)
        topic.wait_for(EARLIEST_LOCAL, 10)
        store.intercept = lambda request: failure(403, "QuotaExceeded") if request.method == "PUT" else None
        node.kill()
        node.start()
        topic.produce(batch)
        connection = topic.admin.connection
        for records in batch, record_batch([bytes(1000)], round(time.time() * 1000)):
            while produce(connection, topic.name, 0, records)[0] == 0:
                pass
        eventually("many attempts", lambda: metric(node, "remotecopyerrors_total") > 20)
        self.assertEqual(len(segments_of(topic, None)), 2)
        store.intercept = lambda _: None
        eventually("the disk drains", lambda: len(local_segments(node, topic)) == 1 and produce(connection, topic.name, 0, batch)[0] == 0)


if __name__ == "__main__":
    private_machine.enter()
    unittest.main()
