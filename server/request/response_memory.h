#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "server/request/request_context.h"

namespace muir::server {

// The error message of results that are left out.  Their error code is INVALID_REQUEST.
inline constexpr std::string_view kResponseIsFull =
    "The descriptions are larger than this broker allows for one request. Describe fewer resources at once.";

// Counts the memory of a response while it is built.  A small request can have a huge response, because it can name
// something large many times.  There are three limits:
//  - A response takes at most four times muir.decoded.request.max.bytes.
//  - So do all large responses that the process is building, which their owners share (response_shares.h).
//  - What a response repeats takes at most kRepeatedBytesMax.
//
// serve() counts the results that follow from the size of the request (response_limit.h).  A handler whose results
// depend on what the broker stores counts those, usually by a ResponseList (response_list.h).  It adds a result while
// there is room, so the first result is never left out.
// Owner: the RequestContext.  Used by one thread at a time.
class ResponseMemory {
 public:
  // A response is not large up to this size.
  static constexpr std::size_t kUnsharedBytes = 256 << 10;
  static constexpr std::size_t kRepeatedBytesMax = 8 << 20;

  static std::size_t bytes_max(const RequestContext& ctx);

  // Returns a new count, which lasts as long as `ctx`.
  static ResponseMemory& make(RequestContext& ctx);

  explicit ResponseMemory(RequestContext& ctx) : ctx_(ctx), bytes_max_(bytes_max(ctx)) {}
  ResponseMemory(const ResponseMemory&) = delete;
  ResponseMemory& operator=(const ResponseMemory&) = delete;
  ~ResponseMemory();

  // `is_repeated`: the result is about something that the response has described before.
  bool has_room(bool is_repeated = false) const {
    return !is_full_ && (!is_repeated || repeated_bytes_ <= kRepeatedBytesMax);
  }
  void add(std::size_t bytes, bool is_repeated = false);

 private:
  RequestContext& ctx_;
  const std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  std::size_t repeated_bytes_ = 0;
  std::size_t shared_bytes_ = 0;  // The part of bytes_ that is counted for owner_.
  std::string owner_;
  bool is_full_ = false;
};

}  // namespace muir::server
