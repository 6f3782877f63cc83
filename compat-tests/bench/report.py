#!/usr/bin/env python3
"""./dev bench report: three nodes of Muir, and three of Apache Kafka, under the real load (docs/internals/benchmarks.md).

Rewrites the figures of docs/reference/performance.md and of the README.  It needs a quiet machine for up to 75 minutes.
After an interruption, the same command continues with the start that was not finished.
"""

import argparse
import hashlib
import json
import os
import pathlib
import re
import shutil
import sys
import time
from typing import Any

import real_load
import report_page
import report_rules as rules
from findings import Findings, benchmark, number, parser_for, tell
from harness.broker_process import muir_program
from harness.kafka_version import KAFKA_RELEASE
from harness.paths import ROOT
from report_rules import KAFKA_FEWER, KAFKAS, MUIR, RELEASE
from steady_machine import write_back
from stock_clients import StockClient
from subjects import BUILD, TUNED, fetch_kafka, kafka_sizing

FEWER_THREADS = {key: value for key, value in TUNED.items() if key.endswith(".threads")}
METHOD_OPTIONS = ("rates", "seconds", "warm_up_rate", "warm_up_step", "warm_up_steps_max", "starts", "without_kafka")


def newest_java() -> tuple[str, pathlib.Path]:
    """Returns the version and the program of the newest Java in /usr/lib/jvm or on the PATH."""
    programs = [*pathlib.Path("/usr/lib/jvm").glob("*/bin/java"), pathlib.Path(shutil.which("java") or "java").resolve()]
    found = [(version[1], program) for program in programs if (release := program.parent.parent / "release").exists()
             and (version := re.search(r'^JAVA_VERSION="(\d+(?:\.\d+)*)', release.read_text(encoding="utf-8"), re.MULTILINE))]
    if not found:
        sys.exit("found no Java with a file `release`, neither in /usr/lib/jvm nor on the PATH")
    return max(found, key=lambda one: [int(part) for part in one[0].split(".")])


def use_java(program: pathlib.Path, folder: pathlib.Path) -> None:
    """Leaves javac as it is, because the tests share the compiled classes, and may run on an older Java."""
    folder.mkdir()
    (folder / "java").symlink_to(program)
    os.environ["PATH"] = f"{folder}{os.pathsep}{os.environ['PATH']}"


def machine_seconds() -> tuple[float, float]:
    """Returns the idle time of all CPUs, and their whole time.  The kernel measures idle time, but only samples busy time at
    its tick.  A load with the same period can escape these samples, so the whole time comes from the clock."""
    idle, waiting_for_disks = map(int, pathlib.Path("/proc/stat").read_text(encoding="ascii").split()[4:6])
    return (idle + waiting_for_disks) / os.sysconf("SC_CLK_TCK"), time.monotonic() * (os.cpu_count() or 1)


def run_step(cluster: real_load.SecureCluster, client: StockClient, rate: int, seconds: float) -> rules.Step:
    records, before = max(round(rate * seconds), 1), machine_seconds()
    usage, latencies = cluster.run_load(client, records, rate)
    idle, whole = (now - then for now, then in zip(machine_seconds(), before, strict=True))
    return {"rate": rate, "records": records, "elapsed": usage.elapsed, "cpu": usage.cpu, "compiler": usage.compiler,
            "idle_share": idle / whole, "latencies_us": latencies["received"]}


def warm_up(cluster: real_load.SecureCluster, client: StockClient, options: argparse.Namespace, steps_max: int) -> list[rules.Step]:
    steps: list[rules.Step] = []
    while len(steps) < steps_max and not rules.is_warm(steps):
        step = run_step(cluster, client, options.warm_up_rate, options.warm_up_step)
        tell(f"  warm-up {len(steps) + 1} of at most {steps_max}: {report_page.summary([step])}; "
             f"the JIT takes {number(rules.compiler_share([step]) * 100)} % of a CPU")
        steps.append({**step, "latencies_us": []})
    return steps


def run_start(subject: str, client: StockClient, options: argparse.Namespace, folder: pathlib.Path) -> rules.Start:
    """Runs a new cluster.  The rates descend from that of the warm-up."""
    kind = "kafka" if subject in KAFKAS and not options.without_kafka else "muir"
    cluster = real_load.SecureCluster(folder, FEWER_THREADS if subject == KAFKA_FEWER else {}, [kind] * 3)
    for node in cluster.nodes:
        node.program = options.release if subject == RELEASE else None
    with kafka_sizing(real_load.KAFKA_HEAP), cluster, client.session():
        cluster.create_topic_and_acls()
        start: rules.Start = {"subject": subject, "measured": [],
                              "warm_up": warm_up(cluster, client, options, options.warm_up_steps_max if subject in KAFKAS else 1)}
        for rate in reversed(options.rates):
            write_back(folder)
            start["measured"].append(run_step(cluster, client, rate, options.seconds / len(options.rates)))
            tell(f"  {rate:,} records a second: {report_page.summary(start['measured'][-1:])}")
    if not options.keep:
        shutil.rmtree(folder)
    return start


