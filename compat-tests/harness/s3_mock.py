"""A small S3 in memory, on the loopback interface.  It checks signatures and checksums, and has faults for tests."""

import base64
import contextlib
import dataclasses
import hashlib
import hmac
import http.server
import re
import socket
import ssl
import threading
import time
import urllib.parse
import uuid
import xml.etree.ElementTree as xml
from collections.abc import Callable
from typing import NamedTuple, Self
from xml.sax.saxutils import escape

BUCKET, REGION, ACCESS_KEY, SECRET_KEY = "tiered", "eu-test-1", "muir-access", "store-secret"
METHODS = frozenset({"GET", "PUT", "POST", "DELETE"})
PART_BYTES_MIN = 5 << 20
AUTHORIZATION = re.compile(r"AWS4-HMAC-SHA256 Credential=([^/]+)/(\S+), SignedHeaders=(\S+), Signature=(\w+)")


@dataclasses.dataclass
class MockRequest:
    method: str
    target: str
    headers: dict[str, str]  # The names are in lower case.
    body: bytes
    client_port: int = 0

    def __post_init__(self) -> None:
        path, _, query = self.target.partition("?")
        self.path = urllib.parse.unquote(path)
        self.key = self.path[1:].partition("/")[2]
        self.query = dict(urllib.parse.parse_qsl(query, keep_blank_values=True))
        self.range = self.headers.get("range", "")


class MockResponse(NamedTuple):
    status: int = 200
    body: bytes | memoryview = b""
    headers: dict[str, str] | None = None


def elements(**texts: object) -> str:
    return "".join(f"<{name}>{escape(str(text))}</{name}>" for name, text in texts.items())


def document(root: str, content: str, status: int = 200) -> MockResponse:
    return MockResponse(status, f'<?xml version="1.0"?><{root}>{content}</{root}>'.encode())


def failure(status: int, code: str) -> MockResponse:
    return document("Error", elements(Code=code), status)


def iso_time(seconds: float) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(seconds))


def signature_of(secret: str, scope: str, method: str, target: str, headers: dict[str, str], body_hash: str) -> str:
    """Returns the signature of version 4 for a request with these signed headers."""
    request = MockRequest(method, target, headers, b"")
    query = urllib.parse.urlencode(sorted(request.query.items()), quote_via=urllib.parse.quote)
    lines = [method, urllib.parse.quote(request.path), query, *map(":".join, sorted(headers.items())), "", ";".join(sorted(headers))]
    digest = hashlib.sha256("\n".join([*lines, body_hash]).encode()).hexdigest()
    key, stamp = f"AWS4{secret}".encode(), request.query.get("X-Amz-Date") or headers["x-amz-date"]
    for part in [*scope.split("/"), f"AWS4-HMAC-SHA256\n{stamp}\n{scope}\n{digest}"]:
        key = hmac.digest(key, part.encode(), "sha256")
    return key.hex()


def s3_settings(url: str, prefix: str = "") -> dict[str, str]:
    return {"muir.tiered.url": f"s3://{BUCKET}/{prefix}?region={REGION}&endpoint={url}",
            "rsm.config.storage.aws.access.key.id": ACCESS_KEY, "rsm.config.storage.aws.secret.access.key": SECRET_KEY}


class MockHandler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: "MockServer"

    def handle(self) -> None:
        self.server.connections.append(self.connection)
        with contextlib.suppress(OSError):
            super().handle()

    def serve(self) -> None:
        size = int(self.headers.get("Content-Length", 0))
        request = MockRequest(self.command, self.path, {name.lower(): text for name, text in self.headers.items()}, self.rfile.read(size))
        request.client_port = self.client_address[1]
        if len(request.body) < size:
            return
        self.server.requests.append(request if size < 4096 else dataclasses.replace(request, body=b""))
        response = self.server.respond(request)
        self.send_response_only(response.status)
        for name, text in {"Content-Length": str(len(response.body)), **(response.headers or {})}.items():
            self.send_header(name, text)
        self.end_headers()
        self.wfile.write(response.body)

    do_GET = do_PUT = do_POST = do_DELETE = serve


class MockServer(http.server.ThreadingHTTPServer):
    """Serves a function.  `requests` lists what has arrived, without large bodies."""

    request_queue_size = 512

    def __init__(self, respond: Callable[[MockRequest], MockResponse], tls: ssl.SSLContext | None = None, port: int = 0) -> None:
        super().__init__(("127.0.0.1", port), MockHandler)
        self.respond = respond
        self.requests: list[MockRequest] = []
        self.connections: list[socket.socket] = []
        self.url = f"https://localhost:{self.server_port}" if tls else f"http://127.0.0.1:{self.server_port}"
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)

    def __enter__(self) -> Self:
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()
        for connection in self.connections:
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)


