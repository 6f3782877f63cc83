#include "server/broker/links/state/link_documents.h"

#include "server/broker/links/state/state_entry.h"
#include "wire/codec/reader.h"

namespace muir::server {
namespace {

constexpr char kHeadRecord = 'D';
constexpr char kChunkRecord = 'C';

std::string chunk_key(const std::string& name, bool side, std::uint32_t index) {
  return std::string{kChunkRecord, static_cast<char>(side)} + big_endian_text(index) + name;
}

}  // namespace

ByteView LinkDocuments::head_of(const std::string& name) const {
  const auto found = values_.find(kHeadRecord + name);
  return found == values_.end() ? ByteView() : as_bytes(found->second);
}

std::vector<CoordinatorRecord> LinkDocuments::records_for(const std::string& name, std::string_view text) const {
  const bool side = !wire::Reader(head_of(name)).read_bool();
  std::vector<CoordinatorRecord> records;
  std::uint32_t count = 0;
  for (std::size_t at = 0; at < text.size(); at += kChunkBytes)
    records.push_back({owned_bytes_of(chunk_key(name, side, count++)), owned_bytes_of(text.substr(at, kChunkBytes))});
  records.push_back(
      {owned_bytes_of(kHeadRecord + name), owned_bytes_of(static_cast<char>(side) + big_endian_text(count))});
  return records;
}

bool LinkDocuments::replay(ByteView key, std::optional<ByteView> value) {
  const std::string_view text = as_text(key);
  if (!text.starts_with(kHeadRecord) && !text.starts_with(kChunkRecord)) return false;
  values_[std::string(text)] = as_text(value.value_or(ByteView()));
  return true;
}

std::optional<std::string> LinkDocuments::find(const std::string& name) const {
  wire::Reader head(head_of(name));
  const bool side = head.read_bool();
  const std::uint32_t count = head.read_uint32();
  if (!head.ok()) return std::nullopt;
  std::string text;
  for (std::uint32_t index = 0; index < count; ++index) {
    const auto chunk = values_.find(chunk_key(name, side, index));
    if (chunk == values_.end()) return std::nullopt;
    text += chunk->second;
  }
  return text;
}

}  // namespace muir::server
