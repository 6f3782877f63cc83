#include <fmt/format.h>

#include "server/broker/links/state/state_check.h"
#include "server/broker/links/state/state_requests.h"
#include "wire/schema/describe_producers_request.h"
#include "wire/schema/describe_producers_response.h"
#include "wire/schema/list_transactions_request.h"
#include "wire/schema/list_transactions_response.h"
#include "wire/schema/offset_fetch_request.h"
#include "wire/schema/offset_fetch_response.h"

namespace muir::server {
namespace {

constexpr std::size_t kCheckedGroupsMax = 10'000;
constexpr std::size_t kCheckedPartitionsMax = 10'000;  // For each broker.
constexpr std::size_t kWaveFindingsMax = 100;

class WaveCheck {
 public:
  WaveCheck(SourceCluster& source, const LinkNames& names, std::vector<LinkFinding>& findings)
      : source_(source), names_(names), findings_(findings) {}

  Task<LinkResult<>> check_groups() {
    const LinkNames all;
    const auto listed = co_await list_state(source_, all, FollowedTopic::groups);
    if (!listed) co_return listed.error();
    std::vector<const StateListing::value_type*> groups;
    for (const auto& one : *listed)
      if (one.first.starts_with(names_.source_prefix()) && groups.size() < kCheckedGroupsMax) groups.push_back(&one);
    const IndexedWork check = [&](std::size_t i) {
      return check_group(groups[i]->first, groups[i]->second.coordinator);
    };
    co_return co_await run_for_each_index(groups.size(), check);
  }

  // Kafka has both requests from 3.0 on.
  Task<LinkResult<>> check_transactions() {
    auto done = co_await source_.refresh();
    const SourceLayout layout = source_.layout();
    for (const auto& [broker, address] : layout.brokers)
      if (done) done = co_await list_ids(broker);
    for (const auto& [broker, address] : layout.brokers)
      if (done && !ids_.empty()) done = co_await find_producers(layout, broker);
    for (const auto& [id, topics] : written_) {
      const bool is_included = names_.transactional_id(id).has_value();
      report("transaction-spans-links", id, topics, is_included, is_included && !names_.infers_transactional_ids());
    }
    co_return done || !done.error().is_final ? done : LinkResult<>();
  }

 private:
  // One topic of either kind, or an empty text.
  struct UsedTopics {
    std::string copied;
    std::string other;
  };

  void add(UsedTopics& topics, std::string_view topic) const {
    if (!is_never_copied(topic)) (names_.topic(topic) ? topics.copied : topics.other) = topic;
  }

  void report(const char* code, const std::string& id, const UsedTopics& topics, bool is_included, bool is_named) {
    std::string message;
    if (!topics.copied.empty() && !topics.other.empty()) {
      message = fmt::format("It uses {}, which this link moves, and {}, which it does not. Move both together.",
                            topics.copied, topics.other);
    } else if (!topics.copied.empty() && !is_included) {
      message = fmt::format("It uses {}, which this link moves, but a filter leaves it behind.", topics.copied);
    } else if (!topics.other.empty() && is_named) {
      message = fmt::format("This link moves it, but not its topic {}.", topics.other);
    }
    if (!message.empty() && count_++ < kWaveFindingsMax)
      findings_.push_back({LinkSeverity::warning, code, printable_source_text(id), printable_source_text(message)});
  }

  Task<LinkResult<>> check_group(const std::string& id, NodeId coordinator) {
    const std::optional<std::int16_t> last_version_with_one_group = 7;
    const wire::OffsetFetchRequest request{.group_id = id, .topics = std::nullopt};
    const auto received =
        co_await source_.call<wire::OffsetFetchResponse>(coordinator, request, last_version_with_one_group);
    if (!received) co_return received.error();
    UsedTopics topics;
    for (const auto& topic : received->message.topics) add(topics, topic.name);
    const bool is_included = names_.group(id).has_value();
    report("group-spans-links", id, topics, is_included, is_included && !names_.infers_groups());
    co_return LinkResult<>();
  }

  Task<LinkResult<>> list_ids(NodeId broker) {
    const wire::ListTransactionsRequest request;
    const auto received = co_await source_.call<wire::ListTransactionsResponse>(broker, request);
    if (!received) co_return received.error();
    for (const auto& one : received->message.transaction_states)
      if (one.transactional_id.starts_with(names_.source_prefix())) ids_[one.producer_id] = one.transactional_id;
    co_return LinkResult<>();
  }

  Task<LinkResult<>> find_producers(const SourceLayout& layout, NodeId broker) {
    wire::DescribeProducersRequest request;
    std::size_t count = 0;
    for (const auto& [name, topic] : layout.topics) {
      if (topic.is_internal || !name.starts_with(names_.source_prefix())) continue;
      for (std::int32_t index = 0; index < std::ssize(topic.partitions) && count < kCheckedPartitionsMax; ++index) {
        if (topic.partitions[index].leader != broker) continue;
        if (request.topics.empty() || request.topics.back().name != name) request.topics.emplace_back().name = name;
        request.topics.back().partition_indexes.push_back(index);
        ++count;
      }
    }
    const auto received = co_await source_.call<wire::DescribeProducersResponse>(broker, request);
    if (!received) co_return received.error();
    for (const auto& topic : received->message.topics) {
      for (const auto& partition : topic.partitions) {
        for (const auto& producer : partition.active_producers)
          if (const auto id = ids_.find(producer.producer_id); id != ids_.end()) add(written_[id->second], topic.name);
      }
    }
    co_return LinkResult<>();
  }

  SourceCluster& source_;
  const LinkNames& names_;
  std::vector<LinkFinding>& findings_;
  std::map<std::int64_t, std::string> ids_;  // By producer id.
  std::map<std::string, UsedTopics> written_;
  std::size_t count_ = 0;
};

}  // namespace

Task<LinkResult<>> check_wave(SourceCluster& source, const LinkNames& names, std::vector<LinkFinding>& findings) {
  const LinkSettings& settings = source.settings();
  if (settings.topics.matches_all() && settings.groups.matches_all() && settings.transactional_ids.matches_all())
    co_return LinkResult<>();
  WaveCheck check(source, names, findings);
  auto done = co_await check.check_groups();
  if (done) done = co_await check.check_transactions();
  co_return done;
}

}  // namespace muir::server
