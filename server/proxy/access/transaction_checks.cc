#include <set>
#include <vector>

#include "server/metadata/state/internal_topics.h"
#include "server/proxy/access/api_check.h"
#include "server/proxy/access/retired_transactions.h"
#include "server/proxy/access/special_checks.h"
#include "server/proxy/access/upstream_lookup.h"
#include "server/tenancy/tenant/tenant.h"
#include "wire/schema/add_partitions_to_txn_request.h"
#include "wire/schema/add_partitions_to_txn_response.h"
#include "wire/schema/describe_transactions_request.h"
#include "wire/schema/describe_transactions_response.h"
#include "wire/schema/init_producer_id_request.h"
#include "wire/schema/list_transactions_response.h"
#include "wire/schema/txn_offset_commit_request.h"

namespace muir::server {
namespace {

using auth::Operation;
using wire::AnyMessage;
using wire::ErrorCode;

// Remembers the producer id that a coordinator returns for a tenant's transactional id.
class ProducerGrantCheck : public ApiCheck {
 public:
  using ApiCheck::ApiCheck;

 private:
  Task<ApiErrorView> check_response(AnyMessage& response) override {
    const auto id = part(request_).text(wire::EntityKind::transactional_id);
    const std::int64_t producer_id = part(response).number("producer_id").value_or(-1);
    if (tenant() != nullptr && id && producer_id >= 0 && part(response).error_code() == ErrorCode::NONE)
      services_.cluster_memory().producers().add(producer_id, *id);
    co_return ApiErrorView{};
  }
};

class InitProducerIdCheck final : public ProducerGrantCheck {
 public:
  using ProducerGrantCheck::ProducerGrantCheck;

 private:
  Task<ApiErrorView> check_request() override {
    const auto& init = request<wire::InitProducerIdRequest>();
    if (!init.transactional_id) {
      const bool may =
          ctx_.may_see(Operation::IDEMPOTENT_WRITE, auth::kCluster) || ctx_.may_any_topic(Operation::WRITE);
      co_return ApiErrorView{may ? ErrorCode::NONE : ErrorCode::CLUSTER_AUTHORIZATION_FAILED};
    }
    const auth::Resource id{auth::ResourceType::TRANSACTIONAL_ID, *init.transactional_id};
    const ApiErrorView why = check(permissions_.transactional_id, id);
    co_return why || !init.enable2_pc ? why : check(Operation::TWO_PHASE_COMMIT, id);
  }
};

// A transaction gets all of the partitions or none.
class AddPartitionsToTxnCheck final : public ApiCheck {
 public:
  using ApiCheck::ApiCheck;

 private:
  static constexpr std::int16_t kFirstOfBrokers = 4;

  Task<ApiErrorView> check_request() override {
    if (ctx_.api_version >= kFirstOfBrokers) co_return check(permissions_.as_node, auth::kCluster);
    const ApiErrorView why = co_await ApiCheck::check_request();
    const auto& allowed = request<wire::AddPartitionsToTxnRequest>().v3_and_below_topics;
    if (why || denied() == nullptr || allowed.empty()) co_return why;
    std::vector<std::string_view> names;
    names.reserve(allowed.size());
    for (const auto& topic : allowed) names.push_back(topic.name);
    existing_ = co_await look_up_topics(services_, names);
    co_return ApiErrorView{ErrorCode::OPERATION_NOT_ATTEMPTED};
  }

  ApiErrorView check_element(const MessagePart& element) override {
    if (is_internal_topic(StoredTopicView(*topic_of(element)))) return {ErrorCode::TOPIC_AUTHORIZATION_FAILED};
    return ApiCheck::check_element(element);
  }

  void correct(AnyMessage& response) override {
    if (!existing_) return;
    for (auto& topic : response.as<wire::AddPartitionsToTxnResponse>()->results_by_topic_v3_and_below) {
      const auto found = existing_->find(topic.name);
      const std::int64_t count = found == existing_->end() ? 0 : found->second;
      for (auto& partition : topic.results_by_partition) {
        if (partition.partition_index < 0 || partition.partition_index >= count)
          partition.partition_error_code = ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
      }
    }
  }

  std::optional<PartitionCounts> existing_;  // The allowed topics, if others are denied.
};

// All tenants share the partitions of __consumer_offsets.  A broker accepts any producer id that has an open
// transaction there, and the offsets then commit or abort with that transaction.
class TxnOffsetCommitCheck final : public ApiCheck {
 public:
  using ApiCheck::ApiCheck;

 private:
  Task<ApiErrorView> check_request() override {
    const ApiErrorView why = co_await ApiCheck::check_request();
    const auto& commit = request<wire::TxnOffsetCommitRequest>();
    ProducerOwners& owners = services_.cluster_memory().producers();
    if (why || tenant() == nullptr || owners.contains(commit.producer_id, commit.transactional_id)) co_return why;
    const auto is_own = co_await has_own_producer_id(services_, commit);
    if (!is_own) co_return ApiErrorView{ErrorCode::COORDINATOR_NOT_AVAILABLE};
    if (!*is_own) co_return ApiErrorView{ErrorCode::INVALID_PRODUCER_ID_MAPPING};
    owners.add(commit.producer_id, commit.transactional_id);
    co_return ApiErrorView{};
  }
};

// Hides the transactional ids of an earlier tenant of the same name.
class TransactionListingCheck final : public ApiCheck {
 public:
  using ApiCheck::ApiCheck;

 private:
  Task<ApiErrorView> check_response(AnyMessage& response) override {
    const ApiErrorView why = co_await ApiCheck::check_response(response);
    if (why || tenant() == nullptr) co_return why;
    if (auto* const described = response.as<wire::DescribeTransactionsResponse>()) {
      for (auto& id : described->transaction_states)
        if (is_retired(id))
          id = {.error_code = ErrorCode::TRANSACTIONAL_ID_NOT_FOUND, .transactional_id = id.transactional_id};
      co_return ApiErrorView{};
    }
    auto& listed = response.as<wire::ListTransactionsResponse>()->transaction_states;
    AnyMessage sent(wire::DescribeTransactionsRequest::table()), received(wire::DescribeTransactionsResponse::table());
    auto& ids = sent.as<wire::DescribeTransactionsRequest>()->transactional_ids;
    for (const auto& id : listed)
      if (id.transaction_state == kRetiredState && tenant()->owns(id.transactional_id))
        ids.push_back(id.transactional_id);
    if (ids.empty()) co_return ApiErrorView{};
    const auto called = co_await services_.call(kNoNode, 0, sent, received);
    if (!called) co_return ApiErrorView{ErrorCode::COORDINATOR_NOT_AVAILABLE};
    std::set<std::string_view> retired;
    for (const auto& id : received.as<wire::DescribeTransactionsResponse>()->transaction_states)
      if (is_retired(id)) retired.insert(id.transactional_id);
    std::erase_if(listed, [&retired](const auto& id) { return retired.contains(id.transactional_id); });
    co_return ApiErrorView{};
  }
};

}  // namespace

const CheckMaker kInitProducerIdCheck = make_check<InitProducerIdCheck>;
const CheckMaker kAddPartitionsToTxnCheck = make_check<AddPartitionsToTxnCheck>;
const CheckMaker kEndTxnCheck = make_check<ProducerGrantCheck>;
const CheckMaker kTxnOffsetCommitCheck = make_check<TxnOffsetCommitCheck>;
const CheckMaker kTransactionListingCheck = make_check<TransactionListingCheck>;

}  // namespace muir::server
