#include "compat-tests/faults/simulation/undamaged/cleanup_history.h"

#include <algorithm>

#include "compat-tests/faults/simulation/undamaged/broker_settings.h"

namespace muir::simulation {
namespace {

constexpr Duration kApplicationTimeMax = 2s;  // From the publication of a setting until no removal uses the former one.

// Returns the value at the first level that has one: the topic, the broker, the cluster, and the broker's file.
std::optional<std::string> effective_setting(const Cluster& cluster, const std::string& topic, int broker,
                                             const std::string& key) {
  using enum server::ConfigResourceType;
  const std::pair<server::ConfigResource, std::string> levels[] = {
      {{TOPIC, topic}, key}, {{BROKER, std::to_string(broker)}, "log." + key}, {{BROKER, ""}, "log." + key}};
  for (const auto& [resource, name] : levels)
    if (const auto& settings = cluster.image->configs.of(resource); settings.contains(name)) return settings.at(name);
  const Settings& file = cluster.layout.own.at(broker);
  return file.contains("log." + key) ? std::optional(file.at("log." + key)) : std::nullopt;
}

}  // namespace

CleanupRule CleanupRule::of(const Cluster& cluster, const std::string& topic, int broker) {
  const auto setting = [&](const char* key) { return effective_setting(cluster, topic, broker, key); };
  const std::string policy = setting("cleanup.policy").value_or("delete");
  CleanupRule rule{.compacts = policy.starts_with("compact"),
                   .deletes = policy.ends_with("delete"),
                   .limits_bytes = setting("retention.bytes").value_or("-1") != "-1",
                   .retention_ms = 7 * kDayMs};
  if (const auto hours = setting("retention.hours")) rule.retention_ms = std::stoll(*hours) * 3'600'000;
  if (const auto minutes = setting("retention.minutes")) rule.retention_ms = std::stoll(*minutes) * 60'000;
  if (const auto milliseconds = setting("retention.ms")) rule.retention_ms = std::stoll(*milliseconds);
  rule.retention_ms = std::max<std::int64_t>(rule.retention_ms, -1);
  return rule;
}

bool CleanupRule::expires(std::int64_t timestamp, Time time) const {
  const std::int64_t wall_ms = (Machine().wall_clock() - now() + std::min(time, now())) / 1ms;
  return deletes && (limits_bytes || (retention_ms >= 0 && timestamp + retention_ms <= wall_ms));
}

void CleanupHistory::follow() {
  for (Period& period : periods_) {
    Node& node = cluster_.node(NodeId{period.broker});
    if (period.end == kNever && period.replaced_at != kNoOffset && node.is_running() && !node.process().is_paused() &&
        node.incarnation().published_offset >= period.replaced_at)
      period.end = now() + kApplicationTimeMax;
  }
  if (image_ == cluster_.image && files_ == cluster_.layout.own) return;
  const server::TopicImage* const topic = cluster_.image->topics.find(server::StoredTopicView{topic_});
  follow_rules(topic != nullptr);
  image_ = cluster_.image;
  files_ = cluster_.layout.own;
  // Records that return end the keeping, so a retention that was not corrected removes for good.
  const std::size_t undeleted = server::topics_with_prefix(*image_, topic_ + "-undeleted").size();
  if (std::exchange(undeleted_topics_, undeleted) < undeleted)
    for (Period& period : periods_)
      if (period.end > now()) period.cause = Cause::other;
}

void CleanupHistory::follow_rules(bool exists) {
  const bool has_returned =
      exists && !periods_.empty() && image_->topics.find(server::StoredTopicView{topic_}) == nullptr;
  if (has_returned) last_return_ = now();
  for (int broker = 1; broker <= cluster_.layout.brokers; ++broker) {
    const CleanupRule rule = CleanupRule::of(cluster_, topic_, broker);
    Period next{.broker = broker, .rule = rule, .begin = now()};
    const auto present = std::ranges::find_if(
        periods_, [broker](const Period& one) { return one.broker == broker && one.replaced_at == kNoOffset; });
    if (present != periods_.end()) {
      if (exists && present->rule == rule) continue;
      present->replaced_at = cluster_.image->last_offset;
      next.former = present->rule;
      const bool has_same_file = files_.at(broker) == cluster_.layout.own.at(broker);
      if (next.former.deletes) next.cause = has_same_file ? Cause::dynamic_change : Cause::change_of_file;
    }
    if (!exists) continue;
    may_be_compacted |= rule.compacts;
    may_have_expired |= rule.expires(0, now());
    periods_.push_back(next);
    do_policies_differ |= rule.compacts != periods_.front().rule.compacts;
  }
}

Promise CleanupHistory::promise_for(std::int64_t timestamp, Time sent, Time acknowledged) const {
  Promise promise = Promise::in_topic;
  for (const Period& period : periods_)
    if (sent <= period.end && period.rule.expires(timestamp, period.end))
      promise = std::max(promise, promise_during(period, timestamp, acknowledged));
  return promise;
}

Promise CleanupHistory::promise_during(const Period& period, std::int64_t timestamp, Time acknowledged) const {
  if (period.begin <= acknowledged) return Promise::none;
  if (acknowledged < last_return_ && last_return_ <= period.begin && !period.rule.limits_bytes)
    return Promise::in_topic;
  if (period.cause == Cause::other || period.former.expires(timestamp, now())) return Promise::none;
  const bool is_rejected = period.cause == Cause::dynamic_change && period.begin > protected_since;
  return is_rejected ? Promise::in_topic : Promise::in_topic_or_undeleted;
}

bool CleanupHistory::keeps_everything() const {
  return std::ranges::none_of(periods_,
                              [](const Period& one) { return one.end > now() && one.rule.expires(0, now()); });
}

std::int64_t CleanupHistory::retention_ms() const { return periods_.empty() ? -1 : periods_.back().rule.retention_ms; }

}  // namespace muir::simulation
