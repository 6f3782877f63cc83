#include "server/proxy/access/api_check.h"

#include <algorithm>
#include <limits>
#include <vector>

#include <fmt/format.h>

#include "server/errors/api_error.h"
#include "server/proxy/access/upstream_lookup.h"
#include "server/request/large_request.h"
#include "server/request/request_audit.h"
#include "server/request/services.h"
#include "server/tenancy/tenant/tenant.h"
#include "wire/schema/registry.h"

namespace muir::server {
namespace {

using auth::Operation;
using auth::ResourceType;
using wire::AnyMessage;
using wire::EntityKind;
using wire::ErrorCode;

// The value of an authorized_operations field that the client has not requested.
constexpr std::int32_t kOperationsOmitted = std::numeric_limits<std::int32_t>::min();

bool has_operations(const MessagePart& part, std::string_view field) {
  return part.number(field).value_or(kOperationsOmitted) != kOperationsOmitted;
}

}  // namespace

bool ApiCheck::is_needed(RequestContext& ctx) {
  if (fetches_records(ctx.api_key) && is_staff(ctx)) return true;  // The audit log needs the names of its topics.
  return ctx.session().tenant != nullptr || ctx.services().authorizer.is_configured();
}

std::unique_ptr<ApiCheck> ApiCheck::of(RequestContext& ctx, AccessServices& services, AnyMessage& request) {
  const CheckedRequest checked{ctx, services, api_rule(ctx.api_key), request};
  return checked.rule.check != nullptr ? (*checked.rule.check)(checked) : make_check<ApiCheck>(checked);
}

Task<bool> ApiCheck::restrict() {
  ApiErrorView why = check_audience();
  if (!why) why = co_await check_request();
  has_refused_ |= why || denied_;
  if (response_) co_return false;
  const bool is_nothing_left = denied_ && !rule_.forwards_empty && part(request_).list().size() == 0;
  if (!why && !is_nothing_left) co_return true;
  response_ = new_response();
  if (why) co_await replace_by_error(*response_, why);
  if (denied_) co_await add_denied(*response_);
  co_return false;
}

Task<void> ApiCheck::complete(AnyMessage& response) {
  const ApiErrorView why = co_await check_response(response);
  if (why) co_await replace_by_error(response, why);
  co_await replace_authorized_operations(response);
  if (denied_) co_await add_denied(response);
}

ApiErrorView ApiCheck::check_audience() {
  const Audience audience = api_row(rule_.api).audience;
  if (audience == Audience::direct)
    return {ErrorCode::UNSUPPORTED_VERSION, "This API is not available through this proxy."};
  if (audience != Audience::everybody && tenant() != nullptr)
    return {ErrorCode::CLUSTER_AUTHORIZATION_FAILED, "Only the operator of this cluster may do this."};
  return {};
}

Task<ApiErrorView> ApiCheck::check_request() {
  const ApiErrorView why = check_top_level();
  if (!why && has_elements_to_check()) co_await check_elements();
  co_return why;
}

ApiErrorView ApiCheck::check_top_level() {
  if (permissions_.cluster != Operation::UNKNOWN)
    return may_by_cluster() ? ApiErrorView{} : check(permissions_.cluster, auth::kCluster);
  const MessagePart top = part(request_);
  const auto check_named = [&](Operation operation, EntityKind kind, ResourceType type) -> ApiErrorView {
    if (operation == Operation::UNKNOWN || top.field(kind) == nullptr) return {};
    const auto name = top.text(kind);
    return name ? check(operation, {type, *name}) : ApiErrorView{ErrorCode::INVALID_REQUEST};
  };
  const ApiErrorView why =
      check_named(permissions_.transactional_id, EntityKind::transactional_id, ResourceType::TRANSACTIONAL_ID);
  return why ? why : check_named(permissions_.group, EntityKind::group, ResourceType::GROUP);
}

bool ApiCheck::has_elements_to_check() const {
  const auto is_in_list = [top = part(request_)](Operation operation, EntityKind kind) {
    return operation != Operation::UNKNOWN && top.field(kind) == nullptr;
  };
  return permissions_.topic != Operation::UNKNOWN || permissions_.configs != Operation::UNKNOWN ||
         is_in_list(permissions_.group, EntityKind::group) ||
         is_in_list(permissions_.transactional_id, EntityKind::transactional_id);
}

Task<void> ApiCheck::check_elements() {
  AnyMessage results = new_response();
  std::vector<std::size_t> indexes = co_await move_denied(part(request_).list(), part(results).results());
  if (indexes.empty()) co_return;
  correct(results);
  if (denied_) co_await add_denied(results);
  denied_ = std::move(results);
  if (rule_.order == DeniedOrder::first) std::ranges::fill(indexes, 0);
  if (rule_.order != DeniedOrder::last) denied_places_ = std::move(indexes);
}

Task<std::vector<std::size_t>> ApiCheck::move_denied(PartList elements, PartList results) {
  // If this fails, the client gets UNKNOWN_TOPIC_ID and tries again.
  co_await resolve_topics(elements);
  std::vector<std::size_t> indexes;
  std::vector<ApiErrorView> denials;
  for (std::size_t i = 0; i < elements.size(); ++i) {
    if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
    const ApiErrorView why = check_element(elements[i]);
    if (!why) continue;
    indexes.push_back(i);
    denials.push_back(why);
  }
  if (indexes.empty()) co_return indexes;
  const std::function<void()> move = [&] {
    results.reset(indexes.size());
    for (std::size_t i = 0; i < indexes.size(); ++i)
      refuse_element(elements[indexes[i]], results[i], denials[i], rule_.form);
    elements.remove(indexes);
  };
  co_await run_in_background_if_large(ctx_, move);
  co_return indexes;
}

ApiErrorView ApiCheck::check_element(const MessagePart& element) {
  const auto resource = resource_of(element);
  if (!resource) return denial(ErrorCode::UNKNOWN_TOPIC_ID);
  if (resource->type == ResourceType::GROUP) return check(permissions_.group, *resource);
  if (resource->type == ResourceType::TRANSACTIONAL_ID) return check(permissions_.transactional_id, *resource);
  return may_by_cluster() ? ApiErrorView{} : check(permissions_.topic, *resource);
}

std::optional<auth::Resource> ApiCheck::resource_of(const MessagePart& element) const {
  if (const auto topic = topic_of(element)) return auth::Resource{ResourceType::TOPIC, *topic};
  if (const auto group = element.text(EntityKind::group)) return auth::Resource{ResourceType::GROUP, *group};
  if (const auto id = element.text(EntityKind::transactional_id))
    return auth::Resource{ResourceType::TRANSACTIONAL_ID, *id};
  return std::nullopt;
}

ApiErrorView ApiCheck::check(Operation operation, const auth::Resource& resource) {
  if (ctx_.may(operation, resource)) return {};
  const ErrorCode error = authorization_error(resource.type);
  return tenant() != nullptr && !tenant()->is_active() ? ApiErrorView{error, kTenantSuspended} : denial(error);
}

ApiErrorView ApiCheck::denial(ErrorCode error) {
  if (rule_.wording == Wording::none) return {error};
  if (rule_.wording == Wording::of_error) return explained(error);
  return {error, ctx_.keep(fmt::format("Request needs {} permission.", name(permissions_.cluster)))};
}

bool ApiCheck::may_by_cluster() {
  if (!may_by_cluster_)
    may_by_cluster_ =
        permissions_.or_cluster != Operation::UNKNOWN && ctx_.may_see(permissions_.or_cluster, auth::kCluster);
  return *may_by_cluster_;
}

Task<bool> ApiCheck::resolve_topics(PartList elements) {
  if (elements.size() == 0 || !elements[0].topic_id()) co_return true;
  if (!topic_names_) topic_names_ = services_.cluster_memory().topic_names();
  std::vector<Uuid> unknown;
  for (std::size_t i = 0; i < elements.size(); ++i) {
    if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
    const MessagePart element = elements[i];
    const Uuid id = *element.topic_id();
    if (!id.is_zero() && !element.text(EntityKind::topic_name) && !topic_names_->contains(id)) unknown.push_back(id);
  }
  if (unknown.empty()) co_return true;
  co_return co_await look_up_topic_names(services_, unknown, *topic_names_);
}

std::optional<std::string_view> ApiCheck::topic_of(const MessagePart& element) const {
  if (const auto name = element.text(EntityKind::topic_name)) return name;
  const auto id = element.topic_id();
  if (!id || !topic_names_) return std::nullopt;
  const auto found = topic_names_->find(*id);
  if (found == topic_names_->end() || !ctx_.owns(StoredTopicView(found->second))) return std::nullopt;
  return found->second;
}

Task<ApiErrorView> ApiCheck::check_response(AnyMessage& response) {
  if (rule_.listed == ResourceType::UNKNOWN || may_by_cluster()) co_return ApiErrorView{};
  const bool is_complete = co_await hide_listed(part(response).results());
  co_return ApiErrorView{is_complete ? ErrorCode::NONE : ErrorCode::COORDINATOR_NOT_AVAILABLE};
}

// Returns false if it cannot tell which topics the client may see.
Task<bool> ApiCheck::hide_listed(PartList results) {
  const bool is_resolved = co_await resolve_topics(results);
  if (!is_resolved) co_return false;
  std::vector<std::size_t> hidden;
  for (std::size_t i = 0; i < results.size(); ++i) {
    if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
    const auto resource = resource_of(results[i]);
    if (resource && resource->type != rule_.listed) {
      const bool is_complete = co_await hide_listed(results[i].results());
      if (!is_complete) co_return false;
    } else if (!resource || !ctx_.may_see(Operation::DESCRIBE, *resource)) {
      hidden.push_back(i);
    }
  }
  results.remove(hidden);
  co_return true;
}

AnyMessage ApiCheck::new_response() const { return AnyMessage(*wire::find_response(rule_.api)); }

Task<void> ApiCheck::replace_by_error(AnyMessage& response, ApiErrorView why) {
  const std::function<void()> replace = [&] {
    response = new_response();
    refuse_request(part(request_), part(response), why, rule_.form);
  };
  co_await run_in_background_if_large(ctx_, replace);
  correct(response);
}

// A response with an error at its top level has no results.
Task<void> ApiCheck::add_denied(AnyMessage& response) {
  if (part(response).error_code() != ErrorCode::NONE) co_return;
  const std::function<void()> add = [&] {
    AnyMessage allowed = copy_of(response);
    part(response).results().assign(part(allowed).results(), part(*denied_).results(), denied_places_);
  };
  co_await run_in_background_if_large(ctx_, add);
}

// The broker has reported the permissions of the proxy.
Task<void> ApiCheck::replace_authorized_operations(AnyMessage& response) {
  constexpr std::string_view kOfCluster = "cluster_authorized_operations";
  const MessagePart top = part(response);
  if (has_operations(top, kOfCluster))
    top.set_number(kOfCluster, ctx_.may_cluster(Operation::DESCRIBE) ? ctx_.authorized_operations(auth::kCluster) : 0);
  const PartList groups = top.results();
  constexpr std::string_view kOfGroup = "authorized_operations";
  if (groups.size() == 0 || groups[0].field(kOfGroup) == nullptr) co_return;
  for (std::size_t i = 0; i < groups.size(); ++i) {
    if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
    if (has_operations(groups[i], kOfGroup))
      groups[i].set_number(kOfGroup, ctx_.authorized_operations(*resource_of(groups[i])));
  }
}

}  // namespace muir::server
