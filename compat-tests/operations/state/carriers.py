"""Applies the features that copy or remove state, and compares each kind with its cell in docs/reference/state.md."""

import contextlib
import pathlib
import re
import secrets
import tempfile
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from harness.cluster.link_side import Side
from harness.commands import must_muir, try_muir
from harness.disk.loop_disk import LoopDisk
from harness.paths import ROOT
from harness.polling import last_result
from operations.state.probes import PROBES, SEEN_THROUGH, Probe, create_topics, join_group, usage, working_access
from operations.state.sites import NEIGHBOUR, OPERATOR, TENANT, Owner, Site, eventually
from operations.state.stock_clients import StockClients

State = dict[tuple[str, int, str], Any]  # By row, probe and owner.
KEPT = {"follows", "at promotion", "returns", "needs the key", "stays"}
LOST = "**lost**"
DELETION = "deletion of a tenant"
DISK_MIB = 1024


def read_catalog() -> dict[str, dict[str, str]]:
    """Returns the cells by column and row."""
    page = (ROOT / "docs/reference/state.md").read_text(encoding="utf-8").split("generated below")[1]
    head, _, *rows = ([cell.strip() for cell in line.strip("|").split("|")] for line in page.splitlines() if line.startswith("|"))
    assert {row[0] for row in rows} == {*PROBES, *SEEN_THROUGH}, "each row needs a probe"
    return {column: {row[0]: row[index] for row in rows} for index, column in enumerate(head)}


