#pragma once

#include <cstdint>

#include <boost/intrusive/list.hpp>

namespace muir::server {

// Limits the memory of responses that are ready and that the peers do not read: a shard's part of
// `muir.held.response.max.bytes`.  The records of Fetch responses do not count, because they stay in their files.  When
// the limit is exceeded, the connection whose responses have waited longest is closed.  A client that reads immediately
// never holds any (ADR 102).
// Owner: the connections of a shard; used only on that shard.
class UnsentResponses {
 public:
  explicit UnsentResponses(std::int64_t bytes_max) : bytes_max_(bytes_max) {}  // 0: no limit.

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
    bytes_ += bytes - holder.bytes_;
    holder.bytes_ = bytes;
    if (bytes == 0 && holder.is_linked()) holders_.erase(holders_.iterator_to(holder));
    if (bytes > 0 && !holder.is_linked()) holders_.push_back(holder);
    while (bytes_max_ > 0 && bytes_ > bytes_max_) {
      Holder& oldest = holders_.front();
      holders_.pop_front();
      bytes_ -= oldest.bytes_;
      oldest.bytes_ = 0;
      oldest.drop_responses();
    }
  }

  std::int64_t bytes() const { return bytes_; }

 private:
  const std::int64_t bytes_max_;
  std::int64_t bytes_ = 0;
  boost::intrusive::list<Holder, boost::intrusive::constant_time_size<false>> holders_;  // Longest holder first.
};

}  // namespace muir::server
