#!/usr/bin/env python3
# test compat/tenant-removal-table tier=deep seconds=300
"""Every credential, times every way to remove it, times every door.  Prints the table.

Each row has a tenant of its own.  Node 1 takes the change and node 2 has the connections, or the proxy does both.  A row
at "own" has a proxy without tenants instead, which has the credential in its file, or passes it through to node 2.  A cell
has the seconds from the return of the change until the door has shut, or - if the row does not concern that door.
"""

import concurrent.futures
import dataclasses
import pathlib
import select
import tempfile
import time
import unittest
from collections.abc import Callable

from harness.commands import must_muir
from harness.polling import eventually, last_result
from harness.proxy_process import Proxy
from harness.schema_client import call_once, errors_in
from harness.security.raw_login import handshake
from harness.security.revocation_list import revocation_list
from harness.security.sasl_broker import PLAIN_MODULE
from harness.tenants.belongings import scram_user
from harness.tenants.described_client import DescribedClient
from tenants.removal.hosting_site import (BOOTSTRAP, LISTENERS, PASSWORD, SHA_256, SHA_512, Changes, Site, has_ended, park_in_fetch,
                                          replace_file)
from tenants.security.secured_servers import Peer, tls_of

PASSWORDS = (SHA_256, SHA_512, "PLAIN")
TOKEN, CERTIFICATE, PRINCIPAL, NETWORK = "OAUTHBEARER", "certificate", "operator's user", "network"
CREDENTIALS = (*PASSWORDS, TOKEN, CERTIFICATE, PRINCIPAL, NETWORK)
PASSED = "passed through"
HTTP_DOORS = {"console": "/", "API": "/api/v1/topics", "metrics": "/metrics"}
DOORS = ("busy", "quiet", "fetching", "bootstrap", *HTTP_DOORS)
BROKER, PROXY, OWN = "second", "proxy", "own"
ROWS_AT_ONCE = 24
PAUSE_SECONDS = 0.2


@dataclasses.dataclass(frozen=True)
class Way:
    name: str
    node: str
    credentials: tuple[str, ...]
    remove: Callable[["Row"], object]
    spares_bob: bool = True
    shuts_http: bool = True
    is_lasting: bool = True  # A new connection is not served either.


@dataclasses.dataclass
class Row:
    way: Way
    credential: str
    number: int
    seconds: dict[str, float | None] = dataclasses.field(default_factory=dict)
    bystander: Peer | None = None
    proxy: Proxy | None = None  # Only a row at OWN has one.

    @property
    def tenant(self) -> str:
        return f"row{self.number}"

    @property
    def user(self) -> str:
        return {CERTIFICATE: "CN=alice", PRINCIPAL: "staff", PASSED: self.tenant}.get(self.credential, "alice")

    @property
    def source(self) -> str:
        """The admin listener limits the failures of each address."""
        return f"127.1.{self.number}.1"


def own_alice(password: str | None) -> Changes:
    """Returns the keys of a proxy for its own user alice."""
    return {"muir.proxy.scram.alice": password and f"{SHA_512}=[name=alice,password={password}]",
            "listener.name.stafflogin.plain.sasl.jaas.config":
            f'{PLAIN_MODULE} required user_{"alice" if password else "other"}="{password}";'}


