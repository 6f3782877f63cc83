#include "compat-tests/faults/simulation/system/file_contents.h"

#include <algorithm>

namespace muir::simulation {
namespace {

constexpr std::size_t kSectorBytes = 512;

}  // namespace

void FileContents::mark_dirty(std::size_t from) {
  dirty_from_ = std::min(dirty_from_, from);
  ++version_;
}

void FileContents::write(std::size_t position, std::string_view bytes) {
  mark_dirty(position);
  if (cached_.size() < position) cached_.resize(position);
  cached_.replace(position, bytes.size(), bytes);
}

void FileContents::resize(std::size_t size) {
  mark_dirty(size);
  cached_.resize(size);
}

void FileContents::flip_bit(std::size_t position, int bit) {
  for (std::string* const copy : {&cached_, &stored_})
    if (position < copy->size()) (*copy)[position] = static_cast<char>((*copy)[position] ^ (1 << bit));
}

void FileContents::store(const Changes& changes) {
  if (changes.version <= stored_version_) return;
  stored_.resize(changes.from);
  stored_ += changes.bytes;
  stored_version_ = changes.version;
  if (!is_dirty()) dirty_from_ = cached_.size();
}

void FileContents::lose_some_sectors(Random& random) {
  for (std::size_t sector = dirty_from_ - dirty_from_ % kSectorBytes; sector < cached_.size(); sector += kSectorBytes) {
    if (random.percent(70)) continue;
    for (std::size_t at = sector; at < std::min(sector + kSectorBytes, cached_.size()); ++at)
      cached_[at] = at < stored_.size() ? stored_[at] : '\0';
  }
}

void FileContents::lose_power(Random& random) {
  if (!is_dirty()) return;
  const std::size_t outcome = random.below(5);
  if (outcome <= 1) cached_ = stored_;
  if (outcome == 2) lose_some_sectors(random);
  if (outcome == 3 && cached_.size() > stored_.size())
    cached_.resize(stored_.size() + random.below(cached_.size() - stored_.size()));
  stored_ = cached_;
  stored_version_ = version_;
  dirty_from_ = cached_.size();
}

}  // namespace muir::simulation
