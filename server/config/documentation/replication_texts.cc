#include "server/config/documentation/key_text.h"

namespace muir::server::detail {
namespace {

// Replicas of partitions.
constexpr KeyText kReplicationTexts[] = {
    {"auto.leader.rebalance.enable",
     "Whether the controller moves the leadership of partitions back to the preferred broker, the first in the list "
     "of replicas."},
    {"controller.socket.timeout.ms",
     "How long a broker waits for the response to a request that it has sent to the controller."},
    {"default.replication.factor",
     "The number of replicas of a topic that is created without one, for example automatically."},
    {"delete.records.purgatory.purge.interval.requests",
     "After how many completed DeleteRecords requests their memory is freed."},
    {"fetch.purgatory.purge.interval.requests", "After how many completed Fetch requests their memory is freed."},
    {"follower.fetch.last.tiered.offset.enable",
     "Whether a new replica of a topic with tiered storage starts after the records that are in remote storage, "
     "instead of copying all that the leader has on its disk."},
    {"inter.broker.listener.name",
     "The listener through which brokers reach each other. Without it this is the listener with the protocol of "
     "`security.inter.broker.protocol`. Only one of the two can be set."},
    {"leader.imbalance.check.interval.seconds",
     "How often the controller looks for partitions that are not led by their preferred broker."},
    {"num.replica.fetchers",
     "The number of threads that copy records from each other broker. More threads replicate faster and use more "
     "processor time."},
    {"producer.purgatory.purge.interval.requests", "After how many completed Produce requests their memory is freed."},
    {"replica.fetch.backoff.ms",
     "How long a follower waits before it tries again to fetch a partition after an error."},
    {"replica.fetch.max.bytes",
     "The bytes of one partition that a follower asks for in one request. A larger batch is still sent whole."},
    {"replica.fetch.min.bytes",
     "The leader responds to a follower when it has this many new bytes, or after `replica.fetch.wait.max.ms`."},
    {"replica.fetch.response.max.bytes",
     "The bytes of all partitions together that a follower asks for in one request."},
    {"replica.fetch.wait.max.ms",
     "How long a follower's fetch request may wait at the leader for new records. It must be less than "
     "`replica.lag.time.max.ms`."},
    {"replica.high.watermark.checkpoint.interval.ms",
     "How often the high watermarks of all partitions are written to the file from which they are read at the next "
     "start."},
    {"replica.lag.time.max.ms",
     "A follower that has not caught up with its leader for this long is removed from the in-sync replicas (ISR)."},
    {"replica.selector.class",
     "Which replica a consumer reads from. `org.apache.kafka.common.replica.RackAwareReplicaSelector` chooses one in "
     "the consumer's rack. Without a value, or with any other class, it is the leader."},
    {"replica.socket.receive.buffer.bytes",
     "The size of the receive buffer of the connections on which followers fetch records. If it is not set, or -1, "
     "the kernel adapts the size."},
    {"replica.socket.timeout.ms",
     "How long a follower waits for the next byte of the response to a fetch request. It must be at least "
     "`replica.fetch.wait.max.ms`."},
    {"security.inter.broker.protocol",
     "The security protocol that brokers use among themselves: PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL. Only one "
     "of this and `inter.broker.listener.name` can be set."},
    {"unclean.leader.election.enable",
     "Whether a replica that is not in sync may become leader when no other is left. The partition is then available "
     "again, and the records that this replica lacks are lost."},
    {"unclean.leader.election.interval.ms",
     "How often the controller looks for partitions without a leader for which an unclean election is allowed."},
};

}  // namespace

std::span<const KeyText> replication_texts() { return kReplicationTexts; }

}  // namespace muir::server::detail
