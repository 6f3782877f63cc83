"""slowest_tests.py RESULTS.xml...: the 20 tests that took longest, the skipped ones, and the end of the output of each that failed.

Fails if there is no test at all, as when a name is misspelt.  With MUIR_FORBID_SKIPS=1 it also fails if a test was
skipped that is not in compat-tests/allowed-skips.txt.  Removes the logs of nodes, except those of failed tests.
"""

import os
import pathlib
import shutil
import sys
import xml.etree.ElementTree as tree

SHOWN_MAX = 20
LINES_OF_A_FAILURE, LINE_LENGTH_MAX = 12, 300
ALLOWED_SKIPS = pathlib.Path(__file__).parent.parent / "allowed-skips.txt"


def may_skip(name: str) -> bool:
    return not os.environ.get("MUIR_FORBID_SKIPS") or any(line.split()[:1] == [name] for line in ALLOWED_SKIPS.read_text().splitlines())


def main() -> int:
    paths = [path for path in map(pathlib.Path, sys.argv[1:]) if path.exists()]
    cases = [(case, path.stem) for path in paths for case in tree.parse(path).getroot().iter("testcase")]
    if not cases:
        print("no test has such a name; `ctest --test-dir build -N` lists them")
        return 1
    print(f"== the {min(SHOWN_MAX, len(cases))} slowest of {len(cases)} tests")
    for case, run in sorted(cases, key=lambda entry: -float(entry[0].get("time")))[:SHOWN_MAX]:
        print(f"{float(case.get('time')):8.1f} s  {case.get('name')} ({run})")
    failed = {case.get("name", "").replace("/", "-") for case, _ in cases if case.get("status") == "fail"}
    logs = os.environ.get("MUIR_TEST_LOGS")
    for folder in sorted(pathlib.Path(logs).glob("*/")) if logs else []:
        if folder.name in failed:
            print(f"== the logs of a failed test's nodes are in {folder}")
        else:
            shutil.rmtree(folder)
    has_forbidden_skip = False
    for case, run in cases:
        is_skipped = case.find("skipped") is not None
        if not is_skipped and case.get("status") != "fail":
            continue
        outcome = "skipped" if is_skipped else "failed"
        if is_skipped and not may_skip(case.get("name", "")):
            has_forbidden_skip, outcome = True, f"skipped, and not in {ALLOWED_SKIPS.name}"
        print(f"== {outcome}: {case.get('name')} ({run})")
        for line in case.findtext("system-out", "").splitlines()[-LINES_OF_A_FAILURE:]:
            print(line[:LINE_LENGTH_MAX])
    return int(has_forbidden_skip)


if __name__ == "__main__":
    sys.exit(main())
