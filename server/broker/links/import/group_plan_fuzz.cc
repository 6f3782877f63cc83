// Plans a group from random records.  A coordinator can read every record of the result, and remove the group again.
#include "server/broker/links/import/group_plan.h"
#include "server/broker/links/import/import_commands.h"
#include "server/coordinator/host/group_kinds.h"
#include "server/coordinator/machine/state_machine_testing.h"

namespace muir::server {
namespace {

void import_any_group(ByteView input) {
  static const auto kImage = std::make_shared<const MetadataImage>();
  static const GroupCluster kCluster(
      [] { return kImage; },
      std::make_shared<const BrokerConfig>(BrokerConfig::load(BrokerConfig::embedded_default()).value()));
  const CopySurvey survey{{.topic_id = kZeroUuid, .end = 10}};
  const CopyIndex copies(survey, {{kZeroUuid, ""}});
  const TransactionPlan transactions(copies, {.is_failover = input.size() % 2 == 0});
  PlannedGroup source;
  while (!input.empty()) {
    const ByteView key = testing::take_piece(input);
    const ByteView value = testing::take_piece(input);
    source.entry.records.push_back({OwnedBytes(key.begin(), key.end()), OwnedBytes(value.begin(), value.end())});
  }
  const GroupSettings settings;
  const auto machine = make_group_machine(settings, kCluster);
  Effects effects;
  const TopicTest is_copy = [](std::string_view) { return true; };
  import_group(*machine, *from_link_json<ImportEntry>(to_link_json(plan_group(source, copies, transactions).entry)),
               false, is_copy, effects);
  for (const CoordinatorRecord& record : effects.records)
    CHECK(machine->replay({Offset{0}, kNoProducerId, record.key, ByteView(*record.value)}, false));
  machine->imported("", Moment{});
  Effects removal;
  wipe_group(*machine, "", is_copy, false, removal);
  removal.accept();
  testing::replay_own_records(*machine, removal.records);
}

}  // namespace
}  // namespace muir::server

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  muir::server::import_any_group({reinterpret_cast<const std::byte*>(data), size});
  return 0;
}
