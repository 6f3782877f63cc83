#!/usr/bin/env python3
# test compat/exactly-once/scripts tier=deep seconds=600
"""scripts_test.py [SCRIPT ...]: short transactional workloads, each on a new cluster.  The checker must find nothing.

scripts_test.py --mutant NAME PROGRAM: runs the script for a deliberate bug of faults/simulation/mutants on a broker that has
it.  The checker must flag it.
"""

import concurrent.futures
import os
import pathlib
import signal
import string
import sys
import tempfile
import time
from collections.abc import Callable

from faults.exactly_once.scripted_client import TOPIC, Producer, Session
from harness.cluster.cluster import Cluster
from harness.cluster.cluster_state import partitions_of
from harness.freezing import freeze
from harness.history.check_transactions import Complaint, complaints, report
from harness.history.history import History
from harness.history.transactional_load import TRANSACTIONS, cluster_settings
from harness.kafka_messages import create_topic
from harness.polling import eventually
from harness.raw_connection import RawConnection

FETCH_WAIT_SECONDS = 0.1
ARRIVAL_SECONDS = 0.7
INVALID_TXN_STATE = 48
# A node that is frozen for the time of a script stays in sync.  Each node is a transaction coordinator.
THREE_NODES = {"replica.fetch.wait.max.ms": str(int(FETCH_WAIT_SECONDS * 1000)), "replica.lag.time.max.ms": "30000",
               "broker.session.timeout.ms": "4000", "transaction.state.log.num.partitions": "3"}


def crash(cluster: Cluster) -> None:
    cluster.nodes[0].kill()
    cluster.start()


def retry(_: Cluster, session: Session) -> None:
    producer = Producer(session, "one")
    producer.begin()
    send_again = producer.send()
    producer.send()
    send_again()
    producer.commit()


def retry_after_restart(cluster: Cluster, session: Session) -> None:
    """The producer's state comes from the log after a crash, and from a snapshot after a clean stop."""
    producer = Producer(session, "one")
    producer.begin()
    send_again = producer.send()
    crash(cluster)
    send_again()
    cluster.nodes[0].stop()
    cluster.start()
    send_again()
    producer.commit()


def read_while_open(_: Cluster, session: Session) -> None:
    producer = Producer(session, "one")
    for number, end in enumerate((producer.commit, producer.abort)):
        producer.begin()
        producer.send()
        session.read(f"reader-{number}")
        end()


def commit_after_abort(_: Cluster, session: Session) -> None:
    producer = Producer(session, "one")
    for end in producer.abort, producer.commit:
        producer.begin()
        producer.send()
        end()


def late_marker(_: Cluster, session: Session) -> None:
    """The marker of an aborted transaction arrives once more, during a transaction of the next epoch."""
    former = Producer(session, "one")
    former.begin()
    former.send()
    former.abort()
    successor = Producer(session, "one")
    successor.begin()
    successor.send()
    former.deliver_abort_marker(coordinator_epoch=0)
    successor.send()
    successor.commit()


def offsets_across_restart(cluster: Cluster, session: Session) -> None:
    producer = Producer(session, "one")
    for start, end in (0, producer.commit), (5, producer.abort):
        producer.begin()
        producer.send()
        producer.send_offset(start, start + 5)
        crash(cluster)
        end()
        session.fetch_offset()


def abort_before_restart(cluster: Cluster, session: Session) -> None:
    """The index of aborted transactions is rebuilt after a crash, and loaded after a clean stop."""
    commit_after_abort(cluster, session)
    session.wait_until_stable()
    crash(cluster)
    session.read("after-crash")
    cluster.nodes[0].stop()
    cluster.start()


def commit_without_followers(cluster: Cluster, session: Session) -> None:
    """The coordinator gets EndTxn while its followers are frozen, and then fails.  A successor ends what is open.

    The coordinator also leads the partition, so no marker leaves its node.
    """
    cluster.wait_until_whole(TOPIC, 1)
    coordinator = cluster.node(partitions_of(session.addresses[0], TOPIC)[0].leader)
    transactional_id = next(name for name in string.ascii_lowercase
                            if session.find_coordinator(name, is_transactional=True) == coordinator.node_id)
    producer = Producer(session, transactional_id)
    producer.begin()
    producer.send()
    cluster.wait_until_whole(TRANSACTIONS, len(cluster.nodes))
    followers = [node for node in cluster.nodes if node is not coordinator]
    for node in followers:
        freeze(node.process.pid)
    time.sleep(5 * FETCH_WAIT_SECONDS)  # A fetch that still waits would carry the record to a follower.
    producer.try_to_commit(coordinator.address, seconds=1)
    coordinator.kill()
    for node in followers:
        os.kill(node.process.pid, signal.SIGCONT)
    session.addresses = [node.address for node in followers]
    successor = Producer(session, transactional_id)
    successor.begin()
    successor.send()
    successor.commit()


