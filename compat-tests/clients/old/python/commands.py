"""What the drivers in Python share.  drivers.py describes their commands."""

import logging
import os
import signal
import sys
import threading
from collections.abc import Callable

BOOTSTRAP = os.environ["BOOTSTRAP"]

Records = list[tuple[bytes, bytes]]


def produce_input(send: Callable[[int, Records], None]) -> None:
    """Calls `send` with the partition and the records of each line of the standard input."""
    for line in sys.stdin.buffer:
        partition, *words = line.split()
        send(int(partition), list(zip(words[::2], words[1::2], strict=True)))
        print("acknowledged", flush=True)


def print_record(partition: int, offset: int, key: bytes, value: bytes) -> None:
    sys.stdout.write(f"record {partition} {offset} {key.decode()} {value.decode()}\n")
    sys.stdout.flush()


def termination() -> threading.Event:
    """Returns an event that SIGTERM sets."""
    event = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: event.set())
    return event


def run(commands: dict[str, Callable[..., object]]) -> None:
    logging.basicConfig(level=logging.WARNING)
    commands[sys.argv[1]](*sys.argv[2:])
