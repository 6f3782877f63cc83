#include "server/broker/tiering/piece_uploader.h"

#include <fmt/format.h>

#include "server/metadata/state/deletions.h"
#include "server/metadata/state/state_catalog.h"
#include "server/runtime/yield_to_loop.h"

namespace muir::server {
namespace {

constexpr std::size_t kPieceBytesMax = 8 << 20, kPieceReadBytes = 1 << 20;
constexpr std::size_t kPiecesPerChainMax = 4'000;
constexpr int kPiecesPerTurn = 16;
constexpr std::int64_t kChainSlackBytes = 64 << 10;
constexpr std::int64_t kChainRenewalMs = 24LL * 3600 * 1000;
constexpr int kIntervalsPerSweep = 12;
constexpr std::uint64_t kRoundsPerListing = 144;  // Listing the store again detects pieces that were removed.

struct ReadPiece {
  bool begins_chain = false;
  Offset high_watermark{0};
  LogPiece piece;
  OwnedBytes batches;
};

// Returns nothing for a topic that is not uploaded in pieces, and else whether they need the operator's key.
std::optional<bool> pieces_need_key(const MetadataImage& image, const std::string& topic, bool compacts_by_default) {
  const StateKind kind = kind_of_log(image, topic, compacts_by_default);
  if (kind != StateKind::compacted_records && kind != StateKind::schemas && kind != StateKind::usage)
    return std::nullopt;
  return row_of(kind).restore == OnRestore::needs_key;
}

bool can_continue_chain(const storage::Log& log, const PieceUploader::Log& known, std::int64_t now_ms) {
  const PieceChain& chain = known.chain;
  if (chain.pieces.empty() || chain.usable().size() < chain.pieces.size()) return false;
  const LogPiece& last = chain.pieces.back();
  const Offset common_end = last.last_epoch == kNoEpoch
                                ? log.log_end_offset()
                                : log.leader_epochs().end_offset_for(last.last_epoch, log.log_end_offset()).end_offset;
  if (common_end < chain.end() && log.log_start_offset() != chain.end()) return false;
  if (!chain.is_complete()) return true;

  const auto log_bytes = static_cast<std::int64_t>(log.size_bytes());
  const bool has_grown = chain.target < chain.end();
  if (chain.size_bytes() > 2 * log_bytes + kChainSlackBytes || (has_grown && chain.pieces.size() > kPiecesPerChainMax))
    return false;
  if (!log.config().cleanup_compact) return true;
  const bool may_miss_tombstones =
      chain.end() < log.high_watermark() && now_ms - known.visited_ms > log.config().delete_retention_ms / 2;
  const bool may_have_deleted_keys = has_grown || chain.size_bytes() > log_bytes;
  return !may_miss_tombstones && !(may_have_deleted_keys && now_ms - chain.began_ms > kChainRenewalMs);
}

// Committed records never change, so it does not matter if the partition gets another leader meanwhile.
Task<Result<ReadPiece>> read_piece(Partition& partition, const PieceUploader::Log& known, bool has_key_of_chain) {
  if (!partition.state().is_leader() || partition.state().leader_epoch() != known.leader_epoch)
    co_return ReplicaErrc::not_leader_or_follower;
  const auto log = partition.shared_log();
  ReadPiece read;
  read.begins_chain = !has_key_of_chain || !can_continue_chain(*log, known, Shard::current()->clock().wall_ms());
  read.high_watermark = log->high_watermark();
  LogPiece& piece = read.piece;
  piece.begin = piece.end = read.begins_chain ? Offset{0} : known.chain.end();
  while (piece.end < read.high_watermark && read.batches.size() < kPieceBytesMax) {
    const Offset from = std::max(piece.end, log->log_start_offset());
    const auto slice = co_await log->reader().read(from, kPieceReadBytes, true, read.high_watermark);
    if (!slice) co_return slice.error();
    const std::size_t position = read.batches.size();
    read.batches.resize(position + slice->bytes.size_bytes);
    const MutableByteView added = MutableByteView(read.batches).subspan(position);
    if (added.empty()) {
      piece.end = read.high_watermark;
      break;
    }
    const auto count = co_await slice->bytes.file->read(slice->bytes.position, added);
    if (!count) co_return count.error();
    wire::BatchWalker walker(added.first(*count));
    for (auto step = walker.next(); step && *step; step = walker.next()) {
      const auto batch = wire::BatchView::parse((*step)->bytes);
      piece.end = batch ? batch->end_offset() : (*step)->frame.offset + 1;
      if (batch) piece.last_epoch = batch->leader_epoch();
    }
    if (walker.position() != added.size()) co_return storage::Errc::corrupt_batch;
    co_await YieldToLoop();
  }
  piece.size_bytes = std::ssize(read.batches);
  co_return read;
}

}  // namespace

void PieceUploader::note_deletion(const Uuid& topic_id) {
  constexpr std::size_t kRemovalsMax = 100'000;
  if (removals_.size() >= kRemovalsMax) removals_.clear();
  const TieringSettings& settings = context_.settings;
  removals_[topic_id] = context_.now() + std::min(settings.late_write_time(), settings.orphan_delay);
  next_sweep_ = std::min(next_sweep_, removals_[topic_id]);
}

Task<storage::StoreResult<>> PieceUploader::with_store(std::function<storage::StoreResult<>()> work) {
  const auto attempt = [&] {
    const Troubles::Attempt running(Job::tiered_state, std::string(kSubject));
    return work();
  };
  co_return co_await pool_.run(attempt);
}

// Schemas come last, so that they include those of the other records.
Task<std::vector<PieceUploader::Work>> PieceUploader::list_work() {
  const MetadataImagePtr image = context_.broker.publisher.published();
  std::vector<Work> all;
  std::set<PartitionKey> keys;
  TurnBudget budget;
  for (const auto& [id, topic] : image->topics.by_id()) {
    if (budget.is_spent(2)) co_await budget.next();
    const auto needs_key = pieces_need_key(*image, topic->name.name, context_.settings.compacts_by_default);
    if (!needs_key || (*needs_key && !key_)) continue;
    for (const auto& [index, partition] : topic->partitions) {
      if (partition->leader != context_.settings.self) continue;
      all.push_back({*keys.insert({id, index}).first, topic->name.name, partition->leader_epoch, *needs_key});
    }
  }
  std::erase_if(logs_, [&keys](const auto& entry) { return !keys.contains(entry.first); });
  std::ranges::stable_partition(all, &Work::needs_key);
  co_return all;
}

Task<void> PieceUploader::upload_round(bool sweeps) {
  ++round_;
  const auto claim = context_.broker.owned->claim();
  if (!claim || std::exchange(is_running_, true)) co_return;
  if (const std::string folder = claim->folder(context_.broker.owned->unchecked());
      std::exchange(folder_, folder) != folder)
    logs_.clear();
  const std::string key_file = context_.settings.secrets_key_file;
  const auto read_key = [&] { return key_file.empty() ? storage::StoreError() : SecretsKey::read(key_file); };
  const auto key = co_await pool_.run(read_key);
  key_ = key ? std::optional(*key) : std::nullopt;  // The StateUploader reports a failure.

  std::string problem;
  for (bool has_more = true; has_more && context_.is_owner && !context_.is_stopping;) {
    const std::uint64_t round = round_;
    has_more = false;
    const std::vector<Work> all = co_await list_work();
    for (const Work& work : all) {
      Log& log = logs_[work.key];
      if (log.round == round || context_.is_stopping) continue;
      const auto is_behind = co_await upload_some(work, log);
      if (is_behind && *is_behind) has_more = true;
      if (!is_behind || !*is_behind) log.round = round;
      if (is_behind) continue;
      log.leader_epoch = kNoEpoch;  // A failed write may have arrived.
      problem = fmt::format("{}-{}: {}", work.topic, work.key.partition.value, is_behind.error().message);
      troubles().set(Job::tiered_state, kSubject, problem);
    }
  }
  if (sweeps && next_sweep_ <= context_.now()) {
    const auto swept = co_await sweep();
    if (!swept) problem = swept.error().message;
  }
  troubles().set(Job::tiered_state, kSubject, problem);
  is_running_ = false;
}

Task<storage::StoreResult<>> PieceUploader::find_chains(const Work& work, Log& log) {
  PieceChains found;
  const std::function<storage::StoreResult<>()> list = [&] {
    return context_.broker.owned->list(
        folder_ + PieceChain::prefix_of(work.key.topic_id, work.key.partition),
        [&](const storage::ObjectInfo& object) { found.add(object.name.substr(folder_.size()), object.modified_ms); });
  };
  const auto listed = co_await with_store(list);
  if (!listed) co_return listed;
  const std::int64_t visited_ms = log.visited_ms;
  const Offset known_end = log.chain.end();
  log = {.leader_epoch = work.leader_epoch, .former = std::move(found[{work.key.topic_id, work.key.partition}])};
  if (log.former.empty()) co_return listed;
  log.chain = std::move(log.former.back());
  log.former.pop_back();
  log.visited_ms = log.chain.end() == known_end ? visited_ms : log.chain.pieces.back().modified_ms;
  co_return listed;
}

Task<storage::StoreResult<bool>> PieceUploader::upload_some(const Work& work, Log& log) {
  if (!context_.broker.may_upload(work.topic, UINT64_MAX)) co_return false;
  if (log.leader_epoch != work.leader_epoch || round_ % kRoundsPerListing == 0) {
    const auto found = co_await find_chains(work, log);
    if (!found) co_return found.error();
  }
  const std::string key_name =
      work.needs_key ? key_->object : PieceChain::key_of_store(context_.broker.owned->unchecked().key_pair_id);
  for (int count = 0; count < kPiecesPerTurn; ++count) {
    const auto read_there = [&](Partition& partition) { return read_piece(partition, log, log.chain.key == key_name); };
    const auto read = co_await context_.broker.replicas.on_partition(work.key, read_there);
    if (!read && read.error() == ReplicaErrc::not_leader_or_follower) co_return false;
    if (!read) co_return storage::StoreError{.message = "failed to read the log: " + read.error().message()};
    if (read->piece.begin < read->piece.end) {
      if (read->begins_chain) {
        const std::int64_t began_ms = std::max(context_.wall_ms(), log.chain.began_ms + 1);
        log.former.push_back(std::exchange(
            log.chain, {work.key.topic_id, work.key.partition, began_ms, read->high_watermark, key_name}));
      }
      const std::function<storage::StoreResult<>()> put = [&] {
        StateEntryWriter writer({});
        writer.add(PieceChain::kBatchesEntry, as_text(read->batches));
        return std::move(writer).store(*context_.broker.owned, folder_ + log.chain.name_of(read->piece),
                                       work.needs_key ? &key_->key : nullptr);
      };
      const auto stored = co_await with_store(put);
      if (!stored) co_return stored.error();
      log.chain.pieces.push_back(read->piece);
      const std::int64_t rate = std::max<std::int64_t>(context_.settings.copy_bytes_per_second, 1);
      const std::chrono::milliseconds pause{read->piece.size_bytes * 1000 / rate};
      const bool is_running = co_await context_.pauses.sleep(pause);
      if (!is_running) co_return false;
    }
    log.visited_ms = context_.wall_ms();
    if (read->piece.end < read->high_watermark) continue;
    if (!log.chain.is_complete()) co_return false;
    const auto removed = co_await remove_chains(log.former);
    if (!removed) co_return removed.error();
    co_return false;
  }
  co_return true;
}

// The first piece goes first, so that the rest of a chain never counts as one.
Task<storage::StoreResult<>> PieceUploader::remove_chains(std::vector<PieceChain>& chains) {
  for (const PieceChain& chain : chains) {
    for (const LogPiece& piece : chain.pieces) {
      const std::function<storage::StoreResult<>()> remove = [&] {
        return context_.broker.owned->remove(folder_ + chain.name_of(piece));
      };
      const auto removed = co_await with_store(remove);
      if (!removed) co_return removed;
    }
  }
  chains.clear();
  co_return storage::StoreResult<>();
}

// Unless this broker has seen a topic's deletion, the cluster's metadata may only have been lost.
Task<storage::StoreResult<>> PieceUploader::sweep() {
  next_sweep_ = context_.now() + kIntervalsPerSweep * context_.settings.state_interval();
  PieceChains found;
  const std::function<storage::StoreResult<>()> list = [&] {
    return context_.broker.owned->list(folder_ + std::string(PieceChain::kFolder), [&](const storage::ObjectInfo& one) {
      found.add(one.name.substr(folder_.size()));
    });
  };
  auto done = co_await with_store(list);
  if (!done) co_return done;
  const std::map<Uuid, Instant> before = removals_;
  std::erase_if(removals_, [now = context_.now()](const auto& one) { return one.second <= now; });
  TurnBudget budget;
  for (auto& [key, chains] : found) {
    if (budget.is_spent(2)) co_await budget.next();
    const TopicImage* const topic = context_.image().topics.find(key.first);
    if (topic == nullptr
            ? has_deletion(context_.image(), key.first)
            : pieces_need_key(context_.image(), topic->name.name, context_.settings.compacts_by_default).has_value()) {
      removals_.erase(key.first);
      continue;
    }
    const auto known = before.find(key.first);
    const Instant due = known == before.end() ? context_.now() + context_.settings.orphan_delay : known->second;
    if (due <= context_.now() && done) done = co_await remove_chains(chains);
    if (!chains.empty()) next_sweep_ = std::min(next_sweep_, removals_[key.first] = due);
  }
  co_return done;
}

}  // namespace muir::server
