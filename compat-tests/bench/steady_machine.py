"""Takes out of a measurement what differs between machines and runs: the congestion control, and cold memory."""

import contextlib
import ctypes
import fcntl
import mmap
import os
import pathlib
import platform
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator

from harness import private_machine
from harness.paths import ROOT

CONGESTION_CONTROL = pathlib.Path("/proc/sys/net/ipv4/tcp_congestion_control")
STRIDE_BYTES = 2 << 20
MADV_COLD = 20  # On a part of a huge page it splits the page.
BACKED_BYTES = 6 << 30
PAGES_PER_PIPE = 256


def set_congestion_control(name: str) -> None:
    """Applies to new connections.  Never changes the machine's own network."""
    if not os.environ.get(private_machine.MARK):
        sys.exit("the congestion control is changed only in a network namespace, and none may be made here")
    CONGESTION_CONTROL.write_text(name, encoding="ascii")


def enter_network() -> None:
    """Starts this program again in a network namespace with reno, or with BENCH_CONGESTION_CONTROL.  Where none may be
    made, the machine's own network stays as it is."""
    if private_machine.try_to_enter():
        with contextlib.suppress(OSError):  # describe() shows what counts.
            set_congestion_control(os.environ.get("BENCH_CONGESTION_CONTROL", "reno"))


def describe(directory: str) -> dict[str, str]:
    file_system = subprocess.run(["findmnt", "--noheadings", "--output", "FSTYPE", "--target", directory],
                                 capture_output=True, text=True, check=False).stdout.split()
    return {"kernel": platform.release(),
            "network": "own namespace" if os.environ.get(private_machine.MARK) else "the machine's",
            "congestion control": CONGESTION_CONTROL.read_text(encoding="ascii").strip(),
            "file system": file_system[-1] if file_system else "unknown"}


def facts(directory: str) -> dict[str, object]:
    """Returns what is stored with the results."""
    lines = pathlib.Path("/proc/cpuinfo").read_text(encoding="utf-8", errors="replace").splitlines()
    model = next((line.split(":")[1].strip() for line in lines if "model name" in line), platform.machine())
    commit = subprocess.run(["git", "rev-parse", "HEAD"], cwd=ROOT, capture_output=True, text=True, check=False)
    return {**describe(directory), "processor": model, "processors": os.cpu_count(), "load": os.getloadavg(),
            "memory_gib": round(os.sysconf("SC_PHYS_PAGES") * mmap.PAGESIZE / 2**30), "commit": commit.stdout.strip()}


def available_bytes() -> int:
    lines = pathlib.Path("/proc/meminfo").read_text(encoding="ascii").splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith("MemAvailable:")) * 1024


def pin(addresses: range, stack: contextlib.ExitStack) -> None:
    """Puts the pages at these addresses into pipes.  The kernel then cannot move them to make larger free blocks."""
    vmsplice = ctypes.CDLL(None).vmsplice
    for first in range(0, len(addresses), PAGES_PER_PIPE):
        ends = os.pipe()
        for end in ends:
            stack.callback(os.close, end)
        with contextlib.suppress(OSError):  # A smaller pipe pins fewer pages.
            fcntl.fcntl(ends[1], fcntl.F_SETPIPE_SZ, PAGES_PER_PIPE * mmap.PAGESIZE)
        words = [word for address in addresses[first:first + PAGES_PER_PIPE] for word in (address, 1)]
        vmsplice(ends[1], (ctypes.c_size_t * len(words))(*words), ctypes.c_size_t(len(words) // 2), os.SPLICE_F_NONBLOCK)


@contextlib.contextmanager
def backed_memory(size_bytes: int) -> Iterator[None]:
    """Touches memory, and frees all of it but one page in each 2 MiB.

    A virtual machine returns free blocks of 2 MiB to its host, and touching them again costs several times as much as a
    write to the page cache.  It keeps smaller blocks, and the kernel uses those first.
    """
    size_bytes = min(size_bytes, available_bytes() // 2) // STRIDE_BYTES * STRIDE_BYTES
    with mmap.mmap(-1, size_bytes, flags=mmap.MAP_PRIVATE) as memory, contextlib.ExitStack() as pipes:
        with contextlib.suppress(OSError):  # A kernel without huge pages does not know the advice.
            memory.madvise(mmap.MADV_HUGEPAGE)
        ones = b"\1" * STRIDE_BYTES
        for start in range(0, size_bytes, STRIDE_BYTES):
            memory[start:start + STRIDE_BYTES] = ones
        for start in range(0, size_bytes, STRIDE_BYTES):
            memory.madvise(MADV_COLD, start, mmap.PAGESIZE)
            memory.madvise(mmap.MADV_DONTNEED, start + mmap.PAGESIZE, STRIDE_BYTES - mmap.PAGESIZE)
        address = ctypes.addressof(ctypes.c_char.from_buffer(memory))
        pin(range(address, address + size_bytes, STRIDE_BYTES), pipes)
        yield


def write_back(directory: pathlib.Path) -> None:
    """Syncs the file system, so that the kernel does not write older data during the next measurement."""
    subprocess.run(["sync", "--file-system", directory], check=True)


@contextlib.contextmanager
def prepared(backed_bytes: int = BACKED_BYTES, is_kept: bool = False) -> Iterator[str]:
    """Prepares the machine, prints what it is like, and yields a temporary directory in BENCH_DIRECTORY."""
    enter_network()
    directory = tempfile.mkdtemp(prefix="bench-", dir=os.environ.get("BENCH_DIRECTORY"))
    try:
        print("; ".join(f"{name}: {value}" for name, value in describe(directory).items()), flush=True)
        with backed_memory(backed_bytes):
            yield directory
    finally:
        print(f"{'keeping' if is_kept else 'removing'} {directory}", flush=True)
        if not is_kept:
            shutil.rmtree(directory)
