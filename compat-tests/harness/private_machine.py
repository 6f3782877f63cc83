"""Runs a test in namespaces of its own, where it decides about the host name, /etc/hosts and the network interfaces.

Nothing outside is reachable from there, and nothing that is changed there is seen outside.
"""

import ctypes
import errno
import os
import pathlib
import platform
import shutil
import socket
import struct
import subprocess
import sys
import tempfile

MARK = "MUIR_PRIVATE_MACHINE"
UNSHARE = ["unshare", "--net", "--mount", "--uts"]
SKIPPED = 77

PR_SET_SECCOMP, PR_SET_NO_NEW_PRIVS, SECCOMP_MODE_FILTER = 22, 38, 2
SOCKET_CALL = {"x86_64": 41, "aarch64": 198}


def try_to_enter() -> bool:
    """Starts this program again in namespaces of its own, unless it runs in them.  Returns False where none may be made."""
    if os.environ.get(MARK):
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        return True
    for command in (UNSHARE, [*UNSHARE, "--map-root-user"]) if shutil.which("ip") else ():
        if subprocess.run([*command, "true"], capture_output=True, check=False).returncode == 0:
            os.execvpe(command[0], [*command, sys.executable, *sys.argv], {**os.environ, MARK: "1"})
    return False


def enter() -> None:
    """Does the same, but exits with SKIPPED where no namespaces may be made."""
    if not try_to_enter():
        print("skipped: no namespaces may be made here")
        sys.exit(SKIPPED)


def be(host_name: str, hosts: list[str]) -> None:
    """From now on this machine has `host_name`, and the lines `hosts` in /etc/hosts."""
    subprocess.run(["hostname", host_name], check=True)
    replace_file("/etc/hosts", hosts)


def replace_file(path: str, lines: list[str]) -> None:
    """From now on the file has `lines`, in the namespaces of this test only."""
    assert os.environ.get(MARK), "the test has not entered namespaces of its own"
    with tempfile.NamedTemporaryFile("w", encoding="ascii") as file:
        file.write("\n".join(lines) + "\n")
        file.flush()
        os.chmod(file.name, 0o644)
        subprocess.run(["umount", path], capture_output=True, check=False)  # Of an earlier call.
        subprocess.run(["mount", "--bind", file.name, path], check=True)


def forget_ipv6() -> None:
    """For preexec_fn: this process gets no sockets of IPv6, as with a kernel that has none."""
    load, if_equal, give = 0x20, 0x15, 0x06
    refuse = 0x00050000 | errno.EAFNOSUPPORT
    program = b"".join(struct.pack("HBBI", *step) for step in (
        (load, 0, 0, 0),  # The number of the system call,
        (if_equal, 0, 3, SOCKET_CALL[platform.machine()]),
        (load, 0, 0, 16),  # and its first argument.
        (if_equal, 0, 1, socket.AF_INET6),
        (give, 0, 0, refuse),
        (give, 0, 0, 0x7FFF0000)))
    steps = ctypes.create_string_buffer(program, len(program))
    filter_ = ctypes.create_string_buffer(struct.pack("HxxxxxxP", len(program) // 8, ctypes.addressof(steps)))
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) or libc.prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, filter_, 0, 0):
        raise OSError(ctypes.get_errno(), "prctl")


def listening_ports() -> set[int]:
    """The ports of TCP that somebody listens on in this network namespace."""
    ports = set()
    for table in ("/proc/net/tcp", "/proc/net/tcp6"):
        for line in pathlib.Path(table).read_text(encoding="ascii").splitlines()[1:]:
            address, state = line.split()[1], line.split()[3]
            if state == "0A":
                ports.add(int(address.rsplit(":", 1)[1], 16))
    return ports
