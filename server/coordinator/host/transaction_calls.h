#pragma once

#include <chrono>
#include <string_view>
#include <vector>

#include "server/coordinator/host/transaction_marker.h"
#include "server/coordinator/transaction/transaction_machine.h"
#include "server/transport/node_client.h"

// The two requests that brokers send each other for transactions, as calls of BrokerCalls.  In both, `errors` names the
// partitions before the call, and has their results afterwards: NETWORK_EXCEPTION if there was no response.
namespace muir::server {

// WriteTxnMarkers: a coordinator tells a leader that a transaction has ended.
struct MarkerCall {
  TransactionMarker marker;
  PartitionErrors errors;

  ProducerId key() const { return marker.producer.id; }
  void fail();
  static Task<bool> exchange(NodeClient& client, const std::vector<MarkerCall*>& calls,
                             std::chrono::milliseconds timeout);
};

// AddPartitionsToTxn: a leader asks a coordinator whether a producer may write.  In version 2 it also adds the
// partitions.
struct VerificationCall {
  TransactionalProducer who;
  PartitionErrors errors;

  std::string_view key() const { return who.transactional_id; }
  void fail();
  static Task<bool> exchange(NodeClient& client, const std::vector<VerificationCall*>& calls,
                             std::chrono::milliseconds timeout);
};

// Warns at a limited rate.
void log_failed_call(std::string_view request, const NodeClient& client, std::string_view why);

}  // namespace muir::server
