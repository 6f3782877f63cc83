"""The checks that only the matrix of the proxy has, in the notation of compat-tests/harness/acl/checks.py."""

from harness.acl.checks import ALTER, CLUSTER, CLUSTER_ACTION, DELETE, DESCRIBE, GROUP, READ, TOPIC, Check, check

MEMBER = "groupId: @g, memberId: AAAAAAAAAAAAAAAAAAAAAQ"
JOIN_CONSUMER = (f"ConsumerGroupHeartbeat v1 {{{MEMBER}, memberEpoch: 0, rebalanceTimeoutMs: 60000, "
                 "subscribedTopicNames: [@t], topicPartitions: []}")
JOIN_SHARE = f"ShareGroupHeartbeat v1 {{{MEMBER}, memberEpoch: 0, subscribedTopicNames: [@t]}}"
JOIN_STREAMS = (f"StreamsGroupHeartbeat v0 {{{MEMBER}, memberEpoch: 0, rebalanceTimeoutMs: 60000, processId: p, "
                'topology: {epoch: 0, subtopologies: [{subtopologyId: "0", sourceTopics: [@t]}]}, activeTasks: [], '
                "standbyTasks: [], warmupTasks: []}")
PARTITIONS = "partitions: [{partitionIndex: 0}]"
SHARE_FETCH = (f"ShareFetch v1 {{{MEMBER}, shareSessionEpoch: 0, maxWaitMs: 0, maxRecords: 1, batchSize: 1, "
               f"topics: [{{topicId: @id, {PARTITIONS}}}]}}")
OPEN_SESSION = f"ShareFetch v1 {{{MEMBER}, shareSessionEpoch: 0, maxWaitMs: 0, maxRecords: 1, batchSize: 1, topics: []}}"
ACCEPT = ("topics: [{topicId: @id, partitions: [{partitionIndex: 0, acknowledgementBatches: "
          "[{firstOffset: 0, lastOffset: 0, acknowledgeTypes: [1]}]}]}]")
ACKNOWLEDGE = f"ShareAcknowledge v1 {{{MEMBER}, shareSessionEpoch: 1, {ACCEPT}}}"
FETCH_AND_ACKNOWLEDGE = f"ShareFetch v1 {{{MEMBER}, shareSessionEpoch: 2, maxWaitMs: 0, maxRecords: 1, batchSize: 1, {ACCEPT}}}"
OFFSETS = "[{topicName: @t, partitions: [0]}, {topicName: @gone, partitions: [0]}]"
DESCRIBE_OFFSETS = f"DescribeShareGroupOffsets v1 {{groups: [{{groupId: @g, topics: {OFFSETS}}}]}}"
START = "partitions: [{partitionIndex: 0, startOffset: 0}]"
ALTER_OFFSETS = f"AlterShareGroupOffsets v0 {{groupId: @g, topics: [{{topicName: @t, {START}}}]}}"
DELETE_OFFSETS = "DeleteShareGroupOffsets v0 {groupId: @g, topics: [{topicName: @t}]}"
STATE = "groupId: @g, topics: [{topicId: @id, partitions: [{partition: 0}]}]"
VOTER = "clusterId: null, voterId: -1, voterDirectoryId: AAAAAAAAAAAAAAAAAAAAEQ"
TIMING = "An allowed response depends on when the coordinator has computed an assignment, or loaded a partition."
TOPIC_ID = "Kafka returns the id of a topic that it denies, and the proxy does not."


def describe(api: str) -> str:
    return f"{api} {{groupIds: [@g], includeAuthorizedOperations: true}}"


def of_group_type(name: str, join: str, description: str) -> list[Check]:
    # A share group gets its assignment with a later heartbeat, which a case cannot wait for.
    same = "the group has no assignment yet" if name == "ShareGroup" else ""
    return [
        check(f"{name}Heartbeat, the group", GROUP, READ, join, given=[(TOPIC, DESCRIBE)]),
        check(f"{name}Heartbeat, the topic", TOPIC, DESCRIBE, join, given=[(GROUP, READ)]),
        check(f"{name}Describe, the group", GROUP, DESCRIBE, describe(description), given=[(TOPIC, DESCRIBE)],
              prepared=(join,)),
        check(f"{name}Describe, the topic", TOPIC, DESCRIBE, describe(description), given=[(GROUP, DESCRIBE)],
              prepared=(join,), same_anyhow=same),
    ]


