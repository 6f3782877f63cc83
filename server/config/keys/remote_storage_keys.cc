#include "server/config/keys/key_table.h"

namespace muir::server::detail {
namespace {

using enum ConfigType;
using enum Importance;
using enum Scope;
using enum Fate;

constexpr std::string_view kAppliesAtStart = "A change applies at the next start.";
constexpr std::string_view kNoQuotaWindows = "the rate is limited without windows";
constexpr std::string_view kNoClassPath = "the class is built in";
constexpr std::string_view kFixedBackoff = "retries follow `remote.log.manager.task.retry.backoff.ms`";

// Tiered storage.  Columns: name, type, default, rule, importance, scope, fate, note, sample, internal.
constexpr ConfigKey kRemoteStorageKeys[] = {
    {"log.local.retention.bytes", LONG, "-2", at_least(-2), MEDIUM, cluster_wide, honoured},
    {"log.local.retention.ms", LONG, "-2", at_least(-2), MEDIUM, cluster_wide, honoured},
    {"log.remote.copy.lag.bytes", LONG, "-1", at_least(-1), MEDIUM, cluster_wide, honoured},
    {"log.remote.copy.lag.ms", LONG, "0", at_least(-1), MEDIUM, cluster_wide, honoured},
    {"remote.fetch.max.wait.ms", INT, "500", at_least(1), MEDIUM, cluster_wide, honoured},
    {"remote.list.offsets.request.timeout.ms", LONG, "30000", at_least(1), MEDIUM, cluster_wide, honoured},
    {"remote.log.index.file.cache.total.size.bytes", LONG, "1073741824", at_least(1), LOW, cluster_wide, honoured,
     "The cache is in memory, and has at most 64 MiB unless `rsm.config.fetch.indexes.cache.size` is set. A change "
     "applies at the next start."},
    {"remote.log.index.file.cache.ttl.ms", LONG, "900000", at_least(-1), LOW, read_only, no_meaning,
     "indexes leave the cache when it is full", "", true},
    {"remote.log.manager.copier.thread.pool.size", INT, "10", at_least(1), MEDIUM, cluster_wide, honoured,
     kAppliesAtStart},
    {"remote.log.manager.copy.max.bytes.per.second", LONG, "9223372036854775807", at_least(1), MEDIUM, cluster_wide,
     honoured},
    {"remote.log.manager.copy.quota.window.num", INT, "11", at_least(1), MEDIUM, read_only, no_meaning,
     kNoQuotaWindows},
    {"remote.log.manager.copy.quota.window.size.seconds", INT, "1", at_least(1), MEDIUM, read_only, no_meaning,
     kNoQuotaWindows},
    {"remote.log.manager.expiration.thread.pool.size", INT, "10", at_least(1), MEDIUM, cluster_wide, honoured,
     kAppliesAtStart},
    {"remote.log.manager.fetch.max.bytes.per.second", LONG, "9223372036854775807", at_least(1), MEDIUM, cluster_wide,
     honoured},
    {"remote.log.manager.fetch.quota.window.num", INT, "11", at_least(1), MEDIUM, read_only, no_meaning,
     kNoQuotaWindows},
    {"remote.log.manager.fetch.quota.window.size.seconds", INT, "1", at_least(1), MEDIUM, read_only, no_meaning,
     kNoQuotaWindows},
    {"remote.log.manager.follower.thread.pool.size", INT, "2", at_least(1), MEDIUM, cluster_wide, honoured,
     kAppliesAtStart},
    {"remote.log.manager.task.interval.ms", LONG, "30000", at_least(1), LOW, read_only, honoured},
    {"remote.log.manager.task.retry.backoff.max.ms", LONG, "30000", at_least(1), LOW, read_only, no_meaning,
     kFixedBackoff, "", true},
    {"remote.log.manager.task.retry.backoff.ms", LONG, "500", at_least(1), LOW, read_only, honoured, "", "", true},
    {"remote.log.manager.task.retry.jitter", DOUBLE, "0.2", between(0, 0.5), LOW, read_only, no_meaning, kFixedBackoff,
     "", true},
    {"remote.log.manager.thread.pool.size", INT, "2", at_least(1), MEDIUM, read_only, no_meaning,
     "the pools for uploads, expiry and followers have keys of their own"},
    {"remote.log.metadata.custom.metadata.max.bytes", INT, "128", at_least(0), LOW, read_only, honoured},
    {"remote.log.metadata.manager.class.name", STRING,
     "org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager",
     rule(Rule::Kind::non_empty_string), MEDIUM, read_only, honoured, "Only the default is built in."},
    {"remote.log.metadata.manager.class.path", STRING, kNull, any_value(), MEDIUM, read_only, no_meaning, kNoClassPath},
    {"remote.log.metadata.manager.impl.prefix", STRING, "rlmm.config.", rule(Rule::Kind::non_empty_string), MEDIUM,
     read_only, honoured},
    {"remote.log.metadata.manager.listener.name", STRING, kNull, rule(Rule::Kind::non_empty_string), MEDIUM, read_only,
     honoured, "Used if the inter-broker listener denies access to the metadata topic."},
    {"remote.log.reader.max.pending.tasks", INT, "100", at_least(1), MEDIUM, read_only, honoured,
     "Each tenant has this limit."},
    {"remote.log.reader.threads", INT, "10", at_least(1), MEDIUM, cluster_wide, honoured, kAppliesAtStart},
    {"remote.log.storage.manager.class.name", STRING, kNull, rule(Rule::Kind::non_empty_string), MEDIUM, read_only,
     honoured, "Only `io.aiven.kafka.tieredstorage.RemoteStorageManager` is built in."},
    {"remote.log.storage.manager.class.path", STRING, kNull, any_value(), MEDIUM, read_only, no_meaning, kNoClassPath},
    {"remote.log.storage.manager.impl.prefix", STRING, "rsm.config.", rule(Rule::Kind::non_empty_string), MEDIUM,
     read_only, honoured},
    {"remote.log.storage.system.enable", BOOLEAN, "false", any_value(), MEDIUM, read_only, honoured},
};

}  // namespace

std::span<const ConfigKey> remote_storage_keys() { return kRemoteStorageKeys; }

}  // namespace muir::server::detail
