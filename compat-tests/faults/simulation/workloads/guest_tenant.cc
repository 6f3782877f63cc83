#include "compat-tests/faults/simulation/workloads/guest_tenant.h"

#include "compat-tests/faults/simulation/clients/response_checks.h"
#include "compat-tests/faults/simulation/clients/stored_offsets.h"
#include "compat-tests/faults/simulation/clients/tenant_requests.h"
#include "wire/schema/add_offsets_to_txn_request.h"
#include "wire/schema/add_offsets_to_txn_response.h"
#include "wire/schema/describe_transactions_request.h"
#include "wire/schema/describe_transactions_response.h"
#include "wire/schema/init_producer_id_request.h"
#include "wire/schema/init_producer_id_response.h"

namespace muir::simulation {
namespace {

constexpr const char* kGuestTransactionalId = "checkout";

}  // namespace

GuestTenant::GuestTenant(const WorkloadContext& context, Random random, const std::string& name)
    : name_(name),
      operator_(context.bootstrap, random.branch(name, 0)),
      client_(context.sasl_bootstrap, random.branch(name, 1), Login{name, kTenantPassword}),
      successor_(context.sasl_bootstrap, random.branch(name, 2), Login{name, kTenantPassword}) {}

bool GuestTenant::step() {
  if (stage_ == Stage::removed) return true;
  if (!attempt_stage()) return false;
  note(fmt::format("Completed a stage tenant={} stage={}", name_, static_cast<int>(stage_)));
  stage_ = static_cast<Stage>(static_cast<int>(stage_) + 1);
  return true;
}

bool GuestTenant::attempt_stage() {
  switch (stage_) {
    case Stage::create:
      return try_create_tenant(operator_, name_);
    case Stage::create_topic:
      return client_.try_create_topic(partition_.topic, 1);
    case Stage::produce: {
      Connection* const leader = client_.leader(partition_.topic, partition_.index);
      return leader != nullptr && produce_once(*leader, partition_.topic, partition_.index, name_);
    }
    case Stage::commit_offset:
      return check_success_leniently(store_group_offset(client_, kTenantGroup, partition_, 1), "OffsetCommit", name_);
    case Stage::open_transaction:
      return open_transaction();
    default:
      return remove();
  }
}

bool GuestTenant::open_transaction() {
  Connection* const coordinator = client_.coordinator(CoordinatorType::transaction, kGuestTransactionalId);
  if (coordinator == nullptr) return false;
  const wire::InitProducerIdRequest init{.transactional_id = kGuestTransactionalId, .transaction_timeout_ms = 60'000};
  const auto granted = coordinator->call<wire::InitProducerIdResponse>(init, 4);
  if (!granted || !check_success_leniently(granted->error_code, "InitProducerId", name_)) return false;
  const wire::AddOffsetsToTxnRequest add{.transactional_id = kGuestTransactionalId,
                                         .producer_id = granted->producer_id,
                                         .producer_epoch = granted->producer_epoch,
                                         .group_id = kTenantGroup};
  const auto added = coordinator->call<wire::AddOffsetsToTxnResponse>(add, 3);
  return added && check_success_leniently(added->error_code, "AddOffsetsToTxn", name_);
}

// Returns whether the deletion is complete.
bool GuestTenant::remove() {
  auto keys = try_describe_tenant(operator_, name_);
  if (!keys) return false;
  if (keys->empty()) return true;
  note(fmt::format("Deleting tenant={} waiting_for={}", name_, (*keys)["waiting.for"]));
  if ((*keys)["state"] != "deleted") try_alter_tenant(operator_, name_, {{"state", "deleted"}});
  return false;
}

void GuestTenant::verify() {
  operator_.insist("delete the tenant " + name_, [&] { return remove(); });
  operator_.insist("create a new tenant " + name_, [&] { return try_create_tenant(operator_, name_); });
  check_is_empty();
}

void GuestTenant::check_is_empty() {
  const auto fail = [&](std::string_view what) {
    violation("data of a deleted tenant remains", fmt::format("{} has {}", name_, what));
  };
  successor_.create_topic(partition_.topic, 1);
  if (read_whole_log(successor_, partition_).end_offset != 0) fail("records");
  if (await_stable_offset(successor_, kTenantGroup, partition_) != -1) fail("an offset");
  successor_.insist("describe a transactional id of " + name_, [&] {
    Connection* const coordinator = successor_.coordinator(CoordinatorType::transaction, kGuestTransactionalId);
    if (coordinator == nullptr) return false;
    const wire::DescribeTransactionsRequest request{.transactional_ids = {kGuestTransactionalId}};
    const auto response = coordinator->call<wire::DescribeTransactionsResponse>(request, 0);
    if (!response) return false;
    const wire::ErrorCode error = sole_result(response->transaction_states, "DescribeTransactions").error_code;
    if (error == wire::ErrorCode::TRANSACTIONAL_ID_NOT_FOUND) return true;
    if (check_success(error, "DescribeTransactions", name_)) fail("a transactional id");
    return false;
  });
}

}  // namespace muir::simulation
