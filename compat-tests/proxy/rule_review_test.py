#!/usr/bin/env python3
# test compat/proxy/rule-review tier=deep seconds=300
"""Lines of a proxy's file that do not have the effect that they state.  No client connects, so there is no upstream cluster."""

import tempfile
import unittest

from harness.free_ports import free_ports
from harness.proxy_process import NOT_RELOADED, RELOADED, Proxy, ProxyRefusal, Settings

FINDING = "Found a setting without effect"
ACL, ACME, OPEN = "muir.proxy.acl.x=", "muir.tenant.acme.", "muir.tenant.open."
DENIAL = "deny User:* to read on topic:salaries"
SETTINGS: Settings = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:admin",
    "sasl.enabled.mechanisms": "SCRAM-SHA-256", "muir.proxy.scram.bob": "SCRAM-SHA-256=[name=bob,password=hunter2]",
    "muir.tenants.listeners": "ACME,OPEN", f"{ACME}scram.bob": "SCRAM-SHA-256=[name=bob,password=hunter2]",
    f"{ACME}listeners": "ACME", f"{ACME}secret": "s" * 16, f"{ACME}super.users": "User:admin",
    f"{OPEN}listeners": "OPEN", f"{OPEN}secret": "s" * 16, f"{OPEN}super.users": "User:admin",
    f"{OPEN}allow.everyone.if.no.acl.found": "true",
}

# A rule without its first word, and a part of the reason.
NEVER_MATCH = {
    "user:bob to read on topic:t": "begins with User:",
    "User:bob Group:staff to read on topic:t": "`Group:staff` never matches",
    "User:svc-* to read on topic:t": "no wildcard",
    "User:bob;User:eve to read on topic:t": "read as one name",
    '"User: bob" to read on topic:t': "has a space",
    '"User:CN=bob, O=Acme" to read on topic:t': "no space after a comma",
    "User:Bob to read on topic:t": "write User:bob",
    "User:j\u00fcrgen to read on topic:t": "muir.properties.encoding",
    'User:bob to read on "topic:logs-*"': "a topic name has",
    "User:bob to read on topic:a;topic:b": "a topic name has",
    "User:bob to write on group:g": "no such operation",
    "User:bob to read,write on cluster": "no such operation",
    "User:bob to read on topic:t from 0.0.0.0": "no client has this address",
    "User:bob to read on topic:t from 192.0.2.007": "leading zeros",
}
LOSE_A_DENIAL = {
    f"{ACL}{DENIAL}\n{ACL}deny User:* to read on topic:contracts": "line 2 repeats",
    f"{ACL}{DENIAL}*\n{ACL}{DENIAL}": "line 2 repeats",
    f"{ACL}{DENIAL}\n{ACL}{DENIAL} from 192.0.2.0/24": "line 2 repeats",
    f"{ACME}acl.x=deny User:* \\\n  to read on topic:t\n{ACME}acl.x=allow User:* to read on topic:*": "line 3 repeats",
    f"{OPEN}acl.x=allow User:admin to read on topic:a\n{OPEN}acl.x=allow User:* to read on topic:b": "line 2 repeats",
    f"{OPEN}acl.x=deny User:bob to read on topic:t": "every client is User:ANONYMOUS",
    f"{ACL}deny User:admin to delete on topic:*": "super.users",
    f"proxy.acl.x={DENIAL}": "its key is not",
    DENIAL: "its key is not",
    f"muir.proxy.scram.secret=hunter2\\\n{ACL}{DENIAL}": "its key is not",
}
LOSE_NO_DENIAL = {
    f"{ACL}{DENIAL}\n{ACL}{DENIAL}": "line 2 repeats",
    f"{ACL}{DENIAL}\n{ACL}deny User:* to all on topic:sal*": "line 2 repeats",
    f"{ACL}allow User:bob to read on topic:a\n{ACL}{DENIAL}": "line 2 repeats",
    f"{ACL}deny user:bob User:bob to read on topic:t": "begins with User:",
    f"{ACL}deny User:removed to read on topic:t": "no such user",
    f"{ACL}deny User:bob to write on topic:t group:g": "no such operation",
    f"{ACME}acl.x=allow User:bob to read on topic:acme__t": "stored name",
    f"{ACME}scram.bob=SCRAM-SHA-256=[name=eve,password=hunter2]": "repeats",
    f"{ACME}scram.eve=SCRAM-SHA-512=[name=eve,password=hunter2]": "sasl.enabled.mechanisms",
    "muir.proxy.scram.secret=SCRAM-SHA-256=[name=eve,password=hunter2]": "reserved",
    "muir.proxy.quota.x=user=User:bob producer_byte_rate=1": "without User:",
    "muir.proxy.quota.x=client-id=* producer_byte_rate=1": "no wildcards",
    f"{ACME}quota.x=ip=192.0.2.7 connection_creation_rate=1": "no quotas of addresses",
    f"{ACME}principals=User:a,User:b": "read as one name",
    f"muir.tenant.lost.secret={'s' * 16}": "no client can reach",
    f"muir.tenant.b.principals=User:a\nmuir.tenant.b.secret={'s' * 16}\n{ACME}principals=User:a": "chooses no tenant",
}


