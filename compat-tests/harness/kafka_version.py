"""The release of Apache Kafka that the tests compare with, as server/process/start/version.h names it."""

import re

from harness.paths import ROOT

SOURCE = ROOT / "server/process/start/version.h"
CONSTANT = re.compile(r'kKafkaVersion = "((\d+\.\d+)\.\d+)"')


def _read() -> tuple[str, str]:
    found = CONSTANT.search(SOURCE.read_text(encoding="utf-8"))
    if found is None:
        raise RuntimeError(f"{SOURCE} names no kKafkaVersion")
    return found[1], found[2]


KAFKA_VERSION, KAFKA_RELEASE = _read()  # `4.3.1` and `4.3`, say.
