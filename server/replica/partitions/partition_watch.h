#pragma once

#include <cstdint>

#include <boost/intrusive/list.hpp>

namespace muir::server {

// The kind of a change to a partition.  With `log_end` or `high_watermark`, only that offset has changed.
enum class Move : std::uint8_t { log_end, high_watermark, any };

// Is notified when a partition has moved: its end, its watermarks, its leader or its existence has changed.
// Partition::watch() and Partition::watch_next_move() say when.
// Owner: whoever waits; on the partition's shard.  Destroying it ends the watch.
class PartitionWatch
    : public boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
 public:
  virtual void partition_moved() = 0;
  // Returns whether a watch for the next move continues instead of being notified.
  virtual bool outlasts(Move) { return false; }

 protected:
  ~PartitionWatch() = default;
};

// Those who watch one partition.
class PartitionWatches {
 public:
  void add(PartitionWatch& watch) { watches_.push_back(watch); }

  // Each is told once; it may go, or others may, while they are told.
  void tell() {
    List now;
    now.swap(watches_);
    while (!now.empty()) {
      PartitionWatch& watch = now.front();
      now.pop_front();
      watches_.push_back(watch);
      watch.partition_moved();
    }
  }

  // Removes each watch that does not outlast the move, and then notifies it.
  void tell_once(Move move = Move::any) {
    List remaining;
    while (!watches_.empty()) {
      PartitionWatch& watch = watches_.front();
      watches_.pop_front();
      watch.outlasts(move) ? remaining.push_back(watch) : watch.partition_moved();
    }
    watches_.swap(remaining);
  }

  bool empty() const { return watches_.empty(); }

 private:
  using List = boost::intrusive::list<PartitionWatch, boost::intrusive::constant_time_size<false>>;
  List watches_;
};

}  // namespace muir::server
