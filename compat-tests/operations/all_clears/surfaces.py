"""Reads what the commands, the HTTP API, the screens and the shipped alerts say about one thing."""

import enum
import json
import pathlib
import re
import subprocess
import tempfile
import typing
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from harness.commands import try_muir
from harness.exposition import Metrics
from harness.paths import ROOT
from harness.tenants.described_client import OPERATOR, DescribedClient
from operations.all_clears.observed_cluster import Observer
from operations.console.browser import Browser, wait_for

ALERTS = ROOT / "docs/operate/monitoring/alerts.yml"
UNHEALTHY = 4
OTHER_SERIES = {"muir_consumergroup_lag_seconds", "muir_link_lag_records"}
CLEAR_WORDS = {"yes", "running", "online", "in sync", "leading", "following", "up to date", "reading", "copying", "active"}
ALARM_WORDS = {"down", "disk failed", "disk full", "in trouble", "offline", "full", "below minimum", "under-replicated", "silent",
               "behind", "not ready", "failing", "paused"}
RULES_OF_STATES = re.compile(r"missing-|under-replicated|group-|link-")  # The other warnings are about settings.


class Says(enum.Enum):
    CLEAR = "an all-clear"
    ALARM = "an alarm"
    NEITHER = "neither"  # It is unknown or neutral, or the user may not see it.


class Thing(typing.NamedTuple):
    kind: str
    name: str = ""


class Place(typing.NamedTuple):
    """Where the state of a kind of thing is shown.  In each text, {} is its name."""

    command: str
    row: str  # A regular expression for its lines in the output.
    path: str
    statuses: Callable[[Any, str], list[Any]]
    screen: str
    row_on_screen: str  # The text of one cell of its rows, or the label of its tile.


def listed(*lists: str, key: str) -> Callable[[Any, str], list[Any]]:
    return lambda result, name: [row["status"] for one in lists for row in (result or {}).get(one, []) if str(row[key]) == name]


def own(result: Any, _: str) -> list[Any]:
    return [result["status"]]


PLACES = {
    "cluster": [Place("cluster health", "Healthy:", "cluster/health", own, "overview", "Cluster")],
    "broker": [Place("cluster describe", r"{} +127\.", "cluster", listed("brokers", key="id"), "brokers", "Broker {}")],
    "voter": [Place("cluster describe", r"{} +[\w-]{{22}} ", "cluster",
                    lambda result, name: listed("voters", key="id")(result["quorum"], name), "quorum", "{}")],
    "disks": [Place("cluster log-dirs", "{} +/", "log-dirs", listed("log_dirs", "unknown_brokers", key="broker_id"), "log-dirs", "{}")],
    "topic": [Place("topic list", "{} ", "topics", listed("topics", key="name"), "topics", "{}"),
              Place("topic describe {}", "0 ", "topics/{}", own, "topics/{}", "0")],
    "group": [Place("group lag", "{} ", "group-lags", listed("groups", key="group_id"), "groups", "{}"),
              Place("group describe {}", "Progress:", "groups/{}", own, "groups/{}", "Progress")],
    "link": [Place("link status", "{} ", "links", listed("links", key="name"), "links", "{}"),
             Place("link status {}", "State:", "links/{}", own, "links/{}", "State")],
    "tenant": [Place("tenant list", r"{}\s", "tenants", listed("tenants", key="name"), "tenants", "{}"),
               Place("", "", "tenants/{}", own, "tenants/{}", "State")],
    "account": [Place("", "", "account", own, "usage", "State")]}


def worst(readings: Sequence[Says]) -> Says:
    """Several rows are an all-clear only if each is."""
    return Says.ALARM if Says.ALARM in readings else Says.CLEAR if set(readings) == {Says.CLEAR} else Says.NEITHER


def from_command(observer: Observer, place: Place, name: str) -> Says:
    patience = [] if place.command.startswith(("tenant", "link")) else ["--timeout-ms", "6000"]
    done = try_muir(*place.command.format(name).split(), *observer.options, *patience)
    if place.command == "cluster health":
        word = re.search(r"Healthy: +(\w+)", done.stdout)
        assert (done.returncode == 0) == bool(word and word[1] == "yes"), done
        return {"yes": Says.CLEAR, "no": Says.ALARM}.get(word[1] if word else "", Says.NEITHER)
    rows = [re.split(r"\s{2,}|\t", line) for line in done.stdout.splitlines() if re.match(place.row.format(name), line)]
    return worst([Says.ALARM if row[-1] in ALARM_WORDS or "rejected" in row[-1] else Says.CLEAR if row[-1] in CLEAR_WORDS else Says.NEITHER
                  for row in rows])


def from_doctor(observer: Observer) -> Says:
    done = try_muir("doctor", *observer.options, "--timeout-ms", "6000", "-o", "json")
    result = json.loads(done.stdout)
    if any(one["severity"] == "error" or RULES_OF_STATES.match(one["rule"]) for one in result.get("findings", [])):
        assert done.returncode == UNHEALTHY, done
        return Says.ALARM
    return Says.NEITHER if done.returncode and result.get("warnings") != [] else Says.CLEAR


