#include "compat-tests/faults/simulation/checks/fetch_checker.h"

#include <algorithm>

#include <fmt/format.h>

#include "compat-tests/faults/simulation/system/journal.h"
#include "server/broker/services/broker_services.h"
#include "server/metadata/publishing/metadata_publisher.h"
#include "server/process/node/node.h"

namespace muir::simulation {
namespace {

constexpr Duration kWaitCheckInterval = 20ms;  // The shortest fault lasts longer.
constexpr Duration kBacklogTime = 1s;          // Accesses of a slow disk outlast the fault.

const server::Services& services_of(Node& node) { return *node.incarnation().product->services(); }

server::MetadataPublisher& publisher_of(Node& node) { return services_of(node).get<server::NodeServices>().publisher; }

bool delays_packets(const Link& link) {
  return link.cuts + link.losing_packets > 0 || link.added_delay > 0s || link.time_per_byte > Link().time_per_byte;
}

bool has_faults(const Disk& disk) {
  const DiskFaults& faults = disk.faults;
  return faults.slow + faults.hanging_syncs + faults.hanging_writes + faults.full + faults.failing > 0;
}

bool says_wrong_place(wire::ErrorCode error) {
  using enum wire::ErrorCode;
  return error == UNKNOWN_TOPIC_OR_PARTITION || error == UNKNOWN_TOPIC_ID || error == INCONSISTENT_TOPIC_ID ||
         error == NOT_LEADER_OR_FOLLOWER || error == FENCED_LEADER_EPOCH;
}

bool names_topic(const SessionKey& key, const Uuid& id) {
  return !id.is_zero() && (key.topic_id.is_zero() || key.topic_id == id);
}

}  // namespace

bool has_read_acl(const server::MetadataImage& image, const std::string& topic) {
  for (const auto& [id, acl] : image.acls.all())
    if (acl->resource_name == topic) return true;
  return false;
}

FetchChecker::FetchChecker(Node& broker, FetchHistory& history, bool needs_leader, Duration max_wait)
    : broker_(broker), history_(history), needs_leader_(needs_leader), max_wait_(max_wait) {
  this_process().start_thread([this] {
    for (;; sleep_for(kWaitCheckInterval)) {
      if (is_broker_hindered()) last_hindered_ = now();
      if (can_inspect_broker() && is_timed()) check_wait();
    }
  });
}

// The services of a broker outlive its connections.
bool FetchChecker::can_inspect_broker() const {
  return socket_ && socket_->is_intact() && socket_->remote() == &broker_.machine();
}

// Faults of other nodes, and of the links to them, are no excuse.
bool FetchChecker::is_broker_hindered() const {
  const Process& process = broker_.process();
  const Machine& there = broker_.machine();
  const Machine& here = this_process().machine();
  return process.is_paused() || process.has_received_sigterm() || process.descriptors.withheld > 0 ||
         broker_.has_hidden_damage || delays_packets(network().link(here, there)) ||
         delays_packets(network().link(there, here)) ||
         std::ranges::any_of(there.disks, [](const auto& disk) { return has_faults(*disk.second); });
}

bool FetchChecker::is_timed() const { return last_hindered_ + kBacklogTime < began_ && !is_broker_hindered(); }

FetchChecker::State FetchChecker::inspect(const SessionKey& key, const SessionPosition& position,
                                          const server::MetadataImage& image) const {
  const server::TopicImage* const topic = image.topics.find(server::StoredTopicView{key.topic});
  State state{topic != nullptr ? topic->id : kZeroUuid, image.acls.index().version(), has_read_acl(image, key.topic)};
  const server::PartitionKey hosted{state.topic_id, PartitionId{key.index}};
  const auto partition = services_of(broker_).get<server::BrokerServices>().replicas.at_home_of(hosted).get(hosted);
  state.news = News::leader;
  if (!partition || (*partition)->is_stopped()) return state;
  const storage::PartitionState& replica = (*partition)->state();
  state.partition_epoch = replica.partition_epoch();
  const bool has_other_epoch = position.leader_epoch >= 0 && position.leader_epoch != replica.leader_epoch().value;
  if (has_other_epoch || (needs_leader_ && !replica.is_leader())) return state;
  state.news = position.offset < replica.high_watermark().value ? News::records : News::none;
  return state;
}

// No shard has newer metadata than the node has read.  A topic counts as deleted once all shards know of that.
FetchChecker::State FetchChecker::inspect_latest(const SessionKey& key, const Entry& entry) const {
  server::MetadataPublisher& publisher = publisher_of(broker_);
  State state = inspect(key, entry.position, *publisher.latest().run_inline());
  if (state.topic_id != entry.at_begin.topic_id)
    state.news = publisher.published()->topics.find(entry.at_begin.topic_id) == nullptr ? News::deletion : News::none;
  return state;
}

void FetchChecker::begin(const Connection& connection, const SessionPositions& positions) {
  if (is_broker_hindered()) last_hindered_ = now();
  socket_ = this_process().descriptors.find<Socket>(connection.descriptor());
  if (!can_inspect_broker()) {
    socket_.reset();
    return entries_.clear();
  }
  began_ = now();
  has_arrived_ = false;
  const server::MetadataImage& published = *publisher_of(broker_).published();
  published_offset_ = published.last_offset;
  std::erase_if(entries_, [&](const auto& entry) { return !positions.contains(entry.first); });
  for (const auto& [key, position] : positions) {
    Entry& entry = entries_[key];
    const State state = inspect(key, position, published);
    const bool has_other_id = !entry.at_begin.topic_id.is_zero() && entry.at_begin.topic_id != state.topic_id;
    if (has_other_id) ++history_.cases["former_id"];
    const bool has_same_news = !has_other_id && state.news == News::records && position == entry.position;
    if (!has_same_news || !is_timed()) entry.news_since = kNever;
    entry.position = position;
    entry.at_begin = state;
    entry.is_admitted = state.may_read && names_topic(key, state.topic_id);
    if (entry.is_admitted && state.news == News::records) entry.news_since = std::min(entry.news_since, now());
  }
}

void FetchChecker::check_wait() {
  if (now() > began_ + max_wait_ + kFetchDelayMax)
    violation("fetch exceeds its wait", fmt::format("{}, since {:.3f}", broker_.process().name(), in_seconds(began_)));
  for (auto& [key, entry] : entries_) {
    const State state = inspect_latest(key, entry);
    // A partition that is refused at the arrival of the request does not end its wait.
    if (!has_arrived_ && (state.topic_id != entry.at_begin.topic_id || state.acl_version != entry.at_begin.acl_version))
      entry.is_admitted = false;
    entry.news_since = entry.is_admitted && state.news != News::none ? std::min(entry.news_since, now()) : kNever;
    if (std::max(entry.news_since, began_) < now() - kFetchDelayMax)
      fail("fetch misses news", key, fmt::format("still waits, with news since {:.3f}", in_seconds(entry.news_since)));
  }
  has_arrived_ = now() > began_ + kFetchDelayMax;
}

void FetchChecker::end(const std::optional<SessionResults>& results) {
  if (!results || !can_inspect_broker()) entries_.clear();
  if (results && can_inspect_broker() && is_timed()) ++history_.cases[now() < began_ + max_wait_ ? "early" : "expired"];
  for (auto& [key, entry] : entries_) {
    const SessionResult result = results->contains(key) ? results->at(key) : SessionResult();
    check_topic_ids(key, entry, result);
    check_verdict(key, entry, result);
    count_news(key, entry);
    entry.was_denied = result.error == wire::ErrorCode::TOPIC_AUTHORIZATION_FAILED;
    if (result.error != wire::ErrorCode::NONE || !result.records.empty()) entry.news_since = kNever;
  }
  socket_.reset();
}

void FetchChecker::check_topic_ids(const SessionKey& key, const Entry& entry, const SessionResult& result) {
  for (const Record& record : result.records) {
    const bool was_deleted =
        record.value != entry.at_begin.topic_id.to_string() && history_.topic_ids.at(record.value) <= published_offset_;
    if (was_deleted || (!key.topic_id.is_zero() && record.value != key.topic_id.to_string()))
      fail("fetch reads another topic", key, "has a record of " + record.value);
  }
}

// A change during the request allows either verdict.
void FetchChecker::check_verdict(const SessionKey& key, const Entry& entry, const SessionResult& result) {
  const State& before = entry.at_begin;
  const State after = inspect_latest(key, entry);
  if (before.acl_version != after.acl_version) return;
  const bool is_denied = result.error == wire::ErrorCode::TOPIC_AUTHORIZATION_FAILED;
  const bool is_same_topic = names_topic(key, before.topic_id) && before.topic_id == after.topic_id;
  const std::string outcome = fmt::format("has error={} records={}", wire::name(result.error), result.records.size());
  if (!before.may_read) {
    if (!result.records.empty() || (is_same_topic && !is_denied)) fail("fetch ignores a removed ACL", key, outcome);
    if (!entry.was_denied) ++history_.cases["revoked"];
    if (is_same_topic && before.news == News::records) ++history_.cases["withheld"];
    return;
  }
  if (is_denied) fail("fetch ignores a new ACL", key, outcome);
  if (entry.was_denied) ++history_.cases["restored"];
  const bool is_served = before.news != News::leader && after.news != News::leader;
  if (!is_same_topic || !is_served || before.partition_epoch != after.partition_epoch || !is_timed()) return;
  ++history_.cases["served"];
  if (says_wrong_place(result.error)) fail("fetch uses old metadata", key, outcome);
  // Other partitions may end each wait in time, although the session has lost the news of this one.
  if (result.error == wire::ErrorCode::NONE && result.records.empty() && entry.news_since < began_ - kFetchDelayMax)
    fail("fetch misses news", key, fmt::format("omits records since {:.3f}", in_seconds(entry.news_since)));
}

void FetchChecker::count_news(const SessionKey& key, const Entry& entry) {
  if (!has_arrived_ || !entry.is_admitted || !is_timed()) return;
  const State state = inspect_latest(key, entry);
  if (state.topic_id != entry.at_begin.topic_id) {
    ++history_.cases["deletion"];
  } else if (state.news != News::none) {
    ++history_.cases[state.news == News::records ? "records" : "leader"];
  }
}

void FetchChecker::fail(std::string_view rule, const SessionKey& key, std::string_view details) const {
  violation(rule,
            fmt::format("{}-{} by {} on {}: the request of {:.3f} {}", key.topic, key.index,
                        key.topic_id.is_zero() ? "name" : "id", broker_.process().name(), in_seconds(began_), details));
}

}  // namespace muir::simulation
