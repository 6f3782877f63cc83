#!/usr/bin/env python3
"""A broker with SeaweedFS and with Azurite, which the test installs and starts on the loopback interface."""

import unittest

from harness.object_stores import Azurite, SeaweedFs
from harness.s3_mock import BUCKET
from storage.tiering.store_case import ODD_PREFIX, SMALL_PARTS, STORAGE, StoreCase, without_keys


class RealStores(StoreCase):
    def test_seaweedfs(self) -> None:
        store = self.enterContext(SeaweedFs(self.folder / "seaweedfs"))
        settings = store.settings(ODD_PREFIX) | SMALL_PARTS
        self.refuses("403 SignatureDoesNotMatch", settings | {f"{STORAGE}aws.secret.access.key": "wrong-secret"})
        self.starts(settings | {f"{STORAGE}aws.checksum.check.enabled": "true"})
        self.starts(settings)
        self.round_trip(store.keys)
        self.assertEqual(store.listed({"uploads": ""}, "UploadId"), [])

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
