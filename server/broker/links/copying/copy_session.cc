#include "server/broker/links/copying/copy_session.h"

#include <set>

namespace muir::server {

void CopySession::add(CopiedPartitionPtr copy) {
  const PartitionKey key = copy->key();
  remove(key);
  members_[key] = std::move(copy);
  topics_.clear();
}

// A new session begins, so that the source describes the partition anew if it comes back.
void CopySession::remove(const PartitionKey& key) {
  const auto member = members_.extract(key);
  if (!member) return;
  exclude(*member.mapped());
  session_.reset();
  topics_.clear();
}

void CopySession::include(const CopiedPartition& copy) {
  FollowPosition position;
  position.leader_epoch = copy.source_epoch();
  position.fetch_offset = copy.fetch_offset();
  position.log_start_offset = kNoOffset;
  session_.want(copy.key(), {position, StoredTopic(copy.mark().source_topic)});
}

void CopySession::exclude(CopiedPartition& copy) {
  session_.drop(copy.key());
  copy.progress().left_session();
}

wire::FetchRequest CopySession::next_request() {
  wire::FetchRequest request;
  session_.write(CopyMemory::kFetchBytesMax, request);
  const auto translate = [this](auto& topic) {
    const TopicCopy& mark = members_.lower_bound({topic.topic_id, PartitionId{0}})->second->mark();
    topic.topic = mark.source_topic;
    topic.topic_id = mark.source_id;
  };
  for (auto& topic : request.topics) translate(topic);
  for (auto& topic : request.forgotten_topics_data) translate(topic);
  return request;
}

LinkResult<std::vector<CopySession::Fetched>> CopySession::read(const wire::FetchResponse& response) {
  if (response.error_code != wire::ErrorCode::NONE) {
    session_.reset();
    return rejected_by_source(response.error_code);
  }
  session_.accepted(response.session_id);
  if (topics_.empty()) {
    for (const auto& [key, copy] : members_) {
      topics_[{copy->mark().source_topic, kZeroUuid}] = key.topic_id;
      topics_[{"", copy->mark().source_id}] = key.topic_id;
    }
  }
  std::vector<Fetched> parts;
  std::set<PartitionKey> seen;
  for (const auto& topic : response.responses) {
    const auto id = topics_.find({topic.topic, topic.topic_id});
    if (id == topics_.end()) continue;
    for (const auto& data : topic.partitions) {
      const PartitionKey key{id->second, PartitionId{data.partition_index}};
      if (session_.sent(key) == nullptr || !seen.insert(key).second) continue;
      if (!data.records.bytes.empty()) session_.got_records(key);
      parts.push_back({members_.at(key), &data});
    }
  }
  return parts;
}

}  // namespace muir::server
