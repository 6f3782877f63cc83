#pragma once

#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "server/proxy/access/access_services.h"
#include "server/proxy/access/api_rules.h"
#include "server/proxy/access/cluster_memory.h"
#include "server/request/request_context.h"
#include "wire/codec/version_codec.h"

namespace muir::server {

// One request, and what its check uses.  The referenced objects outlive the check.
struct CheckedRequest {
  RequestContext& ctx;
  AccessServices& services;
  ApiRule rule;
  wire::AnyMessage& message;
};

// Authorizes one request in a proxy.  The upstream cluster sees only the proxy's principal, so this class makes every
// check that a broker would make, and returns the same errors (docs/features/proxy.md).  It checks the request and its
// response by the row of its API.  The APIs that need more have a subclass.  All messages have stored names.
// Owner: the request, on its connection's shard.
class ApiCheck {
 public:
  // Returns whether the client has a tenant, the proxy has an authorizer, or the request can read a tenant's records.
  static bool is_needed(RequestContext& ctx);

  // Returns whether the API is of use to a client whose requests are checked.  Every request of another API is refused.
  static bool is_offered(wire::ApiKey api, bool has_tenant) {
    return api_row(api).audience >= (has_tenant ? Audience::everybody : Audience::operators);
  }

  // Returns the check for the API of `request`.  The arguments outlive it.
  static std::unique_ptr<ApiCheck> of(RequestContext& ctx, AccessServices& services, wire::AnyMessage& request);

  explicit ApiCheck(const CheckedRequest& checked)
      : ctx_(checked.ctx),
        services_(checked.services),
        rule_(checked.rule),
        permissions_(permissions_of(checked.rule.api)),
        request_(checked.message) {}
  virtual ~ApiCheck() = default;

  // Removes from the request what the client may not do.  Returns false if the request must not be forwarded.  It may
  // wait for the upstream cluster.
  Task<bool> restrict();

  // Returns the whole response to a request that is not forwarded.  It contains no address of a broker.
  wire::AnyMessage refusal() { return std::move(*response_); }

  // Removes from the response what the client may not see, and adds the errors for what restrict() has removed.
  Task<void> complete(wire::AnyMessage& response);

  // Returns whether restrict() has refused any part.  After a Produce with acks=0 the connection must then close.
  bool has_refused() const { return has_refused_; }

 protected:
  // Returns the denial of the whole request, if any.  May remove parts of it, or call respond().  The default checks
  // the top level, and then each element.
  virtual Task<ApiErrorView> check_request();

  // Returns the denial of one element of the request, if any.  The default goes by the row.
  virtual ApiErrorView check_element(const MessagePart& element);

  // Changes the broker's response.  A denial replaces all of it.  The default hides the listed resources.
  virtual Task<ApiErrorView> check_response(wire::AnyMessage& response);

  // Corrects an error response where the API differs from what refuse_request() and refuse_element() write.
  virtual void correct(wire::AnyMessage&) {}

  // Checks the cluster, and the transactional id and group at the top level of the request.
  ApiErrorView check_top_level();

  // Removes each denied element from the request, and keeps its result for the response.  May be called again.
  Task<void> check_elements();

  // Removes each denied element from `elements`, and replaces `results` by their results.  Returns their indexes.
  Task<std::vector<std::size_t>> move_denied(PartList elements, PartList results);

  ApiErrorView check(auth::Operation operation, const auth::Resource& resource);
  ApiErrorView check_topic(auth::Operation operation, std::string_view topic) {
    return check(operation, {auth::ResourceType::TOPIC, topic});
  }
  // Returns a denial with the message that the API has for this error.
  ApiErrorView denial(wire::ErrorCode error);
  // Returns a denial with the usual message of the error.
  ApiErrorView explained(wire::ErrorCode error) { return ctx_.keep_error(ApiError::with_default_message(error)); }
  // Returns whether the client has the row's `or_cluster` permission.
  bool may_by_cluster();

  // Looks up the topic ids of the elements.  Returns false if the cluster does not respond.
  Task<bool> resolve_topics(PartList elements);
  // Returns the element's topic name, or that of its id.  Returns nothing for an id that is unknown, was not resolved,
  // or belongs to another tenant.
  std::optional<std::string_view> topic_of(const MessagePart& element) const;

  // Makes this the response, so that the request is not forwarded.
  void respond(wire::AnyMessage response) { response_ = std::move(response); }
  wire::AnyMessage new_response() const;

  // Returns the results of the denied elements as a response, or null if there are none.
  wire::AnyMessage* denied() { return denied_ ? &*denied_ : nullptr; }

  MessagePart part(wire::AnyMessage& message) const {
    return {message, wire::schema_version(message.table(), ctx_.api_version)};
  }
  template <class Request>
  Request& request() const {
    return *request_.as<Request>();
  }
  const Tenant* tenant() const { return ctx_.session().tenant; }

  RequestContext& ctx_;
  AccessServices& services_;
  const ApiRule rule_;
  const ApiPermissions& permissions_;
  wire::AnyMessage& request_;

 private:
  ApiErrorView check_audience();
  bool has_elements_to_check() const;
  std::optional<auth::Resource> resource_of(const MessagePart& element) const;
  Task<bool> hide_listed(PartList results);
  Task<void> replace_by_error(wire::AnyMessage& response, ApiErrorView why);
  Task<void> add_denied(wire::AnyMessage& response);
  Task<void> replace_authorized_operations(wire::AnyMessage& response);

  std::shared_ptr<TopicNames> topic_names_;
  std::optional<bool> may_by_cluster_;
  std::optional<wire::AnyMessage> denied_;
  std::vector<std::size_t> denied_places_;    // The places of its results in the response; empty for the end.
  std::optional<wire::AnyMessage> response_;  // Set if the request is not forwarded.
  bool has_refused_ = false;
};

template <class Check>
std::unique_ptr<ApiCheck> make_check(const CheckedRequest& request) {
  return std::make_unique<Check>(request);
}

}  // namespace muir::server
