#include "server/proxy/client_activity.h"

#include <algorithm>

namespace muir::server {
namespace {

std::size_t bytes_of(const ClientUse& use) {
  return sizeof(ClientUse) + use.name.size() + use.user.size() + use.member.size();
}

}  // namespace

ClientActivity::Lease ClientActivity::add_use(const ClientUse& use, Instant now) {
  auto found = uses_.find(use);
  if (found == uses_.end()) {
    if (use_bytes_ + bytes_of(use) > kUseBytesMax) {
      incomplete_until_ = now + kUseLifetime;
      return nullptr;
    }
    use_bytes_ += bytes_of(use);
    ++version_;
    found = uses_.emplace(use, std::make_shared<Instant>()).first;
  }
  *found->second = now;
  return found->second;
}

void ClientActivity::add_write(const std::string& topic, std::int32_t partition, std::optional<WrittenRange> offsets,
                               Instant now) {
  if (offsets && range_count_ < kRangesMax) {
    WrittenRanges& ranges = offsets_[{topic, partition}];
    range_count_ -= ranges.size();
    add_range(ranges, *offsets);
    range_count_ += ranges.size();
  } else if (uncertain_.size() < kPartitionsMax) {
    uncertain_[{topic, partition}] = now;
  } else {
    incomplete_until_ = now + kUseLifetime;
  }
}

void ClientActivity::name_topic(const Uuid& id, std::string_view name) {
  if (topic_names_.size() == kPartitionsMax) topic_names_.clear();
  topic_names_.try_emplace(id, name);
}

void ClientActivity::clear_offsets() {
  offsets_.clear();
  range_count_ = 0;
}

void ClientActivity::expire(Instant now) {
  std::erase_if(uncertain_, [now](const auto& one) { return one.second + kUncertaintyLifetime < now; });
  version_ += std::erase_if(uses_, [&](const auto& one) {
    if (one.second.use_count() > 1) *one.second = now;
    const bool has_expired = *one.second + kUseLifetime < now;
    if (has_expired) use_bytes_ -= bytes_of(one.first);
    return has_expired;
  });
}

void ClientActivity::describe(ProxyPoll& poll, bool lists_writes, Instant now) const {
  if (now < incomplete_until_) poll.knows_clients = false;
  if (poll.uses)
    for (const auto& [use, lease] : uses_) poll.uses->push_back(use);
  if (!lists_writes) return;
  for (const auto& [partition, ranges] : offsets_) poll.writes.push_back({partition.first, partition.second, ranges});
  for (const auto& [partition, time] : uncertain_) poll.writes.push_back({partition.first, partition.second, {}, true});
}

void ClientActivity::name_topics(ProxyPoll& poll) const {
  if (!poll.uses) return;
  for (ClientUse& use : *poll.uses) {
    if ((use.kind != UseKind::read && use.kind != UseKind::write) || !use.name.starts_with('@')) continue;
    const auto id = Uuid::parse(std::string_view(use.name).substr(1));
    if (const auto found = id ? topic_names_.find(*id) : topic_names_.end(); found != topic_names_.end())
      use.name = found->second;
  }
}

}  // namespace muir::server
