"""Counts what running processes use: CPU time, the kernel's part of it, and instructions where the CPU has counters."""

import contextlib
import ctypes
import dataclasses
import os
import pathlib
import platform
import struct
import time
from collections.abc import Iterable, Iterator

from harness.cluster.cluster import Cluster

PERF_EVENT_OPEN = {"x86_64": 298, "aarch64": 241}
INSTRUCTIONS = (0, 1)  # PERF_TYPE_HARDWARE, PERF_COUNT_HW_INSTRUCTIONS.
INHERIT, CLOSE_ON_EXEC = 2, 8
JIT_THREADS = ("C1 Compiler", "C2 Compiler")
LIBC = ctypes.CDLL(None)


@dataclasses.dataclass
class Usage:
    """Times are in seconds.  `cpu` and `instructions` leave out the JIT compilers of a JVM, whose time is `compiler`."""

    elapsed: float = 0
    cpu: float = 0
    compiler: float = 0
    kernel: float = 0  # Counted in ticks of the clock, so only sums over seconds are exact enough.
    instructions: int | None = None


def cpu_seconds(pid: int) -> float:
    """Returns the CPU time of all threads, also of those that have ended, to the nanosecond."""
    clock = ctypes.c_int()
    if error := LIBC.clock_getcpuclockid(pid, ctypes.byref(clock)):
        raise OSError(error, f"failed to read the CPU time of process {pid}: {os.strerror(error)}")
    return time.clock_gettime(clock.value)


def kernel_seconds(pid: int) -> float:
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text(encoding="ascii").rsplit(")", 1)[1].split()
    return int(fields[12]) / os.sysconf("SC_CLK_TCK")


def resident_mib(pid: int) -> float:
    return int(pathlib.Path(f"/proc/{pid}/statm").read_text(encoding="ascii").split()[1]) * os.sysconf("SC_PAGESIZE") / 2**20


def pids_of(cluster: Cluster) -> list[int]:
    return [node.process.pid for node in cluster.nodes]


def open_counter(thread: int, event: tuple[int, int]) -> int:
    """Returns the descriptor of a counter for the thread and for those that it starts, or -1 if there is none."""
    if platform.machine() not in PERF_EVENT_OPEN:
        return -1
    attributes = struct.pack("IIQ24xQ16x", event[0], 64, event[1], INHERIT)  # The first version of perf_event_attr.
    numbers = (ctypes.c_long(number) for number in (thread, -1, -1, CLOSE_ON_EXEC))
    return LIBC.syscall(ctypes.c_long(PERF_EVENT_OPEN[platform.machine()]), attributes, *numbers)


def threads_of(pids: Iterable[int]) -> Iterator[tuple[pathlib.Path, bool]]:
    """Yields the folder of each thread in /proc, and whether it is a JIT compiler."""
    for pid in pids:
        for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # The thread has ended.
                yield thread, (thread / "comm").read_text(encoding="utf-8").startswith(JIT_THREADS)


@contextlib.contextmanager
def metered(pids: Iterable[int], event: tuple[int, int] = INSTRUCTIONS) -> Iterator[Usage]:
    """Yields a Usage that is filled in when the block ends.  The processes must run until then."""
    pids, usage = list(pids), Usage()
    threads = list(threads_of(pids))
    compilers = [thread / "schedstat" for thread, is_compiler in threads if is_compiler]

    def totals() -> tuple[float, ...]:
        compiler = sum(int(file.read_text(encoding="ascii").split()[0]) for file in compilers) / 1e9
        return time.monotonic(), sum(map(cpu_seconds, pids)) - compiler, compiler, sum(map(kernel_seconds, pids))

    opened = (open_counter(int(thread.name), event) for thread, is_compiler in threads if not is_compiler)
    counters = [counter for counter in opened if counter >= 0]
    try:
        before = totals()
        yield usage
        usage.elapsed, usage.cpu, usage.compiler, usage.kernel = (now - then for now, then in zip(totals(), before, strict=True))
        if counters:
            usage.instructions = sum(struct.unpack("Q", os.read(counter, 8))[0] for counter in counters)
    finally:
        for counter in counters:
            os.close(counter)
