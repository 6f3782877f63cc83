"""Runs an application of compat-tests/clients/transactions on three nodes."""

import os
import pathlib
import random

from clients.ecosystem.scenarios import scenario
from clients.transactions.application_run import Run
from harness.applications import Application


def check(kind: type[Application], folder: pathlib.Path) -> str:
    seed = int(os.environ.get("SEED", random.randrange(1 << 30)))
    with scenario.three_nodes(folder) as cluster:
        application = kind(cluster.bootstrap, folder)
        for topic in (application.source, *application.outputs):
            scenario.create_topic(cluster, topic)
        try:
            return Run(application, seed).check()
        except AssertionError as failure:
            raise AssertionError(f"SEED={seed}: {failure}") from failure
