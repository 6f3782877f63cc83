#!/usr/bin/env python3
# test compat/tools/offline tier=deep seconds=400
"""kafka-dump-log.sh and kafka-storage.sh of the package print what Apache Kafka's tools print, with the same exit codes.

The files are those of a released version, of a broker with transactions and groups of every type, of message formats 0
and 1, and damaged copies.
"""

import difflib
import os
import pathlib
import pty
import shutil
import struct
import subprocess
import tarfile
import tempfile
import typing

from harness import tiering
from harness.broker_process import Broker, muir_program
from harness.disk.live_groups import SETTINGS, Application
from harness.disk.remote import JAVA, Remote
from harness.paths import COMPAT, ROOT
from harness.record_batch import record_batch
from harness.schema_client import Client

SCRIPTS = ROOT / "cmake" / "package" / "kafka-scripts"
DUMP, STORAGE = "kafka-dump-log.sh", "kafka-storage.sh"
CLASSES = {DUMP: "org.apache.kafka.tools.DumpLogSegments", STORAGE: "kafka.tools.StorageTool"}
FIRST = "0" * 20
DECODERS = {"__consumer_offsets": "--offsets-decoder", "__transaction_state": "--transaction-log-decoder",
            "__cluster_metadata": "--cluster-metadata-decoder", "__share_group_state": "--share-group-state-decoder"}


class Case(typing.NamedTuple):
    script: str
    arguments: list[str]
    shows: tuple[str, ...] = ()  # Kafka's output must contain these texts, or the case checks nothing.


def dump(files: typing.Iterable[pathlib.Path], *flags: str, shows: tuple[str, ...] = ()) -> Case:
    return Case(DUMP, ["--files", ",".join(map(str, sorted(files))), *flags], shows)


def run(script: str, *arguments: str) -> subprocess.CompletedProcess[bytes]:
    return subprocess.run([SCRIPTS / script, *arguments], env={**os.environ, "MUIR": muir_program()}, capture_output=True,
                          timeout=120, check=False)


def write_files(folder: pathlib.Path) -> Broker:
    """Returns the stopped broker, whose directory has records of all internal topics."""
    with tarfile.open(COMPAT / "storage/disk/released/c225ea9.tar.xz") as archive:
        archive.extractall(folder / "released")
    settings = {**SETTINGS, "transaction.state.log.num.partitions": "2", "group.initial.rebalance.delay.ms": "0",
                "log.index.interval.bytes": "200"}
    with Remote() as remote, Broker(folder / "broker", kind="muir", settings=settings) as broker:
        (folder / "old").mkdir()
        remote.ask("old", folder / "old", "none,gzip,snappy,lz4", 12, 1, 1_700_000_000_000)
        remote.ask("topic", broker.address, "ledger", 1)
        remote.ask("transactions", broker.address, "ledger", 1, 12, 1)
        remote.ask("commit", broker.address, "classic", "ledger", 1, 3)
        remote.ask("forget", broker.address, "classic")
        client = Client(broker.address)
        application = Application(client)
        application.settle()
        application.queue.take_turn(is_last=False)
        client.must("AlterClientQuotas", entries=[{"entity": [{"entity_type": "client-id", "entity_name": 'a"\\\x1f\té'}],
                                                   "ops": [{"key": "producer_byte_rate", "value": 2e7}]}])
    return broker


