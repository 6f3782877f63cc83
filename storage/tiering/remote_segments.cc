#include "storage/tiering/remote_segments.h"

#include <algorithm>

namespace muir::storage {
namespace {

bool is_legal_transition(RemoteState from, RemoteState to) {
  return to == RemoteState::delete_finished ? from == RemoteState::delete_started : from <= to;
}

}  // namespace

bool RemoteSegments::add(const RemoteSegment& segment) {
  if (const RemoteSegment* const known = find(segment.id)) return known->state == RemoteState::copy_started;
  by_end_.emplace(Key{segment.last_offset, segment.id}, segment);
  last_offsets_.emplace(segment.id, segment.last_offset);
  unfinished_.insert(segment.id);
  span_max_ = std::max(span_max_, segment.end_offset() - segment.start_offset);
  return true;
}

bool RemoteSegments::apply(const RemoteSegment& record) {
  if (record.state == RemoteState::copy_started) return add(record);
  const auto last_offset = last_offsets_.find(record.id);
  if (last_offset == last_offsets_.end()) return false;
  const Key key{last_offset->second, record.id};
  RemoteSegment& segment = by_end_.at(key);
  if (!is_legal_transition(segment.state, record.state)) return false;
  if (segment.state == RemoteState::copy_finished && record.state == RemoteState::delete_started)
    deleted_end_ = std::max(deleted_end_, segment.end_offset());
  segment.state = record.state;
  segment.broker = record.broker;
  segment.event_timestamp_ms = record.event_timestamp_ms;
  if (record.custom_metadata) segment.custom_metadata = record.custom_metadata;
  if (record.state != RemoteState::delete_started) unfinished_.erase(record.id);
  if (record.state == RemoteState::copy_finished && !segment.is_txn_index_empty) {
    with_aborts_.emplace(key, &segment);
  } else {
    with_aborts_.erase(key);
  }
  if (record.state == RemoteState::delete_finished) {
    by_end_.erase(key);
    last_offsets_.erase(last_offset);
  }
  return true;
}

std::optional<Offset> RemoteSegments::for_each_record(const std::function<void(const RemoteSegment&)>& take,
                                                      Offset from, std::size_t count_max) const {
  using enum RemoteState;
  const auto add_history = [&](const RemoteSegment& segment) {
    RemoteSegment record = segment;
    for (const RemoteState state : {copy_started, copy_finished, delete_started, delete_finished}) {
      record.state = state;
      if (state <= segment.state && (state != copy_finished || !is_unfinished(segment.id))) take(record);
    }
  };
  if (const Offset last = deleted_end_ + -1; last.value >= 0)
    add_history({.start_offset = last, .last_offset = last, .epochs = {{Epoch{0}, last}}, .state = delete_finished});
  std::size_t count = 0;
  for (const RemoteSegment& segment : reaching(from)) {
    if (count++ >= count_max && from < segment.last_offset) return segment.last_offset;
    from = segment.last_offset;
    add_history(segment);
  }
  return std::nullopt;
}

const RemoteSegment* RemoteSegments::find(const Uuid& id) const {
  const auto last_offset = last_offsets_.find(id);
  return last_offset == last_offsets_.end() ? nullptr : &by_end_.at({last_offset->second, id});
}

std::size_t RemoteSegments::failed_upload_count() const {
  const auto is_being_deleted = [this](const Uuid& id) { return find(id)->state == RemoteState::delete_started; };
  return static_cast<std::size_t>(std::ranges::count_if(unfinished_, is_being_deleted));
}

std::vector<const RemoteSegment*> RemoteSegments::containing(Offset offset) const {
  std::vector<const RemoteSegment*> found;
  for (const RemoteSegment& segment : reaching(offset)) {
    if (is_far_after(segment, offset)) break;
    if (segment.state == RemoteState::copy_finished && segment.start_offset <= offset) found.push_back(&segment);
  }
  return found;
}

}  // namespace muir::storage
