#include "server/broker/share/share_group_settings.h"

#include "server/config/files/iso_duration.h"
#include "server/metadata/image/metadata_version.h"
#include "server/replica/partitions/special_timestamp.h"

namespace muir::server {
namespace {

constexpr FeatureLevel kFirstLevelWithDeadLetters = 2;
constexpr std::string_view kByDuration = "by_duration:";

}  // namespace

ShareGroupSettings ShareGroupSettings::of(const GroupCluster& cluster, std::string_view group_id) {
  const auto config = cluster.config_of(group_id);
  ShareGroupSettings settings;
  DeliveryRules& rules = settings.rules;
  rules.lock_duration = config->duration("share.record.lock.duration.ms");
  rules.delivery_count_limit = static_cast<std::int32_t>(config->number("share.delivery.count.limit"));
  rules.record_locks_max = static_cast<std::int32_t>(config->number("share.partition.max.record.locks"));
  rules.may_renew = config->is_true("share.renew.acknowledge.enable");
  rules.has_dead_letter_queue = !config->text("errors.deadletterqueue.topic.name").empty() &&
                                cluster.image()->features.level_of(kShareVersionFeature) >= kFirstLevelWithDeadLetters;
  settings.reads_committed = config->text("share.isolation.level") == "read_committed";
  settings.auto_offset_reset = config->text("share.auto.offset.reset");
  return settings;
}

std::int64_t ShareGroupSettings::start_timestamp(std::int64_t now_ms) const {
  if (auto_offset_reset == "earliest") return kEarliestTimestamp;
  if (!auto_offset_reset.starts_with(kByDuration)) return kLatestTimestamp;
  const double duration_ms = iso_duration_ms(std::string_view(auto_offset_reset).substr(kByDuration.size()));
  return duration_ms >= static_cast<double>(now_ms) ? 0 : now_ms - static_cast<std::int64_t>(duration_ms);
}

}  // namespace muir::server