class S3Mock(MockServer):
    """One bucket.  A test may change the attributes at any time.  The sets contain HTTP methods."""

    def __init__(self, tls: ssl.SSLContext | None = None) -> None:
        super().__init__(self.respond_with_faults, tls)
        self.objects: dict[str, bytes] = {}
        self.modified: dict[str, float] = {}
        self.uploads: dict[str, tuple[str, dict[int, bytes]]] = {}  # The key and the parts of each unfinished upload.
        self.credentials = {ACCESS_KEY: (SECRET_KEY, "")}  # The secret and the session token of each key.
        self.is_versioned = False  # It only says so.
        self.storage_classes: dict[str, str] = {}  # Only listings show them.
        self.checks_conditions = True
        self.page_size = 1000
        self.delay_seconds = 0.0
        self.delayed = set(METHODS)
        self.failing: set[str] = set()  # These get 503, and have no effect.
        self.hanging: set[str] = set()  # These wait, and take effect later even if the client has left.
        self.unconfirmed: set[str] = set()  # These take effect, and their responses wait.
        self.intercept: Callable[[MockRequest], MockResponse | None] = lambda _: None

    def __exit__(self, *_: object) -> None:
        self.recover()
        super().__exit__()

    def recover(self) -> None:
        self.failing, self.hanging, self.unconfirmed, self.delay_seconds = set(), set(), set(), 0.0

    def settings(self, prefix: str = "") -> dict[str, str]:
        return s3_settings(self.url, prefix)

    def keys(self) -> list[str]:
        return sorted(self.objects)

    def respond_with_faults(self, request: MockRequest) -> MockResponse:
        if self.delay_seconds and request.method in self.delayed:
            time.sleep(self.delay_seconds)
        while request.method in self.hanging:
            time.sleep(0.05)
        if request.method in self.failing:
            return failure(503, "SlowDown")
        response = self.intercept(request) or self.rejection(request) or self.execute(request)
        while request.method in self.unconfirmed:
            time.sleep(0.05)
        return response

    def rejection(self, request: MockRequest, service: str = "s3") -> MockResponse | None:
        found = AUTHORIZATION.fullmatch(request.headers.get("authorization", ""))
        if not found or not (known := self.credentials.get(found[1])):
            return failure(403, "InvalidAccessKeyId")
        if found[2].split("/")[1:3] != [REGION, service]:
            return failure(400, "AuthorizationHeaderMalformed")._replace(headers={"x-amz-bucket-region": REGION})
        names = found[3].split(";")
        signed = {name: text for name, text in request.headers.items() if name in ("host", *names) or name.startswith("x-amz-")}
        is_unsigned = signed.get("x-amz-content-sha256") == "UNSIGNED-PAYLOAD"
        body_hash = "UNSIGNED-PAYLOAD" if is_unsigned else hashlib.sha256(request.body).hexdigest()
        if found[4] != signature_of(known[0], found[2], request.method, request.target, signed, body_hash):
            return failure(403, "SignatureDoesNotMatch")
        if signed.get("x-amz-security-token", "") != known[1]:
            return failure(400, "InvalidToken")
        if is_unsigned and signed.get("content-md5") != base64.b64encode(hashlib.md5(request.body).digest()).decode():
            return failure(400, "BadDigest")
        return None

    def store(self, key: str, content: bytes) -> None:
        self.modified[key], self.objects[key] = time.time(), content

    def execute(self, request: MockRequest) -> MockResponse:
        if request.path.split("/")[1] != BUCKET:
            return failure(404, "NoSuchBucket")
        if not request.key:
            return self.listing(request.query)
        if request.query.keys() & {"uploads", "uploadId"}:
            return self.multipart(request)
        if request.method == "PUT":
            if self.checks_conditions and request.headers.get("if-none-match") == "*" and request.key in self.objects:
                return failure(412, "PreconditionFailed")
            self.store(request.key, request.body)
            return MockResponse()
        if request.method == "DELETE":
            self.objects.pop(request.key, None)
            return MockResponse(204)
        if (content := self.objects.get(request.key)) is None:
            return failure(404, "NoSuchKey")
        if not request.range:
            return MockResponse(200, content)
        first, last = map(int, request.range.removeprefix("bytes=").split("-"))
        if not (piece := memoryview(content)[first:last + 1]):
            return failure(416, "InvalidRange")
        return MockResponse(206, piece, {"Content-Range": f"bytes {first}-{first + len(piece) - 1}/{len(content)}"})

    def listing(self, query: dict[str, str]) -> MockResponse:
        prefix = query.get("prefix", "")
        if "versioning" in query:
            return document("VersioningConfiguration", elements(Status="Enabled") if self.is_versioned else "")
        if "uploads" in query:
            uploads = [elements(Key=key, UploadId=name) for name, (key, _) in self.uploads.copy().items() if key.startswith(prefix)]
            return document("ListMultipartUploadsResult", "".join(f"<Upload>{one}</Upload>" for one in uploads))
        keys = [key for key in self.keys() if key.startswith(prefix) and key > query.get("continuation-token", "")]
        page = keys[:self.page_size]
        rows = [elements(Key=key, Size=len(self.objects.get(key, b"")), LastModified=iso_time(self.modified.get(key, 0)),
                         StorageClass=self.storage_classes.get(key, "STANDARD")) for key in page]
        end = elements(IsTruncated="false") if page == keys else elements(IsTruncated="true", NextContinuationToken=page[-1])
        return document("ListBucketResult", "".join(f"<Contents>{row}</Contents>" for row in rows) + end)

    def multipart(self, request: MockRequest) -> MockResponse:
        if (name := request.query.get("uploadId")) is None:
            name = f"{uuid.uuid4()}+/="
            self.uploads[name] = request.key, {}
            return document("InitiateMultipartUploadResult", elements(UploadId=name))
        key, parts = self.uploads.get(name, ("", {}))
        if key != request.key:
            return failure(404, "NoSuchUpload")
        if request.method == "PUT":
            parts[int(request.query["partNumber"])] = request.body
            return MockResponse(headers={"ETag": f'"{request.query["partNumber"]}"'})
        self.uploads.pop(name, None)
        if request.method == "DELETE":
            return MockResponse(204)
        named = [(one.findtext("PartNumber"), one.findtext("ETag")) for one in xml.fromstring(request.body)]
        if named != [(str(number), f'"{number}"') for number in sorted(parts)]:
            return failure(400, "InvalidPart")
        if any(len(parts[number]) < PART_BYTES_MIN for number in sorted(parts)[:-1]):
            return failure(400, "EntityTooSmall")
        self.store(key, b"".join(parts[number] for number in sorted(parts)))
        return document("CompleteMultipartUploadResult", elements(Key=key))
