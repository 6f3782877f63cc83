"""An LDAP directory and a saslauthd in front of it, from Debian's packages, with a port and a socket of their own."""

import os
import pathlib
import signal
import socket
import subprocess

from harness.broker_process import die_with_parent
from harness.free_ports import free_ports
from harness.freezing import freeze
from harness.polling import SECONDS_MAX, eventually

ENVIRONMENT = {**os.environ, "PATH": f"{os.environ.get('PATH', '')}:/usr/sbin"}

SLAPD_CONF = """\
include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
modulepath /usr/lib/ldap
moduleload back_mdb
database mdb
suffix "dc=example"
directory {folder}/data
dbnosync
"""
ROOT_ENTRY = "dn: dc=example\nobjectClass: domain\ndc: example\n\n"
USER_ENTRY = "dn: uid={0},dc=example\nobjectClass: account\nobjectClass: simpleSecurityObject\nuid: {0}\nuserPassword: {1}\n\n"
# Its time-outs are long, so that a paused directory blocks saslauthd for a whole test.
SASLAUTHD_CONF = """\
ldap_servers: ldap://127.0.0.1:{port}/
ldap_search_base: dc=example
ldap_filter: (uid=%u)
ldap_timeout: 600
ldap_time_limit: 600
"""


class Daemon:
    """A server in the foreground, which is ready when `address` accepts connections."""

    def __init__(self, command: list[str], address: str | tuple[str, int], log: pathlib.Path) -> None:
        self.command, self.address, self.log = command, address, log
        self.process: subprocess.Popen[bytes] | None = None

    def __enter__(self) -> "Daemon":
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def start(self) -> None:
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(self.command, env=ENVIRONMENT, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                            preexec_fn=die_with_parent, start_new_session=True)
        eventually("the server accepts connections", self._accepts)

    def stop(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait(SECONDS_MAX)
            self.process = None

    def pause(self) -> None:
        freeze(self.process.pid)
        os.waitpid(self.process.pid, os.WUNTRACED)

    def resume(self) -> None:
        self.process.send_signal(signal.SIGCONT)

    def _accepts(self) -> bool:
        if self.process.poll() is not None:
            raise RuntimeError(f"{self.command} ended with {self.process.returncode}\n{self.log.read_text()}")
        with socket.socket(socket.AF_UNIX if isinstance(self.address, str) else socket.AF_INET) as probe:
            return probe.connect_ex(self.address) == 0


def ldap_daemons(folder: pathlib.Path, passwords: dict[str, str]) -> tuple[Daemon, Daemon]:
    """Returns slapd with these users, and saslauthd.  Neither is started."""
    (folder / "data").mkdir(parents=True)
    port = free_ports(1)[0]
    (folder / "slapd.conf").write_text(SLAPD_CONF.format(folder=folder))
    (folder / "saslauthd.conf").write_text(SASLAUTHD_CONF.format(port=port))
    entries = ROOT_ENTRY + "".join(USER_ENTRY.format(*login) for login in passwords.items())
    subprocess.run(["slapadd", "-f", folder / "slapd.conf"], input=entries, text=True, env=ENVIRONMENT, timeout=SECONDS_MAX, check=True)
    slapd = ["slapd", "-d", "stats", "-f", str(folder / "slapd.conf"), "-h", f"ldap://127.0.0.1:{port}/"]
    saslauthd = ["saslauthd", "-d", "-n", "1", "-a", "ldap", "-O", str(folder / "saslauthd.conf"), "-m", str(folder)]
    return (Daemon(slapd, ("127.0.0.1", port), folder / "slapd.log"),
            Daemon(saslauthd, str(folder / "mux"), folder / "saslauthd.log"))


def add_to_sasldb(file: pathlib.Path, user: str, password: str, *options: str) -> None:
    subprocess.run(["saslpasswd2", "-p", "-c", "-f", file, *options, user], input=password, text=True, env=ENVIRONMENT,
                   timeout=SECONDS_MAX, check=True)
