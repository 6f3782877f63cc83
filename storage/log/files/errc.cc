#include "storage/log/files/errc.h"

#include <string>

#include "storage/disk/disk.h"

namespace muir::storage {
namespace {

const char* text(Errc errc) {
  switch (errc) {
    case Errc::offset_out_of_range:
      return "the offset is outside the log";
    case Errc::corrupt_batch:
      return "a record batch is corrupt";
    case Errc::record_too_large:
      return "a record batch is larger than max.message.bytes";
    case Errc::batch_list_too_large:
      return "the record batches together are larger than segment.bytes";
    case Errc::invalid_record:
      return "a record batch has invalid or contradictory fields";
    case Errc::invalid_timestamp:
      return "a record's timestamp is outside the allowed range";
    case Errc::unsupported_compression:
      return "the compression type is not allowed here";
    case Errc::out_of_order_sequence:
      return "the sequence numbers of the producer have a gap";
    case Errc::invalid_producer_epoch:
      return "a newer epoch of the producer has been seen";
    case Errc::invalid_txn_state:
      return "the write does not match the state of the producer's transaction";
    case Errc::transaction_coordinator_fenced:
      return "the transaction marker comes from a replaced coordinator";
    case Errc::unexpected_append_offset:
      return "the appended offsets begin before the end of the log";
    case Errc::offsets_out_of_order:
      return "the appended offsets do not increase";
    case Errc::disk_full:
      return "no space is left in the log directory";
    case Errc::log_offline:
      return "the log is offline after a failed write or sync";
    case Errc::unsupported_message_format:
      return "the segment has message format 0 or 1";
    case Errc::corrupt_segment:
      return "a segment of the log is corrupt";
    case Errc::corrupt_index:
      return "an index of the log is corrupt";
    case Errc::corrupt_snapshot:
      return "a producer snapshot is corrupt";
    case Errc::malformed_file:
      return "the file is malformed";
    case Errc::unsupported_file_version:
      return "the file has an unknown version";
    case Errc::inconsistent_topic_id:
      return "the log directory belongs to another topic id";
    case Errc::inconsistent_cluster_id:
      return "the log directory belongs to another cluster or node";
    case Errc::segments_changed:
      return "the segments of the log changed while they were cleaned";
    case Errc::cleaner_map_full:
      return "one batch has more keys than log.cleaner.dedupe.buffer.size can hold";
    case Errc::closed:
      return "the log is closed";
  }
  return "unknown log error";
}

class LogCategory final : public boost::system::error_category {
 public:
  const char* name() const noexcept override { return "muir.log"; }
  std::string message(int value) const override { return text(static_cast<Errc>(value)); }
};

}  // namespace

bool is_damage(const boost::system::error_code& error) noexcept {
  return error == Errc::corrupt_segment || error == Errc::corrupt_batch;
}

bool is_disk_full(const boost::system::error_code& error) noexcept {
  return is_out_of_space(error) || error == Errc::disk_full;
}

const boost::system::error_category& log_category() noexcept {
  static const LogCategory category;
  return category;
}

}  // namespace muir::storage
