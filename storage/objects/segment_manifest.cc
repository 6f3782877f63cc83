#include "storage/objects/segment_manifest.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <numeric>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <zstd.h>

#include "storage/objects/object_settings.h"
#include "wire/codec/base64.h"
#include "wire/codec/reader.h"
#include "wire/codec/writer.h"

namespace muir::storage {
namespace {

namespace json = boost::json;

constexpr std::array<const char*, kIndexPartCount> kIndexPartNames = {"offset", "timestamp", "producerSnapshot",
                                                                      "leaderEpoch", "transaction"};
constexpr std::int64_t kManifestOffsetMax = INT64_MAX - (std::int64_t{1} << 32);  // Leaves room for relative offsets.

// One value of a manifest, which may be missing.  A wrong type or range yields a default and notes the member's name.
struct ManifestValue {
  const json::value* value;
  const char* name;
  std::string& invalid;

  ManifestValue operator[](const char* key) const {
    return {is_object() ? value->get_object().if_contains(key) : nullptr, key, invalid};
  }
  bool is_null() const { return value == nullptr || value->is_null(); }
  bool is_object() const { return value != nullptr && value->is_object(); }
  bool expect(bool is_valid) const {
    if (!is_valid && invalid.empty()) invalid = name;
    return is_valid;
  }
  bool flag() const { return expect(value != nullptr && value->is_bool()) && value->get_bool(); }
  std::string_view text() const {
    return expect(value != nullptr && value->is_string()) ? std::string_view(value->get_string()) : "";
  }
  template <class Int = std::uint32_t>
  Int number(std::int64_t least = 0, std::int64_t most = INT32_MAX) const {
    const std::int64_t* const found = value != nullptr ? value->if_int64() : nullptr;
    return static_cast<Int>(expect(found != nullptr && least <= *found && *found <= most) ? *found : least);
  }
  Offset offset(Offset least = Offset{0}) const {
    return Offset{number<std::int64_t>(least.value, kManifestOffsetMax)};
  }
  Uuid uuid() const {
    const auto id = Uuid::parse(text());
    return expect(id.has_value()) ? *id : Uuid{};
  }
  OwnedBytes bytes(std::size_t skipped_chars = 0) const {
    auto decoded = wire::from_base64(text().substr(skipped_chars));
    return expect(decoded.has_value()) ? std::move(*decoded) : OwnedBytes{};
  }
};

std::string encode_chunk_sizes(const std::vector<std::uint32_t>& ends) {
  std::vector<std::uint32_t> sizes(ends.size());
  std::adjacent_difference(ends.begin(), ends.end(), sizes.begin());
  wire::Writer writer;
  writer.write_uint32(static_cast<std::uint32_t>(sizes.size()));
  if (const auto inner = std::span(sizes).first(sizes.size() - 1); !inner.empty()) {
    const auto [base, largest] = std::ranges::minmax(inner);
    const int width = static_cast<int>(std::bit_width((largest - base) | 1U) + 7) / 8;
    writer.write_uint32(base);
    writer.write_int8(static_cast<std::int8_t>(width));
    for (const std::uint32_t size : inner) {
      for (int i = width - 1; i >= 0; --i) writer.write_int8(static_cast<std::int8_t>((size - base) >> (8 * i)));
    }
  }
  writer.write_uint32(sizes.back());
  OwnedBytes frame(ZSTD_compressBound(writer.size()));
  const std::size_t size = ZSTD_compress(frame.data(), frame.size(), writer.bytes().data(), writer.size(), 1);
  CHECK(!ZSTD_isError(size));
  return wire::to_base64(ByteView(frame).first(size));
}

// Returns fewer than `count` entries if the frame is malformed.
std::vector<std::uint32_t> decode_chunk_ends(ByteView frame, std::size_t count) {
  if (count == 0 || count > ChunkIndex::kVariableChunksMax) return {};
  OwnedBytes bytes(4 * count + 9);
  const std::size_t size = ZSTD_decompress(bytes.data(), bytes.size(), frame.data(), frame.size());
  if (ZSTD_isError(size)) return {};
  wire::Reader reader(ByteView(bytes).first(size));
  if (reader.read_uint32() != count) return {};
  const std::uint64_t base = count > 1 ? reader.read_uint32() : 0;
  const std::size_t width = count > 1 ? static_cast<std::uint8_t>(reader.read_int8()) : 1;
  if (width < 1 || width > 4) return {};
  std::vector<std::uint32_t> ends;
  for (std::uint64_t end = 0; ends.size() < count;) {
    const bool is_last = ends.size() + 1 == count;
    std::uint64_t value = 0;
    for (const std::byte byte : reader.read_view(is_last ? 4 : width))
      value = value << 8 | std::to_integer<unsigned>(byte);
    end += is_last ? value : base + value;
    if (!reader.ok() || end > UINT32_MAX) return {};
    ends.push_back(static_cast<std::uint32_t>(end));
  }
  return ends;
}

ChunkIndex parse_chunk_index(const ManifestValue& in, bool is_transformed) {
  ChunkIndex index{in["originalChunkSize"].number(1), in["originalFileSize"].number()};
  if (in["type"].text() == "variable") {
    index.stored_ends = decode_chunk_ends(in["transformedChunks"].bytes(), index.count());
    in["transformedChunks"].expect(index.stored_ends.size() == index.count());
  } else if (in["type"].expect(in["type"].text() == "fixed")) {
    index.stored_chunk_bytes = in["transformedChunkSize"].number();
    index.stored_last_bytes = in["finalTransformedChunkSize"].number();
  }
  if (!is_transformed) return index;
  // A read allocates these sizes.
  const std::size_t plain_max = std::min(index.chunk_bytes, index.file_bytes);
  const std::size_t stored_max = ZSTD_compressBound(plain_max) + 64;
  in["originalChunkSize"].expect(plain_max <= ObjectSettings::kTransformedChunkBytesMax);
  in.expect(index.stored_last_bytes <= stored_max && (index.count() < 2 || index.stored_chunk_bytes <= stored_max));
  for (std::size_t i = 0; i < index.stored_ends.size(); ++i) {
    in.expect(index.stored_ends[i] - index.stored_position(i) <= stored_max);
  }
  return index;
}

std::vector<EpochEntry> parse_segment_epochs(const ManifestValue& in) {
  std::vector<EpochEntry> epochs;
  if (!in.expect(in.is_object())) return epochs;
  for (const auto& member : in.value->get_object()) {
    Epoch epoch = kNoEpoch;
    std::from_chars(member.key().begin(), member.key().end(), epoch.value);
    in.expect(epoch.value >= 0 && std::to_string(epoch.value) == std::string_view(member.key()));
    epochs.push_back({epoch, ManifestValue{&member.value(), in.name, in.invalid}.offset()});
  }
  std::ranges::sort(epochs, {}, &EpochEntry::epoch);
  in.expect(!epochs.empty() && std::ranges::is_sorted(epochs, {}, &EpochEntry::start_offset));
  return epochs;
}

std::optional<RemoteRecord> parse_segment_record(const json::value* value, const SegmentManifest& manifest) {
  std::string invalid;
  const ManifestValue in{value, "record", invalid};
  const ManifestValue partition = in["remoteLogSegmentId"]["topicIdPartition"];
  RemoteRecord record;
  record.partition = {std::string(partition["topicPartition"]["topic"].text()), partition["topicId"].uuid(),
                      PartitionId{partition["topicPartition"]["partition"].number<std::int32_t>()}};
  RemoteSegment& segment = record.segment;
  segment.id = in["remoteLogSegmentId"]["id"].uuid();
  segment.start_offset = in["startOffset"].offset();
  segment.last_offset = in["endOffset"].offset(segment.start_offset);
  segment.broker = NodeId{in["brokerId"].number<std::int32_t>(INT32_MIN)};
  segment.max_timestamp_ms = in["maxTimestampMs"].number<std::int64_t>(INT64_MIN, INT64_MAX);
  segment.event_timestamp_ms = in["eventTimestampMs"].number<std::int64_t>(INT64_MIN, INT64_MAX);
  segment.epochs = parse_segment_epochs(in["segmentLeaderEpochs"]);
  segment.size_bytes = static_cast<std::int32_t>(manifest.chunks.file_bytes);
  segment.is_txn_index_empty = manifest.place_of(IndexPart::transaction).size_bytes == 0;
  if (!invalid.empty()) return std::nullopt;
  return record;
}

json::object format_segment_record(const RemoteRecord& record) {
  const RemoteSegment& segment = record.segment;
  json::object out;
  json::object& id = out["remoteLogSegmentId"].emplace_object();
  json::object& partition = id["topicIdPartition"].emplace_object();
  partition["topicId"] = record.partition.topic_id.to_string();
  partition["topicPartition"] = {{"topic", record.partition.topic}, {"partition", record.partition.partition.value}};
  id["id"] = segment.id.to_string();
  out["startOffset"] = segment.start_offset.value;
  out["endOffset"] = segment.last_offset.value;
  out["maxTimestampMs"] = segment.max_timestamp_ms;
  out["brokerId"] = segment.broker.value;
  out["eventTimestampMs"] = segment.event_timestamp_ms;
  json::object& epochs = out["segmentLeaderEpochs"].emplace_object();
  for (const EpochEntry& entry : segment.epochs) epochs[std::to_string(entry.epoch.value)] = entry.start_offset.value;
  return out;
}

json::object format_chunk_index(const ChunkIndex& index) {
  json::object out{{"type", index.stored_ends.empty() ? "fixed" : "variable"},
                   {"originalChunkSize", index.chunk_bytes},
                   {"originalFileSize", index.file_bytes}};
  if (index.stored_ends.empty()) {
    out["transformedChunkSize"] = index.stored_chunk_bytes;
    out["finalTransformedChunkSize"] = index.stored_last_bytes;
  } else {
    out["transformedChunks"] = encode_chunk_sizes(index.stored_ends);
  }
  return out;
}

}  // namespace

std::uint64_t ChunkIndex::stored_position(std::size_t chunk) const {
  if (chunk == 0) return 0;
  if (!stored_ends.empty()) return stored_ends[chunk - 1];
  return (chunk - 1) * stored_chunk_bytes + (chunk == count() ? stored_last_bytes : stored_chunk_bytes);
}

StoreResult<SegmentManifest> SegmentManifest::parse(std::string_view text) {
  boost::system::error_code error;
  const json::value root = json::parse(text, error);
  if (error) return damaged_object("the manifest is not JSON");
  std::string invalid;
  const ManifestValue in{&root, "manifest", invalid};
  in["version"].expect(in["version"].text() == "1");
  SegmentManifest manifest;
  manifest.is_compressed = in["compression"].flag();
  if (!in["encryption"].is_null()) {
    const ManifestValue key = in["encryption"]["dataKey"];
    const std::size_t colon = key.text().find(':');
    if (key.expect(colon != std::string_view::npos)) {
      manifest.encryption = {std::string(key.text().substr(0, colon)), key.bytes(colon + 1),
                             in["encryption"]["aad"].bytes()};
    }
  }
  manifest.chunks = parse_chunk_index(in["chunkIndex"], manifest.is_transformed());
  const ManifestValue own = in["remoteLogSegmentMetadata"]["muir"];
  for (std::size_t i = 0; i < kIndexPartCount; ++i) {
    const ManifestValue place = in["segmentIndexes"][kIndexPartNames[i]];
    if (!place.expect(place.value != nullptr) || (i + 1 == kIndexPartCount && place.is_null())) continue;
    manifest.indexes[i] = {place["position"].number(), place["size"].number(0, IndexPlace::kBytesMax)};
    const ManifestValue crc = own["indexCrcs"][kIndexPartNames[i]];
    if (!crc.is_null()) manifest.indexes[i].crc = crc.number(0, UINT32_MAX);
  }
  manifest.is_encrypted_at_rest = !own["encryptedAtRest"].is_null() && own["encryptedAtRest"].flag();
  if (!own["lineage"].is_null()) manifest.lineage = own["lineage"].text();
  if (!invalid.empty()) return damaged_object(fmt::format("the manifest's member {} is missing or invalid", invalid));
  manifest.record = parse_segment_record(in["remoteLogSegmentMetadata"].value, manifest);
  return manifest;
}

std::string SegmentManifest::format() const {
  json::object out;
  out["version"] = "1";
  out["chunkIndex"] = format_chunk_index(chunks);
  json::object& places = out["segmentIndexes"].emplace_object();
  json::object crcs;
  for (std::size_t i = 0; i < kIndexPartCount; ++i) {
    places[kIndexPartNames[i]] = {{"position", indexes[i].position}, {"size", indexes[i].size_bytes}};
    if (indexes[i].crc) crcs[kIndexPartNames[i]] = *indexes[i].crc;
  }
  if (place_of(IndexPart::transaction).size_bytes == 0) places[kIndexPartNames.back()] = nullptr;
  out["compression"] = is_compressed;
  if (encryption) {
    out["encryption"] = {{"dataKey", encryption->key_pair_id + ":" + wire::to_base64(encryption->key)},
                         {"aad", wire::to_base64(encryption->aad)}};
  }
  // The plug-in rejects unknown members everywhere but in the record.
  json::object copy = record ? format_segment_record(*record) : json::object();
  copy["muir"] = {{"encryptedAtRest", is_encrypted_at_rest}, {"indexCrcs", crcs}};
  if (!lineage.empty()) copy["muir"].as_object()["lineage"] = lineage;
  out["remoteLogSegmentMetadata"] = std::move(copy);
  return json::serialize(out);
}

std::uint64_t SegmentManifest::log_object_bytes() const {
  return is_transformed() ? chunks.stored_position(chunks.count()) : chunks.file_bytes;
}

std::uint64_t SegmentManifest::indexes_object_bytes() const {
  std::uint64_t end = 0;
  for (const IndexPlace& place : indexes) end = std::max(end, std::uint64_t{place.position} + place.size_bytes);
  return end;
}

}  // namespace muir::storage
