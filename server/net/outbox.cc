#include "server/net/outbox.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <boost/container/static_vector.hpp>

#include "server/transport/errc.h"
#include "storage/disk/memory_file.h"
#include "storage/disk/page_cache.h"

namespace muir::server {
namespace {

// How much of a slice is read into memory, and sent, at once: the default of max.partition.fetch.bytes.
constexpr std::uint64_t kWindowBytes = 1 << 20;

std::size_t memory_of(const std::vector<storage::FileSlice>& slices) {
  std::size_t bytes = 0;
  for (const storage::FileSlice& slice : slices) bytes += storage::MemoryFile::bytes_of(slice).size();
  return bytes;
}

}  // namespace

// The bytes for one system call, at most one piece.
class Outbox::Parts {
 public:
  // Both functions add as much as fits, and return whether that is everything.
  bool add(ByteView bytes) {
    const std::size_t size = std::min(bytes.size(), room());
    if (size > 0) parts_.push_back({const_cast<std::byte*>(bytes.data()), size});
    size_bytes_ += size;
    return size == bytes.size();
  }

  bool add(const storage::FileSlice& slice, std::uint64_t from) {
    if (from == slice.size_bytes) return true;
    if (const ByteView bytes = storage::MemoryFile::bytes_of(slice); !bytes.empty()) return add(bytes.subspan(from));
    ends_at_file = slice.size_bytes > kCopiedSliceBytesMax || slice.is_cut();
    if (ends_at_file || slice.size_bytes - from > room()) return false;
    const auto copy = MutableByteView(copies_).subspan(size_bytes_, slice.size_bytes - from);
    ++reads;
    ends_at_file = storage::read_cached(slice.file->native_handle(), slice.position + from, copy) != copy.size();
    return !ends_at_file && add(copy);
  }

  std::span<const iovec> all() const { return {parts_.data(), parts_.size()}; }

  bool ends_at_file = false;  // The next bytes are those of a slice that is large or not cached.
  std::size_t reads = 0;

 private:
  static constexpr std::size_t kPartsMax = 128;

  std::size_t room() const { return parts_.size() == kPartsMax ? 0 : copies_.size() - size_bytes_; }

  boost::container::static_vector<iovec, kPartsMax> parts_;
  std::size_t size_bytes_ = 0;
  std::array<std::byte, kPieceBytes> copies_;
};

std::size_t Outbox::Outgoing::memory_until(std::size_t external) const {
  return has_external(external) ? kSizeBytes + answer.writer.externals()[external].position : memory_bytes();
}

const storage::FileSlice& Outbox::Outgoing::slice(std::size_t external) const {
  return answer.slices[answer.writer.externals()[external].token];
}

void Outbox::push(EncodedResponse answer) {
  if (answers_.empty()) bytes_sent_ = work_done_ = 0;
  if (!answer.has_size) cursor_.memory = kSizeBytes;  // HTTP has one response at a time.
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

// Adds a response from `at` on, and returns whether all of it was added.
bool Outbox::gather(const Outgoing& outgoing, Cursor at, Parts& parts) {
  if (at.memory < kSizeBytes && !parts.add(ByteView(outgoing.size).subspan(at.memory))) return false;
  const ByteView body = outgoing.answer.writer.bytes();
  for (at.memory = std::max(at.memory, kSizeBytes);;) {
    const std::size_t until = outgoing.memory_until(at.external);
    if (!parts.add(body.subspan(at.memory - kSizeBytes, until - at.memory))) return false;
    if (!outgoing.has_external(at.external)) return true;
    if (!parts.add(outgoing.slice(at.external), at.slice)) return false;
    at = {.memory = until, .external = at.external + 1};
  }
}

// Moves the cursor over bytes that are sent.  Removes the complete responses, and returns how many.  TLS may report the
// bytes of an earlier call, so they can be of any kind.
std::size_t Outbox::advance(std::size_t bytes) {
  const auto reaches = [&bytes](auto& position, std::uint64_t end) {
    const auto step = std::min<std::uint64_t>(bytes, end - position);
    bytes -= step;
    position += step;
    return position == end;
  };
  std::size_t complete = 0;
  while (!answers_.empty()) {
    const Outgoing& first = answers_.front();
    if (!reaches(cursor_.memory, first.memory_until(cursor_.external))) break;
    if (first.has_external(cursor_.external)) {
      if (!reaches(cursor_.slice, first.slice(cursor_.external).size_bytes)) break;
      cursor_ = {.memory = cursor_.memory, .external = cursor_.external + 1};
    } else {
      cursor_ = {};
      drop_first();
      ++complete;
    }
  }
  return complete;
}

// Returns the number of bytes sent.  It is 0 if a range has to be read first.
Result<std::size_t> Outbox::send_once(Transport& transport) {
  if (cursor_.slice < cursor_.read) {
    const storage::FileSlice& slice = answers_.front().slice(cursor_.external);
    if (slice.is_cut()) return NetErrc::file_ended;
    const auto position = static_cast<std::int64_t>(slice.position + cursor_.slice);
    return transport.try_send_file(slice.file->native_handle(), position, cursor_.read - cursor_.slice);
  }
  Parts parts;
  Cursor at = cursor_;
  for (const Outgoing& outgoing : answers_)
    if (!gather(outgoing, std::exchange(at, {}), parts)) break;
  work_done_ += parts.reads * kCallBytes / 2;
  if (parts.ends_at_file && !is_corked_) transport.set_corked(is_corked_ = true);
  cursor_.needs_read = parts.all().empty();
  if (cursor_.needs_read) return std::size_t{0};
  return transport.try_write(parts.all());
}

// Without this, sendfile would wait for the disk and block all other connections of the shard.
std::optional<storage::FileSlice> Outbox::unread_range() const {
  if (!cursor_.needs_read) return std::nullopt;
  const storage::FileSlice& slice = answers_.front().slice(cursor_.external);
  return storage::FileSlice{slice.file, slice.position + cursor_.slice,
                            std::min(kWindowBytes, slice.size_bytes - cursor_.slice)};
}

void Outbox::range_was_read() {
  if (const auto range = unread_range()) cursor_.read = cursor_.slice + range->size_bytes;
  cursor_.needs_read = false;
}

Result<std::size_t> Outbox::send(Transport& transport) {
  std::size_t left = 0;
  const std::uint64_t enough = work_done_ + kPieceBytes;
  was_interrupted_ = false;
  while (!answers_.empty() && !cursor_.needs_read) {
    was_interrupted_ = work_done_ >= enough;
    if (was_interrupted_) break;
    const auto sent = send_once(transport);
    if (!sent && sent.error() == NetErrc::would_block) return left;
    if (!sent) return sent.error();
    bytes_sent_ += *sent;
    work_done_ += *sent + kCallBytes;
    left += advance(*sent);
  }
  if (is_corked_ && answers_.empty()) transport.set_corked(is_corked_ = false);
  return left;
}

}  // namespace muir::server
