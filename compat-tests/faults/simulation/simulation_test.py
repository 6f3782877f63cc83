#!/usr/bin/env python3
# test compat/simulation/rules tier=deep seconds=900 cpus=1: {} {build}/cluster_simulation {build}/muir
"""simulation_test.py PROGRAM MUIR: a seed replays exactly, found faults stay fixed, and the product cannot escape."""

import pathlib
import re
import subprocess
import sys
import unittest

from harness.paths import ROOT

HERE = pathlib.Path(__file__).resolve().parent
PROGRAM, MUIR = sys.argv[1:3]

# A static variable of a function or class, without `const` or `thread_local`.  A name before "(" is a function.
MUTABLE_STATIC = re.compile(r"^ +static (?!.*\b(?:const|constexpr|thread_local)\b)[\w:<>*& ,]+ (\w+)(?: = .*|\{.*\})?;", re.MULTILINE)
SHARED_BY_ALL_NODES = {
    "auth/acl/acl_index.cc: last", "server/tenancy/tenant/tenant_set.cc: last",  # These only have to be unique.
    "storage/log/producers/transaction_guards.cc: last",
    "auth/sasl/cyrus_library.cc: starting", "server/runtime/logger_tree.cc: tree",
    "wire/base/process_singleton.cc: creating", "wire/base/process_singleton.h: slot"}


def entries(name):
    return [line for line in (HERE / name).read_text().splitlines() if line and not line.startswith("#")]


def symbols(*arguments):
    return [line.split()[-1] for line in subprocess.check_output(["nm", *arguments], text=True).splitlines()]


def product_sources():
    for folder in ("wire", "storage", "auth", "server"):
        for path in (ROOT / folder).rglob("*"):
            if path.suffix in (".h", ".cc") and not re.search(r"_(test|testing|fuzz|bench)$", path.stem):
                yield path.relative_to(ROOT), path.read_text()


class Simulation(unittest.TestCase):
    def run_scenarios(self, *scenarios):
        result = subprocess.run([PROGRAM, "run", *scenarios], stdout=subprocess.PIPE, text=True, check=False)
        self.assertEqual(result.returncode, 0, result.stdout)
        return dict(re.findall(r"seed (\S+) passed with the digest (\w+)", result.stdout))

    def test_a_seed_replays_exactly_whatever_ran_before(self):
        scenarios = ["1", "1/1", "1:1", "2", "3", "133", "1000000", "2000000", "40000000001"]
        digests = self.run_scenarios(*scenarios)
        self.assertEqual(len(set(digests.values())), len(scenarios))
        self.assertEqual(self.run_scenarios(*reversed(scenarios)), digests)

    def test_the_scenarios_that_have_found_faults_pass(self):
        self.run_scenarios(*(line.split()[0] for line in entries("regressions.txt")))

    def test_the_rules_of_fetch_sessions_apply_to_each_case(self):
        cases = set()
        for seed in range(40_000_000_000, 40_000_000_010):
            output = subprocess.check_output([PROGRAM, "show", str(seed)], text=True, errors="replace")
            cases.update(re.findall(r"(\w+)=", re.findall(r"verified sessions: (.*)", output)[0]))
        self.assertEqual(cases, {"early", "expired", "records", "leader", "deletion", "followers",
                                 "revoked", "withheld", "restored", "former_id", "served"})

    def test_a_malformed_scenario_is_rejected(self):
        for text in ("x", "1/", "1:2,,3", "-1", ""):
            self.assertEqual(subprocess.run([PROGRAM, "run", text], capture_output=True, check=False).returncode, 2, text)

    def test_each_function_of_the_c_library_is_simulated_or_listed(self):
        used = {name.partition("@")[0] for name in symbols("--dynamic", "--undefined-only", MUIR) if "@GLIBC_" in name}
        simulated = set(symbols("--defined-only", "--extern-only", PROGRAM))
        self.assertLessEqual({"clock_gettime", "connect", "getrandom", "fdatasync"}, used & simulated)
        self.assertIn("pthread_create", simulated)  # The product calls it through std::thread.
        listed = re.compile("|".join(" ".join(entries("libc/real-functions.txt")).split()))
        self.assertEqual([name for name in sorted(used - simulated) if not listed.fullmatch(name)], [],
                         "define these in libc/, or say in libc/real-functions.txt why that is not needed")

    def test_nodes_share_no_mutable_static_variable(self):
        found = {f"{path}: {name}" for path, text in product_sources() for name in MUTABLE_STATIC.findall(text)}
        self.assertEqual(found, SHARED_BY_ALL_NODES, "use process_singleton() for the state of a process")

    def test_the_product_takes_neither_time_nor_randomness_from_the_processor(self):
        self.assertEqual([path for path, text in product_sources() if re.search("rdtsc|rdrand|rdseed|cntvct", text)], [])


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
