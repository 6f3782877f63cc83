#pragma once

#include <cstdint>
#include <forward_list>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "auth/acl/authorizer.h"
#include "server/errors/api_error.h"
#include "server/metadata/image/topic_name.h"
#include "server/request/api_permissions.h"
#include "server/request/session.h"
#include "server/runtime/yield_to_loop.h"
#include "server/tenancy/audit/audit_purpose.h"
#include "storage/disk/disk.h"
#include "wire/base/clock.h"
#include "wire/base/result.h"
#include "wire/base/task.h"
#include "wire/codec/writer.h"
#include "wire/schema/api_key.h"

namespace muir::wire {
struct MessageTable;
}  // namespace muir::wire

namespace muir::server {

class ClientThrottle;
struct RequestMeasures;
struct RequestMetrics;
struct Services;
struct MetadataImage;
struct TopicImage;
class Verdicts;

// When a request began and when its response was ready, for the metrics of its API.
struct ResponseTiming {
  RequestMetrics* metrics = nullptr;  // Null if nothing is measured.
  Instant began{};
  Instant ready{};
};

// An encoded response: a frame without its size, and the file slices that belong into it.
struct EncodedResponse {
  wire::Writer writer;
  std::vector<storage::FileSlice> slices;  // Indexed by the tokens of writer.externals().
  bool is_silent = false;                  // No response is sent: a Produce with acks=0.
  bool has_size = true;                    // An HTTP response has none.
  ResponseTiming timing;
};

// Charges memory that a request uses in addition to its frame, as if it were part of the frame.
class RequestCharge {
 public:
  virtual void charge(std::size_t bytes) = 0;

 protected:
  ~RequestCharge() = default;
};

// One request, and everything that its handler needs.  The strings of the request are views of its frame, which lives
// as long as the context.  The strings of a response must be in the request, in the metadata image, or in keep().
// Owner: the pipeline, on the connection's shard.
class RequestContext {
 public:
  RequestContext(Services& services, Session& session, RequestCharge* charge = nullptr)
      : services_(services), session_(session), charge_(charge) {}
  RequestContext(const RequestContext&) = delete;
  RequestContext& operator=(const RequestContext&) = delete;

  Services& services() { return services_; }
  Session& session() { return session_; }

  wire::ApiKey api_key{};
  std::int16_t api_version = 0;
  std::int32_t correlation_id = 0;
  bool is_version_unsupported = false;  // ApiVersions only: the response has version 0.
  std::string_view client_id;           // Empty if the request has none.
  std::size_t request_bytes = 0;        // Header and body.

  ClientThrottle* throttle = nullptr;  // The quotas of the client; null without quotas, or if this request is exempt.
  bool is_counted = false;             // The handler itself has charged the quotas, and throttle_time_ms is final.
  std::int32_t throttle_time_ms = 0;   // For the response, as far as the handler knows it.

  RequestMeasures* measures = nullptr;  // Null if the process has no metrics.
  Verdicts* verdicts = nullptr;         // Null unless a remote authorizer decides about this request.

  TurnBudget budget;  // For handlers with many steps.  After some pauses the response is encoded on the thread pool.
  bool has_large_response = false;  // Set to encode the response on the thread pool even without pauses.

  // Gets the verdicts of a remote authorizer about what the decoded `request` names, before its handler runs (ADR 126).
  // Call it only if the authorizer of the process is remote.
  Task<void> load_verdicts(const wire::MessageTable& table, void* request);

  // Returns whether the principal may do this, by the newest ACLs of this shard.  Handlers check it before anything
  // else.  The resource has its stored name.  A denial is written to the audit log.
  bool may(auth::Operation operation, const auth::Resource& resource) const;
  // Like may(), for filters: a denial only omits something that the client did not request by name.
  bool may_see(auth::Operation operation, const auth::Resource& resource) const;
  // Like may(), with the ACLs of `image`.  May be called on any thread.
  bool may_in(const MetadataImage& image, auth::Operation operation, const auth::Resource& resource,
              AuditPurpose purpose = AuditPurpose::access) const;
  bool may_topic(auth::Operation operation, StoredTopicView topic) const;
  bool may_group(auth::Operation operation, StoredGroupView group) const {
    return may(operation, {auth::ResourceType::GROUP, group.id});
  }
  bool may_see_topic(auth::Operation operation, StoredTopicView topic) const {
    return may_see(operation, {auth::ResourceType::TOPIC, topic.name});
  }
  bool may_see_group(auth::Operation operation, StoredGroupView group) const {
    return may_see(operation, {auth::ResourceType::GROUP, group.id});
  }
  bool may_any_topic(auth::Operation operation) const;
  bool may_cluster(auth::Operation operation) const { return may(operation, auth::kCluster); }
  std::int32_t authorized_operations(const auth::Resource& resource) const;