def marker_during_verification(cluster: Cluster, session: Session) -> None:
    """A marker of the former transaction arrives once more, while the leader verifies a record with a frozen coordinator.

    With version 1 the leader cannot tell whose marker it is, so it refuses the record.  Apache Kafka does the same.
    """
    cluster.wait_until_whole(TOPIC, 1)
    leader = cluster.node(partitions_of(session.addresses[0], TOPIC)[0].leader)
    transactional_id = next(name for name in string.ascii_lowercase
                            if session.find_coordinator(name, is_transactional=True) != leader.node_id)
    coordinator = cluster.node(session.find_coordinator(transactional_id, is_transactional=True))
    producer = Producer(session, transactional_id)
    producer.begin()
    producer.send()
    producer.abort()
    producer.begin()
    session.addresses = [leader.address]
    freeze(coordinator.process.pid)
    with concurrent.futures.ThreadPoolExecutor() as threads:  # Both responses wait for the frozen node.
        error = threads.submit(producer.send_for_error, leader.address)
        time.sleep(ARRIVAL_SECONDS)
        marker = threads.submit(producer.deliver_abort_marker, coordinator_epoch=0)
        time.sleep(ARRIVAL_SECONDS)
        os.kill(coordinator.process.pid, signal.SIGCONT)
    marker.result()
    assert error.result() == INVALID_TXN_STATE, error.result()
    session.addresses = [node.address for node in cluster.nodes]
    producer.abort()
    Producer(session, transactional_id)  # Waits for the marker.  Without a record, the last stable offset does not show it.


Script = Callable[[Cluster, Session], None]
NODES: dict[Script, int] = {retry: 1, retry_after_restart: 1, read_while_open: 1, commit_after_abort: 1, late_marker: 1,
                            offsets_across_restart: 1, abort_before_restart: 1, commit_without_followers: 3,
                            marker_during_verification: 3}
# The script that shows each bug, and the check that has to flag it.
MUTANTS: dict[str, tuple[Script, str]] = {
    "forgets_producers_at_restart": (retry_after_restart, "C3"),
    "reads_beyond_the_stable_offset": (read_while_open, "C8"),
    "skips_abort_markers": (commit_after_abort, "C1"),
    "applies_markers_to_newer_epochs": (late_marker, "C9"),
    "misplaces_duplicates": (retry, "C11"),
    "responds_before_the_append": (commit_without_followers, "C4"),
    "drops_pending_offsets_on_replay": (offsets_across_restart, "C12"),
    "loses_the_aborted_index": (abort_before_restart, "C1"),
}


def run(script: Script) -> list[Complaint]:
    began, nodes = time.monotonic(), NODES[script]
    settings = {**cluster_settings(nodes), **(THREE_NODES if nodes > 1 else {})}
    with tempfile.TemporaryDirectory(prefix="scripts-") as folder, Cluster(
            pathlib.Path(folder), settings, [None] * nodes, format_options=["--feature", "transaction.version=2"]) as cluster:
        with RawConnection(cluster.nodes[0].address, timeout=60) as connection:
            eventually("the topic is created", lambda: create_topic(connection, TOPIC, replicas=nodes) == 0)
        session = Session([node.address for node in cluster.nodes])
        script(cluster, session)
        session.read_finally()
    found = complaints(History(session.events))
    print(f"{script.__name__}, {time.monotonic() - began:.1f} s: {report(found)}", flush=True)
    return found


def main() -> int:
    match sys.argv[1:]:
        case ["--mutant", name, program]:
            os.environ.update(MUIR=program, MUIR_MUTANT=name, BROKER_KIND="muir")
            script, check = MUTANTS[name]
            return 0 if any(complaint.check == check for complaint in run(script)) else 1
        case names:
            scripts = {script.__name__: script for script in NODES}
            return 1 if [name for name in names or scripts if run(scripts[name])] else 0


if __name__ == "__main__":
    sys.exit(main())
