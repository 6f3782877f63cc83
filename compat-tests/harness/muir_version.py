"""What the program under test says of its version."""

import re
import subprocess

from harness.broker_process import muir_program


def muir_version() -> dict[str, str]:
    """Returns `version` and `commit`."""
    printed = subprocess.run([muir_program(), "--version"], capture_output=True, text=True, check=True).stdout
    found = re.fullmatch(r"muir (?P<version>\d+\.\d+\.\d+) \(Kafka [\d.]+\) commit (?P<commit>\S+)\n", printed)
    assert found, printed
    return found.groupdict()
