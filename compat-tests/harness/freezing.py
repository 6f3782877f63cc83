"""Stops a process, so that it hangs until it gets SIGCONT."""

import contextlib
import os
import pathlib
import signal

from harness.polling import eventually


def thread_states(pid: int) -> set[str]:
    states = set()
    for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            states.add((thread / "stat").read_text().rsplit(")", 1)[1].split()[0])
    return states


def freeze(pid: int) -> None:
    """Blocks until no thread can run.  After SIGSTOP they all continue until the one that got it has had a processor."""
    os.kill(pid, signal.SIGSTOP)
    eventually(f"process {pid} has stopped", lambda: thread_states(pid).isdisjoint("RS"), pause=0.001)
