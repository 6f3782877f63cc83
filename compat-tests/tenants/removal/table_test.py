#!/usr/bin/env python3
# test compat/tenant-removal-table tier=deep seconds=300
"""Every credential, times every way to remove it, times every door.  Prints the table.

Each row has a tenant of its own.  Node 1 takes the change and node 2 has the connections, or the proxy does both.  A cell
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
from harness.polling import last_result
from harness.schema_client import call_once, errors_in
from harness.security.revocation_list import revocation_list
from harness.tenants.belongings import scram_user
from harness.tenants.described_client import DescribedClient
from tenants.removal.hosting_site import PASSWORD, SHA_256, SHA_512, Changes, Site, has_ended, park_in_fetch
from tenants.security.secured_servers import Peer, tls_of

PASSWORDS = (SHA_256, SHA_512, "PLAIN")
TOKEN, CERTIFICATE, PRINCIPAL, NETWORK = "OAUTHBEARER", "certificate", "operator's user", "network"
CREDENTIALS = (*PASSWORDS, TOKEN, CERTIFICATE, PRINCIPAL, NETWORK)
HTTP_DOORS = {"console": "/", "API": "/api/v1/topics", "metrics": "/metrics"}
DOORS = ("busy", "quiet", "fetching", *HTTP_DOORS)
BROKER, PROXY = "second", "proxy"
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

    @property
    def tenant(self) -> str:
        return f"row{self.number}"

    @property
    def user(self) -> str:
        return {CERTIFICATE: "CN=alice", PRINCIPAL: "staff"}.get(self.credential, "alice")

    @property
    def source(self) -> str:
        """The admin listener limits the failures of each address."""
        return f"127.1.{self.number}.1"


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
            self.assertEqual(closed, {"closed": 3})

        return [
            Way("suspend: CLI", BROKER, CREDENTIALS, lambda one: must_muir("tenant", "suspend", one.tenant, *site.operator("first")),
                False),
            Way("suspend: file", PROXY, CREDENTIALS, lambda row: site.edit_file(row.tenant, {"state": "suspended"}), False),
            Way("delete tenant: HTTP API", BROKER, CREDENTIALS, lambda row: site.api.call("DELETE", f"tenants/{row.tenant}"), False),
            Way("delete tenant: file", PROXY, CREDENTIALS, lambda row: site.edit_file(row.tenant, {}), False),
            *(Way(f"close: {how}", node, credentials, close, shuts_http=False, is_lasting=False) for node in (BROKER, PROXY)
              for how, close, credentials in (("CLI", close_by_command, CREDENTIALS), ("HTTP API", close_by_api, (SHA_512,))))]

    def connect(self, row: Row) -> Peer:
        node = row.way.node
        if row.credential == CERTIFICATE:
            return self.site.connect(node, "MUTUAL", row.tenant, self.tls["alice"], row.source)
        if row.credential == TOKEN:
            peer = self.site.connect(node, "LOGIN", row.tenant, source=row.source)
            return peer.show_token(self.bearer)
        mechanism = {PRINCIPAL: "PLAIN", NETWORK: SHA_512}.get(row.credential, row.credential)
        return self.site.by_password(node, row.tenant, row.user, mechanism, source=row.source)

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
        site.create(row.tenant, self.settings.get(row.credential), node, users)
        busy, quiet, fetching = (self.connect(row) for _ in range(3))
        self.assertTrue(busy.cluster_id() and quiet.cluster_id(), row)
        park_in_fetch(fetching)
        if not row.way.spares_bob:
            row.bystander = site.by_password(node, "neighbour")
        elif row.credential == CERTIFICATE:
            row.bystander = site.connect(node, "MUTUAL", row.tenant, self.tls["bob"])
        else:
            row.bystander = site.by_password(node, row.tenant, "bob")
        doors = {"busy": lambda: busy.cluster_id() is None, "quiet": lambda: has_ended(quiet), "fetching": lambda: has_ended(fetching),
                 **self.http_doors(row)}
        self.assertEqual(select.select([quiet.socket, fetching.socket], [], [], 0)[0], [], row)

        def await_shut(door: str) -> float | None:
            return time.monotonic() if last_result(doors[door], pause=PAUSE_SECONDS) else None

        with concurrent.futures.ThreadPoolExecutor(len(doors)) as threads:
            shut_at = {"busy": threads.submit(await_shut, "busy")}
            row.way.remove(row)
            began = time.monotonic()
            shut_at |= {door: threads.submit(await_shut, door) for door in doors if door != "busy"}
        row.seconds = {door: (end := shut.result()) and max(0.0, end - began) for door, shut in shut_at.items()}
        # A client without SASL may connect to a suspended tenant, to be told why it cannot write.
        is_served = not row.way.is_lasting or (row.credential == CERTIFICATE and row.way.name.startswith("suspend"))
        self.assertEqual(self.is_served_again(row), is_served, row)

    def is_served_again(self, row: Row) -> bool:
        try:
            return self.connect(row).cluster_id() is not None
        except (TypeError, OSError):  # It was closed during the login.
            return False

    def test_every_door_shuts_and_the_bystanders_stay(self) -> None:
        for node in (BROKER, PROXY):
            self.site.create("neighbour", node=node)
        pairs = [(way, credential) for way in self.ways_for_users() + self.ways_for_settings() + self.ways_for_all()
                 for credential in way.credentials]
        rows = [Row(way, credential, number) for number, (way, credential) in enumerate(pairs)]
        with concurrent.futures.ThreadPoolExecutor(ROWS_AT_ONCE) as threads:
            outcomes = [threads.submit(self.run_row, row) for row in rows]
        stays = [row.bystander is not None and row.bystander.cluster_id() is not None for row in rows]
        print(f"{'credential':16}{'removal':28}{'at':8}", *(f"{door:9}" for door in DOORS), "bystander")
        for row, has_stayed in sorted(zip(rows, stays, strict=True), key=lambda pair: CREDENTIALS.index(pair[0].credential)):
            cells = ("-" if door not in row.seconds else "OPEN" if row.seconds[door] is None else f"{row.seconds[door]:.1f}"
                     for door in DOORS)
            print(f"{row.credential:16}{row.way.name:28}{'broker' if row.way.node == BROKER else 'proxy':8}",
                  *(f"{cell:9}" for cell in cells),
                  "stays" if has_stayed else "CLOSED")
        for outcome in outcomes:
            outcome.result()
        self.assertEqual([row for row, has_stayed in zip(rows, stays, strict=True) if None in row.seconds.values() or not has_stayed], [])


if __name__ == "__main__":
    unittest.main()
