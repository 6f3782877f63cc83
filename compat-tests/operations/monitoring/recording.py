"""Reads what record_kafka.py has written."""

import pathlib

# The JMX exporter adds this label because Kafka registers one bean under two names.
EXPORTERS_LABEL = "_objectname"


def kafkas_shapes(file: str) -> dict[str, tuple[str, set[str]]]:
    """Returns the same form as Metrics.shapes()."""
    rows = [line.split("\t") for line in pathlib.Path(__file__).with_name(file).read_text().splitlines()[1:]]
    return {name: (kind, set(labels.replace(EXPORTERS_LABEL, "-").split())) for name, kind, labels in rows}