class Table(unittest.TestCase):
    def setUp(self) -> None:
        self.site = site = self.enterContext(Site(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="removal-")))))
        site.start()
        self.tls = {"alice": tls_of(site.customer.alice), "bob": tls_of(site.customer.authority.issue("bob", "/CN=bob"))}
        self.bearer = site.customer.bearer()
        self.settings: dict[str, Changes] = {TOKEN: site.customer.oauth(), CERTIFICATE: site.customer.trust(),
                                             PRINCIPAL: {"principals": "User:staff"}}

    def by_command(self, row: Row, changes: Changes) -> None:
        must_muir("tenant", "alter", row.tenant, *self.site.operator("first"),
             *(f"--unset={key}" if value is None else f"--set={key}={value}" for key, value in changes.items()))

    def by_kafka(self, row: Row, password: str | None) -> None:
        bob = self.site.by_password("first", row.tenant, "bob")
        for mechanism in (1, 2):
            change = {"deletions": [{"name": "alice", "mechanism": mechanism}]} if password is None else {
                "upsertions": [scram_user("alice", password) | {"mechanism": mechanism, "salted_password": bytes(32 * mechanism)}]}
            self.assertFalse(errors_in(call_once(bob, "AlterUserScramCredentials", 0, **change)))

    def ways_for_users(self) -> list[Way]:
        site = self.site

        def by_api(row: Row, *methods: str) -> None:
            for method in methods:
                site.api.must(method, f"tenants/{row.tenant}/users/alice", {"password": "another"} if method == "PUT" else None)

        return [
            Way("delete user: CLI", BROKER, PASSWORDS, lambda row: must_muir("user", "delete", "alice", *site.as_user(row.tenant, "bob"))),
            Way("delete user: HTTP API", BROKER, PASSWORDS, lambda row: by_api(row, "DELETE")),
            Way("delete user: Kafka", BROKER, PASSWORDS, lambda row: self.by_kafka(row, None)),
            Way("delete user: file", PROXY, PASSWORDS, lambda row: site.edit_file(row.tenant, site.in_file("alice", None))),
            Way("delete, create: HTTP API", BROKER, PASSWORDS, lambda row: by_api(row, "DELETE", "PUT")),
            Way("new password: CLI", BROKER, PASSWORDS,
                lambda row: must_muir("tenant", "alter", row.tenant, "--user", "alice", *site.operator("first"), given="another\n")),
            Way("new password: HTTP API", BROKER, PASSWORDS, lambda row: by_api(row, "PUT")),
            Way("new password: Kafka", BROKER, PASSWORDS, lambda row: self.by_kafka(row, "another")),
            Way("new password: file", PROXY, PASSWORDS, lambda row: site.edit_file(row.tenant, site.in_file("alice", "another")))]

    def ways_for_settings(self) -> list[Way]:
        site = self.site
        revoked = revocation_list(site.customer.authority.certificate, site.customer.alice.certificate)
        changes: list[tuple[str, tuple[str, ...], Changes, bool]] = [
            ("remove issuer", (TOKEN,), dict.fromkeys(site.customer.oauth()), True),
            ("replace CA", (CERTIFICATE,), site.host.trust(), False),
            ("revoke", (CERTIFICATE,), {"ssl.crl": revoked}, True),
            ("remove principal", (PRINCIPAL,), {"principals": "User:other"}, True),
            ("remove network", (NETWORK,), {"networks": "127.0.0.0/16"}, True)]
        means: list[tuple[str, str, Callable[[Row, Changes], None]]] = [
            ("CLI", BROKER, self.by_command), ("HTTP API", BROKER, lambda row, keys: site.change(row.tenant, keys)),
            ("file", PROXY, lambda row, keys: site.edit_file(row.tenant, keys))]
        ways = [Way(f"{name}: {how}", node, credentials, lambda row, keys=keys, apply=apply: apply(row, keys), spares_bob)
                for name, credentials, keys, spares_bob in changes for how, node, apply in means]
        return ways + [Way(f"remove host name: {how}", node, (SHA_512, TOKEN, CERTIFICATE), spares_bob=False, shuts_http=False,
                           remove=lambda row, apply=apply: apply(row, {"server.names": f"other-{row.tenant}.localhost"})) for how, node,
                       apply in means[1:]]

    def ways_for_all(self) -> list[Way]:
        site = self.site

        def close_by_command(row: Row) -> None:
            must_muir("connection", "close", "--tenant", row.tenant, "--user", row.user,
                 *site.operator("first" if row.way.node == BROKER else PROXY))

        def close_by_api(row: Row) -> None:
            closed = site.apis["first" if row.way.node == BROKER else PROXY].must("DELETE", "connections",
                                                                                  {"tenant": row.tenant, "user": row.user})
            self.assertEqual(closed, {"closed": 3 if row.way.node == BROKER else 4})

        return [
            Way("suspend: CLI", BROKER, CREDENTIALS, lambda one: must_muir("tenant", "suspend", one.tenant, *site.operator("first")),
                False),
            Way("suspend: file", PROXY, CREDENTIALS, lambda row: site.edit_file(row.tenant, {"state": "suspended"}), False),
            Way("delete tenant: HTTP API", BROKER, CREDENTIALS, lambda row: site.api.call("DELETE", f"tenants/{row.tenant}"), False),
            Way("delete tenant: file", PROXY, CREDENTIALS, lambda row: site.edit_file(row.tenant, {}), False),
            *(Way(f"close: {how}", node, credentials, close, shuts_http=False, is_lasting=False) for node in (BROKER, PROXY)
              for how, close, credentials in (("CLI", close_by_command, CREDENTIALS), ("HTTP API", close_by_api, (SHA_512,))))]

    def ways_for_own_proxy(self) -> list[Way]:
        site = self.site

        def reload(row: Row, changes: Changes) -> None:
            assert row.proxy
            row.proxy.reload({key: value for key, value in {**row.proxy.settings, **changes}.items() if value is not None})

        def close(row: Row) -> None:
            must_muir("connection", "close", "--user", row.user, *site.operator(row.tenant))

        revoked = revocation_list(site.customer.authority.certificate, site.customer.alice.certificate)

        def revoke(row: Row) -> None:
            replace_file(site.folder / f"{row.tenant}.crl", revoked)
            reload(row, {})

        changes: list[tuple[str, tuple[str, ...], Changes]] = [
            ("delete user", (SHA_512, "PLAIN"), own_alice(None)), ("new password", (SHA_512, "PLAIN"), own_alice("another")),
            ("remove mechanism", (SHA_512, "PLAIN", TOKEN), {"sasl.enabled.mechanisms": SHA_256}),
            ("replace issuer", (TOKEN,), {"sasl.oauthbearer.expected.issuer": "https://other.example"}),
            ("replace subject claim", (TOKEN,), {"sasl.oauthbearer.sub.claim.name": "email"}),
            ("replace CA", (CERTIFICATE,), {"ssl.truststore.location": str(site.host.authority.certificate)})]
        return [*(Way(f"{name}: file", OWN, credentials, lambda row, keys=keys: reload(row, keys), shuts_http=False)
                  for name, credentials, keys in changes),
                Way("revoke: file", OWN, (CERTIFICATE,), revoke, shuts_http=False),
                Way("close: CLI", OWN, (SHA_512, TOKEN, CERTIFICATE), close, shuts_http=False, is_lasting=False),
                Way("delete user: HTTP API", OWN, (PASSED,), lambda row: site.api.must("DELETE", f"users/{row.user}"), shuts_http=False)]

    def start_own_proxy(self, row: Row) -> None:
        site = self.site
        upstream, listeners = site.addresses[BROKER]["PLAINTEXT"], {name: LISTENERS[name] for name in ("PLAINTEXT", "STAFF", "STAFFLOGIN")}
        key_store = {key: value for key, value in site.proxy.settings.items() if key.startswith("ssl.key")}
        settings = {**key_store, **site.customer.oauth(), **own_alice(PASSWORD), "ssl.client.auth": "required",
                    "ssl.truststore.type": "PEM", "ssl.truststore.location": str(site.customer.authority.certificate),
                    "sasl.enabled.mechanisms": f"PLAIN,{SHA_256},{SHA_512},{TOKEN}", "muir.connections.close.on.removal": "true",
                    "muir.proxy.scram.bob": f"{SHA_256}=[name=bob,password={PASSWORD}]",
                    "muir.proxy.scram.secret": "a long text for the salts"}
        if row.way.name.startswith("revoke"):
            (file := site.folder / f"{row.tenant}.crl").write_text(revocation_list(site.customer.authority.certificate))
            settings["muir.ssl.crl.location"] = str(file)
        if row.credential == PASSED:
            upstream, listeners = site.addresses[BROKER]["STAFFLOGIN"], {"STAFFLOGIN": "SASL_PLAINTEXT"}
            settings = {"muir.proxy.credentials": "passthrough", "muir.proxy.upstream.security.protocol": "SASL_PLAINTEXT"}
            for user in (row.user, "bob"):
                site.api.must("PUT", f"users/{user}", {"password": PASSWORD})
                eventually("node 2 has the user", lambda user=user: site.by_password(BROKER, None, user).cluster_id())
        row.proxy = site.enter_context(Proxy(site.folder / row.tenant, upstream, {**settings, "muir.shards": 1}, listeners))
        site.add_proxy(row.tenant, row.proxy)

    def connect(self, row: Row, port: str = "") -> Peer:
        """`port` is empty or BOOTSTRAP."""
        node, tenant = (row.tenant + port, None) if row.proxy else (row.way.node + port, row.tenant)
        if row.credential == CERTIFICATE:
            return self.site.connect(node, "MUTUAL" if tenant else "STAFF", tenant, self.tls["alice"], row.source)
        if row.credential == TOKEN:
            peer = self.site.connect(node, "LOGIN" if tenant else "STAFFLOGIN", tenant, source=row.source)
            return peer.show_token(self.bearer)
        mechanism = {PRINCIPAL: "PLAIN", NETWORK: SHA_512, PASSED: SHA_512}.get(row.credential, row.credential)
        return self.site.by_password(node, tenant, row.user, mechanism, source=row.source)

    def http_doors(self, row: Row) -> dict[str, Callable[[], bool]]:
        """These doors take only the passwords of the tenant's users.  A proxy has no API for tenants."""
        if row.credential not in (*PASSWORDS, NETWORK) or not row.way.shuts_http:
            return {}
        client = DescribedClient(self.site.apis[row.way.node].address, f"alice@{row.tenant}", PASSWORD, row.source)
        doors = {name: path for name, path in HTTP_DOORS.items() if (name, row.way.node) != ("API", PROXY)}
        for path in doors.values():
            self.assertEqual(last_result(lambda path=path: client.status(path), lambda status: status != 429, pause=PAUSE_SECONDS), 200,
                             (row, path))
        return {name: lambda path=path: client.status(path) in (401, 403) for name, path in doors.items()}

    def run_row(self, row: Row) -> None:
        site, node = self.site, row.way.node
        users = ["alice"] * (row.credential in (*PASSWORDS, NETWORK)) + ["bob"] * (row.way.spares_bob and row.credential != CERTIFICATE)
        if node != OWN:
            site.create(row.tenant, {"principals": "Tenant:*", **self.settings.get(row.credential, {})}, node, users)
        busy, quiet, fetching = (self.connect(row) for _ in range(3))
        self.assertTrue(busy.cluster_id() and quiet.cluster_id(), row)
        park_in_fetch(fetching)
        if node == OWN:
            row.bystander = site.by_password(row.tenant, None, "bob", SHA_512 if row.credential == PASSED else SHA_256)
        elif not row.way.spares_bob:
            row.bystander = site.by_password(node, "neighbour")
        elif row.credential == CERTIFICATE:
            row.bystander = site.connect(node, "MUTUAL", row.tenant, self.tls["bob"])
        else:
            row.bystander = site.by_password(node, row.tenant, "bob")
        doors = {"busy": lambda: busy.cluster_id() is None, "quiet": lambda: has_ended(quiet), "fetching": lambda: has_ended(fetching),
                 **self.http_doors(row)}
        if node != BROKER and row.credential != PASSED:  # That port may lead to node 1, which closes no connection.
            bootstrap = self.connect(row, BOOTSTRAP)
            self.assertTrue(bootstrap.cluster_id(), row)
            doors["bootstrap"] = lambda: has_ended(bootstrap)
        self.assertEqual(select.select([quiet.socket, fetching.socket], [], [], 0)[0], [], row)

        def await_shut(door: str) -> float | None:
            return time.monotonic() if last_result(doors[door], pause=PAUSE_SECONDS) else None

        with concurrent.futures.ThreadPoolExecutor(len(doors)) as threads:
            shut_at = {"busy": threads.submit(await_shut, "busy")}
            row.way.remove(row)
            began = time.monotonic()
            shut_at |= {door: threads.submit(await_shut, door) for door in doors if door != "busy"}
        row.seconds = {door: (end := shut.result()) and max(0.0, end - began) for door, shut in shut_at.items()}
        for peer in busy, quiet, fetching:
            peer.socket.close()  # select() takes only the first 1024 descriptors.
        # A client without SASL may connect to a suspended tenant, to be told why it cannot write.
        is_served = not row.way.is_lasting or (row.credential == CERTIFICATE and row.way.name.startswith("suspend"))
        self.assertEqual(self.is_served_again(row), is_served, row)

    def is_served_again(self, row: Row) -> bool:
        if row.way.name.startswith("remove mechanism"):
            return bool(handshake(self.site.connect(row.tenant, "STAFFLOGIN"), row.credential)[0] == 0)
        try:
            return self.connect(row).cluster_id() is not None
        except (TypeError, OSError):  # It was closed during the login.
            return False

    def test_every_door_shuts_and_the_bystanders_stay(self) -> None:
        for node in (BROKER, PROXY):
            self.site.create("neighbour", node=node)
        ways = self.ways_for_users() + self.ways_for_settings() + self.ways_for_all() + self.ways_for_own_proxy()
        pairs = [(way, credential) for way in ways for credential in way.credentials]
        rows = [Row(way, credential, number) for number, (way, credential) in enumerate(pairs)]
        for row in rows:
            if row.way.node == OWN:
                self.start_own_proxy(row)  # A process ends with the thread that has started it.
        with concurrent.futures.ThreadPoolExecutor(ROWS_AT_ONCE) as threads:
            outcomes = [threads.submit(self.run_row, row) for row in rows]
        stays = [row.bystander is not None and row.bystander.cluster_id() is not None for row in rows]
        print(f"{'credential':16}{'removal':28}{'at':8}", *(f"{door:9}" for door in DOORS), "bystander")
        for row, has_stayed in sorted(zip(rows, stays, strict=True), key=lambda pair: (*CREDENTIALS, PASSED).index(pair[0].credential)):
            cells = ("-" if door not in row.seconds else "OPEN" if row.seconds[door] is None else f"{row.seconds[door]:.1f}"
                     for door in DOORS)
            print(f"{row.credential:16}{row.way.name:28}{'broker' if row.way.node == BROKER else row.way.node:8}",
                  *(f"{cell:9}" for cell in cells),
                  "stays" if has_stayed else "CLOSED")
        for row, outcome in zip(rows, outcomes, strict=True):
            with self.subTest(row.way.name, credential=row.credential, at=row.way.node):
                outcome.result()
        self.assertEqual([row for row, has_stayed in zip(rows, stays, strict=True) if None in row.seconds.values() or not has_stayed], [])


if __name__ == "__main__":
    unittest.main()