class Host:
    """The production cluster of one host, through all its moves."""

    def __init__(self, stack: contextlib.ExitStack, tenants: Sequence[str], has_own_disks: bool) -> None:
        self.stack, self.catalog, self.has_own_disks = stack, read_catalog(), has_own_disks
        self.root = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="state-")))
        self.step, self.has_lost_schemas = 0, False
        self.site = self.new_site("first").start(stack)
        self.owners = [self.add_owner(name) for name in (OPERATOR, *tenants)]
        self.owners[0].source = stack.enter_context(Side(self.root / "outside", "muir", 1, {"muir.shards": "1"}).cluster).bootstrap
        self.empty = self.read_all(self.rows_with(DELETION, {"removed", "blocks"}))
        self.change_all()

    def new_site(self, name: str, store: pathlib.Path | None = None) -> Site:
        disk = self.stack.enter_context(LoopDisk(self.root / f"{name}-disk", DISK_MIB)) if self.has_own_disks else None
        return Site(self.root, name, store, disk)

    def add_owner(self, name: str) -> Owner:
        if name != OPERATOR:
            self.site.add_tenant(name)
        create_topics(owner := Owner(self.site, name))
        owner.skips_ids = self.has_lost_schemas  # A loss concerns all registries, also later ones.
        return owner

    def probes(self, rows: Sequence[str] = tuple(PROBES)) -> Iterator[tuple[tuple[str, int, str], Probe, Owner]]:
        for row in rows:
            for index, probe in enumerate(PROBES[row]):
                for owner in self.owners:
                    if probe.for_tenant in (None, owner.is_tenant):
                        yield (row, index, owner.name), probe, owner

    def change_all(self) -> State:
        self.step += 1
        for _, probe, owner in self.probes():
            probe.change(owner, self.step)
        return self.read_all()

    def read_all(self, rows: Sequence[str] = tuple(PROBES)) -> State:
        return {key: probe.read(owner) for key, probe, owner in self.probes(rows)}

    def expect_no_removed_access(self) -> None:
        """It does not wait, because removed access must not work for a moment either."""
        for owner in self.owners[1:]:
            assert all(step == owner.step for _, step in working_access(owner)), f"{owner.name} has {working_access(owner)}"

    def move_to(self, site: Site) -> None:
        self.site = site
        for owner in self.owners:
            owner.site = site

    def rows_with(self, column: str, cells: set[str]) -> list[str]:
        return [row for row in PROBES if self.catalog[column][row] in cells]

    def expect(self, before: State, rows: Sequence[str]) -> None:
        for key, probe, owner in (one for one in self.probes(rows) if one[0] in before):
            def attempt(probe: Probe = probe, owner: Owner = owner) -> Any:
                with contextlib.suppress(AssertionError):
                    return probe.read(owner)
                return None

            def holds(found: Any, key: Any = key, probe: Probe = probe) -> bool:
                return found is not None and probe.holds(before[key], found)

            assert holds(last_result(attempt, holds)), f"{key}: {before[key]} has become {probe.read(owner)}"

    def expect_losses(self, before: State, column: str, *announcements: str) -> None:
        for key, probe, owner in self.probes(self.rows_with(column, {LOST})):
            assert probe.read(owner) != before[key], f"{key} is not lost"
            assert all(key[0] in " ".join(text.split()) for text in announcements), f"{key} is not announced: {announcements}"
        for row in self.rows_with(column, KEPT):
            assert not any(row in text for text in announcements), f"{row} is announced as lost: {announcements}"

    def findings(self, rule: str) -> str:
        return "".join(one["evidence"] for one in self.site.json("doctor")["findings"] if one["rule"] == rule)

    def begin_standby(self) -> Site:
        standby = self.new_site(f"standby-{self.step}").start(self.stack)
        standby.follow(self.site, f"standby-{self.step}")  # The manual demands a new name for each link.
        return standby

    def await_standby(self, standby: Site, state: State) -> None:
        """A pass over the groups that finds a new one has begun after the last change.  The second shows that it has ended."""
        primary = self.site
        for number in range(2):
            primary.muir("group", "reset-offsets", f"mark-{self.step}-{number}", "--topic", self.owners[0].names["configured"],
                         "--to-offset", 0, "--execute")
            count = len(primary.json("group", "list")["groups"])
            eventually("the groups are copied", lambda count=count: standby.json("link", "status", standby.link)["groups"] >= count)
        self.move_to(standby)
        self.expect(state, self.rows_with("standby", {"follows"}))
        self.move_to(primary)

    def lose_schemas(self) -> None:
        self.has_lost_schemas = True
        for owner in self.owners:
            owner.skips_ids = True

    def fail_over(self, meanwhile: Callable[[Site], None] = lambda _: None, goes_back: bool = False) -> None:
        primary, standby = self.site, self.begin_standby()
        meanwhile(standby)
        state = self.change_all()
        self.await_standby(standby, state)
        check = standby.json("link", "check", standby.link)
        announced = [self.findings("not-on-standby"), " ".join(one["subject"] for one in check if one["code"] == "not-copied")]
        self.site.node.kill()
        report = standby.json("link", "failover", standby.link, "--yes")
        announced.append("; ".join(report["not_copied"]))
        assert not report["warnings"], report
        # The operator may have closed the primary by these.  What a tenant has changed is its own matter.
        assert report["restrictions"], report
        of_operator = rf"(?!.*({TENANT}|{NEIGHBOUR})).*item-.*|max\.topics=\d+ of the tenant \w+"
        assert all(re.fullmatch(of_operator, one["change"]) for one in report["restrictions"]), report
        self.move_to(standby)
        self.expect_no_removed_access()
        self.expect(state, self.rows_with("standby", KEPT))
        self.expect_losses(state, "standby", *announced)
        self.lose_schemas()
        if goes_back:
            self.go_back(primary)
        self.site.muir("link", "delete", standby.link, "--yes")

    def go_back(self, old: Site) -> None:
        state, promoted = self.change_all(), self.site
        old.node.start()
        old.muir("link", "delete", "import", "--yes")  # The reversed link copies all topics, and must not overlap it.
        old.muir("link", "reverse", promoted.link, "--source", promoted.node.address, "--yes")
        wanted = promoted.json("acl", "list")["acls"]
        for acl in (one for one in old.json("acl", "list")["acls"] if one not in wanted):
            eventually("the link names the revoked ACL", lambda: "revoked-acls" in old.muir("link", "status", promoted.link))
            old.muir("acl", "remove", "--principal", acl["principal"], "--resource", f"topic:{acl['resource_name']}", "--yes")
        old.muir("link", "status", promoted.link, "--wait")
        old.muir("link", "switch", promoted.link, "--no-proxy", "--yes",
                 *(f"--accept=direct-member:{owner.prefix}members" for owner in self.owners))
        promoted.node.kill()
        self.move_to(old)
        self.expect_no_removed_access()
        # The manual says that the old cluster keeps those that were removed before the reversal.
        kept = ("protections", "the operator's quotas")
        self.expect(state, [row for row in self.rows_with("standby", KEPT) if row not in kept])
        assert all(state[key] <= found for key, found in self.read_all(kept).items()), (state, self.read_all(kept))

    def drill(self, standby: Site) -> None:
        primary, before = self.site, self.change_all()
        self.await_standby(standby, before)
        standby.muir("link", "drill", standby.link, "--yes")
        during = self.change_all()
        self.move_to(standby)
        self.expect(during, self.rows_with("drill", {"follows"}))
        self.expect(before, [row for row in self.rows_with("drill", {"waits"}) if row != "schemas"])
        self.move_to(primary)
        standby.muir("link", "drill", standby.link, "--end", "--yes")

    def undelete(self, standby: Site | None = None, once_confirmed: Callable[[], None] = lambda: None) -> None:
        """The tiered and the compacted topics return under other names, and so without offsets."""
        state = self.change_all()
        self.site.sync_disk()
        for owner in self.owners:
            for kind, name in list(owner.names.items()):
                owner.muir("topic", "delete", name, "--yes")
                if standby:
                    eventually("the copy is released", lambda stored=owner.prefix + name: try_muir(
                        "config", "set", "--topic", stored, "flush.ms=99999999", "-b", standby.node.address).returncode == 0)
                owner.names[kind] = f"{kind}-{self.step}" if kind in ("tiered", "compacted") else name
                owner.muir("topic", "undelete", name, "--as", owner.names[kind])
                if standby and kind == "tiered":
                    eventually("the link says what to do",
                               lambda: "undelete it with the same name" in str(standby.json("link", "status", standby.link)["problems"]))
                    standby.muir("topic", "delete", owner.prefix + name, "--yes")
                    standby.muir("topic", "undelete", owner.prefix + name, "--as", owner.prefix + owner.names[kind])
        once_confirmed()
        self.expect(state, [row for row in self.rows_with("undelete", KEPT) if row != "the offsets of groups"])

    def rotate_key(self) -> None:
        state = self.change_all()
        file, key = self.root / "keys" / f"{TENANT}.key", secrets.token_hex(32) + "\n"
        for text, line in ((file.read_text() + key, "line 2"), (key, "line 1")):
            file.with_suffix(".new").write_text(text)
            file.with_suffix(".new").replace(file)
            eventually(f"the broker needs only {line}", lambda line=line: line in self.site.muir("tenant", "describe", TENANT))
        self.expect(state, list(PROBES))

    def cut_power(self) -> None:
        """The power fails after each change of a synced kind, and after an undelete and the end of a tenant."""
        self.step += 1
        synced, site = self.rows_with("power cut", {"synced"}), self.site
        for key, probe, owner in self.probes():
            site.sync_disk()
            probe.change(owner, self.step)
            if key[0] in synced:
                confirmed = {key: probe.read(owner)}
                site.cut_power()
                self.expect(confirmed, [key[0]])
        self.expect_no_removed_access()
        self.undelete(once_confirmed=site.cut_power)
        self.offboard(once_confirmed=site.cut_power)

    def offboard(self, once_confirmed: Callable[[], None] = lambda: None) -> None:
        """A tenant gives notice and stays.  Then one leaves, and a new tenant gets its name."""
        state, site = self.change_all(), self.site
        staying, leaving = self.owners[1], self.owners[-1 - self.step % (len(self.owners) - 1)]
        for owner in staying, leaving:
            rejected = site.side.try_muir("tenant", "delete", owner.name, "--grace", "7d", "--yes")
            assert rejected.returncode != 0 and "protect" in rejected.stderr, rejected
        staying.muir("topic", "unprotect", f"item-{self.step}*")
        site.muir("tenant", "delete", staying.name, "--grace", "7d", "--yes")
        eventually("the tenant has no access", lambda: not working_access(staying))
        site.muir("tenant", "resume", staying.name)
        eventually("the tenant has access", lambda: working_access(staying))
        staying.muir("topic", "protect", f"item-{self.step}*")
        self.expect(state, list(PROBES))

        join_group(leaving, self.step, session_timeout_ms=6000)  # The deletion waits for the end of each session.
        billed = usage(leaving)[1]
        leaving.muir("topic", "unprotect", f"item-{self.step}*")
        site.sync_disk()
        site.muir("tenant", "delete", leaving.name, "--grace", "1s", "--yes")
        eventually("the tenant is deleted", lambda: not site.has_tenant(leaving.name))
        once_confirmed()
        new = self.owners[self.owners.index(leaving)] = self.add_owner(leaving.name)
        assert not working_access(new, self.step), "the new tenant has the users of the old one"
        for key, found in self.read_all(self.rows_with(DELETION, {"removed", "blocks"})).items():
            assert key[2] != new.name or found == self.empty[key], f"{key} is not removed: {found}"
        self.expect({key: one for key, one in state.items() if key[2] != new.name}, list(PROBES))
        bills = site.json("tenant", "usage", new.name)["tenants"]
        assert any(one["is_deleted"] and one["usage"]["written.bytes"] >= billed for one in bills), (billed, bills)

    def restore(self) -> None:
        state, old = self.change_all(), self.site
        check = old.json("tiered", "check", *old.store_words())
        assert not check["missing"] and not check["unlisted"], check
        announced = [self.findings("not-in-store"), "; ".join(one for one in check["not_restored"] if "not complete" not in one)]
        old.await_uploads(3)
        new = self.new_site(f"restored-{self.step}", old.store)
        eventually("the pieces are uploaded", lambda: not any(
            f"offsets of {owner.prefix}{name} " in " ".join(try_muir("tiered", "restore", *new.store_words()).stdout.split())
            for owner in self.owners for name in ("_schemas", owner.names["compacted"])))
        old.node.kill()
        announced.append(must_muir("tiered", "restore", *new.store_words(), "--execute").rpartition("Not restored:")[2])
        self.move_to(new.start(self.stack))
        new.await_tenant()
        self.expect_no_removed_access()
        self.expect(state, self.rows_with("restore", KEPT))
        self.expect_losses(state, "restore", *announced)
        new.muir("tiered", "take-over", *new.store_words(), "--execute", "--force")
        self.lose_schemas()


CARRIERS: dict[str, Callable[[Host], None]] = {
    "failover": Host.fail_over,
    "drill": lambda host: host.fail_over(host.drill),
    "undelete-beside-standby": lambda host: host.fail_over(host.undelete),
    "way-back": lambda host: host.fail_over(goes_back=True),
    "offboarding": Host.offboard,
    "undelete": Host.undelete,
    "rotation": Host.rotate_key,
    "restore": Host.restore,
    "power-cut": Host.cut_power,
}


def carry(names: Sequence[str], is_year: bool) -> None:
    """A year has a second tenant, and the stock clients of both work before and after each carrier."""
    with contextlib.ExitStack() as stack:
        host = Host(stack, (TENANT, NEIGHBOUR) if is_year else (TENANT,), has_own_disks="power-cut" in names)
        work = StockClients(stack, host.root).work if is_year else lambda _: None
        work(host.owners[1:])
        for name in names:
            print(f"  {name}", flush=True)
            CARRIERS[name](host)
            host.expect_no_removed_access()
            work(host.owners[1:])
        host.change_all()
