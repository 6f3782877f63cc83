#!/usr/bin/env python3
# test compat/readme tier=deep seconds=300 cpus=1
"""The code blocks of the README and of docs/start and docs/secure run as they stand, except for addresses."""

import json
import os
import pathlib
import re
import subprocess
import tempfile
import unittest

from harness import private_machine
from harness.broker_process import die_with_parent, muir_program
from harness.commands import try_muir
from harness.free_ports import free_ports
from harness.paths import COMPAT, ROOT
from harness.security.kdc import Kdc
from harness.security.logins import rdkafka_logins
from harness.test_cache import python_environment

from security.manual_pages import Block, Reader, blocks_of, wait_until_started

SECONDS_MAX = 60
NODES = (1, 2, 3)
ADD_ALICE = """
import json, sys
from confluent_kafka.admin import AdminClient, ScramCredentialInfo, ScramMechanism, UserScramCredentialUpsertion
wanted = UserScramCredentialUpsertion("alice", ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 8192), b"alice-secret")
admin = AdminClient(json.loads(sys.argv[1]))
for done in admin.alter_user_scram_credentials([wanted]).values():
    done.result()
"""
README, INSTALL, CONTAINERS = "README.md", "docs/start/install.md", "docs/start/containers.md"
MIGRATION, MIGRATE_CHECK = "docs/start/migration.md", "docs/start/migrate-check.md"
AUTHENTICATION, ACLS, QUOTAS = "docs/secure/authentication.md", "docs/secure/acls.md", "docs/secure/quotas.md"
SECURITY, HOSTING, KUBERNETES = "docs/secure/security.md", "docs/start/hosting.md", "docs/start/kubernetes.md"
STRIMZI, TEST_BROKER, AUTHORIZERS = "docs/start/strimzi.md", "docs/start/test-broker.md", "docs/secure/authorizers.md"
STRIMZI_OAUTH, OAUTH_CLIENT, MOVE = "docs/secure/strimzi-oauth.md", "docs/secure/oauth-client.md", "docs/start/move-by-link.md"

