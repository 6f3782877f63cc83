#include "compat-tests/faults/simulation/cluster/link_proxy.h"

#include <fmt/format.h>

#include "compat-tests/faults/simulation/cluster/cluster.h"
#include "compat-tests/faults/simulation/cluster/tiered_store.h"
#include "compat-tests/faults/simulation/system/journal.h"
#include "compat-tests/faults/simulation/system/network.h"
#include "server/process/proxy/run_proxy.h"

namespace muir::simulation {

bool is_linked(std::uint64_t seed) {
  const std::uint64_t millions = seed / 1'000'000;
  return millions == 2 || (millions > 2 && !is_tiered(seed) && Random(seed).branch("linked").percent(20));
}

void LinkProxy::supervise(const Layout& source, const Layout& destination) {
  Machine& machine = network().add_machine(name_);
  const server::ProxyArguments arguments{
      write_settings(machine, {{"listeners", "PLAINTEXT://" + address().to_string()},
                               {"muir.proxy.id", name_},
                               {"muir.proxy.link.name", kLinkName},
                               {"muir.proxy.upstream.bootstrap.servers", source.bootstrap_servers()},
                               {"muir.proxy.destination.bootstrap.servers", destination.bootstrap_servers()},
                               {"muir.shards", source.common.at("muir.shards")}})};
  this_process().start_thread([this, &machine, arguments] {
    for (int number = 1;; ++number) {
      process_ = &Process::start(machine, fmt::format("{}.{}", name_, number),
                                 [arguments] { return server::run_proxy(arguments); });
      const int status = *process_->wait_for_exit();
      if (status != 0 && status != Process::kKilled && status != Process::kTerminated)
        violation("unexpected exit", fmt::format("{} exits with status {}", process_->name(), status));
      wait_until([this] { return holds == 0; });
    }
  });
}

}  // namespace muir::simulation
