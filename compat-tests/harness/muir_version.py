"""What the program under test says of its version."""

import re

from harness.commands import must_muir


def muir_version() -> dict[str, str]:
    """Returns `version` and `commit`."""
    printed = must_muir("--version")
    found = re.fullmatch(r"muir (?P<version>\d+\.\d+\.\d+) \(Kafka [\d.]+\) commit (?P<commit>\S+)\n", printed)
    assert found, printed
    return found.groupdict()
