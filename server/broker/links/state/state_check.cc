#include "server/broker/links/state/state_check.h"

#include <string>
#include <utility>

#include <fmt/format.h>

#include "server/broker/links/state/state_requests.h"

namespace muir::server {
namespace {

class StateCheck {
 public:
  StateCheck(SourceCluster& source, std::vector<LinkFinding>& findings) : source_(source), findings_(findings) {}

  Task<LinkResult<>> run(const LinkNames& names);

 private:
  struct Topic {
    bool exists = false;
    bool is_readable = false;
  };

  Task<LinkResult<>> probe(FollowedTopic topic);
  Topic& of(FollowedTopic topic) { return topics_[static_cast<std::size_t>(topic)]; }
  void report_groups();
  void report_transactions(bool has_groups, bool is_described, bool is_listed);
  std::string groups_of(std::string_view type) const;
  void warn_if_any(std::string_view type, std::string code, std::string message);
  void add(LinkSeverity severity, std::string code, FollowedTopic topic, std::string message) {
    findings_.push_back({severity, std::move(code), topic_name_of(topic), std::move(message)});
  }

  SourceCluster& source_;
  std::vector<LinkFinding>& findings_;
  std::array<Topic, kFollowedTopics.size()> topics_;
  StateListing groups_;
};

// Any broker checks the permission before it looks for the partition.
Task<LinkResult<>> StateCheck::probe(FollowedTopic topic) {
  const auto access = access_to(source_, topic);
  if (!access) co_return access.error();
  of(topic).exists = *access != StateAccess::absent;
  if (*access != StateAccess::visible) co_return LinkResult<>();
  std::map<std::int32_t, std::int64_t> offsets;
  offsets[0] = 0;
  const auto received = co_await fetch_state(source_, kNoNode, topic, offsets);
  if (!received) co_return received.error();
  const auto& responses = received->message.responses;
  if (responses.empty() || responses[0].partitions.empty())
    co_return LinkError{"The source throttles the link's login."};
  of(topic).is_readable = !denies_reading(responses[0].partitions[0].error_code);
  co_return LinkResult<>();
}

Task<LinkResult<>> StateCheck::run(const LinkNames& names) {
  auto done = co_await refresh_state_topics(source_);
  for (const FollowedTopic topic : kFollowedTopics) {
    if (done) done = co_await probe(topic);
  }
  if (!done) co_return done;
  auto groups = co_await list_state(source_, names, FollowedTopic::groups);
  if (!groups) co_return groups.error();
  groups_ = std::move(*groups);
  const Topic offsets = of(FollowedTopic::groups);
  const Topic states = of(FollowedTopic::transactions);
  LinkResult<StateListing> ids;
  if (!states.is_readable) ids = co_await list_state(source_, names, FollowedTopic::transactions);
  if (!ids && !ids.error().is_final) co_return ids.error();
  const bool has_ids = ids && !ids->empty();
  const bool keeps_state_elsewhere = (has_ids && !states.exists) || (!groups_.empty() && !offsets.exists);
  const bool describes_groups = keeps_state_elsewhere || (offsets.exists && !offsets.is_readable);
  if (describes_groups) report_groups();
  if (describes_groups || (of(FollowedTopic::shares).exists && !of(FollowedTopic::shares).is_readable)) {
    warn_if_any("share", "share-groups-redeliver",
                "Only the start offsets of share groups are copied. Later records are delivered "
                "again, also acknowledged ones, with new delivery counts. Members may have to join again.");
  }
  if (!describes_groups && !offsets.exists) {
    add(LinkSeverity::note, "state-topics-absent", FollowedTopic::groups,
        "The source has no groups yet, so it is not known whether it shows their records. Check again before the "
        "switch.");
  }
  report_transactions(!describes_groups, !states.is_readable && (states.exists || keeps_state_elsewhere),
                      ids.has_value());
  co_return done;
}

void StateCheck::report_groups() {
  add(LinkSeverity::warning, "groups-described", FollowedTopic::groups,
      fmt::format(
          "The link cannot read the source's groups from this topic. It copies the offsets and descriptions of those "
          "that its login may describe: {} now. A switch keeps every committed offset; at a failover they can be "
          "refresh.interval.ms old. If the source can, allow READ on the topic.",
          groups_.size()));
  findings_.push_back({LinkSeverity::warning, "classic-groups-rejoin", groups_of("classic"),
                       "Members of classic groups get UNKNOWN_MEMBER_ID and join again. A commit can fail, and they "
                       "read the records since their last commit again."});
  warn_if_any(
      "consumer", "consumer-groups-may-rejoin",
      "Members of a stable consumer group keep their partitions. If the group is "
      "rebalancing or has classic members, they join again and read the records since their last commit again.");
  warn_if_any("streams", "streams-groups-rejoin",
              "Members of streams groups lose their tasks, join again, and continue at their last commit.");
}

void StateCheck::report_transactions(bool has_groups, bool is_described, bool is_listed) {
  constexpr FollowedTopic kTopic = FollowedTopic::transactions;
  const std::string recovery =
      " Its producer gets an abortable error, and can repeat it. A thread of Kafka Streams can fail if it is "
      "committing.";
  if (is_described && !is_listed) {
    return add(LinkSeverity::warning, "transactional-producers-fenced", kTopic,
               "The link cannot read this topic, and the source cannot list its transactions. Open transactions are "
               "aborted. Each "
               "transactional producer gets INVALID_PRODUCER_ID_MAPPING, which can be fatal. Allow READ on the topic, "
               "or restart them after the switch.");
  }
  if (is_described) {
    add(LinkSeverity::note, "transactions-described", kTopic,
        "The link cannot read this topic, and copies descriptions instead. Its login needs DESCRIBE on every "
        "transactional id and on "
        "their topics. A producer whose id it does not see is fenced at the switch.");
  }
  if (is_described && !shows_offsets_of_transactions(source_)) {
    add(LinkSeverity::warning, "open-transactions-abort", kTopic,
        "The source does not tell which transactions have offsets, so the switch aborts each one that is open." +
            recovery);
  } else if (!has_groups) {
    add(LinkSeverity::warning, "offset-transactions-abort", kTopic,
        "Pending offsets cannot be copied, so the switch aborts each open transaction that has some." + recovery);
  }
}

std::string StateCheck::groups_of(std::string_view type) const {
  constexpr std::size_t kNamedMax = 3;
  std::string text;
  std::size_t count = 0;
  for (const auto& [name, listed] : groups_) {
    if (listed.type != type) continue;
    if (++count <= kNamedMax) text += (text.empty() ? "" : ", ") + printable_source_text(name);
  }
  return count > kNamedMax ? fmt::format("{} and {} more", text, count - kNamedMax) : text;
}

void StateCheck::warn_if_any(std::string_view type, std::string code, std::string message) {
  std::string groups = groups_of(type);
  if (!groups.empty())
    findings_.push_back({LinkSeverity::warning, std::move(code), std::move(groups), std::move(message)});
}

}  // namespace

Task<std::vector<LinkFinding>> check_state(LinkContext& context, SourceCluster& source, LinkRecord link) {
  std::vector<LinkFinding> findings;
  StateCheck check(source, findings);
  const auto names = LinkNames::of(context, link);
  LinkResult<> done = names.error();
  if (names) done = co_await check.run(*names);
  if (done) done = co_await check_wave(source, *names, findings);
  if (!done)
    findings.push_back({LinkSeverity::warning, "state-unchecked", "",
                        "Groups and transactions were not checked. " + done.error().message});
  co_return std::move(findings);
}

}  // namespace muir::server