  // Like may(), with the operation that the table of permissions has for this API.  False if it has none.
  bool may_access_cluster() const { return may_by_table(permissions_of(api_key).cluster, auth::kCluster); }
  bool may_access_group(StoredGroupView group) const {
    return may_by_table(permissions_of(api_key).group, {auth::ResourceType::GROUP, group.id});
  }
  bool may_access_transaction(std::string_view transactional_id) const {
    return may_by_table(permissions_of(api_key).transactional_id,
                        {auth::ResourceType::TRANSACTIONAL_ID, transactional_id});
  }
  bool may_access_topic(StoredTopicView topic) const {
    return may_by_table(permissions_of(api_key).topic, {auth::ResourceType::TOPIC, topic.name});
  }
  bool may_show_topic(StoredTopicView topic) const {
    return may_by_table(permissions_of(api_key).shown_topic, {auth::ResourceType::TOPIC, topic.name});
  }
  bool may_act_as_node() const { return may_by_table(permissions_of(api_key).as_node, auth::kCluster); }

  // Returns whether the client may know this stored name: it belongs to the client's tenant, or there are no tenants.
  bool owns(StoredTopicView topic) const;
  bool owns(StoredGroupView group) const;

  // Returns the newest metadata image of this shard at the first call, and the same one for the rest of the request.
  const MetadataImage& image();

  // Returns the image that has the client's ACLs, SCRAM users and quotas: that of its tenant, or else image().
  const MetadataImage& access_image();

  // Returns the authorizer of the client's tenant, or else that of the process.
  const auth::Authorizer& authorizer() const;

  // Returns the topic with this id, or null if there is none or it belongs to another tenant.
  const TopicImage* find_topic(const Uuid& id);

  // Stores `text` until the response has been encoded, and returns a view of it.
  std::string_view keep(std::string text) { return texts_.emplace_front(std::move(text)); }

  // The same for the message of an error, if it has one.
  ApiErrorView keep_error(ApiError error) {
    return error.message ? ApiErrorView{error.code, keep(std::move(*error.message))} : ApiErrorView{error.code};
  }

  // Stores memory that the response refers to until the response has been encoded.
  void keep_alive(std::shared_ptr<const void> memory) { kept_.push_back(std::move(memory)); }

  // Adds records that are sent from their file.  Returns their token for wire::Records.
  std::uint32_t add_slice(storage::FileSlice slice) {
    slices_.push_back(std::move(slice));
    return static_cast<std::uint32_t>(slices_.size() - 1);
  }

  // Returns how much memory decoding the body may allocate.  decoded() charges what it has allocated.
  std::size_t decoded_bytes_max() const;
  void decoded(std::size_t bytes) {
    if (charge_ != nullptr) charge_->charge(bytes);
  }

  // Encodes the header of the response.  encode_response() adds the body.
  Result<EncodedResponse> begin_response();
  std::vector<storage::FileSlice> take_slices() { return std::move(slices_); }

  // Counts the error codes of a response in `measures`, which is not null.  May be called on any thread.
  void count_errors(const wire::MessageTable& table, const void* response);

 private:
  bool may_by_table(auth::Operation operation, const auth::Resource& resource) const {
    return operation != auth::Operation::UNKNOWN && may(operation, resource);
  }
  const auth::AclIndex& acls_in(const MetadataImage& image) const;
  auth::Resource as_in_acls(const auth::Resource& resource) const;
  auth::Subject subject() const { return {session_.principal, session_.client_host}; }

  Services& services_;
  Session& session_;
  RequestCharge* const charge_;  // May be null.
  std::shared_ptr<const MetadataImage> image_;
  std::forward_list<std::string> texts_;
  std::vector<std::shared_ptr<const void>> kept_;
  std::vector<storage::FileSlice> slices_;
};

}  // namespace muir::server
