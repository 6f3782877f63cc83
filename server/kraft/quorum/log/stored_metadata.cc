#include "server/kraft/quorum/log/stored_metadata.h"

#include "server/kraft/quorum/log/metadata_batch.h"
#include "server/kraft/quorum/log/unsupported_metadata.h"
#include "server/metadata/publishing/metadata_loader.h"
#include "storage/raft/log_position.h"

namespace muir::server {
namespace {

std::vector<ByteView> views_of(const std::vector<OwnedBytes>& records) { return {records.begin(), records.end()}; }

// Stops before a record that is not known.
Result<void> take_batch(const ReadBatch& batch, bool is_controller, MetadataLoader& loader, StoredMetadata& found) {
  if (batch.records.empty()) return ok();
  found.unsupported = unsupported_record(batch.records, is_controller);
  if (found.unsupported) return ok();
  return loader.load({batch.base_offset, batch.epoch, batch.timestamp_ms, batch.records});
}

Task<Result<Offset>> take_snapshot(MetadataLog& log, bool is_controller, MetadataLoader& loader,
                                   StoredMetadata& found) {
  const auto id = log.latest_snapshot();
  if (!id || *id == storage::kBootstrapSnapshotId) co_return log.start_offset();
  const auto snapshot = co_await log.read_snapshot(*id);
  if (!snapshot) co_return snapshot.error();
  const auto records = views_of(snapshot->records);
  found.unsupported = unsupported_record(records, is_controller);
  if (found.unsupported) co_return id->offset;
  const auto loaded = loader.load_snapshot(id->offset, id->epoch, snapshot->last_contained_timestamp_ms, records);
  if (!loaded) co_return loaded.error();
  co_return id->offset;
}

}  // namespace

Task<Result<StoredMetadata>> read_stored_metadata(MetadataLog& log, bool is_controller) {
  StoredMetadata found;
  MetadataLoader loader([](MetadataImagePtr, const MetadataChanges&) {});
  auto next = co_await take_snapshot(log, is_controller, loader, found);
  if (!next) co_return next.error();
  while (!found.unsupported && *next < log.end_offset()) {
    const auto bytes = co_await log.read(*next, log.end_offset());
    if (!bytes) co_return bytes.error();
    if (bytes->empty()) break;
    for (ByteView rest = *bytes; !rest.empty();) {
      const auto batch = read_batch(rest);
      if (!batch) co_return batch.error();
      const auto taken = take_batch(*batch, is_controller, loader, found);
      if (!taken) co_return taken.error();
      if (found.unsupported) break;
      next = batch->end_offset;
      rest = rest.subspan(batch->size_bytes);
    }
  }
  loader.flush();
  found.image = loader.image();
  co_return found;
}

}  // namespace muir::server
