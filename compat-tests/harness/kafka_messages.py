"""Common requests about one partition or topic, on a connection of the test.  Errors are numbers.

Produce and Fetch are packed by hand, because tests flood a broker with them and measure their latency.
"""

import struct
import typing

from harness.cursor import Cursor
from harness.raw_connection import RawConnection, request_header
from harness.schema_client import call_once
from harness.schema_messages import Fields

PRODUCE, FETCH, LIST_OFFSETS, METADATA, CREATE_TOPICS, INIT_PRODUCER_ID = 0, 1, 2, 3, 19, 22
BROKER_RESOURCE = 4
PRODUCE_VERSION, FETCH_VERSION, LIST_OFFSETS_VERSION, METADATA_VERSION = 8, 4, 1, 1
LATEST, EARLIEST = -1, -2


class Produced(typing.NamedTuple):
    error: int
    base_offset: int
    log_append_time: int
    log_start_offset: int
    message: str | None


def string(text):
    return struct.pack(">h", len(text)) + text.encode()


def produce_request(topic, partition, records, acks=-1, correlation_id=7, version=PRODUCE_VERSION):
    """`records`: bytes, or None for null."""
    body = struct.pack(">hhii", -1, acks, 30000, 1) + string(topic) + struct.pack(">ii", 1, partition)
    body += struct.pack(">i", -1) if records is None else struct.pack(">i", len(records)) + records
    return request_header(PRODUCE, version, correlation_id) + body


def produce(connection, topic, partition, records, acks=-1):
    """What the broker says of the one partition; None if it closed the connection."""
    answer = connection.call(produce_request(topic, partition, records, acks))
    return None if answer is None else produced(answer)


def produced(answer):
    """What the answer to a produce_request() says."""
    cursor = Cursor(answer)
    cursor.take("i"), cursor.take("i"), cursor.string(), cursor.take("ii")
    error, base, append_time, start = cursor.take("hqqq")
    for _ in range(max(cursor.take("i"), 0)):
        cursor.take("i"), cursor.string()
    return Produced(error, base, append_time, start, cursor.string())


def fetch(connection, topic, partition, offset, bytes_max=1 << 20):
    """(error, high watermark, record bytes) from `offset` on; does not wait for records."""
    body = struct.pack(">iiiibi", -1, 0, 0, 100 << 20, 0, 1) + string(topic)
    body += struct.pack(">iiqi", 1, partition, offset, bytes_max)
    cursor = Cursor(connection.call(request_header(FETCH, FETCH_VERSION, 11) + body))
    cursor.take("iii"), cursor.string(), cursor.take("ii")
    error, high_watermark, _ = cursor.take("hqq")
    for _ in range(max(cursor.take("i"), 0)):
        cursor.take("qq")
    size = max(cursor.take("i"), 0)
    return error, high_watermark, cursor.data[cursor.at:cursor.at + size]


def init_producer_id(connection):
    """(error, producer id, producer epoch)"""
    response = call_once(connection, "InitProducerId", 0, transactional_id=None, transaction_timeout_ms=60000)
    return response.error_number, response.producer_id, response.producer_epoch


def offset_at(connection, topic, partition, timestamp):
    """(error, offset); LATEST and EARLIEST are the ends of the log."""
    topics = [{"name": topic, "partitions": [{"partition_index": partition, "timestamp": timestamp}]}]
    found = call_once(connection, "ListOffsets", LIST_OFFSETS_VERSION, replica_id=-1, topics=topics).topics[0].partitions[0]
    return found.error_number, found.offset


def create_topic(connection, topic, partitions=1, configs=None, replicas=1):
    """The error of the topic."""
    topics = [{"name": topic, "num_partitions": partitions, "replication_factor": replicas,
               "configs": [{"name": key, "value": value} for key, value in (configs or {}).items()]}]
    return call_once(connection, "CreateTopics", 2, topics=topics, timeout_ms=30000).topics[0].error_number


def alter_config(connection: RawConnection, resource_type: int, name: str, values: typing.Mapping[str, str | None]) -> Fields:
    """Returns the result for the resource.  None removes a setting."""
    configs = [{"name": key, "config_operation": int(value is None), "value": value} for key, value in values.items()]
    resources = [{"resource_type": resource_type, "resource_name": name, "configs": configs}]
    return call_once(connection, "IncrementalAlterConfigs", 0, resources=resources).responses[0]


def alter_broker_config(connection: RawConnection, values: dict[str, str | None],
                        broker: str = "") -> tuple[int, str | None]:
    """(error, message); without `broker` the settings of all.  None removes a setting."""
    result = alter_config(connection, BROKER_RESOURCE, broker, values)
    return result.error_number, result.error_message
