"""Runs Datadog's OpenMetrics check on the configuration in the standard input, and prints what it submits as JSON."""

import json
import sys

import yaml
from datadog_checks.base import OpenMetricsBaseCheckV2
from datadog_checks.base.stubs import aggregator

for instance in yaml.safe_load(sys.stdin)["instances"]:
    if failure := OpenMetricsBaseCheckV2("openmetrics", {}, [instance]).run():
        sys.exit(failure)
json.dump({name: [(aggregator.METRIC_ENUM_MAP_REV[one.type], one.value, sorted(one.tags)) for one in aggregator.metrics(name)]
           for name in aggregator.metric_names}, sys.stdout)
