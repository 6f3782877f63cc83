// Replays random bytes as records of consumer, share and streams groups, and of __share_group_state.  They are accepted
// or refused, every resulting group can be loaded, and its members can time out.
// fuzz runs: 4000
#include <algorithm>
#include <memory>
#include <utility>

#include "server/coordinator/host/group_kinds.h"
#include "server/coordinator/machine/state_machine_testing.h"
#include "server/coordinator/share_state/share_state_machine.h"

namespace muir::server {
namespace {

void run(StateMachine& machine, ByteView input) {
  testing::replay_any_bytes(machine, input);
  Moment now{Instant{std::chrono::hours{1}}, 1'700'000'000'000};
  Effects effects;
  machine.loaded(now, effects);
  for (int ticks = 0; ticks < 100 && machine.next_deadline(); ++ticks) {
    effects.accept();
    testing::replay_own_records(machine, std::exchange(effects.records, {}));
    now.instant = std::max(now.instant, *machine.next_deadline());
    now.wall_ms += 86'400'000;
    machine.tick(now, effects);
  }
  testing::replay_own_records(machine, effects.records);
  machine.unloaded(effects);
}

void run_both(ByteView input) {
  static const auto kImage = std::make_shared<const MetadataImage>();
  static const GroupCluster kCluster(
      [] { return kImage; },
      std::make_shared<const BrokerConfig>(BrokerConfig::load(BrokerConfig::embedded_default()).value()));
  const GroupSettings settings;
  run(*make_group_machine(settings, kCluster), input);
  ShareStateMachine share_state({}, [](const SharePartitionKey& key) { return key.partition % 2 == 0; });
  run(share_state, input);
}

}  // namespace
}  // namespace muir::server

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  muir::server::run_both({reinterpret_cast<const std::byte*>(data), size});
  return 0;
}
