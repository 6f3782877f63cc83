"""Runs helm with docker/chart."""

import json
import subprocess
from typing import Any

from harness.paths import ROOT
from install.kubernetes.downloads import helm

CHART = ROOT / "docker/chart"


def run_helm(*words: str, values: dict[str, Any] | None = None) -> subprocess.CompletedProcess[str]:
    """With `values`, the chart and these values follow the words."""
    chart = [] if values is None else [str(CHART), "--values=-"]
    return subprocess.run([helm(), *words, *chart], input=json.dumps(values), capture_output=True, text=True, check=False)
