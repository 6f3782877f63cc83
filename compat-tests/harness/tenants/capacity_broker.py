"""A broker on which each tenant has a listener of its own, without a login."""

import pathlib
import subprocess

from harness.broker_process import START_SECONDS_MAX, Broker, muir_program
from harness.free_ports import free_ports
from harness.polling import eventually
from harness.raw_connection import RawConnection, api_versions_request


class CapacityBroker(Broker):
    """`tenants`: the settings of each, by name.  `address` is the operator's."""

    def __init__(self, directory: pathlib.Path, tenants: dict[str, dict[str, int]],
                 settings: dict[str, int] | None = None) -> None:
        super().__init__(directory, "muir", dict(settings or {}))
        self.program = muir_program()
        self.tenants = tenants
        self.format()
        operator, controller, *ports = free_ports(len(tenants) + 2)
        self.operator = f"127.0.0.1:{operator}"
        self.addresses = {name: f"127.0.0.1:{port}" for name, port in zip(tenants, ports, strict=True)}
        listeners = {"PLAINTEXT": self.operator, **{name.upper(): at for name, at in self.addresses.items()}}
        advertised = ",".join(f"{name}://{at}" for name, at in listeners.items())
        self.settings.update({
            "listeners": f"{advertised},CONTROLLER://127.0.0.1:{controller}",
            "advertised.listeners": advertised,
            "controller.quorum.bootstrap.servers": f"127.0.0.1:{controller}",
            "listener.security.protocol.map": ",".join(f"{name}:PLAINTEXT" for name in [*listeners, "CONTROLLER"]),
            "muir.tenants.listeners": ",".join(name.upper() for name in tenants)})

    @property
    def address(self) -> str:
        return self.operator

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
        command = [self.program, "tenant", verb, name, "-b", self.address]
        command += [word for key, value in (settings or {}).items() for word in ("--set", f"{key}={value}")]
        done = subprocess.run(command, capture_output=True, text=True, timeout=START_SECONDS_MAX, check=False)
        if done.returncode != 0:
            raise RuntimeError(f"{' '.join(command)} failed: {done.stderr}")
        return done.stdout

    def usage(self, tenant: str) -> dict[str, int]:
        """Returns the figures `usage.*` that the broker has published, without that prefix."""
        pairs = (line.split("=", 1) for line in self.tenant("describe", tenant).splitlines() if line.startswith("usage."))
        return {key.removeprefix("usage."): int(value) for key, value in pairs}
