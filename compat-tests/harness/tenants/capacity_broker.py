"""A broker on which each tenant has a listener of its own, without a login."""

import pathlib
import subprocess

from harness.broker_process import START_SECONDS_MAX, Broker, muir_program
from harness.polling import eventually
from harness.raw_connection import RawConnection, api_versions_request


class CapacityBroker(Broker):
    """`tenants`: the settings of each, by name.  `address` is the operator's."""

    LISTENER_HOST = "127.0.0.1"

    def __init__(self, directory: pathlib.Path, tenants: dict[str, dict[str, int]],
                 settings: dict[str, int] | None = None) -> None:
        listeners = {name.upper(): "PLAINTEXT" for name in tenants}
        super().__init__(directory, "muir", {**(settings or {}), "muir.tenants.listeners": ",".join(listeners)}, listeners=listeners)
        self.tool = muir_program()  # A benchmark may later make MUIR a script that runs the broker under a profiler.
        self.tenants = tenants
        self.format()
        self.addresses = {name: self.addresses[name.upper()] for name in tenants}

    def __enter__(self) -> "CapacityBroker":
        self.start()
        try:
            for name, settings in self.tenants.items():
                self.tenant("create", name, {"listeners": name.upper(), **settings})
                self.wait_for(name)
        except BaseException:
            self.kill()
            raise
        return self

    def connect(self, tenant: str) -> RawConnection:
        return RawConnection(self.addresses[tenant], timeout=START_SECONDS_MAX)

    def wait_for(self, tenant: str) -> None:
        def is_served() -> bool:
            with self.connect(tenant) as connection:
                return connection.call(api_versions_request()) is not None
        eventually(lambda: f"the broker serves the tenant {tenant}\n{self.log_tail()}", is_served, START_SECONDS_MAX)

    def tenant(self, verb: str, name: str, settings: dict[str, int | str] | None = None) -> str:
        """Runs `muir tenant` and returns its output."""
        command = [self.tool, "tenant", verb, name, "-b", self.address]
        command += [word for key, value in (settings or {}).items() for word in ("--set", f"{key}={value}")]
        done = subprocess.run(command, capture_output=True, text=True, timeout=START_SECONDS_MAX, check=False)
        if done.returncode != 0:
            raise RuntimeError(f"{' '.join(command)} failed: {done.stderr}")
        return done.stdout

    def usage(self, tenant: str) -> dict[str, int]:
        """Returns the figures `usage.*` that the broker has published, without that prefix."""
        pairs = (line.split("=", 1) for line in self.tenant("describe", tenant).splitlines() if line.startswith("usage."))
        return {key.removeprefix("usage."): int(value) for key, value in pairs}
