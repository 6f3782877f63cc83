#include "server/client/admin/transactions.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/client/admin/cluster_view.h"
#include "server/client/admin/json_values.h"
#include "wire/base/clock.h"
#include "wire/schema/describe_transactions_request.h"
#include "wire/schema/describe_transactions_response.h"
#include "wire/schema/list_transactions_request.h"
#include "wire/schema/list_transactions_response.h"

namespace muir::server::operations {
namespace {

bool is_open_transaction(std::string_view state) { return state == "Ongoing" || state.starts_with("Prepare"); }

json::object transaction_of(const wire::DescribeTransactionsResponse::TransactionState& one, std::int32_t broker_id) {
  json::array topics;
  for (const auto& topic : one.topics)
    topics.push_back(json::object{{"topic", json_text(topic.topic)}, {"partitions", json_numbers(topic.partitions)}});
  std::int64_t open_ms = -1;
  if (is_open_transaction(one.transaction_state) && one.transaction_start_time_ms >= 0)
    open_ms = std::max<std::int64_t>(system_clock().wall_ms() - one.transaction_start_time_ms, 0);
  Judgement status{open_ms < 0 ? "ended" : "open", open_ms < 0 ? Judgement::Level::info : Judgement::Level::ok};
  if (open_ms > one.transaction_timeout_ms)
    status = {"overdue", Judgement::Level::error, "Consumers with read_committed wait for its end."};
  return {{"transactional_id", json_text(one.transactional_id)},
          {"status", status.to_json()},
          {"state", json_text(one.transaction_state)},
          {"coordinator_id", broker_id},
          {"producer_id", one.producer_id},
          {"producer_epoch", one.producer_epoch},
          {"timeout_ms", one.transaction_timeout_ms},
          {"open_ms", json_known(open_ms)},
          {"topics", sorted_by(std::move(topics), {"topic"})}};
}

// Returns how many transactional ids the broker has.
OperationResult<std::int64_t> add_transactions_of(ClusterConnection& cluster, std::int32_t broker_id,
                                                  const std::string& address, std::size_t limit, bool only_open,
                                                  json::array& transactions) {
  const std::string subject = fmt::format("the transactions of broker {}", broker_id);
  auto listed = cluster.call<wire::ListTransactionsResponse>(address, wire::ListTransactionsRequest());
  if (!listed) return listed.error();
  if (listed->error_code != wire::ErrorCode::NONE) return refused(listed->error_code, subject);
  auto& states = listed->transaction_states;
  if (only_open) std::erase_if(states, [](const auto& one) { return !is_open_transaction(one.transaction_state); });
  std::ranges::sort(states, {}, [](const auto& one) {
    return std::pair(!is_open_transaction(one.transaction_state), one.transactional_id);
  });
  wire::DescribeTransactionsRequest request;
  for (std::size_t i = 0; i < std::min(limit, states.size()); ++i)
    request.transactional_ids.push_back(states[i].transactional_id);
  const auto described = cluster.call<wire::DescribeTransactionsResponse>(address, request);
  if (!described) return described.error();
  for (const auto& one : described->transaction_states) {
    if (one.error_code == wire::ErrorCode::TRANSACTIONAL_ID_NOT_FOUND) continue;  // It has just expired.
    if (one.error_code != wire::ErrorCode::NONE) return refused(one.error_code, subject);
    transactions.push_back(transaction_of(one, broker_id));
  }
  return std::ssize(states);
}

}  // namespace

JsonResult list_transactions(ClusterConnection& cluster, std::size_t limit, bool only_open) {
  const auto layout = read_layout(cluster, std::nullopt);
  if (!layout) return layout.error();
  json::array transactions, warnings;
  if (const auto whole = check_coordinators(*layout, "__transaction_state", "transactions"); !whole)
    add_warnings(warnings, {whole.error()});
  std::int64_t count = 0;
  for (const auto& [id, address] : layout->brokers) {
    const auto added = add_transactions_of(cluster, id, address, limit, only_open, transactions);
    if (added)
      count += *added;
    else
      add_warnings(warnings, {added.error()});
  }
  return json::object{{"transactions", sorted_by(std::move(transactions), {"transactional_id"})},
                      {"count", count},
                      {"warnings", std::move(warnings)}};
}

}  // namespace muir::server::operations
