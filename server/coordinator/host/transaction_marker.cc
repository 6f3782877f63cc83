#include "server/coordinator/host/transaction_marker.h"

namespace muir::server {

Task<AppendResult> append_marker(Partition& partition, TransactionMarker marker, std::int64_t now_ms) {
  const storage::EndTxnMarker record{!marker.is_commit, marker.coordinator_epoch.value, now_ms};
  OwnedBytes batch = record.to_batch(marker.producer.id, marker.producer.epoch);
  const storage::TransactionChecks checks{.marker_bumps_epoch = marker.version >= TransactionVersion::v2,
                                          .marker_resets_epochs = marker.resets_epochs};
  co_return co_await partition.appender().append(batch, true, storage::AppendOrigin::coordinator, checks);
}

}  // namespace muir::server
