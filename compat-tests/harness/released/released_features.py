"""Two clusters of one node.  `main` has tiered topics, an encrypted tenant with rotated keys, and a link from `source`."""

import contextlib
import hashlib
import json
import pathlib
import subprocess
from typing import Any

from harness import tiering
from harness.broker_process import Broker
from harness.disk.marked_records import TENANT, key_settings
from harness.free_ports import free_ports
from harness.polling import eventually
from harness.released.released_cluster import FOR_EVER
from harness.tiering import EARLIEST, EARLIEST_LOCAL, LATEST, LATEST_TIERED, Topic

LINK = "standby"
# The default would close the active segment at the first write to an old archive.
NO_ROLL = {"segment.ms": str(1 << 50)}

SETTINGS = f"""\
process.roles=broker,controller
node.id=1
listeners=TENANT://{{tenant}},PLAINTEXT://{{address}},CONTROLLER://{{controller}}
advertised.listeners=TENANT://{{tenant}},PLAINTEXT://{{address}}
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,TENANT:PLAINTEXT
muir.tenants.listeners=TENANT
controller.listener.names=CONTROLLER
controller.quorum.voters=1@{{controller}}
log.dirs=data
log.retention.ms=-1
offsets.retention.minutes={FOR_EVER}
metadata.log.max.record.bytes.between.snapshots=2000
muir.tenants.usage.interval.ms=200
"""


class ReleasedFeatures(contextlib.ExitStack):
    """Writes the settings with new ports.  The end of `with` kills the nodes."""

    def __init__(self, folder: pathlib.Path, program: pathlib.Path, host: str = "127.0.0.1") -> None:
        super().__init__()
        self.program = program.resolve()
        self.store, self.key, self.served = folder / "store", folder / "keys" / f"{TENANT}.key", folder / "served.json"
        self.source = Broker(folder / "source", "muir", tiering.quick_settings())
        self.main = Broker(folder / "main", "muir",
                           tiering.quick_settings() | tiering.file_store(self.store) | key_settings(self.key.parent))
        self.nodes = self.source, self.main
        addresses = (f"{host}:{port}" for port in free_ports(6))
        for node in self.nodes:
            node.program = self.program
            node.directory.mkdir(exist_ok=True)
            node.file.write_text(SETTINGS.format(address=next(addresses), controller=next(addresses), tenant=next(addresses)))
            self.callback(node.kill)
        self.topics = [Topic(self.main.address, name) for name in ("tiered", f"{TENANT}_aes_tiered", f"{TENANT}_aes_local", "linked")]
        self.tiered, self.encrypted_tiered, self.encrypted_local, self.copy = self.topics
        self.original = Topic(self.source.address, self.copy.name)
        for topic in *self.topics, self.original:
            self.callback(topic.close)

    def muir(self, *arguments: str) -> str:
        done = subprocess.run([self.program, *arguments, "-b", self.main.address], capture_output=True, text=True, timeout=90, check=False)
        assert done.returncode == 0, f"muir {' '.join(arguments)}: {done.stdout}{done.stderr}"
        return done.stdout

    def rotate_key(self, digit: str) -> None:
        """Follows docs/features/encryption.md.  Only the new key is left in the file."""
        new = digit * 64 + "\n"
        for text, state in (self.key.read_text() + new, "=line 2"), (new, "=line 1"):
            self.key.with_suffix(".new").write_text(text)
            self.key.with_suffix(".new").replace(self.key)
            eventually(f"the rotation has {state}", lambda state=state: state in self.muir("tenant", "describe", TENANT), pause=0.1)

    def write_more(self) -> None:
        """Appends to each topic, and blocks until the store and the link have the records."""
        for topic in self.tiered, self.encrypted_tiered:
            end = topic.offset(LATEST)
            topic.fill(2)
            topic.wait_for(EARLIEST_LOCAL, end + tiering.SEGMENT_RECORDS)
        self.encrypted_local.fill(0.25)
        self.copy.wait_for(LATEST, self.original.fill(0.5))

    def describe(self) -> dict[str, Any]:
        """Returns what `main` serves, as JSON."""
        status = json.loads(self.muir("link", "status", LINK, "--json"))
        return {"link": status["phase"], **{topic.name: describe_topic(topic) for topic in self.topics}}


def describe_topic(topic: Topic) -> dict[str, Any]:
    offsets = [topic.offset(which) for which in (EARLIEST, EARLIEST_LOCAL, LATEST_TIERED, LATEST)]
    return {"offsets": offsets, "committed": list(topic.read(offsets[0], is_committed=True)),
            "values": hashlib.sha256(b"".join(topic.read(offsets[0]).values())).hexdigest()}
