#!/usr/bin/env python3
# test compat/no-inodes tier=deep seconds=600 cpus=1: {} {build}/compat_load
"""no_inodes_test.py LOAD [TIMES]: under load, the file system has no room for another file, 3 times or TIMES times.

Appends that need a new segment are refused.  The same process goes on when there is room, and has every acknowledged record.
"""

import errno
import itertools
import pathlib
import shutil
import sys
import tempfile

from harness.disk.loop_disk import LoopDisk, is_possible
from harness.loaded_broker import PROGRESS_SECONDS_MAX, LoadedBroker
from harness.polling import eventually

SKIPPED = 77
DISK_MIB, INODES = 256, 1024
RECORDS = 300
REFUSAL = "No space left in the log directory"


def take_all_inodes(ballast: pathlib.Path) -> None:
    for number in itertools.count(len(list(ballast.iterdir()))):
        try:
            (ballast / str(number)).touch()
        except OSError as error:
            assert error.errno == errno.ENOSPC, error
            return


def run_out_of_inodes(loaded: LoadedBroker, ballast: pathlib.Path) -> None:
    def is_refused():
        if REFUSAL in loaded.broker.log.read_text():
            return True
        take_all_inodes(ballast)
        return False

    ballast.mkdir()
    eventually("an append is refused", is_refused, PROGRESS_SECONDS_MAX, pause=0.5)
    shutil.rmtree(ballast)


def main() -> int:
    if not is_possible():
        print("skipped: needs root, loop devices and mkfs.ext4")
        return SKIPPED
    times = int(sys.argv[2]) if len(sys.argv) > 2 else 3
    for _ in range(times):
        with (tempfile.TemporaryDirectory(prefix="no-inodes-") as name,
              LoopDisk(pathlib.Path(name) / "small-disk", DISK_MIB, INODES) as disk,
              LoadedBroker(pathlib.Path(name), sys.argv[1], {"log.roll.ms": "300"}, disk.mount_point / "data", 1) as loaded):
            loaded.wait_for_records(RECORDS)
            run_out_of_inodes(loaded, disk.mount_point / "ballast")
            loaded.wait_for_records(RECORDS)
            loaded.finish_load()
            loaded.broker.stop()
            if not loaded.judge("no room for another file"):
                return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
