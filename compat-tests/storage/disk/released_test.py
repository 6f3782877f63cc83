#!/usr/bin/env python3
# test compat/released-directories tier=first seconds=300 cpus=1
"""Data directories that released versions wrote open whole: topics, records of every codec, a compacted topic, group
offsets, ACLs, SCRAM users, quotas, and two log directories.

Each archive in compat-tests/storage/disk/released also says what its version served from it.  The broker under test must serve
the same after a clean stop and after a crash, take more, and leave files that Kafka's own tool reads.
"""

import pathlib
import tarfile
import tempfile
import time

from harness.disk.dumps import compare
from harness.disk.remote import Remote
from harness.raw_connection import RawConnection
from harness.security.raw_login import log_in
from storage.disk.released.released_directory import ADMIN, ALICE, OPEN_TOPIC, ReleasedDirectory

HERE = pathlib.Path(__file__).resolve().parent
NO_CLEANER = {"log.cleaner.enable": "false"}  # It would compact further than the released version had.
LOGINS = ((ADMIN, "SCRAM-SHA-512"), (ALICE, "SCRAM-SHA-256"), (ALICE, "SCRAM-SHA-512"))


def check_logins(address: str) -> None:
    for user, mechanism in LOGINS:
        with RawConnection(address, timeout=30) as connection:
            error, message, *_ = log_in(connection, mechanism, user.name, user.password)
        assert error == 0, f"{user.name} by {mechanism}: error {error}, {message}"


def partitions_of(directory: ReleasedDirectory) -> list[set[str]]:
    """The partitions in each log directory."""
    return [{path.name for path in log_dir.iterdir() if path.is_dir() and path.name.rsplit("-", 1)[-1].isdigit()}
            for log_dir in directory.log_dirs]


def open_whole(remote: Remote, directory: ReleasedDirectory, what: str) -> None:
    began = time.monotonic()
    placed = partitions_of(directory)
    assert all(placed), f"a log directory without partitions: {placed}"
    with directory.broker(**NO_CLEANER) as broker:
        remote.ask("dump", broker.address, directory.folder / "now.txt")
        remote.ask("security", broker.address, directory.folder / "security-now.txt")
        lines = compare(directory.served, directory.folder / "now.txt", what)
        lines += compare(directory.security, directory.folder / "security-now.txt", what)
        check_logins(directory.sasl_address)
        assert partitions_of(directory) == placed, "partitions have changed their log directory"
        remote.ask("write", broker.address, OPEN_TOPIC, 3, 60, 12)
        remote.ask("commit", broker.address, "readers", "codec-none", 2, 8)
        remote.ask("dump", broker.address, directory.served)
    with directory.broker(**NO_CLEANER) as broker:
        remote.ask("dump", broker.address, directory.folder / "now.txt")
        lines += compare(directory.served, directory.folder / "now.txt", f"{what}, started again")
    for log_dir in directory.log_dirs:
        remote.ask("files", log_dir, "indexes", "compacted")
    print(f"ok      {what}: {lines} lines the same ({time.monotonic() - began:.1f} s)", flush=True)


def main() -> None:
    archives = sorted((HERE / "released").glob("*.tar.xz"))
    assert archives, "no released directory is there"
    with Remote() as remote:
        for archive in archives:
            for end in ("stopped", "killed"):
                with tempfile.TemporaryDirectory(prefix="released-") as folder:
                    directory = ReleasedDirectory(pathlib.Path(folder))
                    with tarfile.open(archive) as files:
                        files.extractall(folder)
                    directory.write_settings()
                    if end == "killed":
                        for log_dir in directory.log_dirs:
                            (log_dir / ".kafka_cleanshutdown").unlink()
                    open_whole(remote, directory, f"what {archive.name.removesuffix('.tar.xz')} left when it was {end}")


if __name__ == "__main__":
    main()
