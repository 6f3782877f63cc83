#include "storage/log/recovery/temporary_files.h"

#include <algorithm>
#include <limits>

#include "storage/log/files/errc.h"
#include "storage/log/files/file_names.h"

namespace muir::storage {

Result<void> TemporaryFiles::resolve() {
  const auto removed = remove_temporary_files();
  return removed ? finish_swaps() : removed;
}

bool TemporaryFiles::has_file(const std::string& name) const { return std::ranges::binary_search(names_, name); }

Result<void> TemporaryFiles::list_files() {
  auto names = log_.disk.list(log_.directory).get();
  if (!names) return names.error();
  names_ = std::move(*names);
  return ok();
}

// What a deletion or a compaction left behind.  A .swap at or above an unfinished .cleaned belongs to a compaction that
// had not got to the point of no return; it goes first, and durably, or a second crash would take it for a finished
// one.
Result<void> TemporaryFiles::remove_temporary_files() {
  Offset first_cleaned{std::numeric_limits<std::int64_t>::max()};
  for (const std::string& name : names_)
    if (name.ends_with(kCleanedSuffix))
      first_cleaned = std::min(first_cleaned, offset_of_file(name).value_or(Offset{0}));
  const auto swaps = remove_files([&](const std::string& name) {
    return name.ends_with(kSwapSuffix) && offset_of_file(name).value_or(Offset{0}) >= first_cleaned;
  });
  if (!swaps) return swaps;
  const std::string mark = log_.mark.name();
  // A snapshot of the metadata log that is being deleted is not ours.
  const auto others = remove_files([&mark](const std::string& name) {
    return name.ends_with(kCleanedSuffix) ||
           (name.ends_with(kDeletedSuffix) && !name.ends_with(".checkpoint.deleted") && name != mark);
  });
  if (!others) return others;
  return list_files();
}

template <class Condition>
Result<void> TemporaryFiles::remove_files(Condition is_to_go) {
  bool removed_any = false;
  for (const std::string& name : names_) {
    if (!is_to_go(name)) continue;
    const auto removed = log_.disk.remove(log_.path(name)).get();
    if (!removed) return removed;
    removed_any = true;
  }
  if (!removed_any) return ok();
  return log_.disk.sync_directory(log_.directory).get();
}

Result<Offset> TemporaryFiles::next_offset_of_swap(const std::string& name) {
  const auto status = log_.disk.status(log_.path(name)).get();
  if (!status) return status.error();
  if (!*status) return Errc::corrupt_segment;
  const auto file = log_.disk.open(log_.path(name), OpenMode::read).get();
  if (!file) return file.error();
  BatchScanner scanner(*file, 0, static_cast<std::uint32_t>((*status)->size_bytes),
                       BatchScanner::kSequentialChunkBytes);
  Offset next = *offset_of_file(name);
  for (;;) {
    const auto batch = scanner.next().get();
    if (!batch) return batch.error();
    if (!*batch) return next;
    next = (*batch)->header.last_offset() + 1;
  }
}

// Completes a compaction that had renamed its result to .swap: the segments it replaces go, then it takes their place.
Result<void> TemporaryFiles::finish_swaps() {
  const std::string swap_log = std::string(kLogSuffix) + std::string(kSwapSuffix);
  Offset first{std::numeric_limits<std::int64_t>::max()}, end{std::numeric_limits<std::int64_t>::min()};
  for (const std::string& name : names_) {
    const auto base_offset = offset_of_file(name);
    if (!base_offset || !name.ends_with(swap_log)) continue;
    const auto next = next_offset_of_swap(name);
    if (!next) return next.error();
    first = std::min(first, *base_offset);
    end = std::max(end, *next);
  }
  // An index without its log is of a compaction of which the rest is in place already, or never came.
  const auto replaced = remove_files([&](const std::string& name) {
    const auto offset = offset_of_file(name);
    if (!offset) return false;
    if (name.ends_with(kSwapSuffix)) return !has_file(offset_file_name(*offset, swap_log));
    return *offset >= first && *offset < end;
  });
  if (!replaced) return replaced;
  for (const std::string& name : names_) {
    if (!name.ends_with(kSwapSuffix) || !has_file(offset_file_name(offset_of_file(name).value_or(Offset{0}), swap_log)))
      continue;
    const std::string target = name.substr(0, name.size() - kSwapSuffix.size());
    const auto renamed = log_.disk.rename(log_.path(name), log_.path(target)).get();
    if (!renamed) return renamed;
  }
  const auto named = first < end ? log_.disk.sync_directory(log_.directory).get() : ok();
  if (!named) return named;
  return list_files();
}

}  // namespace muir::storage
