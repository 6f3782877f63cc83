#include "server/broker/links/state/state_reader.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/broker/links/context/adoption.h"
#include "server/broker/links/source/cluster_survey.h"
#include "server/broker/links/source/source_losses.h"
#include "server/broker/links/state/linked_state.h"
#include "server/broker/links/state/state_requests.h"
#include "server/broker/links/state/state_session.h"
#include "wire/record/crc32c.h"

namespace muir::server {

std::uint32_t state_scope_of(const LinkRecord& link) {
  std::string text =
      fmt::format("{}\n{}\n{}\n{}\n", link.source_cluster_id, link.generation, link.prefix, link.source_prefix);
  for (const auto& [key, value] : link.settings) {
    if (key.starts_with("topics") || key.starts_with("groups") || key.starts_with("transactional"))
      text += fmt::format("{}={}\n", key, value);
    if (key == "topics" || key == "topics.exclude") text += "other offsets\n";  // Earlier releases left them out.
  }
  if (const auto loss = link.notes.find(kAcceptedLossNote); loss != link.notes.end()) text += loss->second;
  return std::max(wire::crc32c(as_bytes(text)), 1U);
}

StateReader::StateReader(LinkContext& context, StateStore& store, const LinkRecord& link)
    : session_{context, store, link, state_scope_of(link)},
      topics_{{{session_, FollowedTopic::groups},
               {session_, FollowedTopic::shares},
               {session_, FollowedTopic::transactions}}} {}

void StateReader::cancel() {
  session_.is_cancelled = true;
  if (session_.source) session_.source->close();
}

bool StateReader::serves(const LinkRecord& link) const {
  return !session_.is_cancelled && link.settings == session_.link.settings && state_scope_of(link) == session_.scope;
}

// Descriptions have the whole state each time.
std::chrono::milliseconds StateReader::interval() const {
  constexpr std::chrono::milliseconds kFetchInterval{1'000};
  if (!session_.source) return kFetchInterval;
  const LinkedState state(session_.store.table());
  const bool is_costly =
      !state.has_exact_groups() || (!state.has_exact_transactions() && state.transaction_count() > 0);
  const std::chrono::milliseconds configured = session_.source->settings().refresh_interval;
  return is_costly ? configured : std::min(configured, kFetchInterval);
}

Task<LinkResult<>> StateReader::connect() {
  if (!session_.source) {
    auto opened = co_await SourceCluster::open(session_.context.shard(), session_.context.pool(), session_.link);
    if (!opened) co_return opened.error();
    session_.source = std::move(*opened);
    if (session_.is_cancelled) session_.source->close();
  }
  auto names = LinkNames::of(session_.context, session_.link);
  if (!names) co_return names.error();
  session_.names = std::move(*names);
  co_return co_await refresh_state_topics(*session_.source);
}

// A source that has lost data has restarted.  That fails a pass, changes the leaders of its groups, or at least
// interrupts the copiers.
Task<LinkResult<>> StateReader::check_for_losses() {
  SourceCluster& source = *session_.source;
  std::string leaders;
  if (const SourceTopic* const topic = source.layout().topic(topic_name_of(FollowedTopic::groups))) {
    for (const SourcePartition& one : topic->partitions) leaders += fmt::format("{} ", one.leader_epoch);
    if (!leaders.empty()) leaders += topic->id.to_string();
  }
  bool is_known = std::exchange(checked_leaders_, leaders) == leaders && !leaders.empty();
  if (is_known && is_standby(session_.link)) {
    const SurveyOptions options;
    const ClusterSurvey survey = co_await survey_cluster(session_.context, session_.link.name, options);
    is_known = std::ranges::none_of(
        survey.partitions, [](const SurveyedPartition& copy) { return copy.is_lost_at_source || copy.is_retrying; });
  }
  if (is_known || LinkedState(session_.store.table()).group_count() == 0) co_return LinkResult<>();
  auto done = co_await source.refresh();
  if (done) done = co_await check_source_is_whole(session_.context, source, session_.link);
  if (done) done = co_await refresh_state_topics(source);  // The list of all topics lacks the denied ones.
  co_return done;
}

Task<LinkResult<>> StateReader::read(bool is_final) {
  auto outcome = co_await connect();
  if (!outcome && session_.source && !session_.source->settings().secrets_file.empty()) cancel();  // It is read again.
  if (outcome && !is_final) outcome = co_await check_for_losses();
  const std::string leaders = std::exchange(checked_leaders_, "");
  if (!outcome) co_return outcome;
  std::vector<std::string> exact;
  for (const FollowedTopic topic : kFollowedTopics) {
    const auto access = access_to(*session_.source, topic);
    if (is_final && access && *access == StateAccess::visible && !session_.store.table().described_ms(topic))
      exact.push_back(topic_name_of(topic));
  }
  LinkResult<SourceEnds> ends;
  if (!exact.empty()) ends = co_await session_.source->ends(std::move(exact));
  if (!ends) co_return ends.error();
  for (const FollowedTopic topic : kFollowedTopics) {
    const auto done = co_await read_topic(topic, *ends);
    if (outcome) outcome = done;
  }
  if (outcome) checked_leaders_ = leaders;
  co_return outcome ? check_readable() : outcome;
}

// A source may lack a topic because it has no such state yet, or because it keeps that elsewhere.  Descriptions are
// right in both cases.
Task<LinkResult<>> StateReader::read_topic(FollowedTopic topic, const SourceEnds& ends) {
  const StateTable& table = session_.store.table();
  const LinkedState state(table);
  StateTopicReader& reader = topics_[static_cast<std::size_t>(topic)];
  const auto access = access_to(*session_.source, topic);
  if (!access) co_return access.error();
  const bool has_shares =
      std::ranges::any_of(table.sections(FollowedTopic::groups), &StateSection::has_share_partitions);
  if (topic == FollowedTopic::shares && (!state.has_exact_groups() || !has_shares)) {
    reader.reset();
    if (state.has_exact_groups()) co_await session_.store.table().keep_only(topic, 0, 0);
    co_return LinkResult<>();
  }
  const bool lacks_offsets = topic == FollowedTopic::groups && !shows_offsets_of_transactions(*session_.source) &&
                             state.transaction_count() > 0;
  if (*access == StateAccess::visible && !lacks_offsets) {
    const auto is_read = co_await reader.read(ends);
    if (!is_read) co_return is_read.error();
    if (*is_read) co_return LinkResult<>();
  }
  reader.reset();
  co_return co_await describe_state(session_, topic);
}

LinkResult<> StateReader::check_readable() const {
  for (const FollowedTopic topic : kFollowedTopics) {
    for (const StateSection* const section : session_.store.table().sections(topic)) {
      const auto name = section->unreadable_name();
      if (!name) continue;
      return LinkError{
          fmt::format("A record of {} in {} of the source is corrupt, too large, or of an unknown version.{}",
                      printable_source_text(session_.names.to_source(*name)), topic_name_of(topic),
                      topic == FollowedTopic::transactions ? "" : " Delete that group, or set groups.exclude.")};
    }
  }
  return {};
}

}  // namespace muir::server
