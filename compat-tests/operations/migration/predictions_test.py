#!/usr/bin/env python3
# test compat/migrate-check/predictions tier=deep seconds=600 cpus=1
"""predictions_test.py [NAME...]: runs `muir migrate check` on each file in configurations/, and confirms it by the start.

Where the check predicts a refusal, the start must fail with a predicted message.  The remedies are then applied, and the
second check and the start must both succeed.  The other voters of a quorum run as controllers with the same settings.
Every HTTP server in a file is replaced by a mock.  Lines that begin with `#!` are for this test:

  env NAME=VALUE         a variable of the service
  file PATH SOURCE       a file that the settings need: a store of auth/tls/testdata, or one of content_of()
  secret NAME KEY SOURCE a value of a Secret in Kubernetes
  scram USER             a user of the cluster
  expect LEVEL SUBJECT   a finding; those that stop the start are listed completely
  operator KEY=VALUE     a value that a remedy asks for, and that the check cannot know
"""

import concurrent.futures
import contextlib
import pathlib
import re
import sys
import tempfile

from harness.free_ports import free_ports
from harness.kubernetes_api import KubernetesApi
from harness.s3_mock import S3Mock
from harness.security.authorization_server import AuthorizationServer
from harness.security.kdc import Kdc
from operations.migration.checked_node import STORES, CheckedNode, Prediction, state_of

CONFIGURATIONS = pathlib.Path(__file__).resolve().parent / "configurations"
CONFIGURATION_COUNT = 15
REFUSALS_MAX = 2
AT_ONCE = 3  # Most of the time is spent waiting for elections.
ABSOLUTE_PATH = re.compile(r'(?:^|(?<=[=:,"]))/(?=[a-z])')
HTTP_SERVER = re.compile(r"https?://[\w.:-]+")
REPORTER_SERVERS = "cruise.control.metrics.reporter.bootstrap.servers"
S3_ENDPOINT = "rsm.config.storage.s3.endpoint.url"
OTHER_CONTROLLER = "3000"


class Configuration:
    """One file, with its hosts, ports and paths replaced by those of the test."""

    def __init__(self, source: pathlib.Path, root: pathlib.Path, mock_url: str, s3_url: str) -> None:
        self.s3_url = s3_url
        self.mock_url = mock_url
        self.source = source
        self.root = root
        self.lines = source.read_text().splitlines()
        self.ports: dict[str, int] = {}
        self.given = dict(line.split("=", 1) for line in self.lines if not line.startswith("#"))
        self.node_id = self.given.get("node.id") or self.given["broker.id"]
        self.variables = {name: self.moved(value) for name, value in self.pairs("env").items()}
        self.kdc: Kdc | None = None

    def directives(self, name: str) -> list[str]:
        return [line.split(" ", 2)[2] for line in self.lines if line.startswith(f"#! {name} ")]

    def pairs(self, name: str) -> dict[str, str]:
        return dict(line.split("=", 1) for line in self.directives(name))

    def moved(self, text: str) -> str:
        return HTTP_SERVER.sub(self.mock_url, ABSOLUTE_PATH.sub(f"{self.root}/", text))

    def port(self, name: str) -> int:
        if name not in self.ports:
            self.ports[name] = free_ports(1)[0]
        return self.ports[name]

    def voters(self, settings: dict[str, str]) -> list[str]:
        if "controller.quorum.voters" in settings:
            return [voter.split("@")[0] for voter in settings["controller.quorum.voters"].split(",")]
        return [self.node_id if "controller" in settings.get("process.roles", "") else OTHER_CONTROLLER]

    def local(self, given: dict[str, str], node_id: str) -> dict[str, str]:
        settings = {key: self.moved(value) for key, value in given.items()}
        controller = given.get("controller.listener.names")
        names = {key: [listener.split(":")[0] for listener in given.get(key, given["listeners"]).split(",")]
                 for key in ("listeners", "advertised.listeners")}
        if controller in names["listeners"] and controller not in names["advertised.listeners"]:
            names["advertised.listeners"].append(controller)
        for key, host in (("listeners", "127.0.0.1"), ("advertised.listeners", "localhost")):
            settings[key] = ",".join(f"{name}://{host}:{self.port(f'{node_id}/{name}')}" for name in names[key])
        if S3_ENDPOINT in given:
            settings[S3_ENDPOINT] = self.s3_url
        if REPORTER_SERVERS in given:
            settings[REPORTER_SERVERS] = settings["listeners"].split(",")[0].split("//")[1]
        addresses = {voter: f"localhost:{self.port(f'{voter}/{controller}')}" for voter in self.voters(given)}
        if "controller.quorum.voters" in given:
            settings["controller.quorum.voters"] = ",".join(f"{voter}@{address}" for voter, address in addresses.items())
        elif "controller.quorum.bootstrap.servers" in given:
            settings["controller.quorum.bootstrap.servers"] = ",".join(addresses.values())
        return settings

    def content_of(self, source: str) -> bytes:
        if source == "jaas":
            return self.moved(self.source.with_suffix(".jaas").read_text()).encode()
        if source == "rack":
            return b"zone-a"
        if source in ("keytab", "krb5.conf"):
            self.kdc = self.kdc or Kdc(self.root / "kdc")
            return (self.kdc.keytab("broker", "kafka/localhost") if source == "keytab" else self.kdc.config).read_bytes()
        return (STORES / source).read_bytes()

    def create_files(self) -> None:
        for line in self.directives("file"):
            path, source = line.split(" ")
            target = pathlib.Path(self.moved(path))
            target.parent.mkdir(parents=True, exist_ok=True)
            target.write_bytes(self.content_of(source))

    def create_secrets(self, kubernetes: KubernetesApi) -> None:
        self.variables |= kubernetes.environment
        for line in self.directives("secret"):
            name, key, source = line.split(" ")
            kubernetes.secrets.setdefault(name, {})[key] = self.content_of(source).decode()

    def format(self, node: CheckedNode) -> None:
        node.format(*(f"--add-scram=SCRAM-SHA-512=[name={user},password=login-secret]" for user in self.directives("scram")))

    def other_controllers(self, given: dict[str, str]) -> list[CheckedNode]:
        others = []
        for voter in set(self.voters(given)) - {self.node_id}:
            own = {key: value for key, value in given.items() if key not in ("advertised.listeners", "metadata.log.dir")}
            own |= {"process.roles": "controller", "node.id": voter, "log.dirs": f"/controller-{voter}/data",
                    "listeners": given["controller.listener.names"] + "://:0"}
            settings = self.local(own, voter)
            if "controller.quorum.bootstrap.servers" in given:
                settings["controller.quorum.bootstrap.servers"] = settings["advertised.listeners"].split("//")[1]
            others.append(CheckedNode(self.root / f"controller-{voter}", settings, self.variables))
            self.format(others[-1])
        return others


