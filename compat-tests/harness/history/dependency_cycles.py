"""C10: committed transactions that depend on each other in a cycle.

The edges, each from the transaction that must come first:

  wr        the other one has polled one of its records
  rw        it has read an offset of a group that the other one has replaced
  process   the same client ran the other one next
  realtime  its commit was acknowledged before the other one began

Kafka does not isolate writes, so their order in a partition is no edge.  A poll need not return the newest records, and
markers reach partitions at different times, so a record that was not polled is no edge either.
"""

import bisect
import collections
import graphlib
import itertools
import math
from collections.abc import Iterator

from harness.history.history import History

Node = str | int  # A transaction, or the moment at which the nth commit was acknowledged.
Edge = tuple[Node, Node, str]
Graph = dict[Node, dict[Node, str]]


def read_edges(history: History) -> Iterator[Edge]:
    for event in history.committed_polls:
        writer = history.writer_of(event)
        if "txn" in event and writer and writer.is_committed and history.transactions[event["txn"]].is_committed:
            yield writer.name, event["txn"], "wr"
    readers = collections.defaultdict(list)
    for event in history.committed_offsets():
        readers[event["group"], event["partition"], event["from"]].append(event["txn"])
    for names in readers.values():  # Each of them has also replaced that offset.
        for one, other in itertools.pairwise(names):
            yield one, other, "rw"
            yield other, one, "rw"


def order_edges(history: History) -> Iterator[Edge]:
    """Real time goes through a chain of moments, which keeps the number of edges linear."""
    committed = [one for one in history.transactions.values() if one.is_committed]
    acknowledged = sorted((one.committed_at, one.name) for one in committed if one.committed_at < math.inf)
    for moment, (_, name) in enumerate(acknowledged):
        yield name, moment, "realtime"
        yield moment, moment + 1, "realtime"
    last_of_client: dict[str, str] = {}
    for one in committed:
        if earlier := bisect.bisect_left(acknowledged, (one.began_at, "")):
            yield earlier - 1, one.name, "realtime"
        if one.client in last_of_client:
            yield last_of_client[one.client], one.name, "process"
        last_of_client[one.client] = one.name


def shortest_cycle(graph: Graph, start: Node) -> list[Node]:
    """`start` is on a cycle.  It is the first and the last node of the result."""
    reached_from: dict[Node, Node] = {}
    queue = collections.deque([start])
    while start not in reached_from:
        node = queue.popleft()
        for successor in graph.get(node, {}):
            if successor not in reached_from:
                reached_from[successor] = node
                queue.append(successor)
    cycle = [start, reached_from[start]]
    while cycle[-1] != start:
        cycle.append(reached_from[cycle[-1]])
    return cycle[::-1]


def dependency_cycles(history: History) -> Iterator[str]:
    """Reports one cycle at most."""
    graph: Graph = collections.defaultdict(dict)
    for first, second, kind in itertools.chain(read_edges(history), order_edges(history)):
        if first != second:  # A transaction that reads its own record is a matter of C8.
            graph[first].setdefault(second, kind)
    try:
        graphlib.TopologicalSorter(graph).prepare()
    except graphlib.CycleError as error:
        start = next(node for node in error.args[1] if isinstance(node, str))
        steps = itertools.pairwise(shortest_cycle(graph, start))
        yield "".join(f"{one} -{graph[one][other]}-> " for one, other in steps if isinstance(one, str)) + start
