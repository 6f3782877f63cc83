#include "wire/base/frame_pool.h"

#include <array>
#include <new>

namespace muir::detail {
namespace {

// Sanitizers are to see every frame go.
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
constexpr bool kKeepsFrames = false;
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
constexpr bool kKeepsFrames = false;
#else
constexpr bool kKeepsFrames = true;
#endif
#else
constexpr bool kKeepsFrames = true;
#endif

constexpr std::size_t kStep = 32;
constexpr std::size_t kSizes = 128;               // Frames of up to 4 KiB are kept,
constexpr std::size_t kKeptPerSize = 128 * 1024;  // up to so many bytes of each size: those of a loop turn.

// Frames of other threads and of past peaks would pile up, and each keeps a page of the heap in use.
constexpr std::size_t kReturnsPerRelease = 32'768;

struct FreeFrame {
  FreeFrame* next;
};

struct Kept {
  FreeFrame* first = nullptr;
  std::size_t bytes = 0;
};

// It has no constructor or destructor to run, so that a thread reaches its pool without a check.
class FramePool {
 public:
  void* take(std::size_t size) {
    Kept& kept = by_size_[size];
    FreeFrame* const frame = kept.first;
    if (frame == nullptr) return ::operator new((size + 1) * kStep);
    kept.first = frame->next;
    kept.bytes -= (size + 1) * kStep;
    return frame;
  }

  void give_back(void* memory, std::size_t size) noexcept {
    if (returns_left_ == 0) return begin_period(memory, size);
    --returns_left_;
    Kept& kept = by_size_[size];
    if (kept.bytes >= kKeptPerSize) return ::operator delete(memory);
    kept.bytes += (size + 1) * kStep;
    kept.first = new (memory) FreeFrame{kept.first};
  }

  // Other objects of the thread may be destroyed later.  Their frames are not kept.
  void close() noexcept {
    is_closed_ = true;
    returns_left_ = 0;
    release_all();
  }

  std::size_t kept_bytes() const {
    std::size_t bytes = 0;
    for (const Kept& kept : by_size_) bytes += kept.bytes;
    return bytes;
  }

 private:
  [[gnu::noinline]] void begin_period(void* memory, std::size_t size) noexcept;

  void release_all() noexcept {
    for (Kept& kept : by_size_) {
      while (FreeFrame* const frame = kept.first) {
        kept.first = frame->next;
        ::operator delete(frame);
      }
      kept.bytes = 0;
    }
  }

  std::size_t returns_left_ = 0;  // Until all frames are released.
  std::array<Kept, kSizes> by_size_;
  bool is_closed_ = false;
};

constinit thread_local FramePool pool;

struct PoolCloser {
  ~PoolCloser() { pool.close(); }
};

void FramePool::begin_period(void* memory, std::size_t size) noexcept {
  if (is_closed_) return ::operator delete(memory);
  thread_local const PoolCloser closer;
  release_all();
  returns_left_ = kReturnsPerRelease;
  give_back(memory, size);
}

}  // namespace

void* allocate_frame(std::size_t bytes) {
  const std::size_t size = (bytes - 1) / kStep;
  if (!kKeepsFrames || size >= kSizes) return ::operator new(bytes);
  return pool.take(size);
}

void free_frame(void* frame, std::size_t bytes) noexcept {
  const std::size_t size = (bytes - 1) / kStep;
  if (!kKeepsFrames || size >= kSizes) return ::operator delete(frame);
  pool.give_back(frame, size);
}

std::size_t kept_frame_bytes() { return pool.kept_bytes(); }

}  // namespace muir::detail
