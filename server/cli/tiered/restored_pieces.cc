#include <fmt/format.h>

#include "server/cli/tiered/restore_plan.h"
#include "server/metadata/tiering/store_claim.h"
#include "wire/record/batch.h"

namespace muir::server {
namespace {

constexpr std::size_t kPiecesAtOnce = 16;

// `reached` is the end of the batches so far.  Two leaders may have uploaded pieces that overlap.
storage::StoreResult<> visit_piece(const std::string& name, ByteView batches, Offset piece_end, Offset& reached,
                                   const BatchVisitor& visit) {
  wire::BatchWalker walker(batches);
  for (auto step = walker.next(); step && *step; step = walker.next()) {
    const auto batch = wire::BatchView::parse((*step)->bytes);
    const Offset first = (*step)->frame.offset;
    if (first >= piece_end || (batch && batch->end_offset() > piece_end)) break;
    const Offset end = batch ? batch->end_offset() : first + 1;
    if (first < reached || end <= first) continue;
    reached = end;
    if (const auto done = visit((*step)->bytes, end); !done)
      return storage::StoreError{.message = done.error().message()};
  }
  if (walker.position() == batches.size()) return {};
  return storage::StoreError{storage::StoreError::Kind::damaged, name + " is damaged"};
}

}  // namespace

void choose_chain(const storage::RemotePartition& name, RestoredPartition& partition, RestorePlan& plan) {
  const ClusterBackup& backup = plan.backup;
  const auto found = backup.chains.find({name.topic_id, name.partition});
  if (found == backup.chains.end()) return;
  const auto opens = [&backup](const PieceChain& one) {
    return !one.needs_secrets_key() || one.key == backup.key.object;
  };
  for (const PieceChain& chain : found->second)
    if (opens(chain) && chain.is_complete()) partition.chain = chain;

  const std::string subject = fmt::format("{}-{}", name.topic, name.partition.value);
  const PieceChain& newest = found->second.back();
  if (!opens(newest)) {
    plan.losses.push_back(subject + " needs the muir.tiered.secrets.key.file that the old cluster had last.");
  } else if (newest.usable().size() < newest.pieces.size()) {
    plan.losses.push_back(fmt::format("{} lacks a piece at offset {}.", subject, newest.end().value));
  } else if (!partition.chain) {
    plan.losses.push_back(subject + " is left out, because its upload was not complete.");
  }
  if (!partition.chain) return;
  partition.end_offset = partition.chain->end();
  for (const LogPiece& piece : partition.chain->pieces)
    if (piece.last_epoch.value <= ClusterBackup::kEpochMax)
      partition.next_epoch = std::max(partition.next_epoch, piece.last_epoch);
}

storage::StoreResult<> visit_chain(const TieredStore& store, const ClusterBackup& backup, const PieceChain& chain,
                                   const BatchVisitor& visit) {
  const std::string folder = StoreClaim{backup.lineage}.folder(store);
  const storage::ChunkKey* const key = chain.needs_secrets_key() ? &backup.key.key : nullptr;
  Offset reached{0};
  for (std::span<const LogPiece> left = chain.usable(); !left.empty();) {
    const auto some = left.first(std::min(left.size(), kPiecesAtOnce));
    left = left.subspan(some.size());
    std::vector<std::string> contents(some.size());
    const auto download = [&](std::size_t i) -> storage::StoreResult<> {
      const auto entries = StateEntries::load(*store.objects, folder + chain.name_of(some[i]), key);
      if (!entries) return entries.error();
      contents[i] = entries->text(PieceChain::kBatchesEntry);
      return {};
    };
    auto done = run_transfers(some.size(), "", [](std::string_view) {}, download);
    for (std::size_t i = 0; done && i < some.size(); ++i)
      done = visit_piece(folder + chain.name_of(some[i]), as_bytes(contents[i]), some[i].end, reached, visit);
    if (!done) return done;
  }
  return {};
}

}  // namespace muir::server
