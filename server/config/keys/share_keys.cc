#include "server/config/keys/key_table.h"

namespace muir::server::detail {
namespace {

using enum ConfigType;
using enum Importance;
using enum Scope;
using enum Fate;

constexpr std::string_view kShareStateWrites = "each write is handed to the log at once";
constexpr std::string_view kNoSharePurgatory = "the memory of completed requests is freed at once";

// Share groups and their coordinator.  Columns: name, type, default, rule, importance, scope, fate, note, sample,
// internal.
constexpr ConfigKey kShareKeys[] = {
    {"errors.deadletterqueue.auto.create.topics.enable", BOOLEAN, "false", any_value(), MEDIUM, cluster_wide, honoured},
    {"errors.deadletterqueue.topic.name.prefix", STRING, "dlq.", any_value(), MEDIUM, cluster_wide, honoured},
    {"group.share.delivery.count.limit", INT, "5", between(2, 10), MEDIUM, read_only, honoured},
    {"group.share.dlq.manager.class.name", STRING, "org.apache.kafka.server.share.dlq.DefaultShareGroupDLQManager",
     any_value(), MEDIUM, read_only, no_meaning, "Muir loads no Java classes", "", true},
    {"group.share.max.delivery.count.limit", INT, "10", between(5, 25), MEDIUM, read_only, honoured},
    {"group.share.max.partition.max.record.locks", INT, "4000", between(2000, 10000), MEDIUM, read_only, honoured},
    {"group.share.max.record.lock.duration.ms", INT, "60000", between(30000, 3600000), MEDIUM, read_only, honoured},
    {"group.share.max.share.sessions", INT, "2000", at_least(1), MEDIUM, read_only, honoured},
    {"group.share.min.delivery.count.limit", INT, "2", between(2, 5), MEDIUM, read_only, honoured},
    {"group.share.min.partition.max.record.locks", INT, "100", between(100, 2000), MEDIUM, read_only, honoured},
    {"group.share.min.record.lock.duration.ms", INT, "15000", between(1000, 30000), MEDIUM, read_only, honoured},
    {"group.share.partition.max.record.locks", INT, "2000", between(100, 10000), MEDIUM, read_only, honoured},
    {"group.share.persister.class.name", STRING, "org.apache.kafka.server.share.persister.DefaultStatePersister",
     any_value(), MEDIUM, read_only, no_meaning, "the state is always kept by the share coordinator", "", true},
    {"group.share.record.lock.duration.ms", INT, "30000", between(1000, 3600000), MEDIUM, read_only, honoured},
    {"share.coordinator.append.linger.ms", INT, "-1", at_least(-1), MEDIUM, read_only, no_meaning, kShareStateWrites},
    {"share.coordinator.cached.buffer.max.bytes", INT, "1048588", at_least(524288), MEDIUM, cluster_wide, no_meaning,
     kShareStateWrites},
    {"share.coordinator.cold.partition.snapshot.interval.ms", INT, "300000", at_least(1), LOW, read_only, honoured, "",
     "", true},
    {"share.coordinator.load.buffer.size", INT, "5242880", at_least(1), HIGH, read_only, no_meaning,
     "the log is read in pieces of a fixed size"},
    {"share.coordinator.snapshot.update.records.per.snapshot", INT, "500", between(0, 500), MEDIUM, read_only},
    {"share.coordinator.state.topic.compression.codec", INT, "0", any_value(), HIGH, read_only},
    {"share.coordinator.state.topic.min.isr", SHORT, "2", at_least(1), HIGH, read_only},
    {"share.coordinator.state.topic.num.partitions", INT, "50", at_least(1), HIGH, read_only},
    {"share.coordinator.state.topic.prune.interval.ms", INT, "300000", at_least(1), LOW, read_only, honoured, "", "",
     true},
    {"share.coordinator.state.topic.replication.factor", SHORT, "3", at_least(1), HIGH, read_only},
    {"share.coordinator.state.topic.segment.bytes", INT, "104857600", at_least(1), HIGH, read_only},
    {"share.coordinator.threads", INT, "1", at_least(1), MEDIUM, read_only, no_meaning,
     "its shards do this work, see `muir.shards`"},
    {"share.coordinator.write.timeout.ms", INT, "5000", at_least(1), HIGH, read_only},
    {"share.fetch.purgatory.purge.interval.requests", INT, "1000", any_value(), MEDIUM, read_only, no_meaning,
     kNoSharePurgatory},
};

}  // namespace

std::span<const ConfigKey> share_keys() { return kShareKeys; }

}  // namespace muir::server::detail
