#!/usr/bin/env python3
"""Runs real clients in their old releases against one broker, outside and inside a tenant, and then through a switch.

BROKER_KIND=kafka-3.9 runs them against Apache Kafka 3.9, without the tenant and the switch.
"""

import argparse
import functools
import pathlib
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable

from clients.old import scenarios, tools
from clients.old.drivers import DRIVERS
from clients.old.endpoint import endpoints
from clients.old.switch import check_switch
from harness.broker_process import default_kind
from harness.test_cache import CannotPrepare

CHECKS = {**{name: functools.partial(scenarios.checks_of, driver) for name, driver in DRIVERS.items()},
          "telegraf": tools.telegraf_checks, "burrow": tools.burrow_checks}
NAMES = [*CHECKS, "switch"]


def passes(name: str, check: Callable[[], None]) -> bool:
    began = time.monotonic()
    try:
        check()
    except (AssertionError, CannotPrepare, OSError, RuntimeError, subprocess.SubprocessError) as failure:
        print(f"FAILED {name}: {failure}", flush=True)
        return False
    print(f"ok {name} ({time.monotonic() - began:.1f} s)", flush=True)
    return True


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="NAME", help=f"any of {', '.join(NAMES)}")
    names = parser.parse_args().names or (NAMES if default_kind() == "muir" else list(CHECKS))
    if unknown := set(names) - set(NAMES):
        parser.error(f"no such client: {', '.join(sorted(unknown))}; there are {', '.join(NAMES)}")
    results = []
    if clients := [name for name in names if name in CHECKS]:
        with tempfile.TemporaryDirectory(prefix="old-clients-") as folder, endpoints(pathlib.Path(folder, "broker")) as found:
            results += [passes(f"{name} {endpoint.name} {what}", check)
                        for name in clients for endpoint in found for what, check in CHECKS[name](endpoint, pathlib.Path(folder))]
    if "switch" in names:
        results.append(passes("switch", check_switch))
    print(f"old clients against {default_kind()}: {sum(results)} of {len(results)} checks ok")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
