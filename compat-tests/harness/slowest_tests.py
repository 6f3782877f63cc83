"""slowest_tests.py RESULTS.xml...: the 20 tests that took longest, and the end of the output of each that failed."""

import pathlib
import sys
import xml.etree.ElementTree as tree

SHOWN_MAX = 20
LINES_OF_A_FAILURE, LINE_LENGTH_MAX = 12, 300


def main():
    paths = [path for path in map(pathlib.Path, sys.argv[1:]) if path.exists()]
    cases = [(case, path.parent.name) for path in paths for case in tree.parse(path).getroot().iter("testcase")]
    print(f"== the {SHOWN_MAX} slowest of {len(cases)} tests")
    for case, preset in sorted(cases, key=lambda entry: -float(entry[0].get("time")))[:SHOWN_MAX]:
        print(f"{float(case.get('time')):8.1f} s  {case.get('name')} ({preset})")
    for case, preset in cases:
        if case.get("status") == "fail":
            print(f"== failed: {case.get('name')} ({preset})")
            for line in case.findtext("system-out", "").splitlines()[-LINES_OF_A_FAILURE:]:
                print(line[:LINE_LENGTH_MAX])


if __name__ == "__main__":
    main()
