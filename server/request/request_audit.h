#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string_view>

#include "server/metadata/image/topic_name.h"
#include "server/request/api_table.h"
#include "wire/codec/error_code.h"

// Tells the audit log what the clients of a broker or a proxy change, and what the operator's clients read (ADR 136).
// All functions run on the shard of the request.
namespace muir::server {

// Returns whether the request needs audit_changes().  A forwarded one is logged by the broker of its client.
bool has_changes_to_audit(RequestContext& ctx);

// Waits for `finish`, and logs each change in the request `body` with its outcome in the response.
PendingResponse audit_changes(RequestContext& ctx, ByteView body, PendingResponse finish);

// Logs a topic that is created because a request names it.  `is_created` is false if the outcome will not be known.
void audit_topic_on_demand(RequestContext& ctx, std::string_view stored, bool is_created);

// Returns a function that logs the outcome for each of these topics, or nullopt if that is unknown.  It may be called
// on any shard, also after the request has ended.  The client is not one of a tenant.
std::function<void(std::string_view stored, std::optional<wire::ErrorCode>)> audit_topics_later(
    RequestContext& ctx, std::span<const StoredTopic> topics);

// Logs a change of the client's schema registry.
void audit_schema_change(RequestContext& ctx, std::string_view method, std::string_view target, int status);

// Returns whether the client is one of the operator, in a process that has tenants.
bool is_staff(RequestContext& ctx);

// Logs that such a client gets records of this topic, if it belongs to a tenant.
void audit_staff_read(RequestContext& ctx, std::string_view stored);

}  // namespace muir::server
