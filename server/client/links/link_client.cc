#include "server/client/links/link_client.h"

#include "server/client/connection/cluster_layout.h"
#include "server/client/connection/private_call.h"

namespace muir::server::operations {

JsonResult LinkClient::attempt(const LinkCall& call, bool& is_temporary) {
  const auto response = send_private_call(cluster_, addresses_[current_], call);
  if (!response) {
    is_temporary = addresses_.size() > 1 && response.error().cause == OperationError::Cause::unreachable;
    return response.error();
  }
  LinkReply reply = read_link_response(*response);
  if (reply) return std::move(*reply);
  is_temporary = !reply.error().is_final;
  if (reply.error().is_unsupported && if_unsupported_ != nullptr)
    return refused(wire::ErrorCode::UNSUPPORTED_VERSION, "", if_unsupported_);
  const std::string& message = reply.error().message;
  // The response has INVALID_CONFIG for every final error.
  auto code = response->responses.empty() ? wire::ErrorCode::NONE : response->responses.front().error_code;
  if (code == wire::ErrorCode::NONE || code == wire::ErrorCode::INVALID_CONFIG) code = wire::ErrorCode::INVALID_REQUEST;
  if (message == "The link " + call.link + " does not exist.") code = wire::ErrorCode::RESOURCE_NOT_FOUND;
  return refused(code, "", message);
}

JsonResult LinkClient::call(const LinkCall& call) {
  constexpr int kTimeoutsForFailover = 4;
  const RetryTimer timer(cluster_.timeout() * (addresses_.size() > 1 ? kTimeoutsForFailover : 1),
                         std::chrono::milliseconds(250));
  LinkCall sent = call;
  if (sent.body.is_null()) sent.body.emplace_object();
  for (;;) {
    bool is_temporary = false;
    JsonResult result = attempt(sent, is_temporary);
    if (!is_temporary || !timer.back_off()) return result;
    current_ = (current_ + 1) % addresses_.size();
    std::string reason = result.error().message;
    if (reason.ends_with('.')) reason.pop_back();
    cluster_.report_progress(reason + "; retrying");
  }
}

OperationResult<LinkStatus> LinkClient::status(const std::string& link) {
  return call_for<LinkStatus>({link, "status", {}});
}

OperationResult<std::vector<LinkStatus>> LinkClient::list() {
  return call_for<std::vector<LinkStatus>>({"", "list", {}});
}

OperationResult<PromotionReport> LinkClient::report(const std::string& link) {
  return call_for<PromotionReport>({link, "report", {}});
}

OperationResult<LinkStatus> LinkClient::change(const LinkCall& change) {
  if (const JsonResult changed = call(change); !changed) return changed.error();
  return status(change.link);
}

OperationResult<> LinkClient::tolerate_broker_failures() {
  const auto layout = read_layout(cluster_, std::vector<std::string>());
  if (!layout) return layout.error();
  for (const auto& [id, address] : layout->brokers) addresses_.push_back(address);
  return {};
}

}  // namespace muir::server::operations