# The sections whose blocks each test follows.
FOLLOWED: dict[str, tuple[str, ...]] = {
    "first record": (README, "Run it"),
    "path": (INSTALL, "From the source"),
    "first steps": (INSTALL, "First steps"),
    "own settings": (INSTALL, "Use your own settings"),
    "secure node": (AUTHENTICATION, "A secure node"),
    "three nodes": (AUTHENTICATION, "Three secure nodes"),
    "user": (AUTHENTICATION, "Add a user"),
    "certificates": (AUTHENTICATION, "Client certificates"),
    "plain": (AUTHENTICATION, "Passwords in the settings"),
    "ldap": (AUTHENTICATION, "Passwords in LDAP, PAM or sasldb"),
    "kerberos": (AUTHENTICATION, "Kerberos"),
    "oauth": (AUTHENTICATION, "OAuth tokens"),
    "acls": (ACLS, "Give permissions", "Find out why", "Remove permissions"),
    "quotas": (QUOTAS, "Set a quota"),
    "balancer": (SECURITY, "Behind a load balancer"),
}
# The blocks that cannot run here: their page, their first words, the test that covers them, and how.
AS_IT_STANDS = "runs it as it stands"
ELSEWHERE = [
    (README, "./dev run\n", "first_screen_test.py", AS_IT_STANDS),
    (README, "./dev test ", None, "it would run this test"),
    (INSTALL, "./dev run\n", "first_screen_test.py", "runs the same block of the README"),
    (INSTALL, "./dev package", "systemd_test.py", "installs the package, and checks the service under systemd"),
    (INSTALL, "tar -xzf", "archive_cases.py", AS_IT_STANDS),
    (INSTALL, "dnf install", "release_test.py", "installs the package by rpm, and runs the command of the unit"),
    (INSTALL, "folder=", "release_test.py", "runs it without systemd, and then the command of the unit"),
    (INSTALL, "cmake --install", "package_test.py", "installs below /opt/muir, and runs the command of the unit"),
    (INSTALL, "adduser", "package_test.py", "runs that unit with the package's user, but without systemd"),
    (CONTAINERS, "docker compose -f docker/compose.yaml up", None, "no test has Docker; image_test.py runs the image"),
    (CONTAINERS, "echo hello | docker compose", None, "no test has Docker; image_test.py runs both commands in the image"),
    (CONTAINERS, "services:", "variables_test.py", "starts a broker with such variables and files"),
    (KUBERNETES, "helm install", "chart_cases.py", "installs the chart with its own image"),
    (KUBERNETES, "nodes:", "chart_test.py", "renders the chart with these values"),
    (MIGRATION, "systemctl mask muir", "migration_guide_test.py", AS_IT_STANDS),
    (MIGRATION, "runuser -u kafka", "migration_guide_test.py", AS_IT_STANDS),
    (MIGRATION, "muir cluster wait", "migration_guide_test.py", AS_IT_STANDS),
    (MIGRATION, 'ansible-playbook -i inventory replace-nodes.yaml -e kafka_bootstrap="$BROKERS" -e program=muir',
     "migration_guide_test.py", AS_IT_STANDS),
    (MIGRATION, 'ansible-playbook -i inventory replace-nodes.yaml -e kafka_bootstrap="$BROKERS" -e program=kafka',
     "migration_guide_test.py", AS_IT_STANDS),
    (MIGRATION, "check() {", "kubernetes_test.py", AS_IT_STANDS),
    (MIGRATION, "check kafka-0", "kubernetes_test.py", AS_IT_STANDS),
    (MIGRATION, 'begin "$KAFKA_IMAGE"', "kubernetes_test.py", AS_IT_STANDS),
    (MIGRATION, "undo 1", "kubernetes_test.py", AS_IT_STANDS),
    (MIGRATE_CHECK, "sudo -u kafka", "migration_guide_test.py", "runs the check by runuser"),
    (AUTHENTICATION, "ldap_servers:", "plain_verifier_test.py", "runs saslauthd with such settings"),
    *((HOSTING, start, "hosting_page_test.py", AS_IT_STANDS) for start in (
        "for name in host", "cat > broker.properties", "muir broker", "for name in acme zenith; do\n  muir", "muir tenant alter",
        "for name in acme zenith; do\n  cat", "$ muir consume", "$ curl", "cat > bills.sh", "$ sh bills.sh",
        "$ muir tenant describe")),
    *((MOVE, start, "manual_test.py", "runs it with a short watch") for start in ("cat > proxy.properties", "muir link check move")),
    (MOVE, "muir link create shop", "manual_test.py", "runs it without a proxy"),
    (STRIMZI, "docker build", "strimzi_cases.py", "rolls pods to that image, under a stand-in for the operator"),
    (STRIMZI, "config.providers=", "providers_test.py", "resolves such variables with a mock of the API server"),
    (TEST_BROKER, "docker build", None, "no test has Docker; modules_test.py builds the image by buildah"),
    *((TEST_BROKER, start, "modules_test.py", "starts the image in this way, with a fake of Docker") for start in (
        "var image", "container, err", "kafka = ", "const kafka", "jobs:", "test:")),
    (AUTHORIZERS, "package kafka", "opa_test.py", "runs the policy on OPA, with --with-kafka"),
    (AUTHORIZERS, "authorizer.class.name=org.", "opa_test.py", "starts a broker with such settings"),
    (AUTHORIZERS, "authorizer.class.name=io.", "keycloak_test.py", "starts a broker with such settings"),
    (QUOTAS, "client.quota.callback.class", "static_quota_test.py", "starts a broker with such settings"),
    (OAUTH_CLIENT, "security.protocol", "client_test.py", "gives such files to a command"),
    (STRIMZI_OAUTH, "principal.builder.class", "verdicts_test.py", "starts a broker with such settings"),
]


def blocks_to_follow(page: str, text: str) -> list[Block]:
    """Each entry of ELSEWHERE takes exactly one block out."""
    blocks = blocks_of(text)
    for start in (start for name, start, *_ in ELSEWHERE if name == page):
        found = [block for block in blocks if block.text.startswith(start)]
        assert len(found) == 1, f"{page} has {len(found)} blocks that begin with {start!r}"
        blocks.remove(found[0])
    return blocks


def unclaimed(page: str, text: str) -> list[Block]:
    headings = {heading for name, *headings in FOLLOWED.values() if name == page for heading in headings}
    return [block for block in blocks_to_follow(page, text) if block.heading not in headings]


