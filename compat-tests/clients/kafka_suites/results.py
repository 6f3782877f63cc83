"""The results of Apache Kafka's tests, and the rules by which they fail a run."""

import collections
import dataclasses
from collections.abc import Collection, Iterable, Iterator, Mapping

PASS = "PASS"
FAIL = "FAIL"
CRASH = "CRASH"  # A node ended by a signal, or failed to stop.  The test is not repeated.
UNSUPPORTED = "UNSUPPORTED"  # The test needs what the harness cannot provide, and is not excluded.
EXCLUDED = "EXCLUDED"
SKIP = "SKIP"  # Kafka disables the test.
WAVERS = "WAVERS"  # The test failed, and passed when it was repeated.
FAILURES = (FAIL, CRASH, UNSUPPORTED)


@dataclasses.dataclass(frozen=True)
class Result:
    state: str
    suite: str
    test: str
    reason: str = ""


def parse(line: str) -> Result | None:
    """Returns the result in a line of Report.java, or None for any other line."""
    fields = line.split("\t")
    return Result(*fields[:4]) if len(fields) == 5 and fields[0] in (PASS, EXCLUDED, SKIP, *FAILURES) else None


def names_of(test: str) -> tuple[str, str, str]:
    """Returns the names by which a list can refer to a test: those of the run, the method and the class."""
    return test, test.partition("[")[0], test.partition("#")[0]


def reason_for(test: str, listed: Mapping[str, str]) -> str:
    return next((listed[name] for name in names_of(test) if name in listed), "")


def after_repetition(first: Iterable[Result], repeated: Iterable[Result]) -> list[Result]:
    by_test = {(one.suite, one.test): one for one in repeated}

    def combined(one: Result) -> Result:
        second = by_test.get((one.suite, one.test), one)
        if one.state == FAIL and second.state == PASS:
            return dataclasses.replace(one, state=WAVERS)
        return second if second.state == CRASH else one
    return [combined(one) for one in first]


def failures(results: Iterable[Result], wavering: Mapping[str, str]) -> Iterator[str]:
    for one in results:
        if one.state in FAILURES:
            yield f"{one.test}: {one.state}: {one.reason}"
        elif one.state == WAVERS and not reason_for(one.test, wavering):
            yield f"{one.test}: passed only when repeated, and wavering.txt has no cause: {one.reason}"


def missing_runs(results: Iterable[Result], expected: Mapping[str, int]) -> Iterator[str]:
    runs = collections.Counter(one.suite for one in results if one.state not in (EXCLUDED, SKIP))
    return (f"{suite}: {runs[suite]} tests ran, expected {count}" for suite, count in expected.items() if runs[suite] < count)


def unknown_names(results: Iterable[Result], names: Iterable[str]) -> list[str]:
    """Returns the names that refer to no test.  A name may lack its package."""
    known = {f".{name}" for one in results for name in names_of(one.test)}
    return [name for name in names if not any(full.endswith(f".{name}") for full in known)]


def passing_names(results: Collection[Result], names: Iterable[str]) -> list[str]:
    return [name for name in names if {one.state for one in results if name in names_of(one.test)} == {PASS}]


def counts(results: Iterable[Result]) -> str:
    states = collections.Counter(one.state for one in results)
    return (f"passed {states[PASS]}, passed when repeated {states[WAVERS]}, failed {sum(states[state] for state in FAILURES)}, "
            f"excluded {states[EXCLUDED]}, disabled by Kafka {states[SKIP]}")
