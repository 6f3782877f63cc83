#!/usr/bin/env python3
# test compat/tiering/settings tier=deep seconds=600
"""The settings of tiered storage.  With BROKER_KIND=kafka, the class Validation runs against Apache Kafka."""

import unittest

from harness import tiering
from harness.broker_process import default_kind
from harness.cluster.cluster import Cluster
from harness.s3_mock import S3Mock
from harness.tiering import AIVEN, BROKER_RESOURCE, TOPIC_RESOURCE
from storage.tiering.store_case import STORAGE, StoreCase
from harness.tiered_case import TieredCase

URL = "muir.tiered.url"


def invalid(value: int, key: str, why: str) -> str:
    return f"Invalid value {value} for configuration {key}: Value must not {why}"


def not_identical(unit: str) -> str:
    return (f"When `remote.log.copy.disable` is set to true, the `local.retention.{unit}` and `retention.{unit}` must be set to the "
            "identical value because there will be no more logs copied to the remote storage.")


# The first request breaks every rule.  Each further one corrects a value, which shows the order of the checks.
CORRECTIONS = [
    ("cleanup.policy=compact,delete retention.bytes=10 local.retention.bytes=-1 retention.ms=20 local.retention.ms=21 "
     "remote.copy.lag.bytes=1 remote.copy.lag.ms=30 remote.log.copy.disable=true",
     "Remote log storage only supports topics with cleanup.policy=delete or cleanup.policy being an empty list."),
    ("cleanup.policy=", invalid(-1, "local.retention.bytes", "be -1 as retention.bytes value is set as 10.")),
    ("local.retention.bytes=0", invalid(21, "local.retention.ms", "be more than retention.ms property value: 20")),
    ("local.retention.ms=-2", invalid(1, "remote.copy.lag.bytes", "exceed local.retention.bytes (effective value: 0)")),
    ("remote.copy.lag.bytes=-1", invalid(30, "remote.copy.lag.ms", "exceed local.retention.ms (effective value: 20)")),
    ("remote.copy.lag.ms=5 local.retention.ms=5", not_identical("bytes")),
    ("local.retention.bytes=10", not_identical("ms")),
    ("local.retention.ms=-2", ""),
]


class Validation(TieredCase):
    def error_of(self, resource_type: int, name: str, words: str) -> str:
        changes = [{"name": key, "value": value} for key, value in dict(word.split("=") for word in words.split()).items()]
        resource = {"resource_type": resource_type, "resource_name": name, "configs": changes}
        return self.topic().admin.call("IncrementalAlterConfigs", resources=[resource], validate_only=True).responses[0].error_message or ""

    def test_order_and_messages(self) -> None:
        broker = self.new_broker(store=None if default_kind() == "muir" else tiering.kafka_test_store(self.root))
        broker.format()
        broker.kind = default_kind()
        broker.start()
        name, words = self.topic().create().name, ""
        for correction, message in CORRECTIONS:
            words += f" {correction}"
            self.assertEqual(self.error_of(TOPIC_RESOURCE, name, words), message)
        self.assertIn("without deleting remote data", self.error_of(TOPIC_RESOURCE, name, "remote.storage.enable=false"))
        self.assertEqual(self.error_of(TOPIC_RESOURCE, name, "remote.storage.enable=false remote.log.delete.on.disable=true"), "")
        self.assertIn(invalid(1, "log.remote.copy.lag.ms", "exceed log.local.retention.ms (effective value: 0)"),
                      self.error_of(BROKER_RESOURCE, "1", "log.local.retention.ms=0 log.remote.copy.lag.ms=1"))


class Controllers(TieredCase):
    def test_a_separate_controller_opens_no_store(self) -> None:
        s3 = self.enterContext(S3Mock())
        cluster = Cluster(self.folder, tiering.quick_settings(), ["muir"] * 2, roles=["controller", "broker"])
        controller, broker = cluster.all_nodes
        controller.settings = controller.settings | s3.settings()
        broker.settings = broker.settings | tiering.file_store(self.root)
        self.addCleanup(controller.kill)
        self.adopt(broker)
        cluster.start()
        self.topic().admin.until(lambda response: response.brokers, "Metadata", topics=[])
        self.topic().create(replicas=[[broker.node_id]]).fill_store(2)
        self.assertEqual(s3.requests, [])