FURTHER_CHECKS: list[Check] = [
    check("AddRaftVoter", CLUSTER, ALTER, f"AddRaftVoter v0 {{{VOTER}, timeoutMs: 1000, listeners: [{{name: C, host: h, port: 1}}]}}"),
    check("RemoveRaftVoter", CLUSTER, ALTER, f"RemoveRaftVoter v0 {{{VOTER}}}"),
    check("AlterUserScramCredentials", CLUSTER, ALTER,
          "AlterUserScramCredentials v0 {deletions: [{name: nobody, mechanism: 1}], upsertions: []}"),
    check("DeleteTopics by id, its name", TOPIC, DESCRIBE, "DeleteTopics v6 {timeoutMs: 5000, topics: [{name: null, topicId: @id}]}"),
    *of_group_type("ConsumerGroup", JOIN_CONSUMER, "ConsumerGroupDescribe v1"),
    *of_group_type("ShareGroup", JOIN_SHARE, "ShareGroupDescribe v1"),
    *of_group_type("StreamsGroup", JOIN_STREAMS, "StreamsGroupDescribe v0"),
    check("StreamsGroupTopologyDescriptionUpdate", GROUP, READ, f"StreamsGroupTopologyDescriptionUpdate v0 {{{MEMBER}}}"),
    check("ShareFetch, the group", GROUP, READ, SHARE_FETCH, given=[(TOPIC, READ)], refusals_only=TIMING),
    check("ShareFetch, the topic", TOPIC, READ, SHARE_FETCH, given=[(GROUP, READ)], refusals_only=TIMING),
    check("ShareAcknowledge, the group", GROUP, READ, OPEN_SESSION, ACKNOWLEDGE, given=[(TOPIC, READ)]),
    check("ShareAcknowledge, the topic", TOPIC, READ, OPEN_SESSION, ACKNOWLEDGE, given=[(GROUP, READ)]),
    check("ShareFetch that acknowledges", TOPIC, READ, OPEN_SESSION, OPEN_SESSION.replace("Epoch: 0", "Epoch: 1"),
          FETCH_AND_ACKNOWLEDGE, given=[(GROUP, READ)], refusals_only=TIMING),
    check("DescribeShareGroupOffsets, the group", GROUP, DESCRIBE, DESCRIBE_OFFSETS, given=[(TOPIC, DESCRIBE)]),
    check("DescribeShareGroupOffsets, the topic", TOPIC, DESCRIBE, DESCRIBE_OFFSETS, given=[(GROUP, DESCRIBE)]),
    check("DescribeShareGroupOffsets of all", TOPIC, DESCRIBE,
          "DescribeShareGroupOffsets v1 {groups: [{groupId: @g, topics: null}]}", given=[(GROUP, DESCRIBE)],
          prepared=(ALTER_OFFSETS,)),
    check("AlterShareGroupOffsets, the group", GROUP, READ, ALTER_OFFSETS, given=[(TOPIC, READ)]),
    check("DeleteShareGroupOffsets, the group", GROUP, DELETE, DELETE_OFFSETS, given=[(TOPIC, READ)],
          prepared=(ALTER_OFFSETS,)),
    check("DeleteShareGroupOffsets, the topic", TOPIC, READ, DELETE_OFFSETS, given=[(GROUP, DELETE)],
          prepared=(ALTER_OFFSETS,)),
    check("The state of share groups", CLUSTER, CLUSTER_ACTION, f"ReadShareGroupStateSummary v0 {{{STATE}}}",
          *(f"{verb}ShareGroupState v0 {{{STATE}}}" for verb in ("Read", "Write", "Initialize", "Delete"))),
    # This comes last, because the ids in its responses shift the numbers of later ones.
    check("AlterShareGroupOffsets, the topic", TOPIC, READ, ALTER_OFFSETS, given=[(GROUP, READ)], refusals_only=TOPIC_ID),
]
