#include "server/request/response_shares.h"

#include "wire/base/check.h"

namespace muir::server {

bool ResponseShares::add(const std::string& owner, std::size_t bytes, std::size_t limit) {
  const std::lock_guard lock(mutex_);
  std::size_t& held = bytes_of_owner_[owner];
  held += bytes;
  total_bytes_ += bytes;
  return total_bytes_ <= limit || held <= limit / bytes_of_owner_.size();
}

void ResponseShares::release(const std::string& owner, std::size_t bytes) {
  const std::lock_guard lock(mutex_);
  const auto held = bytes_of_owner_.find(owner);
  CHECK(held != bytes_of_owner_.end() && held->second >= bytes);
  held->second -= bytes;
  total_bytes_ -= bytes;
  if (held->second == 0) bytes_of_owner_.erase(held);
}

}  // namespace muir::server