class Settings(StoreCase):
    def test_the_printed_keys_can_replace_the_url(self) -> None:
        self.starts({URL: f"file://{self.root}"})
        self.assertFalse(self.has_libcurl())
        end = self.topic().create().fill_store(2)
        self.refuses("turned off.*events", {})
        printed = dict(line.split("=", 1) for line in self.muir("config", "--tiered", f"file:{self.root}").splitlines())
        self.starts({key: value for key, value in printed.items() if key != URL})
        self.topic().verify(0, end)
        self.assertNotIn("without effect", self.node.log.read_text())
        self.assertIn(f"{STORAGE}s3.region=auto", self.muir("config", "--tiered", "gs://bucket/prefix"))

    def test_secrets_are_not_described(self) -> None:
        self.starts(self.enterContext(S3Mock()).settings() | {"rsm.config.metrics.num.samples": "3"}, line="rsm.config.metrics.num.samples")
        resource = {"resource_type": BROKER_RESOURCE, "resource_name": "1", "configuration_keys": None}
        configs = self.topic().admin.must("DescribeConfigs", resources=[resource], include_synonyms=True).results[0].configs
        values = {one.name: {one.value, *(other.value for other in one.synonyms)} for one in configs}
        self.assertEqual(values[f"{STORAGE}aws.secret.access.key"], {None})
        self.assertIn("true", values["remote.log.storage.system.enable"])

    def test_wrong_settings_stop_the_start(self) -> None:
        mock = self.enterContext(S3Mock())
        s3, files, azure = mock.settings(), tiering.file_store(self.root), {URL: f"azure://c?account=a&endpoint={mock.url}"}
        google = {URL: f"gs://b?endpoint={mock.url}"}
        for cause, settings in {
            "needs muir.tiered.url": {"remote.log.storage.system.enable": "true"},
            "use s3://BUCKET": {URL: "bucket"},
            "absolute path": {URL: "file://relative"},
            "must not contain credentials": {URL: s3[URL].replace("s3://", "s3://id:a/b-secret@")},
            "region=NAME and endpoint=URL": {URL: s3[URL] + "&key=a-secret"},
            "s3.bucket.name contradicts": s3 | {f"{STORAGE}s3.bucket.name": "other"},
            "none does not exist": {URL: f"file:{self.root}/none"},
            "a.Store is not supported": files | {"remote.log.storage.manager.class.name": "a.Store"},
            "a.Metadata is not supported": files | {"remote.log.metadata.manager.class.name": "a.Metadata"},
            "gcs.bucket.name must be": files | {f"{STORAGE}backend.class": f"{AIVEN}storage.gcs.GcsStorage"},
            "credentials.json is invalid": google | {f"{STORAGE}gcs.credentials.json": "a-secret"},
            "but only one": google | {f"{STORAGE}gcs.credentials.default": "true", f"{STORAGE}gcs.credentials.path": "a"},
            "without HMAC keys": s3 | {f"{STORAGE}gcs.credentials.default": "true"},
            "must be aws:kms": s3 | {f"{STORAGE}s3.sse.algorithm": "AES256", f"{STORAGE}s3.sse.kms.key.id": "a"},
            "has no FIPS endpoint": {URL: f"s3://b?region=fips-cn-north-1&endpoint={mock.url}"},
            "is no FIPS endpoint": {URL: f"s3://b?region=us-east-1-fips&endpoint={mock.url}/s3.amazonaws.com"},
            "iceberg": files | {"rsm.config.segment.format": "iceberg"},
            "Did you mean rsm.config.encryption.enabled": files | {"rsm.config.encryption.enable": "true"},
            "encryption.key.pair.id": files | {"rsm.config.encryption.enabled": "true"},
            "encryption.enabled must be true or false": files | {"rsm.config.encryption.key.pair.id": "one"},
            "key.prefix is invalid": files | {"rsm.config.key.prefix": "../"},
            "key.prefix.mask is not supported": files | {"rsm.config.key.prefix.mask": "true"},
            "num.partitions: Value must be at least 1": files | {f"{tiering.METADATA_TOPIC_KEYS}num.partitions": "0"},
            "local.retention.ms: Value must not be -1": files | {"log.local.retention.ms": "-1"},
            "DEEP_ARCHIVE": s3 | {f"{STORAGE}s3.storage.class": "DEEP_ARCHIVE"},
            "a.Provider, which is not built in": {URL: s3[URL], f"{STORAGE}aws.credentials.provider.class": "a.Provider"},
            "proxy.password is not supported": azure | {f"{STORAGE}proxy.password": "a-secret"},
            "not base64": azure | {f"{STORAGE}azure.account.key": "a-secret"},
        }.items():
            with self.subTest(cause):
                self.refuses(cause, settings)
        self.assertEqual(mock.requests, [])


if __name__ == "__main__":
    unittest.main()
