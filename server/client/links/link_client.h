#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "server/client/connection/cluster_connection.h"
#include "server/metadata/calls/link_call.h"
#include "server/metadata/calls/link_json.h"
#include "server/metadata/links/link_messages.h"
#include "server/metadata/links/state_calls.h"

namespace muir::server::operations {

// Sends the calls of an operator to the destination of links.  Calls block.  The connection outlives the client.
class LinkClient {
 public:
  // If the cluster does not know a call, it fails with UNSUPPORTED_VERSION and `if_unsupported`, unless that is null.
  explicit LinkClient(ClusterConnection& cluster, const char* if_unsupported = nullptr)
      : cluster_(cluster), if_unsupported_(if_unsupported) {}

  // Repeats the call until the connection's timeout while the cluster reports a temporary failure.
  JsonResult call(const LinkCall& call);

  // Does the same, and checks that the response is a `Reply`.
  template <class Reply>
  OperationResult<Reply> call_for(const LinkCall& link_call) {
    const JsonResult json = call(link_call);
    if (!json) return json.error();
    auto reply = from_link_json<Reply>(*json);
    if (!reply) return refused(wire::ErrorCode::UNKNOWN_SERVER_ERROR, "", reply.error().message);
    return std::move(*reply);
  }

  OperationResult<LinkStatus> status(const std::string& link);
  OperationResult<std::vector<LinkStatus>> list();
  OperationResult<AnnouncedLosses> losses() { return call_for<AnnouncedLosses>({"", std::string(kLossesVerb), {}}); }
  OperationResult<PromotionReport> report(const std::string& link);

  // Makes a call that changes a link, and returns the status after it.
  OperationResult<LinkStatus> change(const LinkCall& change);

  // Reads the addresses of all brokers.  Later calls then try the others if one fails, for four times the timeout.
  // Each of them must be safe to repeat.
  OperationResult<> tolerate_broker_failures();

  ClusterConnection& cluster() const { return cluster_; }

 private:
  JsonResult attempt(const LinkCall& call, bool& is_temporary);

  ClusterConnection& cluster_;
  const char* if_unsupported_;
  std::vector<std::string> addresses_{std::string(kAnyBroker)};
  std::size_t current_ = 0;
};

template <class Reply>
JsonResult as_json(const OperationResult<Reply>& reply) {
  if (!reply) return reply.error();
  return to_link_json(*reply);
}

}  // namespace muir::server::operations
