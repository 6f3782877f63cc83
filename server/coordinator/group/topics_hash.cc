#include "server/coordinator/group/topics_hash.h"

#include <algorithm>
#include <string>

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace muir::server {
namespace {

// Collects values in the form that Kafka hashes: numbers in little-endian order, and texts in UTF-16.
class HashInput {
 public:
  template <class Number>
  void add(Number number) {
    for (std::size_t i = 0; i < sizeof(Number); ++i) bytes_ += static_cast<char>(number >> (8 * i));
  }

  // Kafka's hash of a rack with letters outside ASCII differs.  That costs one rebalance when a coordinator moves.
  void add_text(std::string_view text) {
    for (const char letter : text) add(static_cast<std::uint16_t>(static_cast<unsigned char>(letter)));
    add(static_cast<std::uint32_t>(text.size()));
  }

  bool is_empty() const { return bytes_.empty(); }
  std::uint64_t hash() const { return XXH3_64bits(bytes_.data(), bytes_.size()); }

 private:
  std::string bytes_;
};

std::vector<std::string_view> racks_of(const MetadataImage& image, const PartitionRegistration& partition) {
  std::vector<std::string_view> racks;
  for (const NodeId replica : partition.replicas) {
    const BrokerRegistration* broker = image.cluster.broker(replica);
    if (broker != nullptr && broker->rack) racks.emplace_back(*broker->rack);
  }
  std::ranges::sort(racks);
  return racks;
}

std::uint64_t hash_of_topic(const MetadataImage& image, const TopicImage& topic) {
  constexpr std::uint8_t kFormatVersion = 0;
  HashInput input;
  input.add(kFormatVersion);
  input.add(load_big_endian<std::uint64_t>(topic.id.bytes.data()));
  input.add(load_big_endian<std::uint64_t>(topic.id.bytes.data() + sizeof(std::uint64_t)));
  input.add_text(topic.name.name);
  input.add(static_cast<std::uint32_t>(topic.partitions.size()));
  for (const auto& [index, partition] : topic.partitions) {
    input.add(static_cast<std::uint32_t>(index.value));
    for (const std::string_view rack : racks_of(image, *partition)) {
      input.add(static_cast<std::uint32_t>(rack.size()));
      input.add_text(rack);
    }
  }
  return input.hash();
}

}  // namespace

std::int64_t hash_of_topics(const MetadataImage& image, const std::vector<std::string_view>& topics) {
  HashInput input;
  for (const std::string_view name : topics) {
    if (const TopicImage* topic = image.topics.find(StoredTopicView(name))) input.add(hash_of_topic(image, *topic));
  }
  return input.is_empty() ? 0 : static_cast<std::int64_t>(input.hash());
}

}  // namespace muir::server
