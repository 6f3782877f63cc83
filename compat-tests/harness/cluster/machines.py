"""Where the nodes of a cluster run: on this machine, or each in a network namespace of its own with a disk of its own."""

import pathlib
import subprocess

from harness.broker_process import die_with_parent
from harness.disk.loop_disk import LoopDisk
from harness.polling import eventually

NETWORK, BRIDGE = "10.99.0", "cluster"
DISK_MIB = 1024


class Machine:
    """This machine."""

    host = "127.0.0.1"
    runner: tuple[str, ...] = ()        # The command that runs another command there.
    disk: pathlib.Path | None = None  # Where data lies; None: in the folder of the node.
    has_metadata_on_disk = True  # Otherwise the metadata log is in the folder of the node.
    dns_name: str | None = None

    @property
    def name(self) -> str:
        """What settings and clients call this machine."""
        return self.dns_name or self.host


class LocalMachine(Machine):
    """This machine, with a disk whose power can fail."""

    def __init__(self, disk: LoopDisk) -> None:
        self.disk = disk.mount_point


LOOPBACK = Machine()
CLIENTS = Machine()  # This machine, as separate machines reach it.
CLIENTS.host = f"{NETWORK}.254"


def run(*command: str) -> None:
    subprocess.run(command, check=True, timeout=60)


def make_bridge(bridge: str = BRIDGE, host: str = CLIENTS.host) -> None:
    """Connects the machines with each other and with this process, which runs in a network namespace of the test."""
    run("ip", "link", "add", bridge, "type", "bridge")
    run("ip", "address", "add", f"{host}/24", "dev", bridge)
    run("ip", "link", "set", bridge, "up")


class NetworkedMachine(Machine):
    """A machine with a network namespace of its own.  It has routes only to the networks that it is connected to."""

    def __init__(self, number: int, bridge: str = BRIDGE, network: str = NETWORK) -> None:
        self.number, self.host = number, f"{network}.{number}"
        self.namespace = subprocess.Popen(["unshare", "--net", "sleep", "infinity"], preexec_fn=die_with_parent)
        ours = pathlib.Path("/proc/self/ns/net").readlink()
        theirs = pathlib.Path(f"/proc/{self.namespace.pid}/ns/net")
        eventually("the network namespace exists", lambda: theirs.readlink() != ours, pause=0.01)
        self.runner = ("nsenter", f"--net={theirs}")
        self.ip("link", "set", "lo", "up")
        self.connect(bridge, self.host)

    def connect(self, bridge: str, host: str) -> None:
        port, interface = f"{bridge}{self.number}", f"to-{bridge}"
        run("ip", "link", "add", port, "type", "veth", "peer", "name", interface, "netns", str(self.namespace.pid))
        run("ip", "link", "set", port, "master", bridge, "up")
        self.ip("address", "add", f"{host}/24", "dev", interface)
        self.ip("link", "set", interface, "up")

    def ip(self, *arguments: str) -> None:
        run(*self.runner, "ip", *arguments)

    def stop_sending_to(self, other: Machine) -> None:
        """What this machine sends to `other` is lost.  What `other` sends still arrives here."""
        self.ip("route", "add", "blackhole", other.host)

    def heal(self) -> None:
        self.ip("route", "flush", "type", "blackhole")

    def close(self) -> None:
        self.namespace.kill()
        self.namespace.wait()


class SeparateMachine(NetworkedMachine):
    """A machine whose network and power can fail.  Its disk is an image in `folder`."""

    def __init__(self, number: int, folder: pathlib.Path) -> None:
        self.loop_disk = LoopDisk(folder / f"disk-{number}", DISK_MIB)
        self.disk = self.loop_disk.mount_point
        super().__init__(number)

    def close(self) -> None:
        super().close()
        self.loop_disk.__exit__()
