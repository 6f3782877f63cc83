#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "storage/encryption/key_slot.h"
#include "storage/log/files/log_config.h"
#include "wire/base/ids.h"
#include "wire/base/uuid.h"

namespace muir::storage {

// How a partition's directory is opened.
struct LogOpenParams {
  std::string directory;  // "<log dir>/<topic>-<partition>"; created when it is not there.
  LogConfig config;
  std::optional<Uuid> topic_id;  // Written to partition.metadata when it has none; must agree when it has one.
  bool clean_shutdown = false;   // The log dir had .kafka_cleanshutdown: segments are trusted as they are.
  Offset recovery_point{0};      // From the checkpoint: everything below was synced.
  Offset log_start_offset{0};    // From the checkpoint.
  bool may_cut = true;           // False: bytes that are no batches are no torn tail, but damage: do not open.
  // Of a directory that is not there yet: whose epoch begins with its first record, if that is known.
  std::optional<Epoch> first_epoch;
  std::shared_ptr<KeySlot> key_slot;  // Set: new records are encrypted with the key there, which may come later.
  bool has_other_copy = false;        // Records that are missing here can be fetched from another replica.
  bool finds_gaps = false;            // The owner fills gaps from other replicas: see LogGaps.
  bool keeps_synced_records = false;  // Damage below the recovery point does not end the log.
  Offset high_watermark{0};  // From the checkpoint.  With `finds_gaps`, damage below it does not end the log either.
};

// What opening a log has done to it, for whoever tells the operator.
struct LogRecovery {
  std::uint64_t bytes_walked = 0;  // Whose CRCs were computed.
  std::uint64_t bytes_cut = 0;     // Of the first segment that ended in something that was no batch.
  std::string cut_file;
  std::uint32_t cut_position = 0;
  bool is_unfinished_write = false;  // Nothing else was cut: no whole batch, and none that is known as committed.
  std::string kept_in;               // The directory with what was removed from a log that has no other replica.
  bool has_failed_to_keep = false;   // The disk had no room for that.
  std::string mended;                // Lists the other repairs.  Empty if there were none.
  std::vector<std::string> shortened_files;  // Closed segments that have lost their end.
  std::string damaged_file;                  // The segment in which recovery has left damaged batches.
  bool has_lost_start = false;               // The first segment is an empty one in place of those that are missing.
};

}  // namespace muir::storage
