#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <thread>
#include <vector>

#include "compat-tests/clients/every_version.h"

namespace muir::compat {

// How long one client waited for each of its requests while another client did something.
struct Waits {
  std::vector<double> ms;   // Wall-clock time of each, ascending.
  double shard_ms_max = 0;  // The most processor time that the broker's shard used during one of them.
  double share(double part) const { return ms.at(static_cast<std::size_t>(static_cast<double>(ms.size() - 1) * part)); }
};

// A client that produces small records, one after the other, on a thread of its own.  On a busy machine a request takes
// long although the broker is idle, so it also measures the processor time of the only data shard during each request.
class Bystander {
 public:
  // Produces to partition 0 of `topic`, which is led.
  explicit Bystander(std::string topic);
  ~Bystander() { end(); }

  // What happened since the constructor.
  Waits end();

 private:
  void work();
  void produce(RawConnection& connection);

  const std::string topic_;
  const std::string processor_time_;  // A file of the kernel.
  OwnedBytes records_;
  Waits waits_;
  std::atomic<bool> is_ready_{false};
  std::atomic<bool> is_over_{false};
  std::thread thread_;
};

}  // namespace muir::compat
