"""slowest_tests.py RESULTS.xml...: the 20 tests that took longest, the skipped ones, and the end of the output of each that failed.

Fails if there is no test at all, as when a name is misspelt.
"""

import pathlib
import sys
import xml.etree.ElementTree as tree

SHOWN_MAX = 20
LINES_OF_A_FAILURE, LINE_LENGTH_MAX = 12, 300


def main() -> int:
    paths = [path for path in map(pathlib.Path, sys.argv[1:]) if path.exists()]
    cases = [(case, path.stem) for path in paths for case in tree.parse(path).getroot().iter("testcase")]
    if not cases:
        print("no test has such a name; `ctest --test-dir build -N` lists them")
        return 1
    print(f"== the {min(SHOWN_MAX, len(cases))} slowest of {len(cases)} tests")
    for case, run in sorted(cases, key=lambda entry: -float(entry[0].get("time")))[:SHOWN_MAX]:
        print(f"{float(case.get('time')):8.1f} s  {case.get('name')} ({run})")
    for case, run in cases:
        if case.find("skipped") is not None:
            print(f"== skipped: {case.get('name')} ({run})")
        if case.get("status") == "fail":
            print(f"== failed: {case.get('name')} ({run})")
            for line in case.findtext("system-out", "").splitlines()[-LINES_OF_A_FAILURE:]:
                print(line[:LINE_LENGTH_MAX])
    return 0


if __name__ == "__main__":
    sys.exit(main())