class ProxyWithText(Proxy):
    """A proxy whose file begins with `text`."""

    text = ""

    def write(self) -> None:
        final, self.file = self.file, self.directory / "next.properties"
        super().write()
        self.file.write_text(f"{self.text}\n{self.file.read_text()}", encoding="utf-8")
        self.file = self.file.replace(final)


class RuleReview(unittest.TestCase):
    def setUp(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="proxy-"))
        self.proxy = ProxyWithText(folder, f"127.0.0.1:{free_ports(1)[0]}", SETTINGS,
                                   {"LOGIN": "SASL_PLAINTEXT", "ACME": "SASL_PLAINTEXT", "OPEN": "PLAINTEXT"})
        self.addCleanup(self.proxy.kill)

    def check(self, text: str, reason: str, is_rejected: bool, line: int = 1) -> None:
        with self.subTest(text):
            self.proxy.text, position = text, self.proxy.log_size()
            if is_rejected:
                self.assertRaisesRegex(ProxyRefusal, f"line {line}: .*{reason}", self.proxy.reload)
            else:
                self.proxy.reload()
            log = self.proxy.log.read_bytes()[position:].decode()
            self.assertRegex(log, rf"WARN .*{FINDING}.*line {line}\b.*{reason}")
            self.assertNotIn("hunter2", log)

    def test_a_rule_that_never_matches_is_rejected_if_it_denies(self) -> None:
        self.proxy.start()
        for key in (ACL, f"{ACME}acl.x="):
            for rule, reason in NEVER_MATCH.items():
                self.check(f"{key}allow {rule}", reason, False)
                self.check(f"{key}deny {rule}", reason, True)

    def test_a_file_is_rejected_only_if_it_loses_a_denial(self) -> None:
        self.proxy.start()
        for text, reason in (LOSE_A_DENIAL | LOSE_NO_DENIAL).items():
            self.check(text, reason, text in LOSE_A_DENIAL)
        self.check(f"{ACL}{DENIAL}\n  topic:contracts", "backslash", True, 2)
        self.check(f"{ACL}allow User:bob to read on topic:t\n  from 192.0.2.7", "backslash", True, 2)

    def test_rules_that_match_get_no_warning(self) -> None:
        self.proxy.text = (f'{ACL}deny User:bob User:* to read,write,delete on topic:logs.* "group:a b*" cluster from 0.0.0.0/0 ::1\n'
                           "muir.proxy.quota.x=user=bob client-id=<default> producer_byte_rate=1\n"
                           f"{OPEN}acl.x=deny User:ANONYMOUS to all on topic:* from 192.0.2.7")
        self.proxy.start()
        self.assertNotIn(FINDING, self.proxy.log.read_text())

    def test_a_lost_denial_stops_the_start(self) -> None:
        self.proxy.text = f"# A comment\n\n{ACL}{DENIAL}"
        self.proxy.settings["muir.tenants.listeners"] = "LOGIN,ACME,OPEN"
        self.assertRaisesRegex(ProxyRefusal, "line 3: muir.proxy.acl.x: .*every listener has tenants", self.proxy.start)

    def test_a_changed_file_is_reviewed_even_if_its_keys_have_the_same_values(self) -> None:
        self.proxy.settings |= {"muir.proxy.reload.interval.ms": 10, "muir.proxy.acl.x": "allow User:* to read on topic:*"}
        self.proxy.start()
        for text, outcome in ((ACL + DENIAL, NOT_RELOADED), ("", RELOADED)):
            self.proxy.text, position = text, self.proxy.log_size()
            self.proxy.write()
            self.proxy.wait_for_line(position, outcome)

    def test_a_changed_variable_is_reviewed(self) -> None:
        rules = self.proxy.directory / "rules"
        rules.write_text(f"rule={DENIAL}")
        self.proxy.settings |= {"muir.proxy.reload.interval.ms": 10, "muir.proxy.acl.x": f"${{file:{rules}:rule}}",
                                "config.providers": "file",
                                "config.providers.file.class": "org.apache.kafka.common.config.provider.FileConfigProvider"}
        self.proxy.start()
        rules.write_text(f"rule={DENIAL.lower()}")
        self.proxy.wait_for_line(0, "begins with User:")

    def test_limits_that_need_a_broker_are_rejected(self) -> None:
        self.proxy.start()
        for key in ("max.state.bytes", "max.cluster.produce.bytes.per.second", "max.cluster.fetch.bytes.per.second"):
            self.proxy.text = f"{ACME}{key}=100000000"
            self.assertRaisesRegex(ProxyRefusal, f"cannot have {key} in a proxy", self.proxy.reload)

    def test_a_changed_certificate_of_a_tenant_is_checked(self) -> None:
        self.proxy.start()
        self.proxy.text = f"{ACME}ssl.truststore.certificates=-----BEGIN CERTIFICATE----- AAAA -----END CERTIFICATE-----"
        self.assertRaisesRegex(ProxyRefusal, "Tenant acme: .*ssl.truststore.certificates", self.proxy.reload)


if __name__ == "__main__":
    unittest.main()
