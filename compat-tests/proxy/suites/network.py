"""Two networks without a route between them: one for the brokers and one for the clients.

This process and the proxy are in both, and so is a broker's listener for a tenant.  A client that learns any other
address of a broker cannot connect to it.

Two tests of the client suites expect that a broker sees its peer at 127.0.0.1.  So the brokers' machines do not have
that address themselves, and the proxy and the clients use it as their source address towards brokers.
"""

import errno
import subprocess
import sys
from collections.abc import Sequence

from harness.cluster import machines
from harness.cluster.machines import NetworkedMachine, make_bridge, run

BRIDGE, NETWORK = "clients", "10.98.0"
PROXY_HOST = f"{NETWORK}.254"
BROKER_MACHINES = 5
CLIENT_MACHINE = 100
BROKER_HOSTS = "0/29"  # The part of each network that holds the machines of brokers.
LOOPBACK = "127.0.0.1"

CONNECT = "import socket, sys; sys.exit(socket.socket().connect_ex((sys.argv[1], int(sys.argv[2]))))"


class Network:
    """The machines of all rows.  Needs a private network namespace (private_machine.enter)."""

    def __init__(self) -> None:
        make_bridge()
        make_bridge(BRIDGE, PROXY_HOST)
        self.brokers = [NetworkedMachine(number) for number in range(1, BROKER_MACHINES + 1)]
        self.clients = NetworkedMachine(CLIENT_MACHINE, BRIDGE, NETWORK)
        send_from_loopback((), machines.BRIDGE, machines.NETWORK)
        send_from_loopback(self.clients.runner, f"to-{BRIDGE}", NETWORK)
        for machine in self.brokers:
            machine.connect(BRIDGE, public_host(machine))
            machine.ip("address", "flush", "dev", "lo")
            respond_to_loopback(machine, f"to-{machines.BRIDGE}", machine.host, table=1)
            respond_to_loopback(machine, f"to-{BRIDGE}", public_host(machine), table=2)

    def __enter__(self) -> "Network":
        return self

    def __exit__(self, *_: object) -> None:
        for machine in *self.brokers, self.clients:
            machine.close()

    def check_separation(self, broker_addresses: Sequence[str]) -> None:
        for address in broker_addresses:
            command = [*self.clients.runner, sys.executable, "-c", CONNECT, *address.split(":")]
            error = subprocess.run(command, timeout=60, check=False).returncode
            assert error == errno.ENETUNREACH, f"the clients have a route to {address}: errno {error}"


def allow_loopback_addresses(runner: Sequence[str], interface: str) -> None:
    run(*runner, "sh", "-c", f"cd /proc/sys/net/ipv4/conf && echo 1 > {interface}/route_localnet && "
                             f"echo 0 > {interface}/rp_filter && echo 0 > all/rp_filter")


def send_from_loopback(runner: Sequence[str], interface: str, network: str) -> None:
    allow_loopback_addresses(runner, interface)
    run(*runner, "ip", "route", "add", f"{network}.{BROKER_HOSTS}", "dev", interface, "src", LOOPBACK)


def respond_to_loopback(machine: NetworkedMachine, interface: str, own_host: str, table: int) -> None:
    allow_loopback_addresses(machine.runner, interface)
    machine.ip("route", "add", LOOPBACK, "dev", interface, "table", str(table))
    machine.ip("rule", "add", "from", own_host, "table", str(table))


def public_host(machine: NetworkedMachine) -> str:
    """Returns the address of a broker's machine in the network of the clients, for a listener of a tenant."""
    return f"{NETWORK}.{machine.number}"
