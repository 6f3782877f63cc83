#pragma once

#include <cstddef>
#include <list>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "wire/base/clock.h"

namespace muir::server {

// Keeps verdicts until they expire.  A full cache removes the least recently used verdict of the client that has the
// most, so a client that names new resources in a loop displaces only its own.  May be used on any thread.
class VerdictCache {
 public:
  // An entry counts once more for so many bytes of its names, which clients choose.
  static constexpr std::size_t kBytesPerUnit = 512;

  struct Cached {
    bool is_allowed = false;
    Instant expiry{};
  };

  explicit VerdictCache(std::size_t size_max) : size_max_(size_max) {}

  std::optional<Cached> find(std::string_view client, std::string_view action, Instant now);

  // Returns when the verdict expires.
  Instant put(const std::string& client, const std::string& action, bool is_allowed, Instant now,
              Instant::duration lifetime);

 private:
  struct Entry;
  struct Client {
    std::list<Entry> by_use;  // The least recently used first.
    std::map<std::string_view, std::list<Entry>::iterator> by_action;
    std::size_t size = 0;
  };
  struct Entry {
    std::string_view client;  // A key of clients_.
    std::string action;
    Cached verdict;
    std::list<const Entry*>::iterator age;

    std::size_t size() const { return 1 + (client.size() + action.size()) / kBytesPerUnit; }
  };
  using Clients = std::map<std::string, Client, std::less<>>;

  void remove(std::string_view client, std::string_view action);
  void resize(Clients::iterator client, std::size_t size);

  const std::size_t size_max_;
  std::mutex mutex_;
  Clients clients_;
  std::set<std::pair<std::size_t, std::string_view>> clients_by_size_;
  std::list<const Entry*> by_age_;  // The oldest first.
  std::size_t size_ = 0;
};

}  // namespace muir::server
