"""The base of the isolation tests, and the program that runs each of them with and without the others' objects."""

import argparse
import functools
import pathlib
import sys
import tempfile
import unittest
from collections.abc import Callable, Sequence
from typing import Any, ClassVar

from harness.schema_client import Client, errors_in
from harness.schema_messages import Fields
from harness.tenants.belongings import Objects, create_objects, remove_everything
from tenants.isolation.cluster_run import COMMON, NEIGHBOURS_PREFIX, THEIRS, ClusterRun
from tenants.isolation.deployment import TARGETS, Deployment

FINDINGS_SHOWN_MAX = 8


class IsolationCase(unittest.TestCase):
    """A test sends requests as the attacker.  It also fails if ClusterRun.findings() has any afterwards."""

    cluster: ClassVar[ClusterRun]
    is_long: ClassVar[bool] = False

    def setUp(self) -> None:
        self.client = self.connect()
        self.call, self.must = self.client.call, self.client.must
        others = self.cluster.others
        self.theirs, self.twin = others.neighbour[THEIRS], others.neighbour[COMMON]
        self.their_topic_ids = [self.theirs.topic_id, self.twin.topic_id, others.operator[THEIRS].topic_id,
                                *(others.real_topic_ids[NEIGHBOURS_PREFIX + name] for name in (THEIRS, COMMON))]

    def tearDown(self) -> None:
        try:
            if any(one.response for one in self.cluster.exchanges):
                remove_everything(self.client)
        finally:
            findings = self.cluster.findings(self.id())
        if findings:
            self.fail("\n".join([f"{len(findings)} findings", *findings[:FINDINGS_SHOWN_MAX]]))

    @functools.cached_property
    def own(self) -> Objects:
        """The attacker's objects with the common name, created at the first use."""
        return self.create_own()

    def create_own(self) -> Objects:
        self.own = create_objects(self.client, COMMON, "mine")
        return self.own

    def connect(self, listener: str | None = None, **options: Any) -> Client:
        client = self.cluster.attacker(listener, **options)
        self.addCleanup(client.close)
        return client

    def fails(self, errors: str, api: str, version: int | None = None, /, **request: Any) -> Fields:
        """Checks that the response has errors, and only some of those named."""
        response = self.call(api, version, **request)
        self.assertIsNotNone(response, f"{api} has closed the connection")
        found = errors_in(response)
        self.assertTrue(found and found <= set(errors.split()), f"{api} {request} -> {response}")
        return response

    def can_change_rules(self, api: str, **request: Any) -> bool:
        """A proxy has the access rules in its file: checks that it refuses `request`, and returns False."""
        if self.cluster.deployment.has_proxy:
            self.fails("POLICY_VIOLATION", api, **request)
        return not self.cluster.deployment.has_proxy

    def is_served(self, api: str) -> bool:
        """Returns whether tenants have the API.  If they do not, checks that it is refused."""
        if api in self.client.advertised:
            return True
        self.assert_refused(self.call(api))
        return False

    def assert_refused(self, response: Fields | None) -> None:
        """A broker closes the connection.  A proxy may refuse a request before the cluster closes the connection."""
        is_refused = response is None or (self.cluster.deployment.has_proxy and errors_in(response))
        self.assertTrue(is_refused, f"the request is not advertised, but it is served: {response}")


def run_twice(target: str, load: Callable[[], unittest.TestSuite]) -> tuple[bool, int]:
    """Returns whether all tests have passed, and the number of the attacker's requests in both runs."""
    has_passed, runs = True, []
    with tempfile.TemporaryDirectory(prefix="isolation-") as folder:
        deployment = Deployment(pathlib.Path(folder), target)
        for title in ("with", "without"):
            print(f"{target}, {title} the objects of the neighbour and the operator", file=sys.stderr, flush=True)
            try:
                deployment.start(has_others=not runs)
                IsolationCase.cluster = ClusterRun(deployment, runs[0] if runs else None)
                runs.append(IsolationCase.cluster)
                result = unittest.TextTestRunner().run(load())
                has_passed &= result.wasSuccessful() and result.testsRun > 0
            finally:
                deployment.stop()
    return has_passed, sum(run.request_count for run in runs)


def main(description: str, cases: Sequence[type[IsolationCase]]) -> int:
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("target", choices=TARGETS)
    parser.add_argument("-k", dest="parts", action="append", metavar="TEXT",
                        help="only the tests with this in their name")
    parser.add_argument("--long", action="store_true", help="every generated request in every version")
    options = parser.parse_args()
    IsolationCase.is_long = options.long
    loader = unittest.TestLoader()
    loader.testNamePatterns = options.parts and [f"*{part}*" for part in options.parts]
    has_passed, requests = run_twice(options.target,
                                     lambda: unittest.TestSuite(map(loader.loadTestsFromTestCase, cases)))
    print(f"{options.target}: {requests} requests in both runs, {'no findings' if has_passed else 'FAILED'}")
    return 0 if has_passed else 1
