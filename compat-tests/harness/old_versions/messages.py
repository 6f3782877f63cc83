"""Encodes and decodes the versions that Kafka 4.0 has removed, as differences from the oldest version in wire/schema."""

import dataclasses
import functools
from typing import Any

from harness.raw_connection import RawConnection
from harness.schema_client import request_frame, try_call
from harness.schema_messages import APIS, Codec, Fields, has, schema
from notation import Field, Message, Struct, Versions

ALWAYS = Versions(0, 99)
HEADER = Codec(schema("request_header"), 1)

# The fields that version 0 lacks, and the version that has added each.
ADDED = {
    "ProduceRequest": {"transactional_id": 3},
    "ProduceResponse": {"throttle_time_ms": 1, "log_append_time_ms": 2},
    "FetchRequest": {"max_bytes": 3, "isolation_level": 4},
    "FetchResponse": {"throttle_time_ms": 1, "last_stable_offset": 4, "aborted_transactions": 4},
    "ListOffsetsResponse": {"timestamp": 1, "offset": 1},
    "OffsetCommitRequest": {"generation_id_or_member_epoch": 1, "member_id": 1, "retention_time_ms": 2},
    "CreateTopicsRequest": {"validate_only": 1},
    "CreateTopicsResponse": {"error_message": 1, "throttle_time_ms": 2},
    "DeleteTopicsResponse": {"throttle_time_ms": 1},
    "DescribeConfigsRequest": {"include_synonyms": 1},
    "DescribeConfigsResponse": {"config_source": 1, "synonyms": 1},
    "CreateAclsRequest": {"resource_pattern_type": 1},
    "DescribeAclsRequest": {"pattern_type_filter": 1},
    "DescribeAclsResponse": {"pattern_type": 1},
    "DeleteAclsRequest": {"pattern_type_filter": 1},
    "DeleteAclsResponse": {"pattern_type": 1},
}

# The fields that only one version has, each with the name of the field before it.
REMOVED = {
    ("ListOffsetsRequest", 0): ("timestamp", Field("max_num_offsets", "int32", False, ALWAYS, default="1")),
    ("ListOffsetsResponse", 0): ("error_code", Field("old_style_offsets", "int64", True, ALWAYS)),
    ("OffsetCommitRequest", 1): ("committed_offset", Field("commit_timestamp", "int64", False, ALWAYS, default="-1")),
    ("DescribeConfigsResponse", 0): ("read_only", Field("is_default", "int8", False, ALWAYS)),  # Not a bool, so that 5 differs from 1.
}

# The removed versions that clients send.
OLD_VERSIONS = {name: range(APIS[name].versions.start) for name in (
    "Produce", "Fetch", "ListOffsets", "OffsetCommit", "OffsetFetch", "CreateTopics", "DeleteTopics", "DescribeConfigs", "DescribeAcls",
    "CreateAcls", "DeleteAcls", "DescribeLogDirs", "AlterReplicaLogDirs", "CreateDelegationToken", "RenewDelegationToken",
    "ExpireDelegationToken", "DescribeDelegationToken")}


def _old_struct(message: Message, of: Struct, version: int) -> Struct:
    previous, removed = REMOVED.get((message.name, version), ("", None))
    fields = []
    for field in of.fields:
        is_present = has(field.versions, message.versions.first) and ADDED.get(message.name, {}).get(field.name, 0) <= version
        fields.append(dataclasses.replace(field, versions=ALWAYS if is_present else Versions(0, -1),
                                          struct=field.struct and _old_struct(message, field.struct, version)))
        if field.name == previous:
            fields.append(removed)
    return dataclasses.replace(of, fields=fields)


@functools.cache
def _codecs(api: str, version: int) -> list[Codec]:
    return [Codec(dataclasses.replace(message, body=_old_struct(message, message.body, version)), version)
            for message in (APIS[api].request, APIS[api].response)]


def frame(api: str, version: int, /, **request: Any) -> bytes:
    """Returns a request of any version with its header.  The correlation id is the key of the API."""
    key = APIS[api].key
    if version in APIS[api].versions:
        return request_frame(api, version, key, **request)
    header = {"request_api_key": key, "request_api_version": version, "correlation_id": key, "client_id": "old"}
    return HEADER.encode(header) + _codecs(api, version)[0].encode(request)


def decoded(api: str, version: int, received: bytes | None) -> Fields | None:
    """Decodes the response to a frame() of a removed version."""
    if received is None:
        return None
    if int.from_bytes(received[:4], "big") != APIS[api].key:
        raise AssertionError(f"{api} v{version} got the response to another request: {received[:100]!r}")
    return _codecs(api, version)[1].decode(received[4:])


def exchange(connection: RawConnection, api: str, version: int, /, **request: Any) -> Fields | None:
    """Sends a request of any version once.  Returns None if the server closes the connection."""
    if version in APIS[api].versions:
        return try_call(connection, api, version, **request)
    return decoded(api, version, connection.call(frame(api, version, **request)))
