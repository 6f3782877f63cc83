#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/client/connection/client_error.h"
#include "server/client/schemas/record_decoder.h"
#include "wire/record/record.h"

// Records as JSON Lines, with the members of kcat's -J: docs/reference/produce-consume.md.
namespace muir::server {

struct RecordOrigin {
  std::string_view topic;
  std::int32_t partition = 0;
  std::int32_t broker = -1;
  wire::TimestampType timestamp_type = wire::TimestampType::create_time;
};

// Appends one JSON object.  `key` and `value` replace the bytes if they are decoded.
void print_json_record(const RecordOrigin& origin, const wire::RecordView& record, const DecodedField& key,
                       const DecodedField& value, std::string& out);

// A record to be written, as one line describes it.
struct JsonRecord {
  using Bytes = std::optional<std::string>;
  static constexpr std::size_t kDepthMax = 200;
  static constexpr std::size_t kLineBytesMax = std::size_t{128} << 20;

  std::string topic;
  std::optional<std::int32_t> partition;
  std::optional<std::int64_t> timestamp;
  bool is_copy = false;  // A consumer has printed it, so a topic has had this timestamp.
  Bytes key;
  Bytes value;
  std::vector<std::pair<std::string, Bytes>> headers;

  // A key or value that is neither a string nor null is taken as the text that it has in `line`.
  static ClientResult<JsonRecord> parse(std::string_view line);
};

}  // namespace muir::server
