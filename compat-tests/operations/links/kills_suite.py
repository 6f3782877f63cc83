#!/usr/bin/env python3
"""Kills each kind of process at each step of a switch, and cuts off a proxy.  Arguments such as `driver:seal` or `cut` select cases."""

import concurrent.futures
import sys
import traceback

from operations.links.load.switch_faults import KINDS, STEPS, cut_off_at, kill_at

CASES_AT_ONCE = 3
CASES = [(kind, step) for kind in KINDS for step in STEPS] + [("cut", step) for step in ("watch", "hold", "drain", "seal", "turn")]


def passes(case: tuple[str, str]) -> bool:
    kind, step = case
    try:
        print(f"{kind}:{step}: {cut_off_at(step) if kind == 'cut' else kill_at(kind, step)}", flush=True)
    except (AssertionError, OSError, RuntimeError):
        print(f"{kind}:{step}: FAILED\n{traceback.format_exc()}", flush=True)
        return False
    return True


def main(names: set[str]) -> int:
    cases = [case for case in CASES if not names or names & {*case, ":".join(case)}]
    with concurrent.futures.ProcessPoolExecutor(CASES_AT_ONCE) as pool:
        passed = sum(pool.map(passes, cases))
    print(f"{passed} of {len(cases)} cases have passed")
    return 0 if cases and passed == len(cases) else 1


if __name__ == "__main__":
    sys.exit(main(set(sys.argv[1:])))
