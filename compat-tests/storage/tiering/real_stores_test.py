#!/usr/bin/env python3
"""A broker with SeaweedFS, MinIO and Azurite, which the test installs and starts on the loopback interface."""

import unittest

from harness.object_stores import Azurite, MinIo, S3Process, SeaweedFs
from harness.polling import eventually
from harness.s3_mock import BUCKET
from storage.tiering.store_case import ODD_PREFIX, SMALL_PARTS, STORAGE, StoreCase, without_keys


class RealStores(StoreCase):
    def check_s3(self, store: S3Process) -> None:
        settings = store.settings(ODD_PREFIX) | SMALL_PARTS
        self.refuses("403 SignatureDoesNotMatch", settings | {f"{STORAGE}aws.secret.access.key": "wrong-secret"})
        self.starts(settings | {f"{STORAGE}aws.checksum.check.enabled": "true"})
        self.starts(settings)
        self.round_trip(store.keys)
        self.assertEqual(store.listed({"uploads": ""}, "UploadId"), [])

    def test_seaweedfs(self) -> None:
        self.check_s3(self.enterContext(SeaweedFs(self.folder / "seaweedfs")))

    def test_minio(self) -> None:
        self.check_s3(self.enterContext(MinIo(self.folder / "minio")))

    def test_minio_with_versions_and_a_kms_key(self) -> None:
        store = self.enterContext(MinIo(self.folder / "minio"))
        store.enable_versioning()
        self.starts(store.settings(ODD_PREFIX) | SMALL_PARTS | {f"{STORAGE}s3.sse.kms.key.id": store.KMS_KEY})
        self.round_trip(store.keys)
        self.assertGreaterEqual(len(store.listed({"versions": ""}, "DeleteMarker")), 9)

    def test_minio_with_a_quota_and_read_only_credentials(self) -> None:
        store = self.enterContext(MinIo(self.folder / "minio"))
        self.refuses("403 AccessDenied.*: Access Denied.*request id", store.read_only_settings())
        self.starts(store.settings() | SMALL_PARTS)
        store.set_quota(1 << 20)
        topic, value = self.write_large_segment()
        eventually(self.node.log_tail, lambda: "Bucket quota exceeded" in self.node.log.read_text(), pause=0.1)
        store.set_quota(1 << 30)
        self.read_large_segment(topic, value)
        self.node.settings = self.node.settings | store.read_only_settings()
        self.muir("tiered", "check", *self.node.command()[2:], "-b", self.node.address)

    def test_azurite(self) -> None:
        store = self.enterContext(Azurite(self.folder / "azurite"))
        settings = store.settings(ODD_PREFIX) | SMALL_PARTS
        self.refuses("403 Authorization", settings | {f"{STORAGE}azure.account.key": "d3Jvbmc="})
        self.refuses("ContainerNotFound", {key: value.replace(f"//{BUCKET}", "//other") for key, value in settings.items()})
        self.refuses("403", without_keys(settings) | {f"{STORAGE}azure.sas.token": store.sas_token() + "wrong-secret"})
        self.starts(without_keys(settings) | {f"{STORAGE}azure.sas.token": "?" + store.sas_token()})
        connection = f"AccountName={store.ACCOUNT};AccountKey={store.KEY};BlobEndpoint={store.url}/{store.ACCOUNT};"
        self.starts({"muir.tiered.url": f"azure://{BUCKET}", f"{STORAGE}azure.connection.string": connection})
        self.starts(settings)
        self.round_trip(store.keys)
        self.assertIn("comp=blocklist", (store.folder / "store.log").read_text())


if __name__ == "__main__":
    unittest.main()
