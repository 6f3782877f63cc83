#!/usr/bin/env python3
# test compat/tenant-removal tier=deep seconds=300
"""The end of access beyond the table: logins in progress, races, revocation lists, the cluster's own credentials, and the
list of connections."""

import base64
import concurrent.futures
import contextlib
import pathlib
import re
import ssl
import subprocess
import tempfile
import threading
import unittest
from collections.abc import Callable

from harness.broker_process import muir_program
from harness.commands import must_muir, try_muir
from harness.paths import ROOT
from harness.polling import SECONDS_MAX, eventually, last_result
from harness.proxy_process import Proxy, ProxyRefusal
from harness.schema_client import call_once, errors_in, request_frame, try_call
from harness.security import raw_tokens
from harness.security.certificate_maker import AUTHORITY, CertificateMaker
from harness.security.raw_login import SASL_AUTHENTICATION_FAILED, Scram, authenticate, handshake
from harness.security.revocation_list import revocation_list
from harness.tenants.belongings import join, scram_user
from harness.tenants.described_client import DescribedClient, rule
from tenants.removal.hosting_site import PASSWORD, SHA_256, SHA_512, Site, has_ended, muir_json, replace_file
from tenants.security.secured_servers import Peer, tls_of

NODES = ("second", "proxy")
VERSIONS = (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3)
CONNECTIONS = 67  # The type of resource.


