#include "server/metadata/image/controller_registration.h"

#include <string>

#include "server/metadata/image/registration_fields.h"

namespace muir::server {

ControllerRegistration ControllerRegistration::from(const wire::RegisterControllerRecord& record) {
  ControllerRegistration controller;
  controller.id = NodeId{record.controller_id};
  controller.incarnation_id = record.incarnation_id;
  controller.is_zk_migration_ready = record.zk_migration_ready;
  for (const auto& endpoint : record.end_points) {
    controller.listeners.push_back(
        {std::string(endpoint.name), std::string(endpoint.host), endpoint.port, endpoint.security_protocol});
  }
  for (const auto& feature : record.features)
    controller.features[std::string(feature.name)] = {feature.min_supported_version, feature.max_supported_version};
  return controller;
}

wire::RegisterControllerRecord ControllerRegistration::to_record() const {
  wire::RegisterControllerRecord record;
  record.controller_id = id.value;
  record.incarnation_id = incarnation_id;
  record.zk_migration_ready = is_zk_migration_ready;
  copy_endpoints(listeners, record.end_points);
  copy_features(features, record.features);
  return record;
}

}  // namespace muir::server
