#include "server/broker/links/mirror/topic_mirror.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/config/keys/client_keys.h"
#include "server/config/keys/key_table.h"
#include "server/metadata/image/topic_rules.h"
#include "server/metadata/links/link_configs.h"
#include "server/metadata/state/deletions.h"
#include "server/metadata/state/protections.h"
#include "server/tenancy/tenant/setting_changes.h"
#include "wire/base/java_integer.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

bool has_old_format(const SourceSettings& described) {
  const std::string key = "message.format.version";
  const std::string version = ClientKeys{described.own}.text(key, ClientKeys{described.inherited}.text(key, ""));
  return version.starts_with("0.") && !version.starts_with("0.11");
}

// Leaves out the throttles of reassignments in this cluster, which the controller keeps.
ConfigMap copied_settings(const MetadataImage& image, const std::string& topic) {
  ConfigMap settings = image.configs.of({ConfigResourceType::TOPIC, topic});
  std::erase_if(settings, [](const auto& setting) { return setting.first.ends_with(".throttled.replicas"); });
  return settings;
}

void add_restrictions(const ConfigMap& before, const CopyChange& copy, Restrictions& restrictions) {
  for (const std::string key : {"max.message.bytes", "min.insync.replicas"}) {
    const auto old = ClientKeys{before}.optional(key), now = ClientKeys{*copy.configs}.optional(key);
    if (restricts_writes(key, old, now))
      restrictions.push_back(
          {RestrictionKind::topic_setting, {copy.topic, key}, old, fmt::format("{}={} of {}", key, *now, copy.topic)});
  }
}

LinkError topic_not_ready(std::string_view topic, ErrorCode error) {
  return {fmt::format("The source cannot describe the topic {} yet: {}.", topic, wire::name(error))};
}

}  // namespace

// The topics of a tenant that moves have passed its rules at the source, or are its operator's exceptions.
TopicMirror::TopicMirror(MirrorPass& pass, Memory& memory)
    : pass_(pass),
      memory_(memory),
      image_(pass.context.image()),
      rules_(pass.broker, pass.tenant && !pass.moves_tenant() ? &pass.tenant->settings() : nullptr) {}

bool TopicMirror::refuse(const CopyChange& copy, const std::string& code, std::string_view why) {
  memory_.failed.insert(copy.source_topic);
  pass_.report(LinkSeverity::error, code, copy.topic,
               fmt::format("The topic {} cannot follow its source: {}", copy.topic, why));
  return false;
}

std::optional<TopicMirror::Pair> TopicMirror::pair_for(const std::string& name, const SourceTopic& there) {
  if (there.is_internal || there.error == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) return std::nullopt;
  const auto stored = pass_.names.topic(name);
  Pair pair{.there = &there};
  pair.change.topic = stored.value_or(name);
  pair.change.source_topic = name;
  pair.change.source_id = there.id;
  if (!stored) {
    if (pass_.link.prefix.empty() && !pass_.names.is_of_excluded_tenant(name) && !is_never_copied(name) &&
        pass_.settings.topics.matches(name))
      refuse(pair.change, "name-taken", "its name has the prefix of a tenant. Add it to topics.exclude.");
    return std::nullopt;
  }
  if (there.error != ErrorCode::NONE) {
    pass_.note(topic_not_ready(name, there.error));
    return std::nullopt;
  }
  pair.change.topic_id = pass_.names.topic_id(there.id);
  pair.here = image_->topics.find(StoredTopicView(*stored));
  if (!can_follow(pair)) return std::nullopt;
  return pair;
}

