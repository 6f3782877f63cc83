#include "storage/log/recovery/cut_records.h"

#include "storage/log/batches/unprotected_fields.h"
#include "storage/log/files/stray_directories.h"
#include "storage/log/recovery/synced_damage.h"

namespace muir::storage {

Result<void> CutRecords::before_cut(Segment& segment, std::uint32_t position, Offset offset) {
  const auto file = segment.file().get();
  if (!file) return file.error();
  const std::uint32_t size = segment.size_bytes();
  const auto whole_batch = read_header_at(*file, position, size).run_inline();
  if (!whole_batch) return whole_batch.error();
  bool& is_unfinished = recovery_.is_unfinished_write;
  is_unfinished = !*whole_batch && &segment == log_.segments.active().get() &&
                  std::max(params_.high_watermark, params_.recovery_point) <= offset;
  // The search would read all zeros of a preallocated file.
  if (!must_keep() || (is_unfinished && log_.config.preallocate)) return ok();
  const auto damage = find_end_of_damage(*file, position, size, offset, kSkipsAnywhere).run_inline();
  if (!damage) return damage.error();
  is_unfinished = is_unfinished && !*damage;
  if (is_unfinished) return ok();
  const std::uint32_t intact = *damage ? (*damage)->next.position : size;
  auto kept = create_directory();
  if (kept) kept = copy(segment, position, intact, offset_file_name(offset, kDamagedSuffix));
  if (kept && *damage)
    kept = copy(segment, intact, size, offset_file_name((*damage)->next.header.base_offset, kLogSuffix));
  if (kept) kept = log_.disk.sync_directory(recovery_.kept_in).get();
  return unless_disk_is_full(kept);
}

Result<void> CutRecords::remove(const std::shared_ptr<Segment>& segment) {
  if (!must_keep() || segment->size_bytes() == 0) return log_.discard(segment).run_inline();
  const std::string name = offset_file_name(segment->base_offset(), kLogSuffix);
  auto done = create_directory();
  if (done) done = log_.disk.rename(segment->file_path(), recovery_.kept_in + "/" + name).get();
  if (done) done = log_.disk.sync_directory(recovery_.kept_in).get();
  done = unless_disk_is_full(done);
  if (done) done = segment->remove_files().run_inline();
  return done ? log_.remove_companions(segment->base_offset()).run_inline() : done;
}

Result<void> CutRecords::create_directory() {
  if (!recovery_.kept_in.empty()) return ok();
  const std::string path = parent_directory(log_.directory) + "/" +
                           unique_directory_name(log_.name.topic, log_.name.partition, kStrayDirSuffix);
  const auto created = create_remains(log_.disk, log_.directory, path);
  if (created) recovery_.kept_in = path;
  return created;
}

Result<void> CutRecords::copy(Segment& segment, std::uint32_t begin, std::uint32_t end, const std::string& name) {
  const auto from = segment.file().get();
  if (!from) return from.error();
  const auto to = log_.disk.open(recovery_.kept_in + "/" + name, OpenMode::replace).get();
  if (!to) return to.error();
  return copy_bytes(*from, begin, end, *to).run_inline();
}

// A broker must start on a full disk, or retention could not make room.
Result<void> CutRecords::unless_disk_is_full(Result<void> kept) {
  if (kept || !is_out_of_space(kept.error())) return kept;
  recovery_.has_failed_to_keep = true;
  return ok();
}

}  // namespace muir::storage