def run_starts(findings: Findings, folder: pathlib.Path) -> None:
    """Ends at the first failure.  One client serves all starts, so that its own JIT is warm."""
    options, starts, builds = findings.options, findings.raw["starts"], list(findings.raw["conditions"]["builds"])
    client, count = StockClient(), (len(builds) + 1) * options.starts + 1
    try:
        while not findings.failures and (subject := rules.next_subject(starts, builds, options.starts)):
            with findings.part(f"start {len(starts) + 1} of {count}: {subject}"):
                starts.append(run_start(subject, client, options, folder / f"start-{len(starts) + 1}"))
    finally:
        client.kill()


def conditions_of(options: argparse.Namespace, java_version: str) -> dict[str, Any]:
    """Returns what must be the same for all starts of a report."""
    programs = {MUIR: pathlib.Path(muir_program()), RELEASE: options.release}
    return {"builds": {name: hashlib.sha256(program.read_bytes()).hexdigest() for name, program in programs.items() if program},
            "kafka": KAFKA_RELEASE, "java": java_version, "processors": os.cpu_count(),
            **{name: getattr(options, name) for name in METHOD_OPTIONS}}


def earlier_starts(path: pathlib.Path, conditions: dict[str, Any]) -> list[rules.Start]:
    if not path.exists():
        return []
    raw = json.loads(path.read_text(encoding="utf-8"))["raw"]
    if raw.get("conditions") != conditions:
        sys.exit(f"{path} is of another build or other options; remove it, or name another file")
    return list(raw["starts"])


def arguments() -> argparse.Namespace:
    parser = parser_for(__doc__, touched_gib=9, may_publish=False)
    parser.add_argument("--rates", type=int, nargs="+", default=[100, 250], help="records a second; they share the measured time")
    parser.add_argument("--seconds", type=float, default=300, help="the measured time of a start")
    parser.add_argument("--starts", type=int, default=3, help="of each broker")
    parser.add_argument("--warm-up-rate", type=int, default=real_load.RATE, metavar="RATE")
    parser.add_argument("--warm-up-step", type=float, default=60, metavar="SECONDS", help="Muir gets one step")
    parser.add_argument("--warm-up-steps-max", type=int, default=8, metavar="STEPS", help="then Kafka is measured, warm or not")
    parser.add_argument("--release", type=pathlib.Path, metavar="PROGRAM", help="also measure this result of `./dev build optimized`")
    parser.add_argument("--tree", type=pathlib.Path, default=ROOT, help="a folder with copies of the two pages, to write there instead")
    parser.add_argument("--from", type=pathlib.Path, dest="stored", metavar="FILE", help="measure nothing, and use a complete run's data")
    parser.add_argument("--without-kafka", action="store_true", help="tests this script: Muir also stands in for Apache Kafka")
    options = parser.parse_args()
    options.rates, options.release = sorted(set(options.rates)), options.release and options.release.resolve()
    if min(*options.rates, options.seconds, options.starts, options.warm_up_rate, options.warm_up_step, options.warm_up_steps_max) <= 0:
        parser.error("rates, durations and counts must be positive")
    if options.release and not options.release.is_file():
        parser.error(f"{options.release} is missing; `./dev build optimized` makes it")
    is_other_build = not options.stored and pathlib.Path(muir_program()).resolve() != (BUILD / "muir").resolve()
    if (options.without_kafka or is_other_build) and options.tree.resolve() == ROOT:
        parser.error("--without-kafka and MUIR need --tree, because the manual compares the build of `./dev run` with Apache Kafka")
    return options


def main() -> int:
    options = arguments()
    if options.stored:
        report_page.Report(json.loads(options.stored.read_text(encoding="utf-8"))).write(options.tree)
        return 0
    fetch_kafka()
    java_version, java = newest_java()
    conditions = conditions_of(options, java_version)
    options.raw = options.raw or BUILD / "bench" / f"report-{hashlib.sha256(json.dumps(conditions).encode()).hexdigest()[:12]}.json"
    starts = earlier_starts(options.raw, conditions)
    with benchmark("report", options) as (findings, folder):
        tell(f"Java {java_version}; {options.raw} has {len(starts)} finished starts")
        use_java(java, folder / "programs")
        findings.raw.update(conditions=conditions, starts=starts)
        run_starts(findings, folder)
        if not findings.failures:
            with findings.part(f"rewriting {report_page.PAGE} and {report_page.README}"):
                report = report_page.Report(findings.stored())
                findings.figures += report.figures()
                report.write(options.tree)
                print(report_page.paragraph(*report.notes(report.rates)))
        return findings.finish()


if __name__ == "__main__":
    sys.exit(main())
