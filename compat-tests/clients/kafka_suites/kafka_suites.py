#!/usr/bin/env python3
"""./dev suites kafka [SUITE|TEST ...]: Apache Kafka's integration tests, each on its own cluster of Muir processes.

A TEST is CLASS, CLASS#METHOD or CLASS#METHOD[N], with or without the package.  If suites and tests are given, the tests
are searched in those suites.  With BROKER_KIND=kafka the processes are Apache Kafka's.  See docs/internals/testing-kafka.md.
"""

import argparse
import dataclasses
import pathlib
import queue
import sys
import tempfile
import threading
import time
from collections.abc import Collection, Iterator, Sequence

from clients.kafka_suites import results
from clients.kafka_suites.jvm import CLIENT_JARS, HERE, SERVER_JARS, Jvm, Suite, can_make_namespaces, compiled_harness
from clients.kafka_suites.results import Result
from clients.suites.verdicts import Listed
from harness.broker_process import default_kind
from harness.private_machine import SKIPPED
from harness.test_cache import CACHE, CannotPrepare

CORE = ["kafka_2.13"]
STORAGE_AND_OTHERS = ["kafka-storage", "kafka-metadata", "kafka-raft", "kafka-group-coordinator", "kafka-server-common"]
JVMS = (
    Jvm("servers", SERVER_JARS, 5, (
        Suite("core", CORE, "cluster", 266),
        Suite("core-scala", CORE, "scala", 565),
        Suite("server", ["kafka-server"], "cluster", 181),
        Suite("storage", STORAGE_AND_OTHERS, "cluster", 130),
        Suite("tools", ["kafka-tools"], "cluster", 468))),
    # These tests change the JAAS settings, so a JVM runs only one at a time.
    *(Jvm(f"sasl-{part}", SERVER_JARS, 1, (Suite("core-sasl", CORE, "sasl", 176),), part, parts=2) for part in range(2)),
    Jvm("clients", CLIENT_JARS, 4, (
        Suite("clients", ["kafka-clients-integration-tests"], "cluster", 459),
        Suite("core-earlier", CORE, "scala", 65, list(Listed.read(HERE / "earlier.txt").reasons)))),
)
SUITES = {suite.name: suite for jvm in JVMS for suite in jvm.suites}
EXCLUSIONS: dict[str, str] = Listed.read(HERE / "excluded.txt").reasons
WAVERING: dict[str, str] = Listed.read(HERE / "wavering.txt").reasons
PROGRESS_SECONDS = 30
REPEATED_TESTS_MAX = 40
ATTEMPTS_MAX = 4  # For a test of wavering.txt.  Any other gets two.


def run(jvms: Sequence[Jvm], folder: pathlib.Path, selected: Collection[str], options: argparse.Namespace) -> list[Result]:
    """Runs the JVMs in parallel, and prints failures and progress."""
    arrivals: queue.Queue[Result | None] = queue.Queue()

    def run_one(jvm: Jvm) -> None:
        try:
            for result in jvm.run(folder / jvm.name, selected, () if options.excluded else EXCLUSIONS, options.verbose):
                arrivals.put(result)
        except Exception as error:
            arrivals.put(Result(results.CRASH, jvm.suites[0].name, f"the JVM {jvm.name}", repr(error)))
        arrivals.put(None)

    for jvm in jvms:
        threading.Thread(target=run_one, args=(jvm,), daemon=True).start()
    found, printed_at = [], time.monotonic()
    for _ in jvms:
        for result in iter(arrivals.get, None):
            found.append(result)
            if result.state in results.FAILURES:
                print(f"   {result.state}  {result.test}  {result.reason[:200]}", flush=True)
            if time.monotonic() - printed_at > PROGRESS_SECONDS:
                printed_at = time.monotonic()
                print(f"   so far: {results.counts(found)}", flush=True)
    return found


