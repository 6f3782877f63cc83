#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/cli/dump/dumped_file.h"
#include "wire/record/record.h"

namespace muir::server {

// The internal topic whose records a file holds.
enum class LogKind : std::uint8_t {
  plain,
  offsets,
  transactions,
  share_group_state,
  cluster_metadata,
  remote_metadata
};

// How the keys or the values of a plain topic are printed.  `unset` prints a string.
enum class FieldDecoder : std::uint8_t { unset, string, integer, long_integer };

struct RecordDecoders {
  LogKind kind = LogKind::plain;
  FieldDecoder key = FieldDecoder::unset;
  FieldDecoder value = FieldDecoder::unset;
};

// What kafka-dump-log prints after "key: " and after "payload: ".  Valid UTF-8.
struct DecodedRecord {
  std::optional<std::string> key;
  std::optional<std::string> payload;
};

// A record of an internal topic that cannot be decoded is no error: its text says so, and the dump continues.
DumpResult<DecodedRecord> decode_record(const RecordDecoders& decoders, const wire::RecordView& record);

// Returns what kafka-dump-log prints about a record of a control batch.
DumpResult<std::string> describe_control_record(const wire::RecordView& record);

}  // namespace muir::server