def healthy_cases(folder: pathlib.Path) -> typing.Iterator[Case]:
    plain = [path for path in folder.rglob("*.log") if path.stem.isdigit() and not path.parent.name.startswith("__")]
    yield dump(plain, shows=("magic: 0", "magic: 1", "compresscodec: zstd", "deleteHorizonMs: OptionalLong["))
    yield dump(plain, "--deep-iteration", shows=("endTxnMarker: ABORT", "is followed by"))
    yield dump(plain, "--print-data-log", shows=("payload: ",))
    yield dump(plain, "--print-data-log", "--skip-record-metadata")
    yield dump(plain, "--max-bytes", "700", "--key-decoder-class", "org.apache.kafka.tools.api.StringDecoder")
    shown = {"__consumer_offsets": ("assignedPartitions", "<DELETE>", "subtopologies"), "__cluster_metadata": ("2.0E7",)}
    for topic, decoder in DECODERS.items():
        yield dump(folder.rglob(f"{topic}-*/*.log"), decoder, shows=shown.get(topic, ('"data"',)))
    snapshots = list(folder.rglob("*.checkpoint"))
    yield dump(snapshots, "--cluster-metadata-decoder", shows=("KRaftVoters", "KRaft bootstrap snapshot"))
    yield dump(snapshots, "--cluster-metadata-decoder", "--skip-record-metadata")
    indexes = [*folder.rglob("*.index"), *folder.rglob("*.timeindex")]
    yield dump(indexes, shows=("position: ", "timestamp: ", "is empty."))
    yield dump(indexes, "--verify-index-only")
    yield dump(indexes, "--index-sanity-check", shows=("passed sanity check",))
    yield dump(folder.rglob("*.txnindex"), shows=("lastStableOffset",))
    yield dump(folder.rglob("*.snapshot"), shows=("currentTxnFirstOffset: OptionalLong[",))
    yield dump(folder.rglob("partition.metadata"), shows=("Ignoring unknown file",))


def tiered_case(folder: pathlib.Path) -> Case:
    store = tiering.file_store(folder / "store") | {"rsm.config.custom.metadata.fields.include": "REMOTE_SIZE"}
    with Broker(folder / "tiered", kind="muir", settings=tiering.quick_settings() | store) as broker:
        tiering.Topic(broker.address, "events").create().fill_store(3)
    return dump(broker.data.glob(f"{tiering.METADATA_TOPIC}-*/*.log"), "--remote-log-metadata-decoder",
                shows=("COPY_SEGMENT_STARTED", "CustomMetadata{"))


def damaged_cases(folder: pathlib.Path, partition: pathlib.Path) -> typing.Iterator[Case]:
    def changed(name: str, suffix: str, change: typing.Callable[[bytes], bytes]) -> list[pathlib.Path]:
        path = min(shutil.copytree(partition, folder / name).glob(f"*{suffix}"))
        path.write_bytes(change(path.read_bytes()))
        return [path]

    def added(data: bytes, form: str, at: int, amount: int) -> bytes:
        return data[:at] + struct.pack(form, struct.unpack_from(form, data, at)[0] + amount) + data[at + struct.calcsize(form):]

    yield dump(changed("torn", ".log", lambda data: data[:-9]), shows=("invalid bytes at the end",))
    yield dump(changed("crc", ".log", lambda data: added(data, ">q", 35, 1)), shows=("isvalid: false",))
    yield dump(changed("zeros", ".log", lambda data: data + bytes(100)))
    yield dump(changed("offset", ".index", lambda data: added(data, ">i", 0, 1)), shows=("Mismatches in",))
    yield dump(changed("short", ".index", lambda data: data[:-1]), "--index-sanity-check")
    yield dump(changed("unused", ".index", lambda data: data + bytes(80)))
    yield dump(changed("time", ".timeindex", lambda data: added(data, ">q", 0, 10**9)), shows=("mismatch", "out of order"))
    yield dump(changed("absent", ".timeindex", lambda data: added(data, ">i", 8, 10**6)), shows=("are not found in",))
    yield dump(changed("producers", ".snapshot", lambda data: added(data, ">q", 10, 1)), shows=("CRC is no longer valid",))
    numbers = changed("numbers", ".log", lambda _: record_batch([struct.pack(">q", -7 << 32)], 5))
    yield dump(numbers, "--value-decoder-class", "org.apache.kafka.tools.api.LongDecoder", shows=("payload: -30064771072",))
    yield dump(numbers, "--value-decoder-class", "org.apache.kafka.tools.api.IntegerDecoder", shows=("payload: -7",))
    yield dump([folder / "missing" / f"{FIRST}.log"])
    yield Case(DUMP, ["--deep-iteration"])


