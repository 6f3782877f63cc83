#pragma once

#include "storage/log/batches/append_info.h"
#include "storage/log/batches/record_rejection.h"
#include "storage/log/producers/transaction_guards.h"
#include "wire/base/bytes.h"
#include "wire/base/result.h"
#include "wire/record/record_summary.h"

namespace muir::storage {

// One batch of a client or coordinator for the log of a leader, and the result of appending it.
struct LeaderAppend {
  MutableByteView records;  // Offsets are assigned in place.  Stays alive and untouched until the append has ended.
  AppendOrigin origin = AppendOrigin::client;
  TransactionChecks checks;
  std::optional<wire::RecordSummaries> summary;  // Set by a caller that has read the records already.

  Result<AppendInfo> info;
  RecordRejection rejection;  // Says why, if the records themselves are refused.
};

}  // namespace muir::storage