def jvms_for(suites: Collection[str], jobs: int | None) -> list[Jvm]:
    jvms = [dataclasses.replace(jvm, jobs=min(jobs or jvm.jobs, jvm.jobs), suites=[one for one in jvm.suites if one.name in suites])
            for jvm in JVMS]
    return [jvm for jvm in jvms if jvm.suites]


def repeat_failures(found: list[Result], folder: pathlib.Path, options: argparse.Namespace) -> list[Result]:
    for attempt in range(2, ATTEMPTS_MAX + 1):
        failed = [one for one in found if one.state == results.FAIL and (attempt == 2 or results.reason_for(one.test, WAVERING))]
        if not 0 < len(failed) <= REPEATED_TESTS_MAX:
            break
        print(f"== attempt {attempt} of {len(failed)} tests, one at a time in each JVM", flush=True)
        repeated = run(jvms_for({one.suite for one in failed}, 1), folder / f"attempt-{attempt}", [one.test for one in failed], options)
        found = results.after_repetition(found, repeated)
    return found


def problems_of(found: Sequence[Result], suites: Collection[str], tests: Collection[str], ran_exclusions: bool) -> Iterator[str]:
    yield from (f"{name}: no such suite or test" for name in results.unknown_names(found, tests))
    if ran_exclusions:
        yield from results.failures([one for one in found if one.state == results.CRASH], WAVERING)
        yield from (f"{name}: passes; remove it from excluded.txt" for name in results.passing_names(found, EXCLUSIONS)
                    if not EXCLUSIONS[name].startswith("race:"))
        return
    yield from results.failures(found, WAVERING)
    if not tests:
        yield from results.missing_runs(found, {name: SUITES[name].runs_min for name in suites})
    if not tests and set(suites) == set(SUITES):
        for file, names in (("excluded.txt", EXCLUSIONS), ("wavering.txt", WAVERING)):
            yield from (f"{name}: no such test; remove it from {file}" for name in results.unknown_names(found, names))


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--excluded", action="store_true", help="run the excluded tests, and report those that pass")
    parser.add_argument("--jobs", type=int, default=1 if default_kind() == "kafka" else None, help="run fewer tests at a time in each JVM")
    parser.add_argument("--verbose", action="store_true", help="log the clients at DEBUG, and keep the logs of tests that pass")
    parser.add_argument("names", nargs="*", metavar="SUITE|TEST", help=f"the suites are {', '.join(SUITES)}")
    return parser.parse_args()


def main() -> int:
    options, start = parse_options(), time.monotonic()
    if not can_make_namespaces():
        print("skipped: failed to create network and process namespaces")
        return SKIPPED
    suites = [name for name in SUITES if name in options.names] or list(SUITES)
    tests = [name.removeprefix("org.apache.kafka.") for name in options.names if name not in SUITES]
    jvms = jvms_for(suites, options.jobs)
    (CACHE / "results").mkdir(parents=True, exist_ok=True)
    folder = pathlib.Path(tempfile.mkdtemp(prefix="kafka-", dir=CACHE / "results")).resolve()
    print(f"== Apache Kafka's tests against {default_kind()}; the logs are in {folder}", flush=True)
    for jvm in jvms:
        compiled_harness(jvm.pom_folder)
    found = run(jvms, folder / "attempt-1", tests or (EXCLUSIONS if options.excluded else ()), options)
    if not options.excluded:
        found = repeat_failures(found, folder, options)
    for one in found:
        if one.state == results.WAVERS:
            print(f"   WAVERS  {one.test}  {results.reason_for(one.test, WAVERING)}")
    for suite in sorted({one.suite for one in found}):
        print(f"{suite}: {results.counts(one for one in found if one.suite == suite)}")
    problems = list(problems_of(found, suites, tests, options.excluded))
    for problem in problems:
        print(f"   {problem}")
    print(f"kafka: {'FAILED' if problems else 'ok'}: {results.counts(found)} ({time.monotonic() - start:.0f} s)")
    return 1 if problems else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except CannotPrepare as failure:
        sys.exit(f"failed to prepare the tests: {failure}")
