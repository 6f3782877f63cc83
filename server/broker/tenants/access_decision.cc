#include "server/broker/tenants/access_decision.h"

#include <utility>
#include <vector>

#include "server/kraft/controller/configs/broker_config_schema.h"

namespace muir::server {

Result<AccessDecision> decide_access(std::string_view tenant, const MetadataImage& access, const BrokerConfig& config,
                                     const DecisionToMake& decision, const ControllerRequest& surroundings) {
  const BrokerConfigSchema schema(config);
  Controller controller(ControllerSettings(), schema, Uuid::random, 0);
  const std::vector<OwnedBytes> records = access.to_records();
  const std::vector<ByteView> frames(records.begin(), records.end());
  if (const auto loaded = controller.load_snapshot(Offset{1}, Epoch{0}, frames); !loaded) return loaded.error();
  if (const auto active = controller.activate(surroundings, {}); !active) return active.error();
  Decision<> made = decision.make(controller, surroundings);
  AccessDecision decided{{}, std::move(made.texts)};
  // Compaction drops the record of a removal, so its effect on the other credential is stored too.
  for (std::size_t i = 0, count = made.records.size(); i < count; ++i)
    if (auto other = supersede_other_credential(access.scram, made.records[i]))
      made.records.push_back(std::move(*other));
  for (const OwnedBytes& frame : made.records) {
    auto record = access_record(tenant, frame);
    if (!record) return record.error();
    decided.records.push_back(std::move(*record));
  }
  return decided;
}

}  // namespace muir::server