class Removal(unittest.TestCase):
    site: Site
    maker: CertificateMaker

    @classmethod
    def setUpClass(cls) -> None:
        cls.site = site = cls.enterClassContext(Site(pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="removal-")))))
        cls.maker = maker = CertificateMaker(site.folder / "path")
        # The twin has the name of the root, and its client has the serial number of `direct`.
        for name in ("root", "twin"):
            maker.make(name, "/CN=root", extensions=[AUTHORITY])
        maker.make("branch", "/CN=branch", "root", [AUTHORITY], serial=2)
        for name, issuer, serial in (("direct", "root", 3), ("spared", "root", 4), ("below", "branch", 5), ("lookalike", "twin", 3)):
            maker.make(name, f"/CN={name}", issuer, ["basicConstraints=CA:FALSE"], serial=serial)
        maker.bundle("below", ["below", "branch"])
        site.trust_file.write_text(cls.pem("root", "twin"))
        site.revoked_file.write_text(cls.revoking())
        for settings in (site.proxy.settings, *(node.settings for node in site.cluster.nodes)):
            settings["listener.name.staff.muir.ssl.crl.location"] = str(site.revoked_file)
        site.start()

    @classmethod
    def pem(cls, *names: str) -> str:
        return "".join(cls.maker.path(name).read_text() for name in names)

    @classmethod
    def revoking(cls, *names: str, issuer: str = "root", is_expired: bool = False) -> str:
        return revocation_list(cls.maker.path(issuer), *map(cls.maker.path, names), is_expired=is_expired)

    def tls(self, name: str, version: ssl.TLSVersion = VERSIONS[1]) -> ssl.SSLContext:
        context = tls_of(None, version)
        context.load_cert_chain(self.maker.path(name), self.maker.path(name, "key"))
        return context

    def await_end(self, *peers: Peer) -> None:
        eventually(lambda: f"closed: {[has_ended(peer) for peer in peers]}", lambda: all(map(has_ended, peers)))

    def assert_served(self, *peers: Peer) -> None:
        self.assertEqual([peer.cluster_id() is not None for peer in peers], [True] * len(peers))

    def delete_alice(self, tenant: str, node: str) -> None:
        if node == "proxy":
            self.site.edit_file(tenant, self.site.in_file("alice", None))
        else:
            self.site.api.must("DELETE", f"tenants/{tenant}/users/alice")

    def test_a_login_in_progress_does_not_outlive_its_user(self) -> None:
        site, scram, waiting = self.site, Scram(SHA_512, "alice", PASSWORD), []
        for node in NODES:
            site.create("halfway", node=node)
            peers = [one for _ in range(2) for one in (site.connect(node, "LOGIN", "halfway"), site.by_password(node, "halfway"))]
            challenges = [handshake(peer, SHA_512) and authenticate(peer, scram.first())[2] for peer in peers]
            self.delete_alice("halfway", node)
            eventually("the node knows", lambda node=node: site.by_password(node, "halfway").cluster_id() is None)
            for peer, challenge in zip(peers[:2], challenges, strict=False):
                with contextlib.suppress(OSError):
                    self.assertIn((authenticate(peer, scram.final(challenge)) or (None,))[0], (None, SASL_AUTHENTICATION_FAILED))
            waiting += peers
        self.await_end(*waiting)

    def test_a_waiting_join_and_a_connection_of_the_console_end(self) -> None:
        site = self.site
        site.create("joining")
        peers = [site.by_password(node, "joining") for node in ("first", "second")]
        eventually("a coordinator", lambda: not errors_in(call_once(peers[0], "FindCoordinator", 3, key="group")))
        request = join("group", b"", "other")
        peer = last_result(lambda: next((one for one in peers if not errors_in(call_once(one, "JoinGroup", 5, **request))), None))
        peer.send(request_frame("JoinGroup", 5, **request | {"group_instance_id": "second"}))  # It waits for the first member.
        values = {"@user": "alice", "@host": "127.0.0.1", "@listener": "LOGIN",
                  "@cluster.id": site.by_password("first", "joining").cluster_id()}
        resources = [{"resource_type": 84, "resource_name": "joining",
                      "configs": [{"name": key, "value": value} for key, value in values.items()]}]
        delegated = site.connect("second", "PLAINTEXT")
        self.assertFalse(errors_in(call_once(delegated, "IncrementalAlterConfigs", 1, resources=resources)))
        self.assertFalse(has_ended(peer) or has_ended(delegated))
        self.delete_alice("joining", "second")
        self.await_end(peer, delegated)
        refused = call_once(site.connect("second", "PLAINTEXT"), "IncrementalAlterConfigs", 1, resources=resources)
        self.assertEqual(errors_in(refused), {"CLUSTER_AUTHORIZATION_FAILED"})

    def test_a_deleted_user_does_not_create_itself_again(self) -> None:
        site = self.site
        site.create("racing")

        def renew(peer: Peer, has_renewed: threading.Event) -> None:
            with contextlib.suppress(OSError):
                while try_call(peer, "AlterUserScramCredentials", 0, upsertions=[scram_user("alice", "back-again")]):
                    has_renewed.set()

        for _ in range(10):
            site.apis["second"].must("PUT", "tenants/racing/users/alice", {"password": PASSWORD})
            peers, has_renewed = [site.by_password("second", "racing") for _ in range(2)], threading.Event()
            with concurrent.futures.ThreadPoolExecutor() as threads:
                loops = [threads.submit(renew, peer, has_renewed) for peer in peers]
                self.assertTrue(has_renewed.wait(SECONDS_MAX))
                self.delete_alice("racing", "second")
                has_stopped = not concurrent.futures.wait(loops, SECONDS_MAX).not_done
                for peer in peers:
                    peer.socket.close()
            self.assertTrue(has_stopped)
            self.assertEqual([one["name"] for one in site.api.get("tenants/racing/users")["users"]], ["bob"])

    def test_a_user_can_change_and_delete_its_own_password(self) -> None:
        site = self.site
        site.create("own")
        for mechanism in (SHA_256, SHA_512, "PLAIN"):
            site.api.must("PUT", "tenants/own/users/alice", {"password": PASSWORD})
            must_muir("user", "set", "alice", *site.as_user("own", "alice", mechanism), given="second-secret\n")
            self.assert_served(*(site.by_password("first", "own", "alice", one, "second-secret") for one in (SHA_256, SHA_512)))
            must_muir("user", "delete", "alice", *site.as_user("own", "alice", mechanism, "second-secret"))
            self.assertEqual([one["name"] for one in site.api.get("tenants/own/users")["users"]], ["bob"])
        console = DescribedClient(site.api.address, "bob@own", PASSWORD)
        console.must("PUT", "users/bob", {"password": "second-secret"})
        self.assert_served(*(site.by_password("first", "own", "bob", one, "second-secret") for one in (SHA_256, SHA_512)))

    def test_only_a_change_of_its_own_credential_closes_a_connection(self) -> None:
        site = self.site
        site.create("changing")
        alice, bob = ([site.by_password("second", "changing", user) for _ in range(4)] for user in ("alice", "bob"))
        site.change("changing", {"max.topics": "5", "super.users": "User:bob", "networks": "127.0.0.0/8", **site.customer.certificate()})
        site.api.must("POST", "tenants/changing/acls", rule("orders", "alice"))
        site.api.must("PUT", "tenants/changing/users/alice", {"password": PASSWORD})
        self.await_end(*alice)
        self.assert_served(*bob, site.by_password("second", "changing"))

    def test_the_manual_changes_a_password_without_an_outage(self) -> None:
        site = self.site
        site.create("rotating", {"super.users": "User:bob"})
        options = site.as_user("rotating", "bob")
        page = (ROOT / "docs/features/tenant-security.md").read_text().split("## Change a password without an outage")[1]
        add, check, remove = (block.replace("-b acme.kafka.localhost:9094 --command-config acme.properties", " ".join(options))
                              for block in re.findall(r"```sh\n(.*?)```", page.split("\n##")[0], re.S))

        def shell(commands: str) -> str:
            return subprocess.run(["sh", "-ec", f'muir() {{ "{muir_program()}" "$@"; }}\n{commands}'], cwd=site.folder, check=True,
                                  stdout=subprocess.PIPE, text=True, timeout=SECONDS_MAX).stdout

        def write_as(user: str, password: str) -> None:
            must_muir("produce", "-t", "orders", *site.as_user("rotating", user, password=password), given="an order\n")

        must_muir("topic", "create", "orders", "--replication-factor", "1", *options)
        (site.folder / "shop-1.password").write_text(PASSWORD)
        shell(add.replace("shop-2", "shop-1"))
        old = site.by_password("first", "rotating", "shop-1")
        (site.folder / "shop-2.password").write_text("second-secret")
        shell(add)
        write_as("shop-1", PASSWORD)
        write_as("shop-2", "second-secret")
        new = site.by_password("first", "rotating", "shop-2", password="second-secret")
        self.assert_served(old)
        self.assertIn("shop-1", shell(check))
        old.socket.close()
        eventually("no client has the old password", lambda: "shop-1" not in shell(check))
        forgotten = site.by_password("first", "rotating", "shop-1")
        shell(remove)
        self.await_end(forgotten)
        self.assert_served(new)
        write_as("shop-2", "second-secret")

    def check_revocations(self, connect: Callable[[ssl.SSLContext, ssl.SSLSession | None], Peer], revoke: Callable[[str], object]) -> None:
        """Resumed connections have sent no certificate.  Each session is used once, because a failure spoils it."""
        def reconnect(tls: ssl.SSLContext) -> Peer:
            first = connect(tls, None)
            self.assert_served(first)
            again = connect(tls, first.socket.session)
            self.assert_served(again)
            return again

        def resume(tls: ssl.SSLContext) -> Peer:
            """A reload ends all sessions, and a node may need two reloads for files that an earlier test has replaced together."""
            again = last_result(lambda: reconnect(tls), lambda peer: peer.socket.session_reused)
            self.assertTrue(again.socket.session_reused)
            return again

        contexts = {(name, version): self.tls(name, version) for name in ("direct", "below", "spared", "lookalike") for version in VERSIONS}
        peers = {key: [resume(tls), connect(tls, None)] for key, tls in contexts.items()}
        sessions = {key: resumed.socket.session for key, (resumed, _) in peers.items()}
        self.assert_served(*(full for _, full in peers.values()))
        revoke(self.revoking("direct", "branch"))
        self.await_end(*(peer for (name, _), both in peers.items() if name != "spared" for peer in both))
        for (name, version), tls in contexts.items():
            is_spared = name == "spared"
            for peer in (connect(tls, None), connect(tls, sessions[name, version]), *peers[name, version]):
                self.assertEqual(peer.cluster_id() is not None, is_spared, (name, version))
        # The list of an intermediate CA, which has expired.
        revoke(self.revoking() + self.revoking("below", issuer="branch", is_expired=True) + self.pem("branch"))
        eventually("the new list", lambda: connect(contexts["direct", VERSIONS[1]], None).cluster_id())
        self.assertIsNone(connect(contexts["below", VERSIONS[1]], None).cluster_id())

    def bad_lists(self) -> list[tuple[str, str]]:
        good = self.revoking("spared")
        return [("revoked.pem", "no revocation list"), (good.replace(good.splitlines()[1], "AAAA"), "is damaged"),
                (good + good[:-40], "is incomplete"), (self.revoking(issuer="branch"), "not signed by a trusted CA"),
                (revocation_list(self.site.host.authority.certificate) + self.site.host.authority.pem(), "not signed by a trusted CA"),
                (revocation_list(self.maker.path("root"), is_delta=True), "is a delta"), (self.revoking() * 101, "more than 100")]

    def test_a_tenant_revokes_certificates(self) -> None:
        site = self.site
        for node in NODES:
            site.create("revoking", {"ssl.truststore.certificates": self.pem("root", "twin")}, node)
            self.check_revocations(lambda tls, session, node=node: site.connect(node, "MUTUAL", "revoking", tls, session=session),
                                   lambda text, node=node: site.change("revoking", {"ssl.crl": text}, node))
            for text, cause in self.bad_lists():
                with self.assertRaisesRegex((AssertionError, ProxyRefusal), f"ssl.crl.*{cause}"):
                    site.change("revoking", {"ssl.crl": text}, node)
            if node == "proxy":
                eventually("the rejected file is a trouble", lambda: b'muir_troubles{kind="unapplied-file"} 1' in
                           site.apis["proxy"].exchange("GET", "/metrics")[1])
            self.assertEqual([site.connect(node, "MUTUAL", "revoking", self.tls(name)).cluster_id() is None
                              for name in ("below", "spared")], [True, False])
        self.assertIn("CN=branch expired on 2020-02-01", site.api.get("tenants/revoking")["problem"])
        with self.assertRaisesRegex(AssertionError, "CN=root is older than the current one"):
            site.change("revoking", {"ssl.crl": self.revoking(is_expired=True)})
        site.change("revoking", {"ssl.crl": self.revoking(is_expired=True) + self.revoking("spared")})
        self.assertNotIn("no effect", site.api.get("tenants/revoking")["settings"].get("warning", ""))
        with self.assertRaisesRegex(AssertionError, "ssl.crl of a tenant needs ssl.truststore.certificates"):
            site.change("revoking", {"ssl.truststore.certificates": None})

    def test_a_key_store_that_cannot_be_used_does_not_delay_a_revocation(self) -> None:
        site = self.site
        store = pathlib.Path(site.proxy.settings["ssl.keystore.location"])
        intact = store.read_text()
        peers = [site.connect(node, "STAFF", "any", self.tls("direct")) for node in NODES]
        self.assert_served(*peers)
        try:
            replace_file(store, "damaged")
            replace_file(site.revoked_file, self.revoking("direct"))
            self.await_end(*peers)
            self.assert_served(*(site.connect(node, "STAFF", "any", self.tls("spared")) for node in NODES))
        finally:
            before = {log: log.read_text().count("Reloaded TLS") for log in (site.proxy.log, *(one.log for one in site.cluster.nodes))}
            replace_file(site.revoked_file, self.revoking())
            replace_file(store, intact)
            eventually("the files are read", lambda: all(log.read_text().count("Reloaded TLS") > count for log, count in before.items()))

    def test_a_listener_revokes_certificates(self) -> None:
        site = self.site
        logs = {"first": site.cluster.nodes[0].log, "proxy": site.proxy.log}

        def revoke(text: str) -> None:
            """Waits for both readers of the file, because the next round needs the new list."""
            before = {log: log.read_text().count("Reloaded TLS") for log in logs.values()}
            replace_file(site.revoked_file, text)
            eventually("the file is read", lambda: all(log.read_text().count("Reloaded TLS") > count for log, count in before.items()))

        for node, log in logs.items():
            def count_troubles(node: str = node) -> int:
                return int(re.findall(r'muir_troubles\{kind="revocation-list"\} (\d)',
                                      site.apis[node].exchange("GET", "/metrics")[1].decode())[0])

            self.check_revocations(lambda tls, session, node=node: site.connect(node, "STAFF", "any", tls, session=session), revoke)
            eventually("the expired list is a trouble", lambda: count_troubles() == 1)
            replace_file(site.revoked_file, self.revoking("spared")[:-40])
            eventually("the damaged list is a trouble", lambda: count_troubles() == 2)
            self.assertRegex(log.read_text(), "muir.ssl.crl.location.*is incomplete")
            self.assertEqual([site.connect(node, "STAFF", "any", self.tls(name)).cluster_id() is None for name in ("below", "spared")],
                             [True, False])
            if node == "proxy":
                with self.assertRaisesRegex(ProxyRefusal, "muir.ssl.crl.location.*is incomplete"):
                    Proxy(site.folder / "starting", site.proxy.upstream, site.proxy.settings, site.proxy.listeners).start()
            revoke(self.revoking())
            eventually("no trouble", lambda: count_troubles() == 0)

    def test_the_clusters_tokens_end_only_with_the_setting_or_a_tenant(self) -> None:
        site = self.site
        site.create("listing", {"principals": "User:carol"})
        for user in ("carol", "dave"):
            site.apis["second"].must("PUT", f"users/{user}", {"password": PASSWORD})
        eventually("both nodes have the users",
                   lambda: all(site.by_password(node, None, "dave").cluster_id() for node in ("first", "second")))
        carol, dave = ([site.by_password(node, None, user) for node in ("first", "second")] for user in ("carol", "dave"))
        of_tenant = site.connect("first", "LOGIN", "nobody")
        scram = Scram(SHA_512, "carol", PASSWORD)
        authenticate(of_tenant, scram.final(handshake(of_tenant, SHA_512) and authenticate(of_tenant, scram.first())[2]))
        tokens = [raw_tokens.create(dave[1]) for _ in range(3)]
        by_token = [[last_result(lambda node=node,
                                 token=token: site.by_password(node, None, token.id, password=base64.b64encode(token.hmac).decode(),
                                                                                 extensions=",tokenauth=true"), Peer.cluster_id)
                     for node in ("first", "second")] for token in tokens]
        self.assert_served(of_tenant, *carol, *(peer for both in by_token for peer in both))
        for token, period_ms in zip(tokens, (-1, 3_600_000), strict=False):
            self.assertEqual(raw_tokens.expire(dave[1], token.hmac, period_ms)[0], 0)
        site.apis["second"].must("DELETE", "users/carol")

        def knows_carol() -> bool:
            """Asks on her own connection, because the brokers and their shards learn of a deletion one after the other."""
            response = try_call(carol[1], "DescribeUserScramCredentials", 0, users=[{"name": "carol"}])
            return response is not None and response["results"][0]["error_code"] != "RESOURCE_NOT_FOUND"

        with contextlib.suppress(OSError):
            eventually("her broker has learned of the deletion", lambda: not knows_carol())
            self.assertIsNone(try_call(carol[1], "AlterUserScramCredentials", 0, upsertions=[scram_user("carol", "back-again")]))
        self.await_end(*carol, of_tenant, by_token[0][1], by_token[1][1])
        self.assert_served(*dave, by_token[0][0], by_token[1][0], *by_token[2])

    def test_without_the_setting_a_deletion_ends_connections_and_a_new_password_does_not(self) -> None:
        site = self.site
        for user in ("erin", "frank", "grace"):
            site.api.must("PUT", f"users/{user}", {"password": PASSWORD})
        erin, frank, grace = (site.by_password("first", None, user) for user in ("erin", "frank", "grace"))
        token = raw_tokens.create(grace)
        site.api.must("PUT", "users/erin", {"password": "second-secret"})
        site.api.must("DELETE", "users/frank")
        site.api.must("PUT", "users/frank", {"password": "second-secret"})
        self.await_end(frank)
        self.assertFalse(errors_in(call_once(erin, "AlterUserScramCredentials", 0, upsertions=[scram_user("erin", "third-secret")])))
        self.assert_served(erin, site.by_password("first", None, "frank", password="second-secret"))

        def as_staff(user: str) -> list[str]:
            options = site.as_user("staff", user, password="second-secret" if user == "erin" else PASSWORD)
            file = pathlib.Path(options[-1])
            file.write_text(file.read_text().replace("SASL_SSL", "SASL_PLAINTEXT"))
            return ["-b", site.addresses["first"]["STAFFLOGIN"], *options[2:]]

        self.assertIn(token.id, try_muir("user", "delete", "grace", *as_staff("erin")).stderr)
        self.await_end(grace)
        site.api.must("PUT", "users/grace", {"password": PASSWORD})
        must_muir("user", "delete", "grace", *as_staff("grace"))
        self.assertIsNone(site.by_password("first", None, token.id, password=base64.b64encode(token.hmac).decode(),
                                           extensions=",tokenauth=true").cluster_id())

    def test_a_removed_plain_user_ends_and_an_authority_only_with_the_setting_or_a_tenant(self) -> None:
        site = self.site
        site.create("trusting", {"principals": "User:CN=lookalike"})
        self.addCleanup(eventually, "the old trust store", lambda: all(site.connect(node, "STAFF", None, self.tls("lookalike")).cluster_id()
                                                                       for node in site.addresses))
        self.addCleanup(replace_file, site.trust_file, site.trust_file.read_text())
        removed, kept = ([site.connect(node, "STAFF", None, self.tls(name)) for node in ("first", *NODES)]
                         for name in ("lookalike", "spared"))
        removed += [site.connect("first", "MUTUAL", "trusting", self.tls("lookalike")), site.by_password("proxy", None, "staff", "PLAIN")]
        kept.append(site.by_password("proxy", None, "other", "PLAIN"))
        self.assert_served(*removed, *kept)
        replace_file(site.trust_file, self.pem("root"))
        key = "listener.name.stafflogin.plain.sasl.jaas.config"
        site.proxy.reload({**site.proxy.settings, key: str(site.proxy.settings[key]).replace("user_staff", "user_new")})
        self.await_end(*removed[1:])
        self.assert_served(removed[0], *kept)

    def test_the_list_has_all_nodes_and_a_tenant_sees_only_its_own(self) -> None:
        site = self.site
        for nodes, ids in ((("first", "second"), [1, 2]), (("proxy", "proxy"), [None, None])):
            for name in ("listed", "hidden"):
                site.create(name, {"super.users": "User:bob"}, nodes[1])
            alice, hidden = ([site.by_password(node, name) for node in nodes] for name in ("listed", "hidden"))
            unauthenticated = site.connect(nodes[0], "LOGIN", "listed")
            handshake(unauthenticated, SHA_512)
            operator, bob = site.operator(nodes[0]), site.as_user("listed", "bob", node=nodes[0])
            found = site.apis[nodes[0]].get("connections", tenant="listed")["connections"]
            self.assertEqual([(one["tenant"], one["user"], one["broker_id"], one["mechanism"], one["listener"]) for one in found],
                             [("listed", "alice", one, SHA_512, "LOGIN") for one in ids])
            self.assertEqual({one["port"] for one in found}, {peer.socket.getsockname()[1] for peer in alice})
            self.assertIn("These are 1 of 2 connections.", must_muir("connection", "list", "--tenant", "listed", "--limit", "1", *operator))
            self.assertLessEqual({"listed", "hidden", None},
                                 {one["tenant"] for one in muir_json("connection", "list", *operator)["connections"]})
            own = muir_json("connection", "list", *bob)["connections"]
            self.assertEqual({one["port"] for one in own if one["user"] != "bob"}, {one["port"] for one in found})
            self.assertEqual({(one["tenant"], one["listener"]) for one in own}, {(None, None)})
            for arguments, cause in ((["list", "--tenant", "hidden", *bob], "Only the operator"),
                                     (["close", "--tenant", "hidden", *bob], "Only the operator"),
                                     (["list", *site.as_user("listed", "alice", node=nodes[0])], "DESCRIBE_CONFIGS"),
                                     (["close", "--user", "bob", *site.as_user("listed", "alice", node=nodes[0])], "ALTER"),
                                     (["list", "--tenant", "lsted", *operator], "The tenant lsted does not exist"),
                                     (["close", "--tenant", "lsted", *operator], "The tenant lsted does not exist"),
                                     (["close", *operator], "Name the user or the tenant"),
                                     (["list", "--limit", "10001", *operator], "from 1 to 10000")):
                done = try_muir("connection", *arguments)
                self.assertEqual((done.returncode != 0, cause in done.stderr), (True, True), (arguments, done.stderr))
            mixed = [{"resource_type": kind, "resource_name": "any", "configs": [{"name": "user", "value": "alice"}]}
                     for kind in (CONNECTIONS, 2)]
            self.assertNotIn("NONE",
                             [one.error_code for one in call_once(alice[0], "IncrementalAlterConfigs", 1, resources=mixed).responses])
            self.assertEqual(muir_json("connection", "close", "--user", "alice", *operator), {"closed": 0})
            for verb in ("list", "close"):
                self.assertIn("needs --tenant", must_muir("connection", verb, "--user", "alice", *operator))
            self.assert_served(*alice)
            self.assertEqual(muir_json("connection", "close", "--user", "alice", *bob), {"closed": 2})
            self.await_end(*alice)
            self.assert_served(*hidden)
        console = DescribedClient(site.api.address, "bob@hidden", PASSWORD)
        self.assertEqual({(one["user"], one["mechanism"]) for one in console.get("connections")["connections"]},
                         {("alice", SHA_512), ("bob", "HTTP")})
        self.assertEqual(console.must("DELETE", "connections", {"user": "alice"}), {"closed": 2})


if __name__ == "__main__":
    unittest.main()
