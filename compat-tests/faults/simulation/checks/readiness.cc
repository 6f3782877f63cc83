#include "compat-tests/faults/simulation/checks/readiness.h"

#include <array>

#include "compat-tests/faults/simulation/checks/availability.h"
#include "compat-tests/faults/simulation/system/journal.h"
#include "compat-tests/faults/simulation/system/socket.h"

namespace muir::simulation {
namespace {

bool reports_ready(Machine& machine) {
  const Time deadline = now() + 1s;
  const std::shared_ptr<Socket> socket = network().make_socket(machine);
  socket->connect(machine.address, kAdminPort);
  socket->pollers().wait(deadline);
  socket->write("GET /readyz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
  if ((socket->events() & EPOLLIN) == 0) socket->pollers().wait(deadline);
  std::array<char, 12> start{};
  socket->read(start);
  socket->close();
  return std::string_view(start.data(), start.size()) == "HTTP/1.1 200";
}

// Such a broker may be ready early, so that its followers can reach it.
bool leads_a_partition(const Cluster& cluster, NodeId broker) {
  for (const auto& [id, topic] : cluster.image->topics.by_id())
    for (const auto& [index, partition] : topic->partitions)
      if (partition->leader == broker) return true;
  return false;
}

}  // namespace

void keep_checking_readiness(const Cluster& cluster, Node& broker) {
  for (;;) {
    const Incarnation* const former = &broker.incarnation();
    Offset before_start = kNoOffset;
    for (; &broker.incarnation() == former; sleep_for(50ms)) before_start = cluster.image->last_offset;
    const Offset after_start = cluster.image->last_offset;
    const Incarnation& started = broker.incarnation();
    const server::PartitionRegistration before = probed_partition(cluster, 0);
    const auto is_missing = [&] {
      return &broker.incarnation() == &started && !started.may_fail && !leads_a_partition(cluster, broker.id()) &&
             probed_partition(cluster, 0) == before && before.has_leader() &&
             server::contains(before.replicas, broker.id()) && !server::contains(before.isr, broker.id());
    };
    for (; is_missing(); sleep_for(50ms)) {
      // The leader may have been elected since the start, and the broker may not know that yet.
      const bool lacks_news = before_start < started.published_offset && started.published_offset < after_start;
      if (reports_ready(broker.machine()) && is_missing() && !lacks_news)
        violation("ready before in sync", started.process->name());
    }
  }
}

}  // namespace muir::simulation
