#include "server/request/request_context.h"

#include "server/metadata/image/metadata_image.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/metadata/state/system_topics.h"
#include "server/request/current_authorizer.h"
#include "server/request/services.h"
#include "server/request/verdicts.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "server/tenancy/audit/audit_log.h"
#include "server/tenancy/tenant/tenant.h"
#include "wire/schema/registry.h"
#include "wire/schema/response_header.h"

namespace muir::server {
namespace {

using auth::Operation;

bool only_describes(Operation operation) {
  return operation == Operation::DESCRIBE || operation == Operation::DESCRIBE_CONFIGS;
}

// Returns whether the ACLs of a tenant can allow this at all.
bool is_within(const Tenant& tenant, Operation operation, const auth::Resource& resource) {
  if (!tenant.is_active() && !only_describes(operation)) return false;
  if (resource.type == auth::ResourceType::CLUSTER) return operation != Operation::CLUSTER_ACTION;
  return tenant.owns(resource.name) || is_invalid_name(resource.name);
}

// Returns nothing if the super users and the ACLs decide.
std::optional<auth::Decision> decide_remotely(const RequestContext& ctx, const auth::Principal& principal,
                                              Operation operation, const auth::Resource& resource) {
  using Rule = auth::Decision::Rule;
  if (ctx.verdicts == nullptr && ctx.authorizer().is_super_user(principal)) return std::nullopt;
  const Verdict verdict = ctx.verdicts == nullptr ? Verdict::not_loaded : ctx.verdicts->find(operation, resource);
  if (verdict == Verdict::by_acls) return std::nullopt;
  if (verdict == Verdict::allowed || verdict == Verdict::denied)
    return auth::Decision{verdict == Verdict::allowed, Rule::remote};
  static thread_local LogRateLimiter limiter;
  if (verdict == Verdict::not_loaded && limiter.admits(system_clock().now())) {
    log_warn("Denied an action whose verdict was not loaded", field("api", wire::name(ctx.api_key)),
             field("operation", auth::name(operation)), field("resource_type", auth::name(resource.type)),
             field("not_logged_before", limiter.left_out()));
  }
  return auth::Decision{verdict == Verdict::allowed_on_error, Rule::no_verdict};
}

}  // namespace

bool is_for_brokers_only(Operation operation, const auth::Resource& resource) {
  const SystemTopic* const system =
      resource.type == auth::ResourceType::TOPIC ? find_system_topic(resource.name) : nullptr;
  return system != nullptr && system->is_for_brokers_only && !only_describes(operation);
}

bool RequestContext::may(auth::Operation operation, const auth::Resource& resource) const {
  const MetadataImage& image = *services_.metadata.image();
  std::uint64_t version = acls_in(image).version();
  // A new authorizer invalidates the cached verdicts.  Its number goes into bits that ACL versions do not use.
  if (services_.has<CurrentAuthorizer>()) version += services_.get<CurrentAuthorizer>().get().number << 48;
  auth::RecentlyAllowed& recently = session_.recently_allowed;
  const bool is_to_be_written = services_.audit.wants_allowed(session_.tenant);
  if (!is_to_be_written && recently.knows(version, operation, resource)) return true;
  const bool may = may_in(image, operation, resource);
  if (may && authorizer().is_configured() && verdicts == nullptr) recently.remember(version, operation, resource);
  return may;
}

bool RequestContext::may_see(auth::Operation operation, const auth::Resource& resource) const {
  return may_in(*services_.metadata.image(), operation, resource, AuditPurpose::filter);
}

bool RequestContext::may_in(const MetadataImage& image, auth::Operation operation, const auth::Resource& resource,
                            AuditPurpose purpose) const {
  if (session_.tenant != nullptr && !is_within(*session_.tenant, operation, resource)) return false;
  if (!authorizer().is_configured()) return true;
  if (is_for_brokers_only(operation, resource))
    return may_in(image, Operation::CLUSTER_ACTION, auth::kCluster, purpose);
  const auth::Resource named = as_in_acls(resource);
  const auto remote =
      authorizer().is_remote() ? decide_remotely(*this, session_.principal, operation, named) : std::nullopt;
  const auth::Decision decision = remote ? *remote : authorizer().decide(acls_in(image), subject(), operation, named);
  services_.audit.decided({subject(), operation, named, api_key, session_.tenant}, decision, purpose);
  return decision.is_allowed;
}

const auth::Authorizer& RequestContext::authorizer() const {
  if (session_.tenant != nullptr) return session_.tenant->authorizer();
  return services_.has<CurrentAuthorizer>() ? services_.get<CurrentAuthorizer>().get().authorizer
                                            : services_.authorizer;
}

const auth::AclIndex& RequestContext::acls_in(const MetadataImage& image) const {
  return (session_.tenant == nullptr ? image : *session_.tenant->access()).acls.index();
}

// The ACLs of a tenant have the names that its clients use.
auth::Resource RequestContext::as_in_acls(const auth::Resource& resource) const {
  const bool is_stored_name = session_.tenant != nullptr && resource.type != auth::ResourceType::CLUSTER;
  return is_stored_name ? auth::Resource{resource.type, session_.tenant->to_client(resource.name)} : resource;
}

const MetadataImage& RequestContext::access_image() {
  if (session_.tenant == nullptr) return image();
  if (kept_.empty() || kept_.back() != session_.tenant->access()) keep_alive(session_.tenant->access());
  return *session_.tenant->access();
}

bool RequestContext::may_topic(auth::Operation operation, StoredTopicView topic) const {
  return may(operation, {auth::ResourceType::TOPIC, topic.name});
}

bool RequestContext::may_any_topic(auth::Operation operation) const {
  if (session_.tenant != nullptr && !session_.tenant->is_active()) return false;
  if (authorizer().is_remote()) {
    if (verdicts == nullptr) return authorizer().is_super_user(session_.principal);
    const Verdict verdict = verdicts->find_for_any_topic(operation);
    if (verdict != Verdict::by_acls) return verdict == Verdict::allowed || verdict == Verdict::allowed_on_error;
  }
  return authorizer().may_on_any(acls_in(*services_.metadata.image()), subject(), operation, auth::ResourceType::TOPIC);
}

std::int32_t RequestContext::authorized_operations(const auth::Resource& resource) const {
  if (!authorizer().is_remote())
    return authorizer().authorized_operations(acls_in(*services_.metadata.image()), subject(), as_in_acls(resource));
  std::int32_t allowed = auth::supported_operations(resource.type);
  for (int bit = 0; allowed >> bit != 0; ++bit) {
    if ((allowed >> bit & 1) != 0 && !may_see(static_cast<Operation>(bit), resource)) allowed &= ~(1 << bit);
  }
  return allowed;
}

const MetadataImage& RequestContext::image() {
  if (!image_) image_ = services_.metadata.image();
  return *image_;
}

bool RequestContext::owns(StoredTopicView topic) const {
  return session_.tenant == nullptr || session_.tenant->owns(topic.name);
}

bool RequestContext::owns(StoredGroupView group) const {
  return session_.tenant == nullptr || session_.tenant->owns(group.id);
}

const TopicImage* RequestContext::find_topic(const Uuid& id) {
  const TopicImage* const topic = image().topics.find(id);
  return topic != nullptr && owns(topic->name) ? topic : nullptr;
}

std::size_t RequestContext::decoded_bytes_max() const {
  return static_cast<std::size_t>(services_.config.muir_decoded_request_max_bytes);
}

Result<EncodedResponse> RequestContext::begin_response() {
  EncodedResponse result;
  wire::ResponseHeader header;
  header.correlation_id = correlation_id;
  const auto header_version = wire::response_header_version(api_key, api_version);
  if (!header_version) return header_version.error();
  const auto encoded = wire::encode(result.writer, *header_version, header);
  if (!encoded) return encoded.error();
  return result;
}

}  // namespace muir::server
