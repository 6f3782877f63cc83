#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "server/cli/dump/dumped_file.h"
#include "wire/record/legacy_records.h"

namespace muir::server {

// A batch of any message format, as kafka-dump-log describes it.  A view of the bytes that it was parsed from.
class DumpedBatch {
 public:
  // Gets a record and its line, up to its key.
  using Visitor = std::function<DumpResult<>(const wire::RecordView& record, std::string line)>;

  static DumpResult<DumpedBatch> parse(ByteView bytes);

  std::int64_t last_offset() const { return (current_ ? current_->last_offset() : legacy_->last_offset()).value; }
  std::int64_t max_timestamp() const { return current_ ? current_->max_timestamp() : legacy_->max_timestamp(); }
  bool is_control() const { return current_ && current_->is_control(); }
  bool is_encrypted() const;  // Then its records cannot be visited: docs/features/encryption.md.

  // Returns the line of a batch that lies at `position` of its file.
  std::string describe(std::int64_t position) const;

  // Stops at the first record that is malformed, or for which `visit` fails.
  DumpResult<> for_each_record(const Visitor& visit) const;

 private:
  std::string_view timestamp_type() const;
  std::string describe(const wire::RecordView& record) const;
  DumpResult<> for_each_legacy_record(const Visitor& visit) const;
  DumpError unreadable(const Error& error) const;

  // Exactly one is set.
  std::optional<wire::BatchView> current_;
  std::optional<wire::LegacyBatchView> legacy_;
};

// Returns a value as Java prints an OptionalLong.
std::string java_optional(std::optional<std::int64_t> value);

}  // namespace muir::server
