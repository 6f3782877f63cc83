#include "server/cli/records/consumed_topics.h"

#include <algorithm>
#include <numeric>
#include <thread>

#include <fmt/format.h>
#include <re2/re2.h>

#include "server/cli/command_line/printable_text.h"
#include "server/client/connection/cluster_layout.h"

namespace muir::server {
namespace {

constexpr std::chrono::seconds kCommitInterval{5};
constexpr std::chrono::milliseconds kIdleWait{500};      // The brokers hold the fetches of one round for this long.
constexpr std::chrono::milliseconds kIdleRoundMin{100};  // Limits the rate of requests that return at once.

// Replaces each pattern by the topics that it matches now.
ClientResult<std::vector<std::string>> expand_patterns(const std::vector<std::string>& given,
                                                       const ClusterTarget& target) {
  std::vector<std::string> names;
  const auto add = [&](const std::string& name) {
    if (std::ranges::count(names, name) == 0) names.push_back(name);
  };
  operations::ClusterConnection cluster(target.bootstrap_servers(), target.dialer(), {});
  for (const std::string& text : given) {
    if (!text.starts_with('^')) {
      add(text);
      continue;
    }
    const RE2 pattern(text, RE2::Quiet);
    if (!pattern.ok()) return client_error(fmt::format("invalid pattern {}: {}", text, pattern.error()));
    auto layout = operations::read_layout(cluster, std::nullopt);
    if (!layout) return client_error(layout.error().to_string());
    std::erase_if(layout->topics, [&](const auto& topic) {
      return topic.second.is_internal || !RE2::PartialMatch(topic.first, pattern);
    });
    if (layout->topics.empty()) return client_error("no topic matches " + text);
    for (const auto& [name, topic] : layout->topics) add(name);
  }
  return names;
}

}  // namespace

ClientResult<> ConsumedTopics::open(const ClusterTarget& target) {
  const auto names = expand_patterns(options_.topic_names(), target);
  if (!names) return names.error();
  const auto links = std::make_shared<BrokerLinks>(target.bootstrap_servers(), target.dialer());
  for (const std::string& name : *names)
    if (auto added = add_topic(links, name); !added) return added;
  links->close_bootstrap_connection();
  if (!plan_.group.empty())
    member_.emplace(target.bootstrap_servers(), target.dialer(), plan_.group, *names,
                    options_.retry_printer("muir consume"));
  return {};
}

ClientResult<> ConsumedTopics::add_topic(const std::shared_ptr<BrokerLinks>& links, const std::string& name) {
  auto client = TopicClient::open(links, name, false, options_.retry_printer("muir consume"));
  if (!client) return client.error();
  TopicReader::Options reading = plan_.reader;
  reading.on_reset = [name](std::int32_t partition, std::int64_t missing, std::int64_t next) {
    print_notice("muir consume", fmt::format("partition {} has no offset {}; reading continues at {} (topic {})",
                                             partition, missing, next, name));
  };
  Topic& topic = topics_.emplace_back(std::move(*client), std::move(reading));
  if (!plan_.group.empty()) return {};
  const auto fixed = options_.fixed_partition();
  if (auto checked = topic.client.check_partition(fixed.value_or(0)); !checked) return checked;
  std::vector<std::int32_t> partitions(static_cast<std::size_t>(fixed ? 1 : topic.client.partition_count()));
  std::iota(partitions.begin(), partitions.end(), fixed.value_or(0));
  topic.reader.assign(partitions, plan_.start);
  return {};
}

GroupMember::OffsetsByTopic ConsumedTopics::positions() const {
  GroupMember::OffsetsByTopic all;
  for (const Topic& topic : topics_)
    if (auto offsets = topic.reader.positions(); !offsets.empty()) all[topic.client.topic()] = std::move(offsets);
  return all;
}

// After a rebalance, commits the offsets of the old partitions and continues with the new ones.
ClientResult<> ConsumedTopics::follow_group() {
  if (!member_) return {};
  if (const Instant now = std::chrono::steady_clock::now();
      member_->is_rebalancing() || now - last_commit_ >= kCommitInterval) {
    if (const auto committed = member_->commit(positions()); !committed) return committed.error();
    last_commit_ = now;
  }
  auto assigned = member_->poll();
  if (!assigned) return assigned.error();
  if (!*assigned) return {};
  for (Topic& topic : topics_)
    if (auto taken = take_assignment(topic, (**assigned)[topic.client.topic()]); !taken) return taken;
  plan_.overrides_committed = false;
  return {};
}

ClientResult<> ConsumedTopics::take_assignment(Topic& topic, const std::vector<std::int32_t>& partitions) {
  for (const std::int32_t index : partitions) {
    if (topic.client.check_partition(index)) continue;
    // The group's leader may know partitions that were added later.
    if (auto refreshed = topic.client.refresh(); !refreshed) return refreshed;
    if (auto checked = topic.client.check_partition(index); !checked) return checked;
  }
  const auto offsets = plan_.overrides_committed || partitions.empty()
                           ? ClientResult<TopicReader::Offsets>()
                           : member_->committed(topic.client.topic(), partitions);
  if (!offsets) return offsets.error();
  topic.reader.assign(partitions, plan_.start, *offsets);
  return {};
}

ClientResult<bool> ConsumedTopics::poll(const Consumer& consume) {
  if (const auto followed = follow_group(); !followed) return followed.error();
  const Instant began = std::chrono::steady_clock::now();
  const auto before = positions();
  // Idle topics and brokers must not delay the ones that have records.
  const auto wait =
      is_idle_ && !plan_.reader.stops_at_end ? kIdleWait / std::ssize(topics_) : std::chrono::milliseconds(0);
  for (Topic& topic : topics_) {
    const auto pass_on = [&](std::int32_t index, const wire::RecordView& record) {
      return consume({topic.client.topic(), index, topic.client.leader_id_of(index), topic.reader.timestamp_type()},
                     record);
    };
    if (auto wants_more = topic.reader.poll(pass_on, wait); !wants_more || !*wants_more) return wants_more;
  }
  const auto after = positions();
  // A member without partitions waits for the next rebalance.
  if ((plan_.reader.stops_at_end || !after.empty()) &&
      std::ranges::all_of(topics_, [](const Topic& topic) { return topic.reader.is_finished(); }))
    return false;
  if (const auto checked = check_problems(); !checked) return checked.error();
  if (is_idle_ && after == before) std::this_thread::sleep_until(began + kIdleRoundMin);
  is_idle_ = after == before;
  return true;
}

ClientResult<> ConsumedTopics::check_problems() {
  const Instant now = std::chrono::steady_clock::now();
  if (std::ranges::any_of(topics_, [](const Topic& topic) { return topic.reader.has_healthy_partition(); }))
    last_healthy_ = now;
  // A short outage of all brokers must not end the command because one partition has been failing for long.
  if (std::chrono::floor<std::chrono::milliseconds>(now - last_healthy_) < options_.retry_timeout()) return {};
  for (const Topic& topic : topics_)
    if (auto checked = topic.client.check_problems(options_.retry_timeout()); !checked) return checked;
  return {};
}

std::int64_t ConsumedTopics::offsets_left() const {
  std::int64_t count = 0;
  for (const Topic& topic : topics_) count += topic.reader.offsets_left();
  return count;
}

void ConsumedTopics::warn_of_open_transactions() const {
  for (const Topic& topic : topics_) {
    const std::vector<std::int32_t> held = topic.reader.held_partitions();
    if (held.empty()) continue;
    print_notice("muir consume",
                 fmt::format("an open transaction hides the newest records of partition{} {} until it ends (topic {})",
                             held.size() > 1 ? "s" : "", fmt::join(held, ", "), topic.client.topic()));
  }
}

ClientResult<> ConsumedTopics::close() {
  if (!member_) return {};
  const auto committed = member_->commit(positions());
  member_->leave();
  if (!committed) return committed.error();
  if (!*committed)
    return client_error("the last offsets were not committed: the group rebalances and reads the last records again");
  return {};
}

}  // namespace muir::server
