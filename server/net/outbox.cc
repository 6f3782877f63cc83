#include "server/net/outbox.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "server/transport/errc.h"
#include "storage/disk/memory_file.h"

namespace muir::server {
namespace {

// How much of a slice is read into memory, and sent, at once: the default of max.partition.fetch.bytes.
constexpr std::uint64_t kWindowBytes = 1 << 20;

iovec to_iovec(ByteView bytes) { return {const_cast<std::byte*>(bytes.data()), bytes.size()}; }

// Sends `size` bytes of a slice from `position` on, or as many as the transport accepts.
Result<std::size_t> send_part(Transport& transport, const storage::FileSlice& slice, std::uint64_t position,
                              std::size_t size) {
  const ByteView in_memory = storage::MemoryFile::bytes_of(slice);
  if (in_memory.empty())
    return transport.try_send_file(slice.file->native_handle(), static_cast<std::int64_t>(slice.position + position),
                                   size);
  const iovec piece = to_iovec(in_memory.subspan(position, size));
  return transport.try_write({&piece, 1});
}

std::size_t memory_of(const std::vector<storage::FileSlice>& slices) {
  std::size_t bytes = 0;
  for (const storage::FileSlice& slice : slices) bytes += storage::MemoryFile::bytes_of(slice).size();
  return bytes;
}

}  // namespace

std::size_t Outbox::Outgoing::memory_until(std::size_t external) const {
  return has_external(external) ? kSizeBytes + answer.writer.externals()[external].position : memory_bytes();
}

const storage::FileSlice& Outbox::Outgoing::slice(std::size_t external) const {
  return answer.slices[answer.writer.externals()[external].token];
}

void Outbox::push(EncodedResponse answer) {
  if (answers_.empty()) bytes_sent_ = work_done_ = 0;
  auto outgoing = std::make_unique<Outgoing>(std::move(answer));
  store_big_endian(outgoing->size.data(), static_cast<std::int32_t>(outgoing->answer.writer.size()));
  memory_bytes_ += outgoing->memory_bytes() + memory_of(outgoing->answer.slices);
  answers_.push_back(*outgoing.release());  // The list owns it until drop_first() removes it.
}

void Outbox::drop_first() {
  const std::unique_ptr<Outgoing> first(&answers_.front());
  memory_bytes_ -= first->memory_bytes() + memory_of(first->answer.slices);
  answers_.pop_front();
}

std::size_t Outbox::clear() {
  cursor_ = {};
  std::size_t count = 0;
  for (; !answers_.empty(); ++count) drop_first();
  return count;
}

// Collects the memory from the cursor to the next slice, or up to `room` bytes.  Each response takes at most two
// pieces.
std::size_t Outbox::gather(std::span<iovec> pieces, std::size_t room) const {
  std::size_t used = 0;
  Cursor at = cursor_;
  for (const Outgoing& outgoing : answers_) {
    if (used + 2 > pieces.size() || room == 0) break;
    const std::size_t until = outgoing.memory_until(at.external);
    if (at.memory < kSizeBytes) pieces[used++] = to_iovec(ByteView(outgoing.size).subspan(at.memory));
    const std::size_t from = std::max(at.memory, kSizeBytes);
    const ByteView body = outgoing.answer.writer.bytes();
    const std::size_t size = std::min(until - from, room);
    if (size > 0) pieces[used++] = to_iovec(body.subspan(from - kSizeBytes, size));
    room -= size;
    if (outgoing.has_external(at.external)) break;
    at = {};
  }
  return used;
}

// Removes the completely sent responses at the front and moves the cursor to the next one.  Returns how many.
std::size_t Outbox::drop_sent() {
  std::size_t sent = 0;
  for (; !answers_.empty(); ++sent) {
    const Outgoing& first = answers_.front();
    if (first.has_external(cursor_.external) || cursor_.memory < first.memory_bytes()) break;
    cursor_ = {};
    drop_first();
  }
  return sent;
}

Result<std::size_t> Outbox::send_memory(Transport& transport) {
  std::array<iovec, kPiecesMax> pieces;
  const std::size_t used = gather(pieces, kPieceBytes);
  const auto taken = transport.try_write(std::span(pieces).first(used));
  if (!taken) return taken.error();
  bytes_sent_ += *taken;
  work_done_ += *taken + kCallBytes;
  std::size_t whole = 0;
  for (std::size_t left = *taken;;) {
    const std::size_t step = std::min(left, answers_.front().memory_until(cursor_.external) - cursor_.memory);
    left -= step;
    cursor_.memory += step;
    if (left == 0) return whole;
    // Bytes of a later response were sent, so this one is complete.
    cursor_ = {};
    drop_first();
    ++whole;
  }
}

bool Outbox::is_at_slice() const {
  const Outgoing& first = answers_.front();
  return first.has_external(cursor_.external) && cursor_.memory == first.memory_until(cursor_.external);
}

// Without this, sendfile would wait for the disk and block all other connections of the shard.
std::optional<storage::FileSlice> Outbox::unread_range() const {
  if (answers_.empty() || !is_at_slice() || cursor_.slice < cursor_.read) return std::nullopt;
  const storage::FileSlice& slice = answers_.front().slice(cursor_.external);
  if (cursor_.read == slice.size_bytes) return std::nullopt;
  return storage::FileSlice{slice.file, slice.position + cursor_.read,
                            std::min(kWindowBytes, slice.size_bytes - cursor_.read)};
}

void Outbox::range_was_read() {
  work_done_ += kCallBytes;
  if (const auto range = unread_range()) cursor_.read += range->size_bytes;
}

Result<std::size_t> Outbox::send_slice(Transport& transport) {
  const storage::FileSlice& slice = answers_.front().slice(cursor_.external);
  if (cursor_.slice < cursor_.read) {
    const auto taken = send_part(transport, slice, cursor_.slice, cursor_.read - cursor_.slice);
    if (!taken) return taken.error();
    bytes_sent_ += *taken;
    work_done_ += *taken + kCallBytes;
    cursor_.slice += *taken;
  }
  if (cursor_.slice == slice.size_bytes) cursor_ = {.memory = cursor_.memory, .external = cursor_.external + 1};
  return std::size_t{0};
}

Result<std::size_t> Outbox::send(Transport& transport) {
  std::size_t left = 0;
  const std::uint64_t enough = work_done_ + kPieceBytes;
  was_interrupted_ = false;
  if (!is_corked_ && !answers_.empty() && answers_.front().has_external(0)) transport.set_corked(is_corked_ = true);
  while (!answers_.empty() && !unread_range()) {
    was_interrupted_ = work_done_ >= enough;
    if (was_interrupted_) break;
    const auto sent = is_at_slice() ? send_slice(transport) : send_memory(transport);
    if (!sent && sent.error() == NetErrc::would_block) return left;
    if (!sent) return sent.error();
    left += *sent + drop_sent();
  }
  if (is_corked_ && answers_.empty()) transport.set_corked(is_corked_ = false);
  return left;
}

}  // namespace muir::server