bool TopicMirror::can_follow(Pair& pair) {
  CopyChange& change = pair.change;
  if (std::ranges::max(pair.there->partitions, {}, &SourcePartition::leader_epoch).leader_epoch > kSourceEpochMax)
    return refuse(change, "limit", "a leader epoch is too high.");
  if (pair.here == nullptr) {
    if (const auto why = topic_name_problem(change.topic)) return refuse(change, "invalid-name", *why);
    if (has_deletion(*image_, change.topic_id) &&
        mirrored_items(*image_, pass_.link.name).contains(std::string(kKeptCopyItem) + change.source_id.to_string()))
      return refuse(change, "name-taken", "its kept copy was deleted here. Undelete that with this name, or purge it.");
    if (image_->topics.find(change.topic_id) == nullptr) return true;
    return refuse(change, "name-taken", "another topic here has its id.");
  }
  const auto copy = find_copy(*image_, pair.here->id);
  change.adopts = !copy && pass_.is_reversing() && pair.here->id == change.topic_id;
  if (!change.adopts && (!copy || copy->link != pass_.link.name))
    return refuse(change, "name-taken",
                  "another topic here has its name. Save its records and delete it, or add it to topics.exclude.");
  if (copy && is_other_topic(*pair.there, *copy, *pair.here)) return false;  // mirror_deletions() has reported it.
  change.topic_id = pair.here->id;
  if (copy && change.source_id.is_zero()) change.source_id = copy->source_id;
  pair.has_new_id = copy && copy->source_id != change.source_id;
  return true;
}

// Returns whether the copy needs more partitions or higher epochs.
bool TopicMirror::plan_layout(Pair& pair) {
  CopyChange& change = pair.change;
  const auto brokers = static_cast<std::int32_t>(image_->cluster.brokers().size());
  change.replication_factor = pass_.settings.replication_factor;
  if (change.replication_factor < 0)
    change.replication_factor = rules_.replicas_for(pair.there->replication_factor, brokers);
  bool is_needed = false;
  std::int32_t index = 0;
  for (const SourcePartition& there : pair.there->partitions) {
    const PartitionRegistration* const here = pair.here == nullptr ? nullptr : pair.here->partition(PartitionId{index});
    if (index++ == 0 && here != nullptr) change.replication_factor = static_cast<std::int32_t>(here->replicas.size());
    const bool is_low = here == nullptr || here->leader_epoch.value < there.leader_epoch + kEpochSlack / 2;
    change.leader_epochs.push_back(is_low ? there.leader_epoch + kEpochSlack : 0);
    is_needed |= is_low;
  }
  return is_needed;
}

// Sets the settings of the change, unless the copy has them already or cannot get them.
void TopicMirror::plan_settings(Pair& pair, const SourceSettings& described) {
  CopyChange& change = pair.change;
  if (described.error == ErrorCode::TOPIC_AUTHORIZATION_FAILED) {
    refuse(change, "permission", "the link needs DescribeConfigs on it.");
    return;
  }
  if (described.error != ErrorCode::NONE) return pass_.note(topic_not_ready(change.source_topic, described.error));
  CopySettings copy = rules_.settings_for(described, change.replication_factor);
  for (const std::string& key : copy.dropped) {
    if (dropped_keys_.size() > MirrorPass::kFindingsPerCode || !dropped_keys_.insert(key).second) continue;
    pass_.report(LinkSeverity::warning, "unknown-setting", key,
                 fmt::format("The setting {} cannot be used here, and is not copied. The first topic with it is {}.",
                             key, change.source_topic));
  }
  if (has_old_format(described)) {
    pass_.report(LinkSeverity::warning, "old-format", change.topic,
                 "The topic has a message format from before Kafka 0.11. Its clients must be able to use format 2.");
  }
  if (!copy.problem.empty()) {
    refuse(change, "topic-rule", copy.problem);
  } else if (pair.here == nullptr || copied_settings(*image_, change.topic) != copy.settings) {
    change.configs = std::move(copy.settings);
  }
}

bool TopicMirror::is_allowed(const Pair& pair) {
  const CopyChange& change = pair.change;
  if (change.adopts) return true;
  const bool is_new = pair.here == nullptr;
  if (is_new && !change.configs) return false;
  const std::int64_t partitions = std::ssize(change.leader_epochs);
  const std::int64_t before = is_new ? 0 : std::ssize(pair.here->partitions);
  const TopicCounts more{is_new ? 1 : 0, std::max<std::int64_t>(partitions - before, 0)};
  std::string why = more.partitions > 0 ? rules_.check_count(TopicPolicy::kPartitions, partitions) : "";
  if (why.empty() && is_new) why = rules_.check_count(TopicPolicy::kReplicationFactor, change.replication_factor);
  if (!why.empty()) return refuse(change, "topic-rule", why);
  if (is_new && change.replication_factor > std::ssize(image_->cluster.brokers()))
    return refuse(change, "limit", "this cluster has fewer brokers than its replication factor.");
  if (!pass_.tenant) return true;
  const ConfigMap existing = copied_settings(*image_, change.topic);
  const std::int64_t bytes =
      bytes_of_settings(change.topic, change.configs.value_or(existing)) - bytes_of_settings(change.topic, existing);
  if (!allowance_) allowance_.emplace(*pass_.tenant, [this] { return pass_.context.image(); });
  const auto refusal = allowance_->take(more, std::max<std::int64_t>(bytes, 0));
  return !refusal || refuse(change, "limit", refusal->message);
}

