#include "server/config/keys/key_table.h"

namespace muir::server::detail {
namespace {

using enum ConfigType;
using enum Importance;
using enum Scope;
using enum Fate;

constexpr std::string_view kStreamsAssignment = "tasks are assigned on the shard of the group";

// What a group may override.  Columns: name, type, default, rule, importance, scope, fate, note, sample, internal.
constexpr ConfigKey kGroupKeys[] = {
    {"consumer.assignment.interval.ms", INT, "1000", at_least(0), MEDIUM, cluster_wide},
    {"consumer.assignor.offload.enable", BOOLEAN, "true", any_value(), MEDIUM, cluster_wide, no_meaning,
     "partitions are assigned on the shard of the group", "", true},
    {"consumer.heartbeat.interval.ms", INT, "5000", at_least(1), MEDIUM, cluster_wide},
    {"consumer.session.timeout.ms", INT, "45000", at_least(1), MEDIUM, cluster_wide},
    {"errors.deadletterqueue.copy.record.enable", BOOLEAN, "false", any_value(), MEDIUM, cluster_wide, honoured},
    {"errors.deadletterqueue.topic.name", STRING, "", any_value(), MEDIUM, cluster_wide, honoured},
    {"share.assignment.interval.ms", INT, "1000", at_least(0), MEDIUM, cluster_wide},
    {"share.assignor.offload.enable", BOOLEAN, "true", any_value(), MEDIUM, cluster_wide, no_meaning,
     "partitions are assigned on the shard of the group", "", true},
    {"share.auto.offset.reset", STRING, "latest", rule(Rule::Kind::share_auto_offset_reset), MEDIUM, cluster_wide,
     honoured},
    {"share.delivery.count.limit", INT, "5", at_least(2), MEDIUM, cluster_wide, honoured},
    {"share.heartbeat.interval.ms", INT, "5000", at_least(1), MEDIUM, cluster_wide},
    {"share.isolation.level", STRING, "read_uncommitted", one_of("read_committed,read_uncommitted"), MEDIUM,
     cluster_wide, honoured},
    {"share.partition.max.record.locks", INT, "2000", at_least(100), MEDIUM, cluster_wide, honoured},
    {"share.record.lock.duration.ms", INT, "30000", at_least(1000), MEDIUM, cluster_wide, honoured},
    {"share.renew.acknowledge.enable", BOOLEAN, "true", any_value(), MEDIUM, cluster_wide, honoured},
    {"share.session.timeout.ms", INT, "45000", at_least(1), MEDIUM, cluster_wide},
    {"streams.acceptable.recovery.lag", LONG, "10000", at_least(0), MEDIUM, cluster_wide, honoured, "", "", true},
    {"streams.assignment.interval.ms", INT, "1000", at_least(0), MEDIUM, cluster_wide, honoured},
    {"streams.assignor.name", STRING, kNull, any_value(), MEDIUM, cluster_wide, honoured},
    {"streams.assignor.offload.enable", BOOLEAN, "true", any_value(), MEDIUM, cluster_wide, no_meaning,
     kStreamsAssignment, "", true},
    {"streams.heartbeat.interval.ms", INT, "5000", at_least(1), MEDIUM, cluster_wide, honoured},
    {"streams.initial.rebalance.delay.ms", INT, "3000", at_least(0), MEDIUM, cluster_wide, honoured},
    {"streams.num.standby.replicas", INT, "0", at_least(0), MEDIUM, cluster_wide, honoured},
    {"streams.num.warmup.replicas", INT, "2", at_least(0), MEDIUM, cluster_wide, honoured, "", "", true},
    {"streams.rack.aware.assignment.tags", LIST, "", distinct_list(), LOW, cluster_wide, honoured},
    {"streams.session.timeout.ms", INT, "45000", at_least(1), MEDIUM, cluster_wide, honoured},
    {"streams.task.offset.interval.ms", INT, "60000", at_least(1), MEDIUM, cluster_wide, honoured, "", "", true},
};

}  // namespace

std::span<const ConfigKey> group_keys() { return kGroupKeys; }

}  // namespace muir::server::detail
