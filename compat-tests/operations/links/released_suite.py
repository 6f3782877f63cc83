#!/usr/bin/env python3
"""A link that an earlier release has created goes on under load, and switches with that release's proxies and commands."""

import os
import pathlib

from harness.broker_process import muir_program
from operations.links.load.client_load import ClientLoad
from operations.links.load.switch_run import clusters, switch_unnoticed
from harness.released.released_program import released_program

COMMIT = "fca230a8"  # The last release without drills.


def main() -> None:
    new = muir_program()
    for upgraded in 3, 2:
        os.environ["MUIR"] = str(released_program(COMMIT))
        with clusters("muir") as linked:
            load = ClientLoad(linked)
            load.start()
            linked.create({"topics.exclude": "none", "topics.delete.enable": "false"})
            for node in linked.destination.nodes[:upgraded]:
                linked.wait_until_switchable()
                node.stop()
                node.program = pathlib.Path(new)
                node.start()
            if upgraded < 3:
                os.environ["MUIR"] = new
                refusal = linked.try_link("drill", "--yes").stderr
                assert "this release" in refusal or "does not serve" in refusal, refusal
                linked.add_proxy()
            switch_unnoticed(linked, load)
        print(f"switched with {upgraded} of 3 nodes upgraded", flush=True)


if __name__ == "__main__":
    main()
