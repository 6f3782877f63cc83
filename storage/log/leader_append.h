#pragma once

#include "storage/log/append_info.h"
#include "storage/log/record_rejection.h"
#include "storage/log/transaction_guards.h"
#include "wire/base/bytes.h"
#include "wire/base/result.h"

namespace muir::storage {

// One batch of a client or coordinator for the log of a leader, and the result of appending it.
struct LeaderAppend {
  MutableByteView records;  // Offsets are assigned in place.  Stays alive and untouched until the append has ended.
  AppendOrigin origin = AppendOrigin::client;
  TransactionChecks checks;

  Result<AppendInfo> info;
  RecordRejection rejection;  // Says why, if the records themselves are refused.
};

}  // namespace muir::storage
