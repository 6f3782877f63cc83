"""Drops the packets of a machine without a reset or an error, as networks and firewalls do."""

import contextlib
import subprocess
from collections.abc import Iterator, Sequence

from harness.cluster.machines import Machine


@contextlib.contextmanager
def dropping(machine: Machine, matches: Sequence[str]) -> Iterator[None]:
    """Drops each packet that arrives at `machine` and fits one of `matches`, which are in the notation of nftables."""
    rules = "".join(f"{match} drop\n" for match in matches)
    table = f"table ip faults {{\nchain arriving {{\ntype filter hook input priority 0\n{rules}}}\n}}\n"
    subprocess.run([*machine.runner, "nft", "-f", "-"], input=table, text=True, check=True, timeout=60)
    try:
        yield
    finally:
        subprocess.run([*machine.runner, "nft", "delete", "table", "ip", "faults"], check=True, timeout=60)


def sent_by(machine: Machine) -> str:
    return f"ip saddr {machine.host}"


def open_connections(machine: Machine, peer: Machine) -> list[str]:
    """Returns a match for each connection that `machine` has with `peer` now."""
    command = [*machine.runner, "ss", "--tcp", "--numeric", "--no-header", "state", "established", "dst", peer.host]
    lines = subprocess.run(command, capture_output=True, text=True, check=True, timeout=60).stdout.splitlines()
    ports = ([address.rsplit(":", 1)[1] for address in line.split()[2:4]] for line in lines)
    return [f"{sent_by(peer)} tcp sport {theirs} tcp dport {ours}" for ours, theirs in ports]
