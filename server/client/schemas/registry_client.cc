#include "server/client/schemas/registry_client.h"

#include <boost/json/serialize.hpp>
#include <boost/url/encode.hpp>
#include <boost/url/rfc/unreserved_chars.hpp>
#include <fmt/format.h>

#include "server/client/connection/private_call.h"
#include "server/client/connection/retry_timer.h"
#include "server/metadata/calls/link_json.h"
#include "server/runtime/http/url_fetch.h"
#include "wire/codec/json_members.h"

namespace muir::server {

RegistryClient::Sent RegistryClient::send_to_cluster(const RegistryCall& wanted) const {
  const auto response = send_private_call(*cluster_, operations::kAnyBroker,
                                          {"schemas", std::string(kRegistryVerb), to_link_json(wanted)});
  if (!response && response.error().code == wire::ErrorCode::UNSUPPORTED_VERSION) return RegistryReply{kNoRegistry};
  if (!response) return HttpCallError{response.error().message};
  const LinkReply body = read_link_response(*response);
  if (!body && !response->responses.empty() &&
      response->responses.front().error_code == wire::ErrorCode::CLUSTER_AUTHORIZATION_FAILED)
    return RegistryReply{403, boost::json::serialize(boost::json::object{{"message", body.error().message}})};
  const auto reply = body ? from_link_json<RegistryReply>(*body) : body.error();
  return reply ? *reply : RegistryReply{kNoRegistry};
}

RegistryClient::Sent RegistryClient::send(const RegistryCall& wanted, std::chrono::steady_clock::time_point deadline,
                                          std::size_t bytes_max) const {
  constexpr std::size_t kBodyBytesMax = 2'000'000;
  if (wanted.body.size() > kBodyBytesMax) return RegistryReply{413, R"({"message":"The schema is too large"})"};
  if (cluster_ != nullptr) return send_to_cluster(wanted);
  const auto encoded = [](std::string_view text) { return boost::urls::encode(text, boost::urls::unreserved_chars); };
  std::string url = url_;
  for (const std::string& segment : wanted.path) url += '/' + encoded(segment);
  for (char mark = '?'; const auto& [name, value] : wanted.query)
    url += fmt::format("{}{}={}", std::exchange(mark, '&'), name, encoded(value));
  auto response = call_url(url, {.deadline = deadline,
                                 .response_bytes_max = bytes_max,
                                 .method = wanted.method,
                                 .headers = settings_.authorization,
                                 .content_type = kRegistryContent,
                                 .body = as_bytes(wanted.body),
                                 .trusted_pem = settings_.trusted_pem});
  if (!response) return response.error();
  return RegistryReply{response->status, std::move(response->body)};
}

operations::JsonResult RegistryClient::call(const RegistryCall& wanted) const {
  using enum wire::ErrorCode;
  constexpr std::size_t kResponseBytesMax = 64 << 20;
  for (const RetryTimer timer(cluster_ != nullptr ? cluster_->timeout() : timeout(), std::chrono::milliseconds(500));
       ;) {
    const Sent reply = send(wanted, std::chrono::steady_clock::now() + timeout(), kResponseBytesMax);
    if (!reply) return operations::unreachable(reply.error().message);
    const int status = reply->status;
    if (status == kNoRegistry)
      return operations::refused(UNSUPPORTED_VERSION, "",
                                 "The broker that was asked has no schema registry. All brokers must be Muir with "
                                 "muir.schema.registry.enable=true.");
    boost::json::value body = json_members::parse_or_null(reply->body);
    if (status == 200 && !body.is_null()) return body;
    std::string message(json_members::text(body, "message"));
    if (message.empty())
      message = fmt::format("The response has status {}. Check the URL of the registry, and its credentials.", status);
    const bool is_temporary = status == 429 || status >= 500;
    if (is_temporary && cluster_ != nullptr) cluster_->report_progress(message + "; retrying");
    if (is_temporary && (status == 429 || wanted.method != "DELETE") && timer.back_off()) continue;

    return operations::refused(is_temporary    ? REQUEST_TIMED_OUT
                               : status == 404 ? RESOURCE_NOT_FOUND
                               : status == 401 ? SASL_AUTHENTICATION_FAILED
                               : status == 403 ? TOPIC_AUTHORIZATION_FAILED
                                               : INVALID_REQUEST,
                               "", message);
  }
}

}  // namespace muir::server
