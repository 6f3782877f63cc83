#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <utility>

#include <boost/intrusive/list.hpp>

#include "server/net/limit_part.h"

namespace muir::server {

// Limits the memory of responses that are ready and that the peers do not read: `muir.held.response.max.bytes`.
// Records do not count while they are in files.  Those in memory are limited before they are read, by
// records_bytes_max().  When the limit is exceeded, the connection whose responses have waited longest is closed.  A
// client that reads immediately never holds any (ADR 102).
// Owner: the connections of a shard; used only on that shard.
class UnsentResponses {
 public:
  static constexpr std::int64_t kRecordsBytesMin = 256 << 10;

  explicit UnsentResponses(LimitPart memory) : memory_(std::move(memory)) {}
  explicit UnsentResponses(std::int64_t bytes_max) : memory_(bytes_max) {}  // For the only shard.  0: no limit.

  // A connection that may hold unsent responses.
  class Holder : public boost::intrusive::list_base_hook<> {
   public:
    virtual void drop_responses() = 0;  // Drops the responses of this connection.  May destroy the connection.

   protected:
    ~Holder() = default;

   private:
    friend class UnsentResponses;
    std::int64_t bytes_ = 0;
  };

  // Records that `holder` holds `bytes` now; 0 if its peer has received everything.
  void hold(Holder& holder, std::int64_t bytes) {
    const std::int64_t growth = bytes - std::exchange(holder.bytes_, bytes);
    memory_.add(growth);
    if (bytes == 0 && holder.is_linked()) holders_.erase(holders_.iterator_to(holder));
    if (bytes > 0 && !holder.is_linked()) holders_.push_back(holder);
    while (growth > 0 && memory_.free() < 0 && !is_one_alone()) {
      Holder& oldest = holders_.front();
      holders_.pop_front();
      memory_.add(-std::exchange(oldest.bytes_, 0));
      oldest.drop_responses();
    }
  }

  // Returns how many bytes of records a response that begins now should have in memory.  It is a small part of what is
  // free, because many responses can begin at once.  So responses become smaller before a connection is closed.
  std::int32_t records_bytes_max() const {
    constexpr std::int64_t kResponsesAtOnce = 32, kMax = std::numeric_limits<std::int32_t>::max();
    return static_cast<std::int32_t>(std::clamp(memory_.free() / kResponsesAtOnce, kRecordsBytesMin, kMax));
  }

  std::int64_t bytes() const { return memory_.used(); }

 private:
  // One connection of the process may exceed the limit by itself.  If it were closed, its client would request the
  // same response again, and never get it.
  bool is_one_alone() const { return &holders_.front() == &holders_.back() && !memory_.do_others_borrow(); }

  LimitPart memory_;
  boost::intrusive::list<Holder, boost::intrusive::constant_time_size<false>> holders_;  // Longest holder first.
};

}  // namespace muir::server