def storage_cases(folder: pathlib.Path, broker: Broker) -> typing.Iterator[Case]:
    yield Case(STORAGE, ["info", "-c", str(broker.file)], ("Found metadata",))
    mixed = folder / "mixed.properties"
    directories = (broker.data, folder / "released" / "first", folder / "old", folder / "missing", broker.log)
    mixed.write_text(f"{broker.file.read_text()}log.dirs={','.join(map(str, directories))}\n")
    yield Case(STORAGE, ["info", "--config", str(mixed)], ("Mismatched cluster IDs", "not formatted", "not a directory"))
    for release in ([], ["-r", "3.8"], ["-r", "3.9"], ["--release-version", "4.1-IV0"], ["-r", "9.9"]):
        yield Case(STORAGE, ["version-mapping", *release])


def compare_with_kafka(folder: pathlib.Path, cases: list[Case]) -> None:
    """Standard error is compared after a success only, without its order: Kafka's is that of a hash map."""
    (folder / "runs").write_text("".join(f"{folder}/run-{number} {CLASSES[case.script]} {' '.join(case.arguments)}\n"
                                         for number, case in enumerate(cases)))
    subprocess.run([JAVA, "-J-Dlog.level=off", "-J-Dfile.encoding=UTF-8", "muir.compat.ToolRuns", folder / "runs"], check=True)
    failures = []
    for number, case in enumerate(cases):
        out, err, status = ((folder / f"run-{number}.{part}").read_bytes().decode() for part in ("out", "err", "status"))
        ours = run(case.script, *case.arguments)
        theirs_said, ours_said = ([*printed.split("\n"), f"exit code {code}", *(sorted(errors.split("\n")) if code == 0 else ())]
                                  for printed, errors, code in ((out, err, int(status)),
                                                                (ours.stdout.decode(), ours.stderr.decode(), ours.returncode)))
        problems = [f"Kafka does not print {text!r}" for text in case.shows if text not in out + err]
        if theirs_said != ours_said:
            problems += [*list(difflib.unified_diff(theirs_said, ours_said, "Kafka", "Muir", n=0))[:12], ours.stderr.decode()]
        if problems:
            failures.append("\n".join(line[:600] for line in [f"{case.script} ...{' '.join(case.arguments)[-150:]}", *problems]))
    assert not failures, "\n\n".join(failures)
    print(f"{len(cases)} runs print the same as Apache Kafka's tools")


def check_refusals() -> None:
    for script, arguments, named in ((DUMP, ["--files", "0.log", "--colour"], "--colour"),
                                     (DUMP, ["--files", "0.log", "--key-decoder-class", "my.Decoder"], "my.Decoder"),
                                     (DUMP, ["--files", "segment.log"], "base offset"),
                                     (STORAGE, ["feature-dependencies"], "--feature"),
                                     (STORAGE, ["colour"], "colour"),
                                     (STORAGE, ["random-uuid", "--colour"], "--colour")):
        done = run(script, *arguments)
        assert done.returncode == 1 and named in done.stderr.decode(), done


def check_encrypted(folder: pathlib.Path) -> None:
    """The codec 7 marks an encrypted batch.  The batch after it is printed in full."""
    segment = folder / f"{FIRST}.log"
    segment.write_bytes(record_batch([b"secret"], 5, attributes=7) + record_batch([b"plain"], 5))
    done = run(DUMP, "--print-data-log", "--files", str(segment))
    assert done.returncode == 0 and b"compresscodec: encrypted" in done.stdout, done
    assert b"secret" not in done.stdout and b"payload: plain" in done.stdout, done


def check_terminal(folder: pathlib.Path) -> None:
    """A record cannot send commands to a terminal."""
    segment = folder / f"{FIRST}.log"
    segment.write_bytes(record_batch(["\x1b[2J\u009bé".encode()], 5))
    reader, terminal = pty.openpty()
    subprocess.run([muir_program(), "log", "dump", "--print-data-log", "--files", segment], stdout=terminal, check=True)
    shown = b""
    while not shown.partition(b"payload: ")[2].endswith(b"\n"):
        shown += os.read(reader, 4096)
    assert "payload: \\x1b[2J\\u009bé" in shown.decode(), shown


def main() -> None:
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        broker = write_files(folder)
        cases = [*healthy_cases(folder), *damaged_cases(folder, broker.data / "ledger-0"), *storage_cases(folder, broker)]
        compare_with_kafka(folder, [*cases, tiered_case(folder)])
        check_refusals()
        check_encrypted(folder)
        check_terminal(folder)


if __name__ == "__main__":
    main()