def compare_with_expected(configuration: Configuration, prediction: Prediction) -> None:
    expected = [line.split(" ", 1) for line in configuration.directives("expect")]
    assert prediction.subjects("stops_start") == {subject for level, subject in expected if level == "stops_start"}, prediction.text
    for level, subject in expected:
        assert prediction.mentions(level, subject), f"no finding {level} {subject}\n{prediction.text}"


def with_remedies(configuration: Configuration, prediction: Prediction) -> dict[str, str]:
    given = dict(configuration.given)
    for finding in prediction.findings("stops_start"):
        for key in finding["remove"]:
            del given[key]
        given |= finding["set"]
    advice = " ".join(f"{finding['subject']} {finding['found']} {finding['remedy']}"
                      for finding in prediction.findings("stops_start") + prediction.findings("needs_change"))
    for key in configuration.pairs("operator"):
        assert re.sub(r"^listener\.name\..*?\.(?=ssl\.|sasl\.)", "", key) in advice, f"no remedy names {key}\n{advice}"
    return given | configuration.pairs("operator")


def confirm(source: pathlib.Path, root: pathlib.Path, mocks: contextlib.ExitStack) -> str:
    server = mocks.enter_context(contextlib.closing(AuthorizationServer(root)))
    server.routes["/v1/data/kafka/allow"] = lambda _: (200, {"result": True})
    store = mocks.enter_context(S3Mock())
    configuration = Configuration(source, root, server.url, store.url)
    configuration.create_secrets(mocks.enter_context(KubernetesApi(root)))
    configuration.create_files()
    given = configuration.given
    node = CheckedNode(root / "node", configuration.local(given, configuration.node_id), configuration.variables)
    is_formatted = "process.roles" in given
    if is_formatted:
        configuration.format(node)
    data = pathlib.Path(node.settings.get("log.dirs", node.settings.get("log.dir", "")).split(",")[0])
    data.mkdir(parents=True, exist_ok=True)
    before = state_of(data)
    prediction = node.check()
    assert state_of(data) == before and not server.requests and not store.requests
    compare_with_expected(configuration, prediction)
    outcome = f"predicted a start with {len(prediction.findings('needs_change'))} changes to make; it started"
    if not prediction.would_start:
        prediction.confirm_refusal(node.run_to_end())
        given = with_remedies(configuration, prediction)
        node.settings = configuration.local(given, configuration.node_id)
        if not is_formatted:
            configuration.format(node)
        second = node.check()
        assert second.would_start, second.text
        outcome = f"predicted a refusal with {len(prediction.findings('stops_start'))} causes; it refused, and started after the remedies"
    nodes = [*configuration.other_controllers(given), node]
    try:
        for one in nodes:
            one.launch()
        node.wait_until_it_responds()
    finally:
        for one in nodes:
            one.kill()
    return outcome


def outcome_of(source: pathlib.Path) -> str:
    with tempfile.TemporaryDirectory() as root, contextlib.ExitStack() as mocks:
        try:
            return confirm(source, pathlib.Path(root), mocks)
        except (AssertionError, RuntimeError) as failure:
            return f"FAILED: {failure}" + "".join(f"\n{log}\n{log.read_text()[-2000:]}" for log in pathlib.Path(root).glob("*/broker.log"))


def main() -> int:
    sources = sorted(CONFIGURATIONS.glob("*.properties"))
    assert len(sources) >= CONFIGURATION_COUNT
    sources = [CONFIGURATIONS / f"{name}.properties" for name in sys.argv[1:]] or sources
    has_failed, refusals = False, 0
    with concurrent.futures.ProcessPoolExecutor(AT_ONCE) as workers:
        for source, outcome in zip(sources, workers.map(outcome_of, sources), strict=True):
            print(f"{source.stem:28} {outcome}", flush=True)
            has_failed |= outcome.startswith("FAILED")
            refusals += outcome.startswith("predicted a refusal")
    print(f"{refusals} of {len(sources)} configurations are refused")
    return int(has_failed or refusals > REFUSALS_MAX)


if __name__ == "__main__":
    sys.exit(main())
