#include "server/broker/links/import/import_calls.h"

#include <utility>

#include <fmt/format.h>

#include "wire/base/task_group.h"
#include "wire/codec/java_string.h"

namespace muir::server {
namespace {

constexpr std::size_t kImportPartBytes = 128 << 10;  // Other clients of a coordinator wait for one part.
constexpr std::size_t kImportCallBytes = 1 << 20;
constexpr std::size_t kImportItemBytes = 128;  // A marker, or an empty part.
constexpr std::chrono::seconds kImportCallTimeout{15};

}  // namespace

std::int32_t coordinator_partition_in(const TopicImage& topic, std::string_view key) {
  return wire::coordinator_partition(key, static_cast<std::int32_t>(topic.partitions.size()));
}

ImportCalls::ImportCalls(LinkContext& context, const LinkRecord& link, std::string_view verb, ImportCall common)
    : context_(context), link_(link), verb_(verb), common_(std::move(common)) {
  common_.phase_version = link.phase_version;
  common_.prefix = link.prefix;
}

ImportPart& ImportCalls::part_with_room(const Uuid& topic_id, std::int32_t partition, std::size_t bytes) {
  std::vector<SizedPart>& parts = parts_[{topic_id, partition}];
  if (parts.empty() || parts.back().bytes + bytes > kImportPartBytes)
    parts.push_back({{topic_id, partition, {}, {}}, 0});
  parts.back().bytes += bytes;
  return parts.back().part;
}

void ImportCalls::add_all(const TopicImage* topic) {
  if (topic == nullptr) return;
  for (const auto& [index, registration] : topic->partitions) part_with_room(topic->id, index.value, kImportItemBytes);
}

void ImportCalls::add(const Uuid& topic_id, std::int32_t partition, ImportEntry entry) {
  for (ImportEntry& piece : split_import_entry(std::move(entry))) {
    ImportPart& part = part_with_room(topic_id, partition, import_bytes_of(piece));
    part.entries.push_back(std::move(piece));
  }
}

void ImportCalls::add(const Uuid& topic_id, std::int32_t partition, const ImportMarker& marker) {
  part_with_room(topic_id, partition, kImportItemBytes).markers.push_back(marker);
}

Task<LinkResult<ImportCalls::Outcomes>> ImportCalls::send() {
  const MetadataImagePtr image = context_.image();
  std::map<NodeId, std::vector<SizedPart>> by_leader;
  for (auto& [key, parts] : parts_) {
    const TopicImage* const topic = image->topics.find(key.first);
    const PartitionRegistration* const partition =
        topic != nullptr ? topic->partition(PartitionId{key.second}) : nullptr;
    if (partition == nullptr) continue;
    if (!partition->has_leader())
      co_return LinkError{fmt::format("{}-{} has no leader.", topic->name.name, key.second)};
    for (SizedPart& part : parts) by_leader[partition->leader].push_back(std::move(part));
  }
  TaskGroup sending;
  for (auto& [leader, parts] : by_leader) sending.spawn("import", send_to(leader, parts));
  co_await sending.close();
  co_return std::move(result_);
}

Task<void> ImportCalls::send_to(NodeId leader, std::vector<SizedPart>& parts) {
  for (auto next = parts.begin(); next != parts.end() && result_;) {
    ImportCall body = common_;
    for (std::size_t bytes = 0; next != parts.end() && (bytes == 0 || bytes + next->bytes <= kImportCallBytes);
         ++next) {
      bytes += next->bytes;
      body.parts.push_back(std::move(next->part));
    }
    LinkCall call{link_.name, std::string(verb_), to_link_json(body)};
    const LinkReply response = co_await context_.call(leader, std::move(call), kImportCallTimeout);
    LinkResult<std::vector<ImportReply>> replies = response.error();
    if (response) replies = from_link_json<std::vector<ImportReply>>(*response);
    if (!replies) result_ = LinkError{fmt::format("Broker {}: {}", leader.value, replies.error().message)};
    if (!result_) co_return;
    for (ImportReply& reply : *replies) result_->push_back({leader, std::move(reply)});
  }
}

}  // namespace muir::server
