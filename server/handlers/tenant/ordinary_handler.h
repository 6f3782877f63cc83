#pragma once

#include <optional>
#include <string_view>

#include "server/errors/api_error.h"
#include "server/request/request_context.h"
#include "server/tenancy/tenant/metadata_allowance.h"
#include "server/tenancy/tenant/topic_rules.h"
#include "wire/base/task.h"
#include "wire/codec/error_code.h"

namespace muir::wire {
struct AlterConfigsRequest;
struct AlterConfigsResponse;
struct CreatePartitionsRequest;
struct CreatePartitionsResponse;
struct CreateTopicsResponse;
struct DeleteTopicsRequest;
struct DeleteTopicsResponse;
struct DescribeConfigsRequest;
struct DescribeConfigsResponse;
struct DescribeLogDirsRequest;
struct DescribeLogDirsResponse;
struct ElectLeadersRequest;
struct ElectLeadersResponse;
struct IncrementalAlterConfigsRequest;
struct IncrementalAlterConfigsResponse;
struct MetadataRequest;
struct MetadataResponse;
}  // namespace muir::wire

namespace muir::server {

// The handlers of server/handlers that those of tenants call for the part of a request that the tenant may have done.
// A controller on another node does not know the tenant's ACLs, so the caller has to authorize that part.
namespace alter_configs_handler {
Task<wire::AlterConfigsResponse> handle(RequestContext& ctx, const wire::AlterConfigsRequest& request);
}
using alter_configs_handler::handle;
namespace create_partitions_handler {
Task<wire::CreatePartitionsResponse> handle(RequestContext& ctx, const wire::CreatePartitionsRequest& request);
}
using create_partitions_handler::handle;
namespace create_topics_handler {
Task<wire::CreateTopicsResponse> handle(RequestContext& ctx, const wire::CreateTopicsRequest& request);
}
using create_topics_handler::handle;
namespace delete_topics_handler {
Task<wire::DeleteTopicsResponse> handle(RequestContext& ctx, const wire::DeleteTopicsRequest& request);
}
using delete_topics_handler::handle;
namespace describe_configs_handler {
Task<wire::DescribeConfigsResponse> handle(RequestContext& ctx, const wire::DescribeConfigsRequest& request);
}
using describe_configs_handler::handle;
namespace describe_log_dirs_handler {
Task<wire::DescribeLogDirsResponse> handle(RequestContext& ctx, const wire::DescribeLogDirsRequest& request);
}
using describe_log_dirs_handler::handle;
namespace elect_leaders_handler {
Task<wire::ElectLeadersResponse> handle(RequestContext& ctx, const wire::ElectLeadersRequest& request);
}
using elect_leaders_handler::handle;
namespace incremental_alter_configs_handler {
Task<wire::IncrementalAlterConfigsResponse> handle(RequestContext& ctx,
                                                   const wire::IncrementalAlterConfigsRequest& request);
}
using incremental_alter_configs_handler::handle;
namespace metadata_handler {
Task<wire::MetadataResponse> handle(RequestContext& ctx, const wire::MetadataRequest& request);
}
using metadata_handler::handle;

// Returns the refusal for an element that the client is not authorized for.  It says so if the tenant is suspended.
ApiErrorView not_authorized(RequestContext& ctx, wire::ErrorCode error, std::optional<std::string_view> message);

// The admission of one request of a tenant, with the facts and the limits of this broker.  Owner: that request.
struct BrokerAdmission {
  explicit BrokerAdmission(RequestContext& ctx);

  const InheritedValues inherited;
  const TopicAdmission rules;
  MetadataAllowance allowance;
};

// The context keeps the message.
ApiErrorView kept_refusal(RequestContext& ctx, MaybeTopicRefusal refusal);

}  // namespace muir::server
