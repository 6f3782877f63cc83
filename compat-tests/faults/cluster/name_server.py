"""The name server of a test's own network.  It can stop responding for a name or to a machine."""

import contextlib
import socket
import struct
import threading
from collections.abc import Iterator

from harness.cluster.machines import CLIENTS, Machine
from harness.private_machine import replace_file

HEADER = struct.Struct(">HHHHHH")
TYPE_A, CLASS_INTERNET = 1, 1
RESPONSE_FLAGS, NO_SUCH_NAME = 0x8580, 3
NAME_OF_THE_QUESTION = 0xC000 | HEADER.size


class NameServer:
    """Serves all processes in the namespaces of the test.  Clients always get a response."""

    def __init__(self) -> None:
        self.hosts: dict[str, str] = {}
        self.ignored: set[str] = set()  # Names, and addresses of machines.
        self.waiting: list[tuple[bytes, tuple[str, int]]] = []  # The ignored queries, with their senders.
        self.lock = threading.Lock()
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind((CLIENTS.host, 53))
        replace_file("/etc/resolv.conf", [f"nameserver {CLIENTS.host}"])
        replace_file("/etc/nsswitch.conf", ["hosts: files dns"])
        threading.Thread(target=self.serve, daemon=True).start()

    def give_name(self, machine: Machine, name: str) -> None:
        machine.dns_name = name
        self.hosts[name] = machine.host

    @contextlib.contextmanager
    def ignoring(self, name_or_host: str) -> Iterator[None]:
        """Responds at the end.  Otherwise look-ups would hang until the C library's time-out, during the next fault."""
        self.ignored.add(name_or_host)
        try:
            yield
        finally:
            with self.lock:
                self.ignored.remove(name_or_host)
                waiting, self.waiting = self.waiting, []
                for query, sender in waiting:
                    self.respond(query, sender)

    def serve(self) -> None:
        while True:
            query, sender = self.socket.recvfrom(512)
            with self.lock:
                self.respond(query, sender)

    def respond(self, query: bytes, sender: tuple[str, int]) -> None:
        labels, at = [], HEADER.size
        while size := query[at]:
            labels.append(query[at + 1:at + 1 + size].decode())
            at += 1 + size
        name, question = ".".join(labels), query[HEADER.size:at + 5]
        if sender[0] == CLIENTS.host or not {name, sender[0]} & self.ignored:
            self.socket.sendto(self.response(int.from_bytes(query[:2]), name, question), sender)
        else:
            self.waiting.append((query, sender))

    def response(self, query_id: int, name: str, question: bytes) -> bytes:
        if name not in self.hosts:
            return HEADER.pack(query_id, RESPONSE_FLAGS | NO_SUCH_NAME, 1, 0, 0, 0) + question
        if int.from_bytes(question[-4:-2]) != TYPE_A:
            return HEADER.pack(query_id, RESPONSE_FLAGS, 1, 0, 0, 0) + question
        record = struct.pack(">HHHIH", NAME_OF_THE_QUESTION, TYPE_A, CLASS_INTERNET, 0, 4) + socket.inet_aton(self.hosts[name])
        return HEADER.pack(query_id, RESPONSE_FLAGS, 1, 1, 0, 0) + question + record
