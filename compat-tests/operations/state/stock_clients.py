"""The applications of tenants: Avro serializers, and a Connect worker whose records Kafka Streams counts, both exactly once."""

import contextlib
import json
import pathlib
import shutil
import subprocess
from collections.abc import Sequence
from typing import Any

from harness.applications import Connect, Streams, java_command
from harness.broker_process import die_with_parent
from harness.registry import avro_record
from harness.test_cache import python_environment
from operations.state.probes import add_schema_id
from operations.state.sites import Owner, eventually

HERE = pathlib.Path(__file__).parent
TOPICS = ("orders", "lines", "counts")  # They are compacted, so that a restore returns their last records too.
SECONDS_MAX = 180


def call(process: subprocess.Popen[str], *request: object) -> Any:
    assert process.stdin and process.stdout
    print(json.dumps(request), file=process.stdin, flush=True)
    return json.loads(process.stdout.readline())


def counts(owner: Owner) -> list[int]:
    with owner.topic("counts") as topic:
        return [int(value) for value in topic.read(is_committed=True).values()]


class StockClients:
    """The applications start again for each round, without local state.  So all that they remember is in the cluster."""

    def __init__(self, stack: contextlib.ExitStack, root: pathlib.Path) -> None:
        def start(*command: str | pathlib.Path) -> subprocess.Popen[str]:
            process = stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                                                           preexec_fn=die_with_parent))
            stack.callback(process.kill)
            return process

        self.root = root
        self.java = start(*java_command(root, "-XX:+UseSerialGC", "Launcher"))
        python = python_environment("console-serializers", HERE.parent / "console/serializers/requirements.txt") / "bin" / "python"
        self.avro = start(python, HERE / "avro_client.py")

    def work(self, tenants: Sequence[Owner]) -> None:
        """Each tenant adds an order and a line, and finds all earlier ones."""
        workers = []
        for owner in tenants:
            for name in () if owner.orders else TOPICS:
                owner.muir("topic", "create", name, "-c", "cleanup.policy=compact", "-c", "min.compaction.lag.ms=86400000")
                owner.names[name] = name
            self.add_order(owner)
            workers.append(self.start_applications(owner))
        for owner, worker in zip(tenants, workers, strict=True):
            if len(owner.orders) == 1:
                eventually("the connector is created", worker.configure, SECONDS_MAX, process=self.java)
            eventually(f"{owner.name} has counted {len(owner.orders)} lines", lambda owner=owner: len(counts(owner)) >= len(owner.orders),
                       SECONDS_MAX, process=self.java)
        call(self.java)
        for owner in tenants:
            assert counts(owner) == list(range(1, len(owner.orders) + 1)), f"{owner.name} has the counts {counts(owner)}"

    def add_order(self, owner: Owner) -> None:
        """The schemas differ only in the name of their field, so a wrong one decodes without an error."""
        field = f"cents_{owner.name}_{len(owner.orders)}"
        owner.orders.append({field: 1999})
        new, topics = call(self.avro, owner.address, ["orders", owner.names["tiered"]], avro_record("Order", **{field: ["null", "long"]}),
                           owner.orders[-1])
        assert topics == [owner.orders] * 2, f"{owner.orders} decode as {topics}"
        add_schema_id(owner, new)

    def start_applications(self, owner: Owner) -> Connect:
        shutil.rmtree(folder := self.root / f"applications-{owner.name}", ignore_errors=True)
        folder.mkdir()
        worker, streams = Connect(owner.address, folder), Streams(owner.address, folder)
        worker.outputs, streams.source, streams.outputs = ["lines"], "lines", ["counts"]
        worker.lines.write_text("all line\n" * len(owner.orders))
        call(self.java, worker.command()[-1], *streams.command()[-4:])
        return worker
