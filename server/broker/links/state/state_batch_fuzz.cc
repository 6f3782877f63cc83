// Reads random bytes as batches and records of a source's internal topics, and as records of a link's topic.  No name
// leaves the link's prefix, and the saved table equals the one in memory.
// fuzz runs: 8000
#include "server/broker/links/state/followed_partition_testing.h"
#include "server/broker/links/state/link_documents.h"
#include "wire/codec/reader.h"

using namespace muir;
using namespace muir::server;

namespace {

void check_names(const StateTable& table, std::string_view prefix) {
  const LinkedState state(table);
  for (const std::string& id : state.group_ids()) {
    CHECK(id.starts_with(prefix));
    for (const CoordinatorRecord& record : state.group(id).offsets) {
      const auto parsed = parse_group_record(record.key, record.value);
      CHECK(prefix.empty() || std::get<OffsetCommitRecord>(*parsed).topic.starts_with(prefix));
    }
  }
  for (const LinkedMember& one : state.members()) CHECK(one.group.starts_with(prefix));
  for (const LinkedSharePartition& one : state.share_partitions()) CHECK(one.key.group_id.starts_with(prefix));
  for (const LinkedTransaction& one : state.transactions()) {
    CHECK(one.id.starts_with(prefix));
    for (const TopicPartition& partition : one.metadata.partitions)
      CHECK(partition.topic.starts_with(prefix) || partition.topic == "__consumer_offsets");
  }
  CHECK(state.highest_producer_id(1'000) < 1'000);
}

// The padding lets short inputs reach the end of a key or a value.
std::string next_field(wire::Reader& input, char padding) {
  const std::size_t size = static_cast<std::uint8_t>(input.read_int8());
  return std::string(input.read_text(std::min(size, input.remaining()))).append(64, padding);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const LinkNames kNames = names_into_acme();
  const ByteView bytes(reinterpret_cast<const std::byte*>(data), size);
  wire::Reader input(bytes);
  const FollowedTopic topic = kFollowedTopics[static_cast<std::uint8_t>(input.read_int8()) % kFollowedTopics.size()];
  StateTable table, loaded;
  FollowedPartition source(table, kNames, topic);
  while (input.ok() && input.remaining() > 0) {
    const std::uint16_t choice = input.read_uint16();
    const std::int64_t producer = (choice >> 5 & 3) - 1;
    const std::string rest = ((choice & 0x80) != 0 ? std::string("\0\1t", 3) : "") + next_field(input, 0);
    CoordinatorRecord record{
        EntryKey{(choice & 0x100) != 0 ? "other" : "g", static_cast<std::int16_t>(choice & 31), rest}.record_key()};
    if ((choice & 0x200) == 0)
      record.value = owned_bytes_of('\0' + next_field(input, static_cast<char>(choice >> 10 & 1)));
    source.write({record}, producer);
    if ((choice & 0x800) != 0) source.mark(producer, (choice & 0x1000) != 0);
    if ((choice & 0x2000) != 0) save_one_batch(table, loaded);
  }
  source.write({{OwnedBytes(bytes.begin(), bytes.end()), OwnedBytes(64)}});
  source.read(bytes);
  while (save_one_batch(table, loaded)) {
  }
  CHECK(loaded.part(topic, 0).section.entries() == table.part(topic, 0).section.entries());
  check_names(loaded, "acme.");

  const std::string section{'S', static_cast<char>(topic), 0, 0, 0, 0};
  loaded.replay(owned_bytes_of(section + std::string(as_text(bytes.first(size / 2)))), bytes.subspan(size / 2));
  loaded.replay(bytes, bytes);
  check_names(loaded, "");
  LinkDocuments documents;
  documents.replay(as_bytes("Dname"), bytes);
  CHECK(documents.find("name").value_or("").empty());
  return 0;
}
