#pragma once

#include <cstddef>
#include <map>
#include <mutex>
#include <string>

namespace muir::server {

// Counts the memory of the large responses that a process is building, by owner: a tenant or a principal.  When they
// exceed the limit together, only the owners with more than an equal share of it have to stop.  May be used on any
// thread.
class ResponseShares {
 public:
  // Adds `bytes` to what `owner` holds.  Returns whether it may go on building.
  bool add(const std::string& owner, std::size_t bytes, std::size_t limit);

  // Takes back bytes that add() has counted.
  void release(const std::string& owner, std::size_t bytes);

 private:
  std::mutex mutex_;
  std::size_t total_bytes_ = 0;
  std::map<std::string, std::size_t> bytes_of_owner_;
};

}  // namespace muir::server
