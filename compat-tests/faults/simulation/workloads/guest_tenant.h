#pragma once

#include <string>

#include "compat-tests/faults/simulation/clients/partition_requests.h"
#include "compat-tests/faults/simulation/workloads/workload.h"

namespace muir::simulation {

// The names that all tenants use, and the password of their users.
inline constexpr const char* kTenantTopic = "orders";
inline constexpr const char* kTenantGroup = "billing";
inline constexpr const char* kTenantPassword = "simulation";

// A tenant that is created, used and deleted during the faults.  Owner: one thread.
class GuestTenant {
 public:
  GuestTenant(const WorkloadContext& context, Random random, const std::string& name);

  // Attempts the next stage of its life.  Returns false after an error.
  bool step();
  // Completes the deletion, and checks that a new tenant of the same name is empty.  Needs a healthy cluster.
  void verify();

  ClusterClient& client() { return client_; }

 private:
  enum class Stage { create, create_topic, produce, commit_offset, open_transaction, remove, removed };

  bool attempt_stage();
  bool open_transaction();
  bool remove();
  void check_is_empty();

  std::string name_;
  ClusterClient operator_;
  ClusterClient client_;
  ClusterClient successor_;  // Acts as the new tenant with the same name.
  PartitionName partition_{kTenantTopic, 0};
  Stage stage_ = Stage::create;
};

}  // namespace muir::simulation
