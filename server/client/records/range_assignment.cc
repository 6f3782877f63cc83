#include "server/client/records/range_assignment.h"

#include <algorithm>

#include "wire/codec/reader.h"
#include "wire/codec/writer.h"
#include "wire/schema/consumer_protocol_assignment.h"
#include "wire/schema/consumer_protocol_subscription.h"

namespace muir::server {
namespace {

// Encodes the version, then the message in that version.
template <class Message>
ClientResult<OwnedBytes> encode_versioned(const Message& message) {
  constexpr std::int16_t kVersion = 0;
  wire::Writer writer;
  writer.write_int16(kVersion);
  const auto encoded = encode(writer, kVersion, message);
  if (!encoded) return client_error("cannot encode " + std::string(Message::kName) + ": " + encoded.error().message());
  return writer.take();
}

// Decodes a message of any version as version 0, which is a prefix of all later versions.
template <class Message>
bool decode_versioned(wire::Reader& reader, Message& message) {
  reader.read_int16();
  return reader.ok() && decode(reader, 0, message).has_value();
}

}  // namespace

ClientResult<OwnedBytes> encode_subscription(const std::vector<std::string>& topics) {
  wire::ConsumerProtocolSubscription subscription;
  subscription.topics.assign(topics.begin(), topics.end());
  return encode_versioned(subscription);
}

ClientResult<std::vector<std::string>> decode_subscription(ByteView subscription) {
  wire::Reader reader(subscription);
  wire::ConsumerProtocolSubscription decoded;
  if (!decode_versioned(reader, decoded)) return client_error("a member of the group sent a malformed subscription");
  return std::vector<std::string>(decoded.topics.begin(), decoded.topics.end());
}

std::map<std::string, TopicPartitions> assign_ranges(
    const std::map<std::string, std::vector<std::string>>& topics_of_member,
    const std::map<std::string, std::int32_t>& partition_counts) {
  std::map<std::string, std::vector<std::string>> members_of_topic;
  std::map<std::string, TopicPartitions> assignments;
  for (const auto& [member, topics] : topics_of_member) {
    assignments[member];
    for (const std::string& topic : topics) members_of_topic[topic].push_back(member);
  }
  for (const auto& [topic, members] : members_of_topic) {
    const auto partitions = partition_counts.find(topic);
    if (partitions == partition_counts.end()) continue;
    const auto member_count = static_cast<std::int32_t>(members.size());
    std::int32_t next = 0;
    for (std::int32_t i = 0; i < member_count; ++i) {
      const bool is_longer = i < partitions->second % member_count;
      const std::int32_t end = next + partitions->second / member_count + (is_longer ? 1 : 0);
      while (next < end) assignments[members[static_cast<std::size_t>(i)]][topic].push_back(next++);
    }
  }
  return assignments;
}

ClientResult<OwnedBytes> encode_assignment(const TopicPartitions& partitions) {
  wire::ConsumerProtocolAssignment assignment;
  for (const auto& [topic, assigned] : partitions)
    assignment.assigned_partitions.push_back({.topic = topic, .partitions = assigned, .unknown_tagged_fields = {}});
  return encode_versioned(assignment);
}

ClientResult<TopicPartitions> decode_assignment(ByteView assignment) {
  TopicPartitions partitions;
  if (assignment.empty()) return partitions;
  wire::Reader reader(assignment);
  wire::ConsumerProtocolAssignment decoded;
  if (!decode_versioned(reader, decoded)) return client_error("the group's leader sent a malformed assignment");
  for (const auto& of_topic : decoded.assigned_partitions)
    partitions[std::string(of_topic.topic)] = of_topic.partitions;
  return partitions;
}

}  // namespace muir::server