// One topic that the controller refuses must not hold up the others.
Task<LinkResult<>> TopicMirror::commit(std::vector<CopyChange> copies) {
  LinkChange change;
  change.copies = copies;
  auto done = co_await pass_.commit(std::move(change));
  if (done || !done.error().is_final) co_return done;
  if (copies.size() == 1) {
    if (copies.front().adopts) co_return done;
    refuse(copies.front(), "refused", done.error().message);
    co_return LinkResult<>();
  }
  for (const CopyChange& copy : copies) {
    std::vector<CopyChange> alone(1, copy);
    done = co_await commit(std::move(alone));
    if (!done) break;
  }
  co_return done;
}

Task<LinkResult<>> TopicMirror::follow(std::vector<Pair> pairs, std::vector<std::string> to_describe) {
  constexpr auto kType = static_cast<std::int8_t>(ConfigResourceType::TOPIC);
  constexpr std::size_t kTopicMicroseconds = 50;
  LinkResult<DescribedSettings> described;
  if (!to_describe.empty()) described = co_await describe_at_source(pass_.source, kType, to_describe);
  if (!described) co_return described.error();
  std::vector<CopyChange> copies;
  for (Pair& pair : pairs) {
    if (pass_.budget.is_spent(kTopicMicroseconds)) co_await pass_.budget.next();
    const bool has_new_layout = plan_layout(pair);
    const auto settings = described->find(pair.change.source_topic);
    if (settings != described->end()) plan_settings(pair, settings->second);
    if (pair.here != nullptr && pair.change.configs) {
      Restrictions restrictions;
      const bool is_of_tenant =
          pass_.moves_tenant() || (carries_tenants(pass_.link) && !owner_prefix_of(pair.change.topic).empty());
      if (!is_of_tenant) add_restrictions(copied_settings(*image_, pair.change.topic), pair.change, restrictions);
      const auto prepared = co_await pass_.prepare_to_replace(std::move(restrictions));
      if (!prepared) pair.change.configs.reset();
      pass_.note(prepared);
    }
    const bool is_needed = has_new_layout || pair.change.configs || pair.change.adopts || pair.has_new_id;
    if (is_needed && is_allowed(pair)) copies.push_back(std::move(pair.change));
  }
  if (pass_.is_dry || copies.empty()) co_return LinkResult<>();
  const auto done = co_await commit(std::move(copies));
  allowance_.reset();  // The image has what it counted.
  co_return done;
}

Task<LinkResult<>> TopicMirror::run() {
  const bool describes_all = pass_.is_dry || pass_.link.phase != LinkPhase::copying;
  const std::size_t turns = describes_all ? 1 : 1 + copies_of(*image_, pass_.link.name).size() / kDescribedPerPass;
  const std::size_t turn = memory_.passes++ % turns;
  const std::set<std::string> failed = std::exchange(memory_.failed, {});
  std::vector<Pair> pairs;
  std::vector<std::string> to_describe;
  std::size_t partitions = 0;
  std::size_t position = 0;
  for (const auto& [name, there] : pass_.layout.topics) {
    if (pass_.budget.is_spent(4)) co_await pass_.budget.next();
    auto pair = pair_for(name, there);
    if (!pair) continue;
    if (pairs.size() == LinkChange::kTopicsMax || partitions + there.partitions.size() > LinkChange::kPartitionsMax) {
      const auto done = co_await follow(pairs, to_describe);
      if (!done) co_return done;
      pairs.clear();
      to_describe.clear();
      partitions = 0;
    }
    const bool is_due = position++ / kDescribedPerPass % turns == turn;
    if (is_due || pair->here == nullptr || failed.contains(name)) to_describe.push_back(name);
    partitions += there.partitions.size();
    pairs.push_back(std::move(*pair));
  }
  co_return co_await follow(std::move(pairs), std::move(to_describe));
}

}  // namespace muir::server