def client_python() -> pathlib.Path:
    return python_environment("ecosystem-python", COMPAT / "clients/ecosystem/python/requirements.txt") / "bin/python"


class Claims(unittest.TestCase):
    def test_each_block_is_followed_or_listed(self) -> None:
        for path in [ROOT / README, *ROOT.glob("docs/start/*.md"), *ROOT.glob("docs/secure/*.md")]:
            page = str(path.relative_to(ROOT))
            self.assertEqual(unclaimed(page, path.read_text(encoding="utf-8")), [], f"{page}: add it to FOLLOWED or ELSEWHERE")

    def test_a_new_block_is_noticed(self) -> None:
        text = (ROOT / MIGRATION).read_text(encoding="utf-8")
        for block in ("```sh\nmuir new\n```\n", "```\nmuir new\n```\n", "    muir new\n"):
            self.assertEqual([found.text.strip() for found in unclaimed(MIGRATION, f"{text}\n{block}")], ["muir new"])

    def test_the_claiming_tests_exist(self) -> None:
        for test in {test for _, _, test, _ in ELSEWHERE if test}:
            self.assertTrue(list((ROOT / "compat-tests").rglob(test)), test)
        for name in FOLLOWED:
            self.assertRegex(pathlib.Path(__file__).read_text(encoding="utf-8"), rf'self\.(follow|blocks)\("{name}"\)')


class Manual(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="readme-")))
        self.reader = Reader(self.folder, muir_program(), die_with_parent)
        self.addCleanup(self.reader.stop_broker)

    def blocks(self, name: str) -> list[Block]:
        page, *headings = FOLLOWED[name]
        blocks = [block for block in blocks_to_follow(page, (ROOT / page).read_text(encoding="utf-8")) if block.heading in headings]
        self.assertEqual({block.heading for block in blocks}, set(headings))
        return blocks

    def follow(self, name: str) -> str:
        return "".join(self.reader.follow(block) for block in self.blocks(name))


@unittest.skipUnless(os.environ.get(private_machine.MARK), "the default ports need a network namespace")
class Start(Manual):
    def test_the_readme_prints_its_first_record(self) -> None:
        self.reader.run("muir broker")  # What `./dev run` executes after the build.
        self.assertEqual(self.follow("first record"), "hello\n")

    def test_the_first_steps_print_what_the_page_shows(self) -> None:
        self.follow("path")
        self.reader.run("muir broker")
        self.follow("first steps")

    def test_a_broker_starts_with_the_settings_of_the_page(self) -> None:
        self.follow("own settings")
        described = self.reader.run("muir config describe --broker 1 --all | grep hours")
        self.assertRegex(described, r"log\.retention\.hours +STATIC_BROKER_CONFIG +24\n")
        self.follow("first steps")


