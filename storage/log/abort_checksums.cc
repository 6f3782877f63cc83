#include "storage/log/abort_checksums.h"

#include <utility>
#include <vector>

#include "storage/disk/descriptor_reserve.h"
#include "storage/log/checkpoint_file.h"

namespace muir::storage {

AbortChecksums AbortChecksums::parse(std::string_view text) {
  AbortChecksums checksums;
  const auto lines = parse_checkpoint(text);
  if (!lines) return checksums;
  for (const std::string_view line : *lines) {
    const auto fields = split_fields(line);
    if (fields.size() != 2) continue;
    const auto base_offset = parse_decimal<std::int64_t>(fields[0]);
    const auto checksum = parse_decimal<std::int64_t>(fields[1]);
    if (base_offset && checksum) checksums.stored_[Offset{*base_offset}] = *checksum;
  }
  return checksums;
}

bool AbortChecksums::contradict(Segment& segment) const {
  const auto found = stored_.find(segment.base_offset());
  return found != stored_.end() && found->second != segment.transaction_index().checksum();
}

Task<Result<void>> AbortChecksums::write(Disk& disk, const std::string& directory, const SegmentList& segments,
                                         std::size_t count) {
  std::map<Offset, std::int64_t> present;
  for (std::size_t i = 0; i < count; ++i) {
    const TransactionIndex& index = segments[i]->transaction_index();
    if (index.size() > 0) present[segments[i]->base_offset()] = index.checksum();
  }
  if (present == stored_) co_return ok();
  std::vector<std::string> lines;
  lines.reserve(present.size());
  for (const auto& [base_offset, checksum] : present)
    lines.push_back(std::to_string(base_offset.value) + " " + std::to_string(checksum));
  const std::string path = directory + "/" + std::string(kAbortChecksumsFile);
  const auto written = co_await write_text(disk, path, format_checkpoint(lines));
  if (written) stored_ = std::move(present);
  if (written || is_out_of_space(written.error()) || is_out_of_descriptors(written.error())) co_return ok();
  co_return written;
}

}  // namespace muir::storage
