"""A broker with several log directories: where its partitions lie, and how to move them."""

import json
import pathlib
import subprocess
import typing

from harness.broker_process import Broker
from harness.paths import HARNESS
from harness.polling import last_result
from harness.raw_connection import RawConnection
from harness.schema_client import call_once

JAVA = HARNESS / "run-java"
TOOL = "org.apache.kafka.tools.reassign.ReassignPartitionsCommand"


class Replica(typing.NamedTuple):
    directory: str
    size: int
    lag: int
    is_future: bool


def make_broker(folder, directories, **settings):
    """A broker whose log.dirs are `directories`; the first holds the metadata log too."""
    broker = Broker(folder, **settings)
    broker.data = ",".join(str(directory) for directory in directories)
    return broker


def describe(connection):
    """({directory: error}, {(topic, partition): [Replica, ...]})"""
    errors, replicas = {}, {}
    for result in call_once(connection, "DescribeLogDirs", 1, topics=None).results:
        errors[result.log_dir] = result.error_number
        for topic in result.topics:
            for one in topic.partitions:
                replica = Replica(result.log_dir, one.partition_size, one.offset_lag, one.is_future_key)
                replicas.setdefault((topic.name, one.partition_index), []).append(replica)
    return errors, replicas


def alter(connection, directory, topic, partition):
    """The error of AlterReplicaLogDirs for one partition."""
    dirs = [{"path": str(directory), "topics": [{"name": topic, "partitions": [partition]}]}]
    return call_once(connection, "AlterReplicaLogDirs", 1, dirs=dirs).results[0].partitions[0].error_number


def wait_until_in(address, wanted, seconds):
    """Until each (topic, partition) of `wanted` lies in its directory alone."""
    def have_moved(replicas):
        return all([r.directory for r in replicas.get(key, [])] == [str(place)] for key, place in wanted.items())

    with RawConnection(address, timeout=30) as connection:
        found = last_result(lambda: describe(connection)[1], have_moved, seconds, pause=0.05)
    assert have_moved(found), f"not moved in {seconds} s: {found}, wanted {wanted}"


def leader_of(connection, topic, partition):
    """The leader's node id as Metadata v1 has it; -1 where there is none."""
    for one in call_once(connection, "Metadata", 1, topics=[{"name": topic}]).topics[0].partitions:
        if one.partition_index == partition:
            return one.leader_id
    raise AssertionError(f"no partition {topic}-{partition}")


def reassign(folder, address, wanted, *options):
    """Runs Kafka's kafka-reassign-partitions; what it printed."""
    plan = pathlib.Path(folder) / "plan.json"
    plan.write_text(json.dumps({"version": 1, "partitions": [
        {"topic": topic, "partition": partition, "replicas": [1], "log_dirs": [str(directory)]}
        for (topic, partition), directory in wanted.items()]}))
    command = [JAVA, "-J-Dlog.level=off", TOOL, "--bootstrap-server", address]
    if "--list" not in options:
        command += ["--reassignment-json-file", str(plan)]
    done = subprocess.run(command + list(options), capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, f"{options}: {done.stdout}{done.stderr}"
    return done.stdout
