#include "compat-tests/faults/simulation/workloads/live_reader.h"

#include <algorithm>
#include <utility>

#include "compat-tests/faults/simulation/clients/batches.h"
#include "compat-tests/faults/simulation/clients/response_checks.h"

namespace muir::simulation {

LiveReader::LiveReader(ClusterClient client, TopicHistory& topic, Options options)
    : client_(std::move(client)),
      topic_(topic),
      options_(std::move(options)),
      version_(static_cast<std::int16_t>(
          client_.random().between(std::max(options_.version_min, options_.uses_sessions ? 7 : 4), 18))),
      partition_bytes_max_(client_.random().one_of({1000, 8000, 1 << 20})),
      wait_ms_(client_.random().one_of({0, 100, 500})) {}

bool LiveReader::poll() {
  Random& random = client_.random();
  const PartitionName& partition = random.pick(topic_).name();
  std::int64_t& position = positions_[partition.index];
  if (random.percent(5)) position = random.between(0, static_cast<int>(position));
  if (!options_.racks.empty()) rack_ = fmt::format("rack-{}", random.below(options_.racks.size()) + 1);
  const bool has_succeeded = fetch_from_leader_of(partition);
  rack_.clear();
  return preferred_replica_ < 0 ? has_succeeded : fetch_from_leader_of(partition);
}

void LiveReader::catch_up() {
  for (const PartitionHistory& history : topic_) {
    const std::int64_t end_offset = history.known_end_offset();
    client_.insist(fmt::format("consume {} up to {}", history.name().to_string(), end_offset), [&] {
      while (positions_[history.name().index] < end_offset) {
        const Positions before = positions_;
        if (!fetch_from_leader_of(history.name()) || positions_ == before) return false;
      }
      return true;
    });
  }
}

bool LiveReader::fetch_from_leader_of(const PartitionName& partition) {
  Connection* const leader = client_.leader(partition.topic, partition.index);
  if (leader == nullptr) return false;
  const Uuid topic_id = *client_.topic_id(partition.topic);
  Positions wanted;
  for (std::int32_t index = 0; index < std::ssize(topic_); ++index) {
    if (index == partition.index || client_.leader(partition.topic, index) == leader) wanted[index] = positions_[index];
  }
  Connection* broker = leader;
  if (const std::int32_t replica = std::exchange(preferred_replica_, -1); replica > 0) {
    const server::NodeAddress& address = options_.racks.at(static_cast<std::size_t>(replica - 1));
    broker = &client_.connection_to(address.host, address.port);
  }
  Session& session = sessions_[broker->address().to_string()];
  const auto response = broker->call<wire::FetchResponse>(request_for(wanted, session, topic_id), version_);
  if (response && response->session_id != 0 && response->error_code == wire::ErrorCode::NONE) {
    session = {response->session_id, session.epoch + 1, wanted};
  } else {
    session = {.id = response ? 0 : session.id};  // The next request closes a session whose state is unknown.
  }
  const bool has_succeeded = response && consume(*response, wanted);
  for (const PartitionName& name : std::exchange(out_of_range_, {})) reset_position(name);
  return has_succeeded;
}

wire::FetchRequest LiveReader::request_for(const Positions& wanted, const Session& session, Uuid topic_id) const {
  wire::FetchRequest request{.max_wait_ms = wait_ms_,
                             .min_bytes = 1,
                             .isolation_level = static_cast<std::int8_t>(options_.isolation),
                             .session_id = session.id,
                             .session_epoch = options_.uses_sessions ? session.epoch : -1};
  if (version_ >= 11) request.rack_id = rack_;
  wire::FetchRequest::FetchTopic changed{.topic = topic_.front().name().topic, .topic_id = topic_id};
  for (const auto& [index, offset] : wanted) {
    if (session.positions.contains(index) && session.positions.at(index) == offset) continue;
    changed.partitions.push_back(
        {.partition = index, .fetch_offset = offset, .partition_max_bytes = partition_bytes_max_});
  }
  wire::FetchRequest::ForgottenTopic removed{.topic = changed.topic, .topic_id = topic_id};
  for (const auto& [index, offset] : session.positions) {
    if (!wanted.contains(index)) removed.partitions.push_back(index);
  }
  if (!changed.partitions.empty()) request.topics.push_back(std::move(changed));
  if (!removed.partitions.empty()) request.forgotten_topics_data.push_back(std::move(removed));
  return request;
}

bool LiveReader::consume(const wire::FetchResponse& response, const Positions& wanted) {
  using enum wire::ErrorCode;
  const std::string& name = topic_.front().name().topic;
  if (!check_success(response.error_code, "Fetch", name, {FETCH_SESSION_ID_NOT_FOUND, INVALID_FETCH_SESSION_EPOCH}))
    return false;
  bool has_succeeded = true;
  for (const auto& topic : response.responses) {
    for (const auto& fetched : topic.partitions) {
      if (!wanted.contains(fetched.partition_index))
        violation("fetched partition was not requested", fmt::format("{}-{}", name, fetched.partition_index));
      if (!consume(fetched)) has_succeeded = false;
    }
  }
  return has_succeeded;
}

bool LiveReader::consume(const wire::FetchResponse::PartitionData& fetched) {
  PartitionHistory& history = topic_[static_cast<std::size_t>(fetched.partition_index)];
  const std::string name = history.name().to_string();
  if (fetched.error_code == wire::ErrorCode::OFFSET_OUT_OF_RANGE) out_of_range_.push_back(history.name());
  if (!check_success(fetched.error_code, "Fetch", name, {wire::ErrorCode::OFFSET_OUT_OF_RANGE})) return false;
  preferred_replica_ = std::max(preferred_replica_, fetched.preferred_read_replica);
  std::int64_t& position = positions_[fetched.partition_index];
  LogRange range{.isolation = options_.isolation, .start_offset = position};
  range.records = decode_batches(fetched, position, name);
  range.end_offset = position;
  history.add_read(range);
  history.add_high_watermark(fetched.high_watermark);
  for (const Record& record : range.records) {
    if (options_.on_record) options_.on_record(history, record);
  }
  return true;
}

// A position beyond the end of a former leader is out of range too.  It stays as it is.
void LiveReader::reset_position(const PartitionName& partition) {
  const auto start = list_offset(client_, partition, ListedOffset::kEarliest);
  if (start) positions_[partition.index] = std::max(positions_[partition.index], start->offset);
}

}  // namespace muir::simulation
