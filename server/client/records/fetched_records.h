#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "server/client/connection/client_error.h"
#include "wire/record/compression.h"
#include "wire/record/legacy_records.h"
#include "wire/record/record.h"

namespace muir::server {

// Extracts the records of one partition from Fetch responses.  Reads every message format, and skips the records of
// aborted transactions.
class FetchedRecords {
 public:
  // A transaction that was aborted, as a Fetch response lists it.
  struct Aborted {
    std::int64_t producer_id;
    std::int64_t first_offset;
  };
  // Returns whether it wants more records.
  using Consumer = std::function<bool(const wire::RecordView& record)>;

  static constexpr std::size_t kDecompressedBytesMax = std::size_t{1} << 31;

  FetchedRecords() = default;
  // A batch with more than `decompressed_bytes_max` is an error.
  explicit FetchedRecords(std::size_t decompressed_bytes_max) : decompressed_bytes_max_(decompressed_bytes_max) {}

  // Passes each record from `position` on to `consume`, and moves `position` past it.  Returns whether the consumer
  // wants more records.  Fails if the bytes are damaged.
  ClientResult<bool> read(ByteView bytes, std::vector<Aborted> aborted, std::int64_t& position,
                          const Consumer& consume);

  // Returns the type of the timestamp of the record that the consumer gets.
  wire::TimestampType timestamp_type() const { return timestamp_type_; }

 private:
  ClientResult<bool> read_batch(const wire::BatchView& batch, std::int64_t& position, const Consumer& consume);
  ClientResult<bool> read_legacy(ByteView message, std::int64_t& position, const Consumer& consume);
  bool is_aborted(const wire::BatchView& batch, std::vector<Aborted>& aborted, std::vector<std::int64_t>& producers);

  std::size_t decompressed_bytes_max_ = kDecompressedBytesMax;
  wire::TimestampType timestamp_type_ = wire::TimestampType::create_time;
  wire::Decompressor decompressor_;
  wire::LegacyRecordReader legacy_reader_;
};

}  // namespace muir::server
