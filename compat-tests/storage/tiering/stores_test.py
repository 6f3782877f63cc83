#!/usr/bin/env python3
# test compat/tiering/stores tier=deep seconds=600: {} S3 DiskCache
"""The client of S3 against a mock.  The class Stalls waits for the real time limits."""

import contextlib
import os
import pathlib
import ssl
import threading
import time
import unittest

from harness.paths import ROOT
from harness.polling import eventually
from harness.s3_mock import BUCKET, REGION, MockRequest, MockResponse, MockServer, S3Mock, document, elements, failure
from harness.security.certificates import Authority
from harness.test_cache import step
from harness.tiering import AIVEN, EARLIEST_LOCAL, SEGMENT_RECORDS, encryption, value_at
from storage.tiering.store_case import ODD_PREFIX, SMALL_PARTS, STORAGE, StoreCase, without_keys

CERTIFICATES = ROOT / "auth" / "tls" / "testdata"
UNAVAILABLE = "The tiered store is unavailable"


class S3(StoreCase):
    def setUp(self) -> None:
        super().setUp()
        self.s3 = self.enterContext(S3Mock())

    def replaced(self, old: str, new: str) -> dict[str, str]:
        return {key: value.replace(old, new) for key, value in self.s3.settings().items()}

    def respond_to(self, method: str, response: MockResponse) -> None:
        self.s3.intercept = lambda request: response if request.method == method else None

    def test_round_trip_with_pages_and_without_the_right_to_list_uploads(self) -> None:
        self.s3.page_size = 2
        self.s3.intercept = lambda request: failure(403, "AccessDenied") if not request.key and "uploads" in request.query else None
        self.starts(self.s3.settings(ODD_PREFIX) | SMALL_PARTS | {f"{STORAGE}s3.storage.class": "STANDARD_IA"})
        eventually("the store has an owner", lambda: any(key.endswith("/owner") for key in self.s3.keys()))
        self.assertFalse([key for key in self.s3.keys() if "/muir-clusters/" not in key], "the probe leaves nothing")
        self.assertEqual(len({one.client_port for one in self.s3.requests if "muir-probe-" in one.key}), 1, "it reuses its connection")
        self.assertTrue(self.has_libcurl())
        self.round_trip(self.s3.keys)
        creations = [one for one in self.s3.requests if one.method in ("PUT", "POST") and "uploadId" not in one.query]
        self.assertEqual({(one.method, one.headers["x-amz-storage-class"]) for one in creations},
                         {("PUT", "STANDARD_IA"), ("POST", "STANDARD_IA")})

    def test_a_damaged_part_and_an_error_with_status_200_lose_nothing_and_leave_no_parts(self) -> None:
        faults = {"PUT": 1, "POST": 4, "DELETE": 2}

        def intercept(request: MockRequest) -> MockResponse | None:
            if "uploadId" not in request.query or not faults[request.method]:
                return None
            faults[request.method] -= 1
            request.body = request.body[::-1]
            return {"POST": failure(200, "InternalError"), "DELETE": failure(500, "InternalError")}.get(request.method)

        self.s3.intercept = intercept
        self.starts(self.s3.settings() | SMALL_PARTS, {"AWS_MAX_ATTEMPTS": "2"})
        self.read_large_segment(*self.write_large_segment())
        eventually("no unfinished upload", lambda: not self.s3.uploads)
        self.assertFalse(any(faults.values()), faults)

    def test_only_the_failed_part_is_sent_again_and_the_kms_key_is_named(self) -> None:
        faults = [*[failure(500, "InternalError")] * 2, failure(503, "SlowDown"), failure(400, "ExpiredToken")]
        self.s3.intercept = lambda request: faults.pop() if faults and request.query.get("partNumber") == "2" else None
        self.starts(self.s3.settings() | SMALL_PARTS | {f"{STORAGE}s3.sse.kms.key.id": "alias/a"})
        self.read_large_segment(*self.write_large_segment())
        self.assertEqual("".join(one.query.get("partNumber", "") for one in self.s3.requests), "122222")
        for one in self.s3.requests:
            creates = one.method in ("PUT", "POST") and "uploadId" not in one.query
            self.assertEqual([text for name, text in one.headers.items() if "encryption" in name], ["aws:kms", "alias/a"] * creates)

    def test_a_retry_after_beyond_the_time_limit_ends_the_call(self) -> None:
        faults = [failure(503, "SlowDown")._replace(headers={"Retry-After": "100"})]
        self.s3.intercept = lambda _: faults.pop() if faults else None
        self.starts(self.s3.settings(), line="503 SlowDown")

    def test_an_error_has_the_message_but_no_echoed_secret(self) -> None:
        self.s3.intercept = lambda one: document("Error", elements(Code="No", Message=f"kms:Decrypt\n{one.headers}", RequestId="R1"), 403)
        self.refuses(r"403 No: kms:Decrypt (?!.*Signature=).*'x-amz-security-token': \*\*\*.*\(request id R1\)",
                     self.s3.settings() | {f"{STORAGE}aws.session.token": "session-secret"})

    def test_a_rejection_stops_the_start_with_its_cause(self) -> None:
        self.refuses("write.*403 SignatureDoesNotMatch", self.replaced("store-secret", "wrong-secret"))
        self.refuses("404 NoSuchBucket", self.replaced(BUCKET, "other"))
        self.refuses(f"in the region {REGION}", self.replaced(REGION, "other"))
        for method, action in (("GET", "read"), ("DELETE", "delete")):
            self.respond_to(method, failure(403, "AccessDenied"))
            self.refuses(f"failed to {action}.*AccessDenied", self.s3.settings())
        self.respond_to("PUT", MockResponse(307, b"echoed-secret" * 10_000, {"Location": f"{self.s3.url}/moved"}))
        self.refuses("status 307", self.s3.settings())
        self.assertNotIn("/moved", [one.path for one in self.s3.requests])

    def test_an_outage_does_not_stop_the_start(self) -> None:
        self.s3.hanging = {"PUT"}
        self.starts(self.s3.settings() | {f"{STORAGE}s3.api.call.timeout": "50"}, line=UNAVAILABLE)
        self.s3.recover()
        self.respond_to("GET", MockResponse(200, b"the whole object"))
        self.starts(self.s3.settings(), line="does not have the requested range")

    def test_certificates_are_verified(self) -> None:
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(CERTIFICATES / "chain.pem", CERTIFICATES / "key.pem")
        settings = self.enterContext(S3Mock(tls)).settings()
        self.refuses("certificate", settings)
        self.starts(settings, {"AWS_CA_BUNDLE": str(CERTIFICATES / "ca.pem")})
        self.starts(settings | {f"{STORAGE}aws.certificate.check.enabled": "false"})
        self.file("ca.pem", (CERTIFICATES / "ca.pem").read_text())
        step("openssl", "rehash", self.folder)
        other = Authority(self.folder / "other", "other")
        self.starts(settings, {"SSL_CERT_DIR": str(self.folder), "SSL_CERT_FILE": str(other.certificate)})

    def test_the_bucket_is_in_the_host_name_and_a_proxy_is_used(self) -> None:
        def forward(request: MockRequest) -> MockResponse:
            target = request.target.removeprefix(f"http://{BUCKET}.localhost:{self.s3.server_port}")
            return (self.s3.rejection(MockRequest(request.method, target, request.headers, request.body))
                    or self.s3.execute(MockRequest(request.method, f"/{BUCKET}{target}", request.headers, request.body)))

        proxy = self.enterContext(MockServer(forward))
        self.starts(self.replaced("127.0.0.1", "localhost") | {f"{STORAGE}s3.path.style.access.enabled": "false"},
                    {"http_proxy": proxy.url})
        self.assertEqual(self.s3.requests, [])


