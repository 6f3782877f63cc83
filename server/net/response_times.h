#pragma once

#include <cstddef>
#include <vector>

#include "server/request/request_context.h"
#include "wire/base/clock.h"

namespace muir::server {

// Measures how long the responses of a connection wait to be sent, and how long the sending takes.  Does nothing if the
// process has no metrics.  Owner: a ResponseQueue.
class ResponseTimes {
 public:
  ResponseTimes() = default;
  ResponseTimes(const ResponseTimes&) = delete;
  ResponseTimes& operator=(const ResponseTimes&) = delete;
  ~ResponseTimes();

  void add(const ResponseTiming& timing);

  // Called before each attempt to send.
  void begin_sending(const Clock& clock);

  // The oldest `count` responses have been sent or dropped.
  void end_sending(std::size_t count, const Clock& clock);

 private:
  struct Unsent {
    ResponseTiming timing;
    Instant sending_since{};
  };
  std::vector<Unsent> unsent_;
};

}  // namespace muir::server
