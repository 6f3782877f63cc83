#!/usr/bin/env python3
"""encryption.py [PAIRS [MEGABYTES [SECONDS]]]: the processor time that encryption at rest adds to a broker.

One broker serves a plain and an encrypted topic in turns.  Each turn writes MEGABYTES, then reads them for SECONDS.
"""

import pathlib
import secrets
import sys
import tempfile
from collections.abc import Callable

import ratios
from subjects import BenchFailed, BrokerSubject

EXTRA_SECONDS_PER_GB_MAX = 0.4
RECORD_BYTES = 1024
PARTITIONS = 4
PREFIXES = {"plain": "bench__", "encrypted": "bench_aes_"}
MODES = {"produce": "produced", "fetch": "read"}


def cpu_seconds_per_gb(subject: BrokerSubject, kind: str, megabytes: int, seconds: float) -> dict[str, float]:
    """Writes a new topic and reads it.  Returns the broker's cost by mode."""
    topic = PREFIXES[kind] + subject.new_topic()
    common = ("--topic", topic, "--connections", PARTITIONS)
    produced = subject.drive(*common, "--mode", "produce", "--create-topic", PARTITIONS, "--record-size", RECORD_BYTES,
                             "--records-per-request", 64, "--records", megabytes * 10**6 // RECORD_BYTES, "--duration", 600)
    if (subject.broker.data / f"{topic}-0" / "encryption.metadata").exists() != (kind == "encrypted"):
        raise BenchFailed(f"the topic {topic} is not {kind}")
    fetched = subject.drive(*common, "--mode", "fetch", "--duration", seconds, "--delete-topic")
    return {mode: measured["broker_cpu_seconds"] * 1e9 / measured[mode]["bytes"]
            for mode, measured in (("produce", produced), ("fetch", fetched))}


def measure(directory: pathlib.Path, pairs: int = 5, megabytes: int = 500, seconds: float = 2,
            tell: Callable[[str], None] = print) -> list[dict[str, object]]:
    """Returns one row for writing and one for reading: the median of the differences within the pairs."""
    keys = pathlib.Path(directory) / "encryption-keys"
    keys.mkdir(parents=True)
    (keys / "bench.key").write_text(secrets.token_hex(32))
    subject = BrokerSubject("muir", directory, "encryption", {"muir.encryption.key.dir": str(keys)})
    subject.start()
    extra: dict[str, list[float]] = {mode: [] for mode in MODES}
    try:
        for pair, turn in enumerate(ratios.order(list(PREFIXES), pairs)):
            cost = {kind: cpu_seconds_per_gb(subject, kind, megabytes, seconds) for kind in turn}
            for mode, values in extra.items():
                values.append(cost["encrypted"][mode] - cost["plain"][mode])
                tell(f"  encryption at rest, pair {pair + 1}, {mode}: plain {cost['plain'][mode]:.3f}, "
                     f"encrypted {cost['encrypted'][mode]:.3f} CPU-seconds per GB")
    finally:
        subject.stop()
    return [{"row": f"encryption at rest, extra CPU per GB {MODES[mode]}", "unit": "s",
             "found": ratios.median_interval(values)[0], "values": values, "limit": EXTRA_SECONDS_PER_GB_MAX}
            for mode, values in extra.items()]


def main() -> int:
    sizes = [parse(text) for parse, text in zip((int, int, float), sys.argv[1:], strict=False)]
    with tempfile.TemporaryDirectory(prefix="encryption-bench-") as directory:
        rows = measure(pathlib.Path(directory), *sizes)
    for row in rows:
        print(f"{row['row']}: {row['found']:.3f} s (target: at most {row['limit']})")
    return int(any(row["found"] > row["limit"] for row in rows))


if __name__ == "__main__":
    sys.exit(main())
