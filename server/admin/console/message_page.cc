#include "server/admin/console/message_page.h"

#include <algorithm>

#include "wire/codec/base64.h"
#include "wire/codec/utf8.h"

namespace muir::server::console {

namespace json = boost::json;

namespace {

// Returns at most `bytes_max` of `text`, without a part of a UTF-8 sequence at the end.
std::string_view beginning_of(std::string_view text, std::size_t bytes_max) {
  if (text.size() <= bytes_max) return text;
  std::size_t end = bytes_max;
  while (end > 0 && end + 3 > bytes_max && (static_cast<unsigned char>(text[end]) & 0xc0) == 0x80) --end;
  return text.substr(0, end);
}

bool is_readable(std::string_view text) {
  const auto is_control = [](unsigned char c) { return c < ' ' && c != '\t' && c != '\n' && c != '\r'; };
  return std::ranges::none_of(text, is_control) && wire::is_valid_utf8(text);
}

json::value data_of(wire::NullableBytes bytes, std::size_t bytes_max) {
  if (!bytes) return nullptr;
  const std::string_view text = beginning_of(as_text(*bytes), bytes_max);
  json::object data{{"size", bytes->size()}, {"truncated", bytes->size() > bytes_max}};
  if (is_readable(text))
    data["text"] = text;
  else
    data["base64"] = wire::to_base64(bytes->first(std::min(bytes->size(), bytes_max)));
  return data;
}

}  // namespace

void MessagePage::add(std::int32_t partition, const wire::RecordView& record) {
  ++count_;
  partitions_[partition].push_back(json::object{{"partition", partition},
                                                {"offset", record.offset.value},
                                                {"timestamp", record.timestamp},
                                                {"key", field_of(record, record.key, &RecordDecoder::key)},
                                                {"value", field_of(record, record.value, &RecordDecoder::value)},
                                                {"header_count", record.headers.size()},
                                                {"headers", headers_of(record)}});
}

json::array MessagePage::take_merged() {
  const auto next_time = [](const auto& entry) { return entry.second.front().at("timestamp").get_int64(); };
  json::array messages;
  while (!partitions_.empty()) {
    const auto oldest = std::ranges::min_element(partitions_, {}, next_time);
    messages.push_back(std::move(oldest->second.front()));
    oldest->second.pop_front();
    if (oldest->second.empty()) partitions_.erase(oldest);
  }
  return messages;
}

json::value MessagePage::field_of(const wire::RecordView& record, wire::NullableBytes bytes, Decode decode) {
  json::value data = data_of(bytes, limits_.field_bytes_max);
  if (!bytes) return data;
  const auto began = std::chrono::steady_clock::now();
  const DecodedField decoded = decoding_time_ < kDecodingMax
                                   ? (decoder_.*decode)(record)
                                   : DecodedField{.error = "decoding this page has taken too long"};
  decoding_time_ += std::chrono::steady_clock::now() - began;
  if (!decoded.error.empty()) data.get_object()["decoding_error"] = decoded.error;
  if (!decoded.is_decoded()) return data;
  const bool has_room = decoded_bytes_ < limits_.bytes_max || count_ == 1;
  const std::string_view text =
      beginning_of(decoded.json, std::min(limits_.field_bytes_max, has_room ? SIZE_MAX : kPreviewBytes));
  decoded_bytes_ += text.size();
  json::object shown{{"format", decoded.format}, {"truncated", text.size() < decoded.json.size()}, {"text", text}};
  if (!decoded.schema_id.empty()) shown["schema_id"] = decoded.schema_id;
  data.get_object()["decoded"] = std::move(shown);
  return data;
}

json::array MessagePage::headers_of(const wire::RecordView& record) const {
  std::size_t room = limits_.field_bytes_max;
  json::array headers;
  for (const wire::RecordHeader& header : record.headers) {
    if (headers.size() == kHeadersMax || header.key.size() > room) break;
    room -= header.key.size();
    headers.push_back(json::object{{"key", header.key}, {"value", data_of(header.value, room)}});
    room -= std::min(room, header.value.value_or(ByteView()).size());
  }
  return headers;
}

}  // namespace muir::server::console