def statuses_in_api(observer: Observer, place: Place, name: str) -> list[Any]:
    status, result = observer.api.call("GET", place.path.format(name))
    return place.statuses(result, name) if status == 200 else []


def from_api(observer: Observer, place: Place, name: str) -> Says:
    levels = {"ok": Says.CLEAR, "error": Says.ALARM, "warning": Says.ALARM}
    return worst([levels.get(one["level"], Says.NEITHER) for one in statuses_in_api(observer, place, name)])


COLORS = """const [text] = arguments, has = (node, selector) => node.querySelector(selector) !== null;
    const tiles = [...document.querySelectorAll(".tile")].filter(tile => tile.firstChild.textContent === text);
    const rows = [...document.querySelectorAll("main .card:first-of-type tbody tr")]
        .filter(row => (row.cells[0].querySelector("a") ?? row.cells[0]).textContent === text);
    const shown = ".badge, dd", isDone = document.querySelector("main[aria-busy=false] :is(td, .tile, .empty:not(.loading), .error)");
    return isDone && {colors: (tiles.length ? tiles : rows).map(node =>
        has(node, `:is(${shown}):is(.bad, .warning)`) ? "ALARM" : has(node, `:is(${shown}).muted`) && !has(node, `:is(${shown}).good`)
            ? "NEITHER" : "CLEAR")};"""


def from_screen(browser: Browser, observer: Observer, place: Place, name: str) -> Says:
    browser.call("/url", {"url": "about:blank"})
    browser.call("/url", {"url": f"http://{observer.login}@{observer.api.address}/#/{place.screen.format(name)}"})
    colors = wait_for(f"the screen {place.screen}", lambda: browser.run(COLORS, place.row_on_screen.format(name)))["colors"]
    return worst([Says[color] for color in colors])


def cells(observer: Observer, things: Sequence[Thing]) -> Iterator[tuple[str, Callable[[], Says]]]:
    """Yields the name of each cell besides the screens, and the function that reads it."""
    for thing in things:
        for place in PLACES[thing.kind]:
            if place.command:
                yield f"muir {place.command.format(thing.name)} about {thing}", lambda p=place, n=thing.name: from_command(observer, p, n)
            yield f"GET {place.path.format(thing.name)} about {thing}", lambda p=place, n=thing.name: from_api(observer, p, n)
    if {"cluster", "link"} & {thing.kind for thing in things}:
        yield "muir doctor", lambda: from_doctor(observer)


def scrape_all(addresses: Sequence[str]) -> dict[str, float]:
    """Returns the series that the alerts use, as Prometheus would store them."""
    names, series = set(re.findall(r"\w+", ALERTS.read_text())) - {"muir_log_dir_usable_bytes"} | OTHER_SERIES, {}
    for address in addresses:
        target = {"job": "muir", "instance": address}
        text = subprocess.run(["curl", "-sf", "--noproxy", "*", "-m", "8", "-H", "Authorization: " + DescribedClient(
            address, *OPERATOR).headers["Authorization"], f"http://{address}/metrics"], capture_output=True, text=True).stdout
        samples = [(one.name, one.labels, one.value) for one in Metrics(text).samples if one.name in names] if text else []
        for name, labels, value in [("up", {}, float(bool(text))), *samples]:
            series[f"{name}{{{','.join(f'{key}={json.dumps(text)}' for key, text in (labels | target).items())}}}"] = value
    return series


def check_alerts(scrapes: Sequence[tuple[dict[str, float], int]], wanted: str) -> None:
    """Each scrape lasts for a number of half minutes.  At the end the alert `wanted` fires.  Without one, none ever does."""
    series = [{"series": name, "values": " ".join(f"{scrape[name]}x{count - 1}" if name in scrape else "stale" + " _" * (count - 1)
                                                  for scrape, count in scrapes)}
              for name in {name for scrape, _ in scrapes for name in scrape}]
    seconds = 30 * (sum(count for _, count in scrapes) - 1)
    ever = f'last_over_time(ALERTS{{alertstate="firing"}}[{seconds}s])'
    firing = f'ALERTS{{alertstate="firing",alertname="{wanted}"}}' if wanted else ever
    check = {"expr": f"group by (alertname) ({firing})", "eval_time": f"{seconds}s",
             "exp_samples": [{"labels": f'{{alertname="{wanted}"}}', "value": 1}] if wanted else []}
    with tempfile.TemporaryDirectory() as folder:
        file = pathlib.Path(folder, "tests.yml")
        file.write_text(json.dumps({"rule_files": [str(ALERTS)], "evaluation_interval": "30s",
                                    "tests": [{"interval": "30s", "input_series": series, "promql_expr_test": [check]}]}))
        done = subprocess.run(["promtool", "test", "rules", file], capture_output=True, text=True, timeout=300)
    assert done.returncode == 0, done.stdout + done.stderr
