#include "server/metadata/tiering/log_pieces.h"

#include <algorithm>
#include <sstream>
#include <tuple>

#include <fmt/format.h>

#include "wire/record/crc32c.h"

namespace muir::server {

std::string PieceChain::key_of_store(std::string_view key_pair_id) {
  return key_pair_id.empty() ? "plain" : fmt::format("pair-{:08x}", wire::crc32c(as_bytes(key_pair_id)));
}

std::string PieceChain::prefix_of(const Uuid& topic_id, PartitionId partition) {
  return fmt::format("{}{}/{}_", kFolder, topic_id.to_string(), partition.value);
}

std::string PieceChain::name_of(const LogPiece& piece) const {
  return fmt::format("{}{}_{}_{}_{}_{}_{}_{}", prefix_of(topic_id, partition), began_ms, target.value,
                     piece.begin.value, piece.end.value, piece.last_epoch.value, piece.size_bytes, key);
}

std::span<const LogPiece> PieceChain::usable() const {
  std::size_t count = 0;
  for (Offset reached{0}; count < pieces.size() && pieces[count].begin <= reached; ++count)
    reached = std::max(reached, pieces[count].end);
  return std::span(pieces).first(count);
}

Offset PieceChain::end() const {
  Offset reached{0};
  for (const LogPiece& piece : usable()) reached = std::max(reached, piece.end);
  return reached;
}

std::int64_t PieceChain::size_bytes() const {
  std::int64_t sum = 0;
  for (const LogPiece& piece : pieces) sum += piece.size_bytes;
  return sum;
}

void PieceChains::add(std::string_view name, std::int64_t modified_ms) {
  constexpr std::int64_t kOffsetMax = INT64_MAX / 2;
  const std::size_t slash = name.rfind('/');
  if (!name.starts_with(PieceChain::kFolder) || slash < PieceChain::kFolder.size()) return;
  const auto id = Uuid::parse(name.substr(0, slash).substr(PieceChain::kFolder.size()));
  if (!id) return;
  std::string text(name.substr(slash + 1));
  std::ranges::replace(text, '_', ' ');
  std::istringstream fields(text);
  PieceChain chain{.topic_id = *id};
  LogPiece piece{.modified_ms = modified_ms};
  fields >> chain.partition.value >> chain.began_ms >> chain.target.value >> piece.begin.value >> piece.end.value >>
      piece.last_epoch.value >> piece.size_bytes >> chain.key;
  if (!fields || chain.name_of(piece) != name || chain.partition.value < 0 || chain.began_ms < 0 ||
      chain.began_ms > kOffsetMax || piece.begin < Offset{0} || piece.end <= piece.begin ||
      piece.end.value > kOffsetMax || piece.size_bytes < 0 || piece.size_bytes > INT32_MAX)
    return;

  std::vector<PieceChain>& chains = (*this)[{*id, chain.partition}];
  const auto identity = [](const PieceChain& one) { return std::tie(one.began_ms, one.target, one.key); };
  auto known = std::ranges::lower_bound(chains, identity(chain), std::less(), identity);
  if (known == chains.end() || identity(*known) != identity(chain)) known = chains.insert(known, std::move(chain));
  const auto range = [](const LogPiece& one) { return std::pair(one.begin, one.end); };
  known->pieces.insert(std::ranges::upper_bound(known->pieces, range(piece), std::less(), range), piece);
}

}  // namespace muir::server
