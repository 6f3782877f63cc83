"""Makes system calls of a running process fail or wait."""

import pathlib
import re
import subprocess

from harness.broker_process import die_with_parent
from harness.loaded_broker import PROGRESS_SECONDS_MAX
from harness.polling import eventually


class Injection:
    """strace on a running process, until the `with` block ends."""

    def __init__(self, pid, calls, files, report):
        self.report = report
        report.touch()
        command = ["strace", "-f", "-qq", "-o", str(report), "-p", str(pid)]
        command += ["-e", "trace=" + ",".join(call.split(":")[0] for call in calls)]
        for call in calls:
            command += ["-e", "inject=" + call]
        for file in files:
            command += ["-P", str(file)]
        self.pid = pid
        self.process = subprocess.Popen(command, preexec_fn=die_with_parent, stderr=subprocess.DEVNULL)

    def __enter__(self):
        # The first fault may end the broker, and strace with it, before all threads were seen to be traced.
        eventually("strace has attached", lambda: not self._untraced() or self.count() > 0 or self.process.poll() is not None, 30, 0.01)
        assert self.process.poll() is None or self.count() > 0 or not self._untraced(), f"strace ended with {self.process.returncode}"
        return self

    def __exit__(self, *_):
        self.process.terminate()
        self.process.wait(timeout=30)

    def _untraced(self):
        threads = pathlib.Path(f"/proc/{self.pid}/task").glob("*/status")
        try:
            return any("TracerPid:\t0" in thread.read_text() for thread in threads)
        except (FileNotFoundError, ProcessLookupError):  # A thread has just ended.
            return True

    def count(self):
        return len(re.findall(r"\(INJECTED\)", self.report.read_text()))

    def wait_for_fault(self):
        eventually("a call was made to fail", self.count, PROGRESS_SECONDS_MAX)
