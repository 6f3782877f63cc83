// Replays random bytes as records of __consumer_offsets.  They are accepted or refused, and every resulting group can
// be loaded, described and written again, and its members can time out.
// fuzz runs: 12000
#include <cstdlib>

#include "server/coordinator/group/group_machine.h"
#include "server/coordinator/machine/state_machine_testing.h"

using namespace muir;
using namespace muir::server;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  ByteView input(reinterpret_cast<const std::byte*>(data), size);
  GroupSettings settings;
  settings.group_max_size = 3;
  GroupMachine machine(settings, [] { return Uuid(); });
  muir::server::testing::replay_any_bytes(machine, input);
  Moment now{Instant{std::chrono::hours{1}}, 1'700'000'000'000};
  Effects effects;
  machine.loaded(now, effects);
  for (const auto& listing : machine.list()) {
    if (!machine.describe(listing.group_id)) std::abort();
    const ClassicGroup* group = machine.groups().find(listing.group_id);
    effects.records.push_back(group->to_record(group->assignments()));
    OffsetFetchCommand all;
    all.group_id = listing.group_id;
    static_cast<void>(machine.fetch_offsets(all));
  }
  for (int ticks = 0; ticks < 100 && machine.next_deadline(); ++ticks) {
    now.instant = std::max(now.instant, *machine.next_deadline());
    now.wall_ms += 86'400'000;
    machine.tick(now, effects);
  }
  muir::server::testing::replay_own_records(machine, effects.records);
  Effects last;
  machine.unloaded(last);
  return 0;
}
