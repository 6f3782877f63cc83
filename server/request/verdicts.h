#pragma once

#include <coroutine>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include "server/request/request_context.h"
#include "server/runtime/service_groups.h"
#include "wire/base/task.h"

namespace muir::server {

enum class Verdict : std::uint8_t {
  allowed,
  denied,
  by_acls,  // The ACLs of the cluster decide.
  allowed_on_error,
  denied_on_error,
  not_loaded,  // Counts as denied.
};

// What a remote authorizer has decided for one request (ADR 126).  A verdict is loaded before it is needed, and does
// not change until the request ends.  Owner: the request.  Any shard may use it, but none during a load().
class Verdicts {
 public:
  virtual ~Verdicts() = default;

  // Waits until find() has this verdict.  Suspends only if it is not in the cache.
  virtual Task<void> load(auth::Operation operation, auth::Resource resource) = 0;
  virtual Verdict find(auth::Operation operation, const auth::Resource& resource) const = 0;

  // The same for "any topic" (KIP-679).
  virtual Task<void> load_for_any_topic(auth::Operation operation) = 0;
  virtual Verdict find_for_any_topic(auth::Operation operation) const = 0;

  // A fetch has all verdicts of the earlier fetches of its connection that had the same version.
  virtual std::uint64_t version() const = 0;

  // Returns whether a verdict is missing because of a limit, or because the node stops.  Everything is denied from then
  // on.  Clients do not retry after a denial, so the connection closes without a response.
  virtual bool is_abandoned() const = 0;
};

// An authorizer that asks a server.  Owner: the node.  Used from every shard.
class RemoteAuthorizer {
 public:
  static constexpr ServiceSlot kServiceSlot = ServiceSlot::authorizer;

  virtual ~RemoteAuthorizer() = default;

  // Returns the verdicts for a request of a client that is not a super user.
  virtual Task<std::shared_ptr<Verdicts>> begin(RequestContext& ctx) = 0;

  // Returns whether the ACLs of the cluster have an effect.
  virtual bool uses_acls() const = 0;

  // Ends the calls in progress and makes no new ones.  The cache still works.
  virtual void stop() = 0;
};

// Awaits a task if there is one.  Without a remote authorizer there is none, and no coroutine frame is allocated.
class [[nodiscard]] VerdictLoad {
 public:
  VerdictLoad() = default;
  explicit VerdictLoad(Task<void> task) : task_(std::move(task)), has_task_(true) {}

  bool await_ready() const noexcept { return !has_task_; }
  bool await_suspend(std::coroutine_handle<> awaiter) { return task_.await_suspend(awaiter); }
  void await_resume() const noexcept {}

 private:
  Task<void> task_;
  bool has_task_ = false;
};

// A handler awaits one of these before it checks something that RequestContext::load_verdicts() does not load, such as
// a name that the request does not contain.
inline VerdictLoad load_verdict(RequestContext& ctx, auth::Operation operation, auth::ResourceType type,
                                std::string_view name) {
  return ctx.verdicts == nullptr ? VerdictLoad() : VerdictLoad(ctx.verdicts->load(operation, {type, name}));
}
inline VerdictLoad load_topic_verdict(RequestContext& ctx, auth::Operation operation, std::string_view topic) {
  return load_verdict(ctx, operation, auth::ResourceType::TOPIC, topic);
}
inline VerdictLoad load_cluster_verdict(RequestContext& ctx, auth::Operation operation) {
  return load_verdict(ctx, operation, auth::ResourceType::CLUSTER, auth::kClusterName);
}
// Does nothing for an unknown id.
VerdictLoad load_topic_verdict(RequestContext& ctx, auth::Operation operation, const Uuid& topic_id);
// For RequestContext::authorized_operations().
VerdictLoad load_all_verdicts(RequestContext& ctx, auth::ResourceType type, std::string_view name);

inline bool is_abandoned(const RequestContext& ctx) { return ctx.verdicts != nullptr && ctx.verdicts->is_abandoned(); }
inline std::uint64_t verdicts_version(const RequestContext& ctx) {
  return ctx.verdicts == nullptr ? 0 : ctx.verdicts->version();
}

// Returns whether CLUSTER_ACTION on the cluster is checked instead of this.
bool is_for_brokers_only(auth::Operation operation, const auth::Resource& resource);

// Returns whether the client's authorizer ignores ACLs.  Requests about them then fail with this message.
bool ignores_acls(RequestContext& ctx);
inline constexpr std::string_view kAclsAreIgnored = "The authorizer of this cluster does not use ACLs.";

}  // namespace muir::server
