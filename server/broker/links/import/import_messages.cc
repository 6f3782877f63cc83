#include "server/broker/links/import/import_messages.h"

#include <utility>

#include "wire/codec/base64.h"

namespace muir::server {
namespace {

constexpr std::size_t kImportFramingBytes = 80;  // The headers of a batch and of its only record.

}  // namespace

boost::json::value to_link_json(const CoordinatorRecord& record) {
  return to_link_json(std::vector{wire::to_base64(record.key), wire::to_base64(*record.value)});
}

bool read_link_json(const boost::json::value& json, CoordinatorRecord& out) {
  std::vector<std::string> texts;
  if (!read_link_json(json, texts) || texts.size() != 2) return false;
  out.key = wire::from_base64(texts[0]).value_or(OwnedBytes());
  out.value = wire::from_base64(texts[1]);
  return !out.key.empty() && out.value.has_value();
}

std::size_t import_bytes_of(const CoordinatorRecord& record) {
  return kImportFramingBytes + record.key.size() + (record.value ? record.value->size() : 0);
}

std::size_t import_bytes_of(const ImportEntry& entry) {
  std::size_t bytes = kImportFramingBytes + entry.id.size();
  for (const CoordinatorRecord& record : entry.records) bytes += import_bytes_of(record);
  for (const ImportedOffsets& offsets : entry.pending) {
    for (const CoordinatorRecord& record : offsets.records) bytes += import_bytes_of(record);
  }
  return bytes;
}

bool fits_into_topic(const CoordinatorRecord& record, std::int64_t message_bytes_max) {
  const std::size_t bytes = import_bytes_of(record);
  // A codec can make a record a little larger.
  return bytes <= kImportEntryBytesMax && std::cmp_less_equal(bytes + (bytes / 128) + 32, message_bytes_max);
}

std::vector<ImportEntry> split_import_entry(ImportEntry entry, std::size_t bytes_max) {
  std::vector<CoordinatorRecord> records = std::exchange(entry.records, {});
  std::vector<ImportedOffsets> pending = std::exchange(entry.pending, {});
  std::vector<ImportEntry> pieces{entry};
  std::size_t bytes = 0;
  const auto make_room = [&](const CoordinatorRecord& record) {
    const std::size_t more = import_bytes_of(record);
    if (more > bytes_max) return false;
    bytes += more;
    if (bytes > bytes_max) {
      pieces.back().is_last = false;
      pieces.emplace_back(entry).is_first = false;
      bytes = more;
    }
    return true;
  };
  for (CoordinatorRecord& record : records) {
    if (make_room(record)) pieces.back().records.push_back(std::move(record));
  }
  for (ImportedOffsets& offsets : pending) {
    for (CoordinatorRecord& record : offsets.records) {
      if (!make_room(record)) continue;
      std::vector<ImportedOffsets>& into = pieces.back().pending;
      if (into.empty() || into.back().producer_id != offsets.producer_id)
        into.push_back({offsets.producer_id, offsets.epoch, {}});
      into.back().records.push_back(std::move(record));
    }
  }
  return pieces;
}

}  // namespace muir::server