class Secure(Manual):
    def setUp(self) -> None:
        super().setUp()
        self.python = client_python()
        self.port, controller_port, self.third_port, issuer_port = free_ports(4)
        self.trusted = str(self.folder / "broker.crt")
        self.reader.replacements = {
            ":9094": f":{self.port}", ":9095": f":{controller_port}", "EXTERNAL://:": "EXTERNAL://localhost:",
            ":9096": f":{self.third_port}", "login.example.com": f"localhost:{issuer_port}", "kafka.example.com": "localhost",
            "/run/saslauthd": str(self.folder)}
        self.follow("secure node")

    def as_admin(self, command: str) -> str:
        return self.reader.run(f"muir {command} -b localhost:{self.port} --command-config admin.properties")

    def assert_serves_with(self, setting: str) -> None:
        """The broker has restarted with the page's lines, and still has its record and its first user."""
        self.assertRegex(self.as_admin("config describe --broker 1 --all"), setting)
        self.assertEqual(self.as_admin("consume -t greetings -e"), "hello\n")

    def test_acls_decide_and_denials_are_logged_as_the_page_shows(self) -> None:
        self.follow("user")
        self.follow("acls")
        line = re.search(r"```text\n(.*)", (ROOT / ACLS).read_text(encoding="utf-8"))
        assert line
        self.assertIn(line[1], self.reader.log.read_text())

    def test_quotas_are_set_and_listed(self) -> None:
        self.follow("quotas")

    def test_a_certificate_authenticates_its_user(self) -> None:
        self.follow("certificates")

    def test_a_user_of_the_settings_authenticates(self) -> None:
        self.follow("plain")
        self.as_admin("acl add --principal User:bob --operation Read --resource topic:greetings")
        self.reader.follow(Block("", "console", (
            "$ sed 's/SCRAM-SHA-512/PLAIN/; s/scram.Scram/plain.Plain/; s/admin/bob/g' admin.properties > bob.properties\n"
            "$ muir consume -t greetings -e -b localhost:9094 --command-config bob.properties\nhello\n")))

    def test_the_broker_accepts_the_settings_for_ldap(self) -> None:
        self.follow("ldap")
        self.assert_serves_with("SCRAM-SHA-512,PLAIN")

    def test_the_broker_accepts_the_settings_for_kerberos(self) -> None:
        kdc = Kdc(self.folder / "kdc")
        kdc.keytab("kafka", "kafka/localhost").rename(self.folder / "kafka.keytab")
        self.reader.environment.update(kdc.environment())
        self.follow("kerberos")
        self.assert_serves_with("SCRAM-SHA-512,GSSAPI")

    def test_the_broker_accepts_the_settings_for_oauth(self) -> None:
        self.follow("oauth")
        self.assert_serves_with("SCRAM-SHA-512,OAUTHBEARER")

    def test_the_broker_accepts_the_settings_for_a_load_balancer(self) -> None:
        self.follow("balancer")
        self.assert_serves_with(f"EXTERNAL://localhost:{self.third_port}")

    def settings(self, user, password, **more):
        return {"bootstrap.servers": f"localhost:{self.port}", "security.protocol": "SASL_SSL", "ssl.ca.location": self.trusted,
                "sasl.mechanism": "SCRAM-SHA-512", "sasl.username": user, "sasl.password": password, **more}

    def test_lets_in_whom_it_says(self):
        subprocess.run([self.python, "-c", ADD_ALICE, json.dumps(self.settings("admin", "admin-secret"))], check=True,
                       timeout=SECONDS_MAX)
        kinds = ("admin", "produce")  # A consumer of librdkafka goes on asking for what it may not see.
        told = rdkafka_logins(self.folder / "clients", {"admin": self.settings("admin", "admin-secret"),
                                                        "wrong": self.settings("admin", "admin-secrets"),
                                                        "unknown": self.settings("bob", "admin-secret"),
                                                        "alice": self.settings("alice", "alice-secret")}, kinds)
        for kind in kinds:
            self.assertEqual(told["admin", kind], "ok")
            self.assertIn("Authentication failed", told["wrong", kind])
            self.assertEqual(*(re.sub(r"after \d+ms", "", told[name, kind]) for name in ("unknown", "wrong")))
            self.assertIn("TOPIC_AUTHORIZATION_FAILED", told["alice", kind])

    def test_explains_to_the_administrator_why_somebody_may_not(self):
        answers = {name: self.explain(password) for name, password in (("right", "admin-secret"), ("wrong", "secret"))}
        self.assertEqual(answers["right"].returncode, 1, answers["right"].stderr)
        self.assertRegex(answers["right"].stdout, "^DENIED: .* unless it is a super user")
        self.assertIn("not asked: super.users", answers["right"].stdout)
        self.assertEqual(answers["wrong"].returncode, 2)
        self.assertIn("invalid credentials", answers["wrong"].stderr)
        self.assertNotIn("secret", answers["wrong"].stderr)

    def test_explains_who_is_in_super_users_where_it_is_told_of_them(self):
        said = self.explain("admin-secret", "User:admin", "--config", str(self.folder / "secure.properties"))
        self.assertEqual(said.returncode, 0, said.stderr)
        self.assertIn("it is in super.users", said.stdout)
        self.assertNotIn("not asked", said.stdout)

    def explain(self, password, principal="User:alice", *more):
        jaas = f'org.apache.kafka.common.security.scram.ScramLoginModule required username="admin" password="{password}";'
        file = self.folder / "client.properties"
        file.write_text("security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512\nssl.truststore.type=PEM\n"
                        f"ssl.truststore.location={self.trusted}\nsasl.jaas.config={jaas}\n")
        return try_muir("acl", "explain", "--bootstrap-server", f"localhost:{self.port}", "--command-config", file, "--principal",
                        principal, "--operation", "Read", "--resource", "topic:orders", *more)


