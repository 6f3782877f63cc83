# test suites/kafka-results tier=first seconds=60
"""Tests the rules by which results fail a run, and the form of the lists."""

import unittest

from clients.kafka_suites import results
from clients.kafka_suites.kafka_suites import EXCLUSIONS, SUITES, WAVERING, problems_of
from clients.kafka_suites.results import CRASH, EXCLUDED, FAIL, PASS, SKIP, UNSUPPORTED, WAVERS, Result


def runs(*states: str) -> list[Result]:
    return [Result(state, "core", f"api.SomeTest#test[{number}]") for number, state in enumerate(states, 1)]


class Rules(unittest.TestCase):
    def test_only_a_failure_that_then_passes_wavers(self) -> None:
        combined = results.after_repetition(runs(FAIL, FAIL, FAIL, CRASH, FAIL), runs(PASS, SKIP, CRASH, PASS))
        self.assertEqual(combined, runs(WAVERS, FAIL, CRASH, CRASH, FAIL))

    def test_a_listed_cause_excuses_only_wavering(self) -> None:
        found = runs(WAVERS, FAIL, CRASH, UNSUPPORTED, PASS)
        self.assertEqual(len(list(results.failures(found, {}))), 4)
        self.assertEqual(len(list(results.failures(found, {"api.SomeTest#test": "a race"}))), 3)

    def test_excluded_and_disabled_tests_have_not_run(self) -> None:
        self.assertEqual(list(results.missing_runs(runs(PASS, SKIP, EXCLUDED), {"core": 2})), ["core: 1 tests ran, expected 2"])

    def test_a_name_must_match_whole_words(self) -> None:
        names = ["SomeTest", "api.SomeTest#test", "SomeTest#test[1]", "SomeTest#test[2]", "Test"]
        self.assertEqual(results.unknown_names(runs(PASS), names), names[3:])

    def test_an_exclusion_is_stale_if_all_its_runs_pass(self) -> None:
        names = ["api.SomeTest#test[1]", "api.SomeTest#test", "api.OtherTest"]
        self.assertEqual(results.passing_names(runs(PASS, FAIL), names), names[:1])

    def test_a_whole_run_without_results_reports_each_suite_and_entry(self) -> None:
        self.assertEqual(len(list(problems_of([], SUITES, [], False))), len(SUITES) + len(EXCLUSIONS) + len(WAVERING))

    def test_each_entry_has_a_reason(self) -> None:
        for name, reason in EXCLUSIONS.items():
            self.assertRegex(reason, "^(in-process|deviation|version|test|race): .", name)
        self.assertTrue(all(WAVERING.values()))


if __name__ == "__main__":
    unittest.main()
