#!/usr/bin/env python3
# test compat/proxy-suites/proxy tier=deep seconds=300: {} --every-version-test {build}/every_version_test --suite every-version --suite
#   timestamps --suite topic-ids muir-1 muir-3
# test compat/proxy-suites/tenant tier=deep seconds=300: {} --every-version-test {build}/every_version_test --suite every-version --suite
#   timestamps --suite topic-ids tenant-1 tenant-3
"""./dev suites proxy [ROW ...]: stock clients through the proxy, and inside a tenant of the broker.

  muir-1 muir-3 kafka-1 kafka-3   the suites of compat-tests/clients through the proxy, in front of one node or three
  tenant-1 tenant-3               the same inside a tenant of the broker
  new-groups                      Java consumer, share and streams groups through the proxy, without and with a tenant
  new-groups-muir                 the same with three nodes of Muir: through the proxy, and inside a tenant
  changes-muir changes-kafka      a load directly and through the proxy, while nodes restart, fail, join and move;
                                  Apache Kafka begins with a rolling upgrade from its previous release

Without a ROW all of these run.  `direct-muir-1`, `direct-kafka-3` and so on run the suites without a proxy, for
comparison, and only if they are named.  Every broker and the clients have a network namespace of their own.
"""

import argparse
import os
import pathlib
import shutil
import sys
import tempfile
import time
import traceback
from collections.abc import Callable

from harness import private_machine
from harness.paths import HARNESS, ROOT
from harness.test_cache import kafka_jars
from proxy.suites.access import InsideTenant, ThroughProxy, Way
from proxy.suites.client_rows import ClientRow
from proxy.suites.client_suites import all_suites
from proxy.suites.network import Network
from proxy.suites.new_groups import compiled_application, new_groups_of_muir_row, new_groups_row
from proxy.suites.upstream_changes import CHANGES, RELEASES, RESTART, UPGRADE, ChangesRow, previous_release

BUILD = ROOT / "build"
KAFKA_SIZING = "-Xmx512m -XX:+UseSerialGC -XX:TieredStopAtLevel=1"

# Runs in a new folder, prints what it finds, and returns whether it passed.
Row = Callable[[Network, pathlib.Path], bool]


def all_rows(options: argparse.Namespace, parser: argparse.ArgumentParser) -> dict[str, Row]:
    suites = all_suites(options.librdkafka_test, options.every_version_test)
    names = [suite.name for suite in suites]
    if unknown := set(options.suite) - set(names):
        parser.error(f"unknown suite {', '.join(sorted(unknown))}; choose from {', '.join(names)}")
    suites = [suite for suite in suites if suite.name in options.suite or not options.suite]
    set_ups = {"muir": (ThroughProxy(), "muir"), "tenant": (InsideTenant(), "muir"), "kafka": (ThroughProxy(), "kafka"),
               "direct-muir": (Way(), "muir"), "direct-kafka": (Way(), "kafka")}
    return {**{f"{name}-{nodes}": ClientRow(way, kind, nodes, suites)
               for name, (way, kind) in set_ups.items() for nodes in (1, 3)},
            "new-groups": new_groups_row,
            "new-groups-muir": new_groups_of_muir_row,
            "changes-muir": ChangesRow("muir", [RESTART, *CHANGES], options.compat_load),
            "changes-kafka": ChangesRow(f"kafka-{previous_release()}", [UPGRADE, *CHANGES], options.compat_load)}


def chosen_rows() -> dict[str, Row]:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("rows", nargs="*", metavar="ROW")
    parser.add_argument("--suite", action="append", default=[], help="run only this client suite; may be repeated")
    for program in "librdkafka_test", "every_version_test", "compat_load":
        parser.add_argument(f"--{program.replace('_', '-')}", type=pathlib.Path, default=BUILD / program,
                            metavar="PROGRAM")
    options = parser.parse_intermixed_args()
    rows = all_rows(options, parser)
    if unknown := set(options.rows) - set(rows):
        parser.error(f"unknown row {', '.join(sorted(unknown))}; choose from {', '.join(rows)}")
    return {name: rows[name] for name in options.rows or rows if options.rows or not name.startswith("direct-")}


def fetch_jars(names: list[str]) -> None:
    """Fetches what the rows need while Maven Central can still be reached."""
    if any("kafka" in name or name.startswith(("changes", "new-groups")) for name in names):
        kafka_jars(HARNESS / "java")
    if "changes-kafka" in names:
        kafka_jars(RELEASES / previous_release())
    if any(name.startswith("new-groups") for name in names):
        compiled_application()


def run_row(name: str, row: Row, network: Network) -> bool:
    """Keeps the folder of a row that fails."""
    print(f"== {name}", flush=True)
    began, folder = time.monotonic(), pathlib.Path(tempfile.mkdtemp(prefix=f"proxy-{name}-"))
    try:
        passed = row(network, folder)
    except Exception:  # The other rows still run.
        traceback.print_exc(file=sys.stdout)
        passed = False
    if passed:
        shutil.rmtree(folder)
    verdict = "passed" if passed else f"FAILED (logs and data are in {folder})"
    print(f"{name}: {verdict} after {time.monotonic() - began:.0f} s", flush=True)
    return passed


def main() -> int:
    rows = chosen_rows()
    fetch_jars(list(rows))
    private_machine.enter()
    os.environ.setdefault("MUIR_JAVA_SIZING", KAFKA_SIZING)
    with Network() as network:
        failed = [name for name, row in rows.items() if not run_row(name, row, network)]
    print(f"{len(rows) - len(failed)} of {len(rows)} rows passed", *(f"FAILED: {name}" for name in failed), sep="\n")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