class ThreeSecureNodes(Manual):
    def setUp(self) -> None:
        super().setUp()
        single_port, single_controller_port, *ports = free_ports(8)
        self.reader.replacements = {":9094": f":{single_port}", ":9095": f":{single_controller_port}"}
        for suffix, own in ("94", ports[:3]), ("95", ports[3:]):
            self.reader.replacements |= {f":9{node}{suffix}": f":{port}" for node, port in zip(NODES, own, strict=True)}
            self.reader.replacements[f":9${{n}}{suffix}"] = f":$(echo {' '.join(map(str, own))} | cut -d' ' -f$n)"
        self.broker, self.controller = f"localhost:{ports[1]}", f"localhost:{ports[4]}"  # Node 2 keeps running.
        self.nodes: dict[int, subprocess.Popen[bytes]] = {}

    def start(self, *nodes: int) -> None:
        for node in nodes:
            self.nodes[node] = self.reader.launch(["muir", "broker", f"node-{node}.properties"], self.folder / f"node-{node}.log")
            self.addCleanup(self.nodes[node].wait)
            self.addCleanup(self.nodes[node].kill)
        for node in nodes:
            wait_until_started(self.nodes[node], self.folder / f"node-{node}.log")

    def expect(self, command: str, shown: str, user: str = "admin") -> None:
        """Repeats the command until it prints `shown`, as for a block of the manual."""
        self.reader.follow(Block("", "console", f"$ {command} -b {self.broker} --command-config {user}.properties\n{shown}\n"))

    def expect_all_in_sync(self, health: Block) -> None:
        self.reader.run(f"muir cluster wait -b {self.broker} --command-config admin.properties")
        self.reader.follow(health)
        for topic in "orders", "__consumer_offsets":
            self.expect(f"muir topic describe {topic}", "...Replication factor:  3\n...")

    def test_they_authenticate_as_their_own_user_and_serve_while_one_is_stopped(self) -> None:
        self.follow("secure node")
        self.reader.stop_broker()
        self.reader.run("echo group.initial.rebalance.delay.ms=0 >> secure.properties")  # Saves 3 s for each consumer.
        prepare, health = self.blocks("three nodes")
        self.reader.follow(prepare)
        self.start(*NODES)
        self.reader.follow(health)

        self.reader.run("sed s/admin/alice/g admin.properties > alice.properties")
        self.expect("echo alice-secret | muir user set alice", "...")
        self.expect("muir topic create orders", "...replication factor 3.")
        self.expect("echo denied | muir produce -t orders", "...TOPIC_AUTHORIZATION_FAILED...", "alice")
        self.expect("muir acl add --principal User:alice --operation Write --operation Read --resource topic:orders", "Added...")
        self.expect("muir acl add --principal User:alice --operation Read --resource group:shop", "Added...")
        self.expect("echo before | muir produce -t orders", "", "alice")
        self.expect("muir consume -t orders -g shop -e", "before", "alice")
        self.expect_all_in_sync(health)

        self.reader.run("sed 's/SCRAM-SHA-512/PLAIN/; s/scram.Scram/plain.Plain/; s/admin/node/' admin.properties > wrong.properties")
        self.assertIn("Invalid username or password",
                      self.reader.run(f"! muir topic list -b {self.controller} --command-config wrong.properties"))

        # A node that used the administrator's password could not return after this change.
        self.expect("echo new-secret | muir user set admin", "...")
        self.reader.run("sed -i s/admin-secret/new-secret/ admin.properties")
        self.nodes[1].terminate()
        self.assertEqual(self.nodes[1].wait(SECONDS_MAX), 0)
        self.expect("echo after | muir produce -t orders", "", "alice")
        self.expect("muir consume -t orders -g shop -e", "after", "alice")
        self.start(1)
        self.expect_all_in_sync(health)


if __name__ == "__main__":
    client_python()  # May download, which the namespace does not allow.
    private_machine.try_to_enter()
    unittest.main()
