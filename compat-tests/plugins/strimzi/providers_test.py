#!/usr/bin/env python3
# test compat/strimzi/providers tier=deep seconds=300
"""Strimzi's config providers for Kubernetes, against a mock of the API server.

With --with-kafka, Apache Kafka with Strimzi's jar must give the same values.  A value is put into the name of a log directory,
which `kafka-storage info` prints.
"""

import pathlib
import re
import tempfile
import unittest

from harness.free_ports import free_ports
from harness.kubernetes_api import HANG, KubernetesApi
from harness.security.certificates import Authority
from plugins.strimzi.storage_tool import KINDS, SETTINGS, UNITTEST_ARGUMENTS, run_all, run_muir

PROVIDERS = """\
config.providers=s,m,joined,glued
config.providers.s.class=io.strimzi.kafka.KubernetesSecretConfigProvider
config.providers.m.class=io.strimzi.kafka.KubernetesConfigMapConfigProvider
config.providers.joined.class=io.strimzi.kafka.KubernetesSecretConfigProvider
config.providers.joined.param.separator=\\ +\\u0020
config.providers.glued.class=io.strimzi.kafka.KubernetesConfigMapConfigProvider
config.providers.glued.param.separator=
"""
DATA = {"b.crt": "B", "a.crt": "A", "ca.crt": "CA", "a.key": "hunter2", ".dot": "D", "empty": "", "lines": "1\n2\n", "letters": "grüße",
        "nested": "${s:one:a.crt}", "Z.crt": "Z"}
# None: the settings are rejected.
VALUES = {
    "${s:kafka/one:a.crt}": "A", "${s:one:a.crt}": "A", "${s:other/one:a.crt}": "other", "${s:kafka/with.dot-1:k}": "v",
    "${s:one:lines}": "1\n2\n", "${s:one:letters}": "grüße", "${s:one:nested}": "${s:one:a.crt}", "${s:one:empty}": "",
    "${s:one:missing}": "", "${s:one:A.CRT}": "", "${s:one:}": "", "${s:bare:k}": "", "x${s:one:a.crt}y${s:one:b.crt}": "xAyB",
    "${s:one:*.crt}": "Z\nA\nB\nCA", "${s:one:**.crt}": "Z\nA\nB\nCA", "${s:one:?.crt}": "Z\nA\nB", "${s:one:a.*}": "A\nhunter2",
    "${s:one:[ab].crt}": "A\nB", "${s:one:[a-z].crt}": "A\nB", "${s:one:[!a].crt}": "Z\nB", "${s:one:*dot}": "D",
    "${s:one:*.pem}": "", "${s:one:a..rt}": "", r"${s:one:a\\.crt}": "A", "${joined:one:?.crt}": "Z + A + B",
    "${m:kafka/one:a.crt}": "QQ==", "${m:one:*}": "QQ==\nplain", "${glued:one:*}": "QQ==plain", "${m:one:missing}": "",
    "${s:one:a.crt}${m:one:a.crt}": "AQQ==", "${unknown:one:a.crt}": "${unknown:one:a.crt}",
    "${s:missing:k}": None, "${s:missing/one:k}": None, "${m:bare:k}": None, "${s:a.crt}": None, "${s:kafka/one/more:k}": None,
    "${s:One:k}": None, "${s:/one:k}": None, "${s:kafka/:k}": None, "${s:one?watch=1:k}": None, "${s:one:[a}": None,
    "${s:one:{a,b}.crt}": None,
}


def value_in(output: str) -> str | None:
    found = re.search(r"/begin(.*)end does not exist", output, re.DOTALL)
    return found[1] if found else None


class ProvidersTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.api = self.enterContext(KubernetesApi(self.folder))
        self.api.secrets = {"kafka/one": DATA, "other/one": {"a.crt": "other"}, "kafka/with.dot-1": {"k": "v"}, "kafka/bare": {}}
        self.api.config_maps = {"kafka/one": {"a.crt": "QQ==", "b": "plain"}}

    def arguments_for(self, text: str, number: int = 0) -> str:
        file = self.folder / f"{number}.properties"
        file.write_text(f"{SETTINGS}{PROVIDERS}log.dirs={self.folder}/begin{text}end\n")
        return f"info -c={file}"

    def resolve(self, text: str, **variables: str) -> str:
        return run_muir(self.arguments_for(text), self.api.environment | variables)[1]

    def expect_failure(self, cause: str, **variables: str) -> None:
        output = self.resolve("${s:kafka/one:a.key}", **variables)
        self.assertRegex(output, f"Failed to read the Secret kafka/one from Kubernetes: .*({cause})")
        self.assertNotRegex(output, f"hunter2|{self.api.token}")

    def test_variables_have_their_values(self) -> None:
        runs = [self.arguments_for(text, number) for number, text in enumerate(VALUES)]
        for kind in KINDS:
            for (text, expected), (_, output) in zip(VALUES.items(), run_all(kind, self.folder, runs, self.api.environment), strict=True):
                with self.subTest(kind=kind, text=text):
                    self.assertEqual(value_in(output), expected, output)
            print(f"{kind}: {len(VALUES)} variables")

    def test_a_secret_is_read_once(self) -> None:
        self.assertEqual(value_in(self.resolve("${s:one:a.crt}${s:one:b.crt}" * 50)), "AB" * 50)
        self.assertEqual(self.api.requests, ["/api/v1/namespaces/kafka/secrets/one"])

    def test_an_overloaded_server_is_asked_again(self) -> None:
        self.api.next_responses = [(503, b""), (429, b"")]
        self.assertEqual(value_in(self.resolve("${s:one:a.crt}")), "A")

    def test_a_hanging_or_dead_server_fails_the_start(self) -> None:
        self.api.next_responses = [HANG]
        self.expect_failure("time", KUBERNETES_REQUEST_TIMEOUT="500")
        self.expect_failure("connect|time", KUBERNETES_REQUEST_TIMEOUT="500", KUBERNETES_SERVICE_PORT=str(free_ports(1)[0]))

    def test_an_untrusted_server_gets_no_token(self) -> None:
        other = Authority(self.folder, "other")
        self.expect_failure("certificate|time", KUBERNETES_REQUEST_TIMEOUT="1000", KUBERNETES_CERTS_CA_FILE=str(other.certificate))
        self.assertEqual(self.api.requests, [])

    def test_a_response_has_a_limit(self) -> None:
        self.api.secrets["kafka/one"] = {**DATA, "large": "x" * (1 << 20)}
        self.assertEqual(value_in(self.resolve("${s:one:a.crt}")), "A")
        self.api.secrets["kafka/one"]["large"] *= 7
        self.expect_failure("bytes|large|time", KUBERNETES_REQUEST_TIMEOUT="1000")

    def test_errors_name_their_cause(self) -> None:
        for status, body, cause in ((401, b"", "rejects the token"), (403, b"", "needs a Role"), (404, b"", "does not exist"),
                                    (302, b"", "status 302"), (200, b"hunter2", "not a Secret"), (200, b"[" * 9999, "not a Secret"),
                                    (200, b'{"kind":"Secret","data":{"a":"hunter2"}}', "not base64"),
                                    (200, b'{"kind":"Secret","data":{"a":1}}', "not a string")):
            self.api.next_responses = [(status, body)]
            self.expect_failure(cause)
        self.expect_failure("not in a pod", KUBERNETES_SERVICE_HOST="")
        self.expect_failure("milliseconds", KUBERNETES_REQUEST_TIMEOUT="10s")
        token = self.folder / "token"
        self.expect_failure("no usable token", KUBERNETES_AUTH_SERVICEACCOUNT_TOKEN=str(token))
        token.write_text("hunter2\r\nHeader: value")
        self.expect_failure("one word", KUBERNETES_AUTH_SERVICEACCOUNT_TOKEN=str(token))


if __name__ == "__main__":
    unittest.main(argv=UNITTEST_ARGUMENTS)
