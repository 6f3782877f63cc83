"""Object stores on the loopback interface.  Each is a context manager, and settings() turns tiered storage on for it."""

import base64
import contextlib
import email.utils
import hashlib
import hmac
import http.client
import json
import pathlib
import platform
import subprocess
import time
import urllib.parse
import xml.etree.ElementTree as xml
import zipfile
from typing import Self

from harness.broker_process import die_with_parent
from harness.free_ports import free_ports
from harness.paths import HARNESS
from harness.polling import eventually
from harness.s3_mock import ACCESS_KEY, BUCKET, REGION, SECRET_KEY, S3Mock, s3_settings, signature_of
from harness.test_cache import CannotPrepare, download, install_from_conda_forge, made_once, step

__all__ = ["Azurite", "MinIo", "S3Mock", "SeaweedFs", "StoreProcess"]
SEAWEEDFS_VERSION = "4.18"
MINIO_PACKAGE = "minio-server-2025.01.20.14.49.07-hbcca054_1"
MINIO_SHA256 = "64ec235861580506d91aea596e7459afe2587322567246a35b247318606db43b"
START_SECONDS_MAX = 300


class StoreProcess:
    """A real store with one bucket, and a small client for it."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        self.port = free_ports(1)[0]
        self.url = f"http://127.0.0.1:{self.port}"

    def __enter__(self) -> Self:
        self.folder.mkdir(parents=True, exist_ok=True)
        log = self.folder / "store.log"
        with log.open("ab") as output:
            self.process = subprocess.Popen(self.command(), cwd=self.folder, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                                            preexec_fn=die_with_parent)
        eventually(lambda: f"the store is ready\n{log.read_text()[-2000:]}", self.is_ready, START_SECONDS_MAX, 0.2, self.process)
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()

    def is_ready(self) -> bool:
        try:
            self.create_bucket()
            # One of the first writes takes 20 s, until SeaweedFS has created its volumes.
            return all(self.call("PUT", "/ready", body=bytes(4096))[0] < 300 for _ in range(10)) and self.call("DELETE", "/ready")[0] < 300
        except OSError:
            return False

    def send(self, method: str, target: str, headers: dict[str, str], body: bytes) -> tuple[int, bytes]:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)) as connection:
            connection.request(method, target, body, headers)
            response = connection.getresponse()
            return response.status, response.read()

    def listed(self, query: dict[str, str], element: str) -> list[str]:
        status, body = self.call("GET", "", query)
        assert status == 200, body
        return [one.text or "" for one in xml.fromstring(body).iterfind(f".//{{*}}{element}")]

    def command(self) -> list[str]:
        raise NotImplementedError

    def create_bucket(self) -> None:
        raise NotImplementedError

    def call(self, method: str, path: str, query: dict[str, str] | None = None, body: bytes = b"") -> tuple[int, bytes]:
        """Sends a signed request.  `path` follows the bucket."""
        raise NotImplementedError

    def keys(self) -> list[str]:
        """Returns the first page of names."""
        raise NotImplementedError

    def settings(self, prefix: str = "") -> dict[str, str]:
        raise NotImplementedError


class S3Process(StoreProcess):
    def create_bucket(self) -> None:
        self.call("PUT", "")

    def call(self, method: str, path: str, query: dict[str, str] | None = None, body: bytes = b"") -> tuple[int, bytes]:
        return self.send_signed(method, f"/{BUCKET}{urllib.parse.quote(path)}?{urllib.parse.urlencode(query or {})}", body)

    def send_signed(self, method: str, target: str, body: bytes, service: str = "s3") -> tuple[int, bytes]:
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        digest, scope = hashlib.sha256(body).hexdigest(), f"{now[:8]}/{REGION}/{service}/aws4_request"
        headers = {"host": f"127.0.0.1:{self.port}", "x-amz-content-sha256": digest, "x-amz-date": now}
        headers["authorization"] = (f"AWS4-HMAC-SHA256 Credential={ACCESS_KEY}/{scope}, SignedHeaders={';'.join(headers)}, "
                                    f"Signature={signature_of(SECRET_KEY, scope, method, target, headers, digest)}")
        if service == "sts":
            headers["content-type"] = "application/x-www-form-urlencoded"
        return self.send(method, target, headers, body)

    def keys(self) -> list[str]:
        return self.listed({"list-type": "2"}, "Key")

    def settings(self, prefix: str = "") -> dict[str, str]:
        return s3_settings(self.url, prefix)


class SeaweedFs(S3Process):
    def command(self) -> list[str]:
        installed = made_once(f"seaweedfs-{SEAWEEDFS_VERSION}", [],
                              lambda folder: install_from_conda_forge(folder / "env", f"seaweedfs={SEAWEEDFS_VERSION}"))
        identity = {"name": "muir", "credentials": [{"accessKey": ACCESS_KEY, "secretKey": SECRET_KEY}],
                    "actions": ["Admin", "Read", "Write", "List"]}
        (self.folder / "s3.json").write_text(json.dumps({"identities": [identity]}))
        names = [f"{part}.port{kind}" for part in ("s3", "master", "volume", "filer") for kind in ("", ".grpc")]
        self.ports = dict(zip(names, [self.port, *free_ports(len(names) - 1)], strict=True))
        return [str(installed / "env" / "bin" / "weed"), f"-logdir={self.folder}", "server", f"-dir={self.folder}", "-s3",
                "-s3.config=s3.json", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", "-s3.port.iceberg=0",
                "-volume.max=100", "-master.volumeSizeLimitMB=256", *(f"-{name}={port}" for name, port in self.ports.items())]

    def __exit__(self, *_: object) -> None:
        super().__exit__()
        for name, port in self.ports.items():  # It creates these sockets outside of its folder.
            pathlib.Path(f"/tmp/seaweedfs-{name.replace('.port', '').replace('.', '-')}-{port}.sock").unlink(missing_ok=True)


def unpack_minio(folder: pathlib.Path) -> None:
    if platform.machine() != "x86_64":
        raise CannotPrepare("the pinned MinIO is for x86-64")
    archive, inner = folder / "package.zip", folder / f"pkg-{MINIO_PACKAGE}.tar.zst"
    download(f"https://conda.anaconda.org/conda-forge/linux-64/{MINIO_PACKAGE}.conda", archive, MINIO_SHA256)
    with zipfile.ZipFile(archive) as packed:
        packed.extract(inner.name, folder)
    step("tar", "--zstd", "--no-same-owner", "-xf", inner, "-C", folder, "bin/minio")
    step("rm", archive, inner)


class MinIo(S3Process):
    KMS_KEY = "segments"

    def command(self) -> list[str]:
        options = {"ROOT_USER": ACCESS_KEY, "ROOT_PASSWORD": SECRET_KEY, "SITE_REGION": REGION, "UPDATE": "off", "BROWSER": "off",
                   "CALLHOME_ENABLE": "off", "KMS_SECRET_KEY": f"{self.KMS_KEY}:{base64.b64encode(bytes(32)).decode()}"}
        return ["env", "-i", f"HOME={self.folder}", *(f"MINIO_{name}={value}" for name, value in options.items()),
                str(made_once(MINIO_PACKAGE, [], unpack_minio) / "bin" / "minio"), "server", "--quiet",
                "--address", f"127.0.0.1:{self.port}", str(self.folder / "data")]

    def must(self, method: str, target: str, body: str, service: str = "s3") -> bytes:
        status, response = self.send_signed(method, target, body.encode(), service)
        assert status == 200, response
        return response

    def set_quota(self, size_bytes: int) -> None:
        """0 removes it.  MinIO rejects an object of that size at once, but counts the stored bytes only after a minute or more."""
        self.must("PUT", f"/minio/admin/v3/set-bucket-quota?bucket={BUCKET}", json.dumps({"quota": size_bytes, "quotatype": "hard"}))

    def enable_versioning(self) -> None:
        self.must("PUT", f"/{BUCKET}?versioning=", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")

    def read_only_settings(self, prefix: str = "") -> dict[str, str]:
        """Their credentials can only read and list objects, for 12 hours."""
        rule = {"Effect": "Allow", "Action": ["s3:GetObject", "s3:ListBucket"], "Resource": [f"arn:aws:s3:::{BUCKET}*"]}
        form = {"Action": "AssumeRole", "Version": "2011-06-15", "DurationSeconds": "43200",
                "Policy": json.dumps({"Version": "2012-10-17", "Statement": [rule]})}
        issued = xml.fromstring(self.must("POST", "/", urllib.parse.urlencode(form), "sts"))
        names = {"access.key.id": "AccessKeyId", "secret.access.key": "SecretAccessKey", "session.token": "SessionToken"}
        keys = {f"rsm.config.storage.aws.{key}": issued.findtext(f".//{{*}}{name}", "") for key, name in names.items()}
        return self.settings(prefix) | keys


class Azurite(StoreProcess):
    ACCOUNT = "muir"
    KEY = base64.b64encode(SECRET_KEY.encode()).decode()
    VERSION = "2021-08-06"

    def command(self) -> list[str]:
        sources = [HARNESS / "azurite" / name for name in ("package.json", "package-lock.json")]

        def install(folder: pathlib.Path) -> None:
            step("cp", *sources, folder)
            step("npm", "ci", "--no-audit", "--no-fund", "--ignore-scripts", cwd=folder)
        program = made_once("azurite", sources, install) / "node_modules" / ".bin" / "azurite-blob"
        return ["env", f"AZURITE_ACCOUNTS={self.ACCOUNT}:{self.KEY}", str(program), "--disableTelemetry", "--blobHost", "127.0.0.1",
                "--blobPort", str(self.port), "--location", str(self.folder)]

    def create_bucket(self) -> None:
        self.call("PUT", "", {"restype": "container"})

    def signed(self, lines: list[str]) -> str:
        return base64.b64encode(hmac.digest(SECRET_KEY.encode(), "\n".join(lines).encode(), "sha256")).decode()

    def call(self, method: str, path: str, query: dict[str, str] | None = None, body: bytes = b"") -> tuple[int, bytes]:
        path, fields = f"/{self.ACCOUNT}/{BUCKET}{urllib.parse.quote(path)}", sorted((query or {}).items())
        headers = {"x-ms-blob-type": "BlockBlob"} if body else {}
        headers |= {"x-ms-date": email.utils.formatdate(usegmt=True), "x-ms-version": self.VERSION}
        lines = [method, "", "", str(len(body) or ""), *[""] * 8, *map(":".join, headers.items()), f"/{self.ACCOUNT}{path}",
                 *map(":".join, fields)]
        headers["authorization"] = f"SharedKey {self.ACCOUNT}:{self.signed(lines)}"
        return self.send(method, f"{path}?{urllib.parse.urlencode(fields)}", headers, body)

    def sas_token(self) -> str:
        """Returns a shared access signature for the account."""
        fields = {"sp": "rwdlc", "ss": "b", "srt": "co", "st": "", "se": "2099-01-01T00:00:00Z", "sip": "", "spr": "", "sv": "2019-12-12"}
        fields["sig"] = self.signed([self.ACCOUNT, *fields.values(), ""])
        return urllib.parse.urlencode({name: value for name, value in fields.items() if value})

    def keys(self) -> list[str]:
        return self.listed({"restype": "container", "comp": "list"}, "Name")

    def settings(self, prefix: str = "") -> dict[str, str]:
        return {"muir.tiered.url": f"azure://{BUCKET}/{prefix}?account={self.ACCOUNT}&endpoint={self.url}/{self.ACCOUNT}",
                "rsm.config.storage.azure.account.key": self.KEY}
