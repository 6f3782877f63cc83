#!/usr/bin/env python3
# test compat/tiering/credentials tier=deep seconds=600
"""Each source of credentials for S3, Google and Azure, against mocks on the loopback interface."""

import base64
import json
import threading
import time
import unittest
import urllib.parse
from collections.abc import Callable

from harness.free_ports import free_ports
from harness.polling import eventually
from harness.s3_mock import ACCESS_KEY, BUCKET, REGION, SECRET_KEY, MockRequest, MockResponse, MockServer, S3Mock
from harness.s3_mock import document, elements, failure, iso_time
from harness.test_cache import step
from harness.tiering import AIVEN, encryption
from storage.tiering.store_case import ODD_PREFIX, STORAGE, StoreCase, without_keys

ROLE = "arn:aws:iam::1:role/kafka"
ROLES_PATH = "/latest/meta-data/iam/security-credentials/"
KEYS = {"AWS_ACCESS_KEY_ID": ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": SECRET_KEY}
# If the profile were ignored, the request would go to a proxy that does not exist, and not to Amazon.
OWN_ENDPOINTS = {"AWS_ENDPOINT_URL_S3": "", "AWS_ENDPOINT_URL": "", "https_proxy": "http://127.0.0.1:0"}
PROFILE_KEYS = f"aws_access_key_id = {ACCESS_KEY} # comment\r\naws_secret_access_key={SECRET_KEY}\n"


def form_of(request: MockRequest) -> dict[str, str]:
    return dict(urllib.parse.parse_qsl(request.body.decode()))


def busy_at_first(status: int, respond: Callable[[MockRequest], MockResponse]) -> Callable[[MockRequest], MockResponse]:
    failures = [MockResponse(status)] * 2
    return lambda request: failures.pop() if failures else respond(request)


class Aws(StoreCase):
    def setUp(self) -> None:
        super().setUp()
        self.s3 = self.enterContext(S3Mock())
        self.service = self.enterContext(MockServer(self.respond))
        self.store = without_keys(self.s3.settings())
        self.token, self.lifetime_seconds = "first+token-secret", 3600
        self.token_file = self.file("token", self.token + "\n")
        self.web_identity = {"AWS_ENDPOINT_URL_STS": self.service.url, "AWS_ROLE_ARN": ROLE, "AWS_WEB_IDENTITY_TOKEN_FILE": self.token_file}

    def issue(self, token_name: str) -> dict[str, str]:
        key = f"issued{len(self.s3.credentials)}"
        secret, token = self.s3.credentials[key] = f"{key}-secret", f"{key}/session-secret"
        return {"AccessKeyId": key, "SecretAccessKey": secret, token_name: token,
                "Expiration": iso_time(time.time() + self.lifetime_seconds)}

    def respond(self, request: MockRequest) -> MockResponse:
        if form := form_of(request):
            action = form["Action"]
            is_known = not self.s3.rejection(request, "sts") if action == "AssumeRole" else form["WebIdentityToken"] == self.token
            if not is_known or form["RoleArn"] != ROLE:
                return document("ErrorResponse", f"<Error>{elements(Code='InvalidIdentityToken', Message=form)}</Error>", 400)
            credentials = elements(**self.issue("SessionToken"))
            return document(f"{action}Response", f"<{action}Result><Credentials>{credentials}</Credentials></{action}Result>")
        if (request.method, request.path) == ("PUT", "/latest/api/token"):
            return MockResponse(200 if self.token else 404, self.token.encode())
        header = "x-aws-ec2-metadata-token" if request.path in (ROLES_PATH, f"{ROLES_PATH}kafka") else "authorization"
        if request.headers.get(header, "") != self.token:
            return MockResponse(401)
        return MockResponse(200, b"kafka\n" if request.path == ROLES_PATH else json.dumps(self.issue("Token")).encode())

    def last_key(self) -> str:
        return self.s3.requests[-1].headers["authorization"].split("=")[1].split("/")[0]

    def test_environment_comes_first_unless_a_class_selects_the_source(self) -> None:
        self.refuses("found no credentials.*AWS_EC2_METADATA_DISABLED", self.store, {"AWS_EC2_METADATA_SERVICE_ENDPOINT": self.service.url})
        self.refuses("control character", self.store, KEYS | {"AWS_SESSION_TOKEN": "a-secret\r\nb: c"})
        self.starts({"muir.tiered.url": f"s3://{BUCKET}"},
                    KEYS | self.web_identity | {"AWS_REGION": REGION, "AWS_ENDPOINT_URL_S3": self.s3.url})
        self.assertEqual(self.service.requests, [])
        provider = "software.amazon.awssdk.auth.credentials.WebIdentityTokenFileCredentialsProvider"
        self.starts(self.store | {f"{STORAGE}aws.credentials.provider.class": provider}, KEYS | self.web_identity)
        self.assertIn(self.last_key(), ("issued1", "issued2"))  # The probe and the broker each get one.

    def test_shared_files_with_keys_and_roles(self) -> None:
        (self.folder / ".aws").mkdir()
        self.file(".aws/credentials", f"[default]\n{PROFILE_KEYS}")
        self.file(".aws/config", f"[profile role]\ns3 =\n  x = y\nrole_arn={ROLE}\nsource_profile=default\nexternal_id=x\n"
                                 f"[profile web]\nrole_arn={ROLE}\nweb_identity_token_file={self.token_file}\n"
                                 f"[profile loop]\nrole_arn={ROLE}\nsource_profile=loop\n[profile tool]\ncredential_process=false\n")
        variables = {"AWS_SHARED_CREDENTIALS_FILE": "", "AWS_CONFIG_FILE": "", "AWS_ENDPOINT_URL_STS": self.service.url}
        for profile in "", "role", "web":
            earlier = set(self.s3.credentials)
            self.starts(self.store, variables | {"AWS_PROFILE": profile})
            self.assertIn(self.last_key(), set(self.s3.credentials) - earlier if profile else {ACCESS_KEY})
        self.assertEqual(form_of(self.service.requests[0])["ExternalId"], "x")
        for profile, cause in (("loop", "cycle"), ("tool", "not supported"), ("none", "none does not exist")):
            self.refuses(cause, self.store, variables | {"AWS_PROFILE": profile})

    def test_an_unreadable_file_is_not_skipped(self) -> None:
        (self.folder / "link").symlink_to("missing")
        self.file("malformed", "[default]\na-secret")
        for name, cause in (("link", "No such file"), ("malformed", "line 2"), ("", "directory")):
            self.refuses(f"cannot read.*{cause}", self.store, {"AWS_SHARED_CREDENTIALS_FILE": f"~/{name}"})
        self.refuses(f"{self.s3.url}.*cannot read", self.store | {f"{STORAGE}aws.credentials.file": str(self.folder / "missing")})

    def test_a_profile_names_the_endpoint(self) -> None:
        store = {"muir.tiered.url": f"s3://{BUCKET}?region={REGION}"}
        for lines in f"ENDPOINT_URL={self.s3.url}", f"endpoint_url=x\nservices=own\n[services own]\ns3 =\n  endpoint_url = {self.s3.url}":
            self.s3.requests.clear()
            self.starts(store, KEYS | {"AWS_CONFIG_FILE": self.file("config", f"[default]\n{lines}"), **OWN_ENDPOINTS})
            self.assertTrue(self.s3.requests)

    def test_a_busy_service_is_asked_again_and_does_not_stop_the_start(self) -> None:
        variables = {"AWS_EC2_METADATA_DISABLED": "false", "AWS_EC2_METADATA_SERVICE_ENDPOINT": self.service.url}
        self.service.respond = busy_at_first(503, self.respond)
        self.starts(self.store, variables)
        self.service.respond = lambda _: MockResponse(429)
        self.starts(self.store, variables, "The tiered store is unavailable")

    def test_a_role_need_not_list_the_bucket(self) -> None:
        def deny(request: MockRequest) -> MockResponse | None:
            is_denied = request.method == "GET" and (request.key not in self.s3.objects or request.key in unreadable)
            return failure(403, "AccessDenied") if is_denied else None

        unreadable: list[str] = []
        self.s3.intercept, self.s3.checks_conditions = deny, False
        self.refuses("s3:ListBucket.*no conditional writes", self.s3.settings())
        self.s3.checks_conditions = True
        self.starts(self.s3.settings(), line="need the permission to list the bucket")
        topic = self.topic().create()
        topic.verify(0, topic.fill_store(3))
        # An owner whose mark cannot be read is not replaced.
        (mark,) = (key for key in self.s3.keys() if key.endswith("/owner"))
        unreadable.append(mark)
        self.s3.objects[mark] = b"another owner"
        self.s3.requests.clear()
        self.starts(self.s3.settings(), line="The tiered store is unavailable")
        eventually("an attempt", lambda: any((one.method, one.key) == ("PUT", mark) for one in self.s3.requests.copy()))
        self.assertEqual(self.s3.objects[mark], b"another owner")

    def test_container(self) -> None:
        full = {"AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{self.service.url}/path-secret"}
        self.refuses("failed to get credentials.*401", self.store, full)
        self.starts(self.store, full | {"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": self.token_file})
        self.starts(self.store, {"AWS_CONTAINER_SERVICE_ENDPOINT": self.service.url, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI": "/v2?id=1",
                                 "AWS_CONTAINER_AUTHORIZATION_TOKEN": self.token})
        self.assertEqual(self.service.requests[-1].target, "/v2?id=1")

    def test_instance_with_both_versions(self) -> None:
        variables = {"AWS_EC2_METADATA_DISABLED": "false", "AWS_EC2_METADATA_SERVICE_ENDPOINT": self.service.url}
        self.starts(self.store, variables)
        self.token = ""
        self.starts(self.store, variables)
        self.refuses("404", self.store, variables | {"AWS_EC2_METADATA_V1_DISABLED": "true"})

    def test_web_identity_is_renewed_with_the_current_token(self) -> None:
        self.lifetime_seconds = 2
        self.starts(self.store, self.web_identity)
        topic = self.topic().create()
        topic.fill_store(2)
        self.token = "second-secret"
        self.file("token", self.token)
        earlier = set(self.s3.credentials)
        eventually("new credentials, although the store rejects nothing", lambda: topic.fill_store(1) and self.last_key() not in earlier)
        self.token = "third-secret"
        self.refuses("400 InvalidIdentityToken", self.store, self.web_identity)

    def test_the_credentials_file_is_read_again(self) -> None:
        file = self.file("keys", f"\ufeffaws.access.key.id={ACCESS_KEY}\r\n# comment\r\naws.secret.access.key=\\\r\n  {SECRET_KEY}")
        self.starts(self.store | {f"{STORAGE}aws.credentials.file": file})
        topic = self.topic().create()
        topic.fill_store(2)
        self.s3.credentials = {"new": ("new-secret", "token-secret")}
        self.file("keys", f"{STORAGE}aws.access.key.id=new\n{STORAGE}aws.secret.access.key=new-secret\naws.session.token=token-secret")
        topic.verify(0, topic.fill_store(1))


class Google(StoreCase):
    def setUp(self) -> None:
        super().setUp()
        self.gcs = self.enterContext(S3Mock())
        self.gcs.intercept = lambda one: self.gcs.execute(one) if one.headers.get("authorization") == "Bearer token-secret" else None
        self.responses = {"/sts": {"access_token": "federated-secret", "expires_in": "3600"},
                          "/a@b:generateAccessToken": {"accessToken": "token-secret", "expireTime": iso_time(time.time() + 3600)}}
        self.service = self.enterContext(MockServer(self.respond))
        self.store = {"muir.tiered.url": f"gs://{BUCKET}?region={REGION}&endpoint={self.gcs.url}"}

    def respond(self, request: MockRequest) -> MockResponse:
        return MockResponse(200, json.dumps(self.responses.get(request.path, {"access_token": "token-secret", "expires_in": 99})).encode())

    def test_a_service_account_with_the_keys_of_the_plug_in(self) -> None:
        encryption(self.folder)
        key = json.dumps({"type": "service_account", "client_email": "a@b", "token_uri": self.service.url,
                          "private_key": (self.folder / "private.pem").read_text()})
        self.starts({"remote.log.storage.system.enable": "true", "remote.log.storage.manager.class.name": f"{AIVEN}RemoteStorageManager",
                     "rsm.config.key.prefix": ODD_PREFIX, f"{STORAGE}backend.class": f"{AIVEN}storage.gcs.GcsStorage",
                     f"{STORAGE}gcs.bucket.name": BUCKET, f"{STORAGE}gcs.endpoint.url": self.gcs.url,
                     f"{STORAGE}gcs.resumable.upload.chunk.size": "262144", f"{STORAGE}gcs.credentials.path": self.file("key", key)})
        self.round_trip(self.gcs.keys)
        header, claims, signature = form_of(self.service.requests[0])["assertion"].split(".")
        self.assertEqual(json.loads(base64.urlsafe_b64decode(claims + "=="))["iss"], "a@b")
        (self.folder / "signature").write_bytes(base64.urlsafe_b64decode(signature + "=="))
        step("openssl", "dgst", "-sha256", "-verify", "public.pem", "-signature", "signature", self.file("jwt", f"{header}.{claims}"),
             cwd=self.folder)

    def test_hmac_keys_come_before_the_metadata_server(self) -> None:
        variables = {"GCE_METADATA_HOST": self.service.url.removeprefix("http://")}
        self.starts(self.store, variables | KEYS)
        self.starts(self.gcs.settings() | self.store, variables)
        self.starts(self.store | {f"{STORAGE}gcs.credentials.json": '{"access_token":"token-secret"}'}, variables)
        self.assertEqual(self.service.requests, [])
        self.starts(self.store, variables)
        self.assertEqual(self.service.requests[0].headers["metadata-flavor"], "Google")

    def test_a_federated_identity_impersonates_a_service_account(self) -> None:
        key = {"type": "external_account", "token_url": f"{self.service.url}/sts",
               "credential_source": {"file": self.file("jwt", "jwt-secret")},
               "service_account_impersonation_url": f"{self.service.url}/a@b:generateAccessToken"}
        self.file("application_default_credentials.json", json.dumps(key))
        self.starts(self.store, {"CLOUDSDK_CONFIG": str(self.folder)})
        self.assertEqual(form_of(self.service.requests[0])["subject_token"], "jwt-secret")
        self.assertEqual(self.service.requests[1].headers["authorization"], "Bearer federated-secret")

    def test_the_login_of_gcloud_may_impersonate_a_service_account(self) -> None:
        user = {"type": "authorized_user", "client_id": "c", "client_secret": "client-secret", "refresh_token": "1//refresh-secret"}
        self.starts(self.store, {"GOOGLE_APPLICATION_CREDENTIALS": self.file("key", json.dumps(user | {"token_uri": self.service.url}))})
        self.assertEqual(form_of(self.service.requests[0]) | {"type": "authorized_user"}, user | {"grant_type": "refresh_token"})
        key = {"type": "impersonated_service_account", "source_credentials": user | {"token_uri": f"{self.service.url}/sts"},
               "service_account_impersonation_url": f"{self.service.url}/a@b:generateAccessToken"}
        self.starts(self.store, {"GOOGLE_APPLICATION_CREDENTIALS": self.file("key", json.dumps(key))})
        self.assertIn("Bearer federated-secret", [one.headers.get("authorization") for one in self.service.requests])

    def test_the_metadata_server_may_begin_late(self) -> None:
        (port,) = free_ports(1)
        late = threading.Timer(1, lambda: self.enterContext(MockServer(self.respond, port=port)))
        late.start()
        self.starts(self.store, {"GCE_METADATA_HOST": f"127.0.0.1:{port}"})
        late.join()

    def test_an_invalid_key_file_fails_the_requests(self) -> None:
        for text, cause in (("a-secret", "must be JSON"), (" " * 70_000, "too large"), ('{"type":"external_account"}', "only a file"),
                            ('{"type":"service_account"}', "token_uri")):
            self.refuses(f"{self.gcs.url}.*{cause}", self.store, {"GOOGLE_APPLICATION_CREDENTIALS": self.file("key", text)})
        self.refuses("403", self.store | {f"{STORAGE}gcs.credentials.default": "false"})
        self.assertNotIn("authorization", self.gcs.requests[0].headers)


class Azure(StoreCase):
    def test_each_source_of_tokens(self) -> None:
        blobs = self.enterContext(S3Mock())  # The probe's requests for objects are the same in both protocols.
        blobs.intercept = lambda one: blobs.execute(one) if one.headers["authorization"] == "Bearer token-secret" else failure(403, "No")
        token = json.dumps({"access_token": "token-secret", "expires_in": 3600}).encode()
        service = self.enterContext(MockServer(lambda _: MockResponse(200, token)))
        store = {"muir.tiered.url": f"azure://{BUCKET}?endpoint={blobs.url}"}
        application = {"AZURE_AUTHORITY_HOST": service.url + "/", "AZURE_TENANT_ID": "t", "AZURE_CLIENT_ID": "c"}
        grant = {"path": "/t/oauth2/v2.0/token", "client_id": "c", "scope": "https://storage.azure.com/.default"}
        for variables, expected in (
                (application | {"AZURE_CLIENT_SECRET": "a&b-secret"}, grant | {"client_secret": "a&b-secret"}),
                (application | {"AZURE_FEDERATED_TOKEN_FILE": self.file("jwt", "jwt-secret")}, grant | {"client_assertion": "jwt-secret"}),
                ({"AZURE_POD_IDENTITY_AUTHORITY_HOST": service.url}, {"path": "/metadata/identity/oauth2/token", "metadata": "true"}),
                ({"IDENTITY_ENDPOINT": service.url + "/msi", "IDENTITY_HEADER": "h"}, {"path": "/msi", "x-identity-header": "h"})):
            self.starts(store, variables)
            request = service.requests.pop()
            self.assertLessEqual(expected.items(), {"path": request.path, **request.headers, **form_of(request)}.items())
        service.respond = busy_at_first(410, service.respond)
        self.starts(store, {"AZURE_POD_IDENTITY_AUTHORITY_HOST": service.url})
        service.respond = lambda _: MockResponse(401, b'{"error":"invalid_client"}')
        self.refuses("401 invalid_client", store, application | {"AZURE_CLIENT_SECRET": "wrong-secret"})


if __name__ == "__main__":
    unittest.main()
