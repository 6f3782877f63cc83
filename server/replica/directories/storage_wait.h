#pragma once

#include <optional>

#include <boost/intrusive/list.hpp>

#include "server/runtime/shard.h"
#include "wire/base/clock.h"

namespace muir::server {

// Marks work on logs that producers or the publishing of metadata wait for, while the object lives: an append, a sync
// for flush.messages, a change of role.  Background work, such as the sync of a rolled segment, is not marked.
// Owner: the frame of a coroutine that stays on one shard.
class StorageWait
    : public boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
 public:
  explicit StorageWait(Instant now) : began_(now) {
    if (Shard::current() != nullptr) of_this_shard().push_back(*this);
  }
  StorageWait(const StorageWait&) = delete;
  StorageWait& operator=(const StorageWait&) = delete;

  // Returns when the oldest wait of the calling shard began.
  static std::optional<Instant> oldest() {
    if (of_this_shard().empty()) return std::nullopt;
    return of_this_shard().front().began_;
  }

 private:
  using List = boost::intrusive::list<StorageWait, boost::intrusive::constant_time_size<false>>;

  static List& of_this_shard() { return Shard::current()->local<List>(); }

  const Instant began_;
};

}  // namespace muir::server