class DiskCache(StoreCase):
    def file_in(self, folder: pathlib.Path) -> pathlib.Path:
        for link in pathlib.Path(f"/proc/{self.node.process.pid}/fd").iterdir():
            with contextlib.suppress(FileNotFoundError):
                if link.readlink().parent == folder:
                    return link
        self.fail("the cache has no file")

    def test_chunks_stay_encrypted_and_other_files_are_kept(self) -> None:
        s3, folder = self.enterContext(S3Mock()), self.folder / "cache"
        cache = {"class": f"{AIVEN}fetch.cache.DiskChunkCache", "path": str(folder), "size": "1000000", "prefetch.max.size": "0"}
        self.starts(s3.settings() | encryption(self.folder) | {f"rsm.config.fetch.chunk.cache.{key}": text for key, text in cache.items()})
        topic = self.topic().create()
        topic.verify(0, topic.fill_store(2))  # The directory is missing.
        folder.mkdir()
        (folder / "other").touch()
        topic.verify(0, topic.fill_store(1))
        self.assertIn(self.file_in(folder).read_bytes(), s3.objects.values())
        self.assertNotIn(value_at(SEGMENT_RECORDS), self.file_in(folder).read_bytes())
        self.node.stop()
        self.assertEqual(os.listdir(folder), ["other"])


class Stalls(StoreCase):
    def test_a_silent_completion_is_awaited(self) -> None:
        s3 = self.enterContext(S3Mock())
        s3.intercept = lambda request: time.sleep(35) if request.method == "POST" and "uploadId" in request.query else None
        self.starts(s3.settings() | SMALL_PARTS)
        self.read_large_segment(*self.write_large_segment())
        self.assertEqual([one.method for one in s3.requests if "uploadId" in one.query], ["PUT", "PUT", "POST"])

    def test_a_request_without_progress_is_repeated(self) -> None:
        s3, ended = self.enterContext(S3Mock()), threading.Event()
        self.addCleanup(ended.set)

        def hang_once(_: MockRequest) -> None:
            s3.intercept = lambda _: None
            ended.wait()

        s3.intercept = hang_once
        self.starts(s3.settings(), line=UNAVAILABLE)
        s3.intercept = hang_once
        topic = self.topic().create()
        topic.fill(2)
        topic.wait_for(EARLIEST_LOCAL, SEGMENT_RECORDS)

    def test_a_service_for_credentials_hangs(self) -> None:
        s3, service = self.enterContext(S3Mock()), self.enterContext(S3Mock())
        service.hanging = {"GET"}
        self.starts(without_keys(s3.settings()), {"AWS_CONTAINER_CREDENTIALS_FULL_URI": service.url}, "failed to get credentials")


if __name__ == "__main__":
    unittest.main()
