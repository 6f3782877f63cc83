#include "server/kraft/channel/controller_channel.h"

#include <utility>

#include "server/errors/quorum_errc.h"

namespace muir::server {
namespace {

Result<ControllerReply> reply_of(Result<ResponseFrame> frame) {
  if (!frame) return frame.error();
  return ControllerReply{std::make_shared<const ResponseFrame>(std::move(*frame)), std::nullopt};
}

bool may_create(wire::ApiKey api) {
  return api == wire::ApiKey::CREATE_TOPICS || api == wire::ApiKey::ALTER_CONFIGS ||
         api == wire::ApiKey::INCREMENTAL_ALTER_CONFIGS;
}

Task<Result<ControllerReply>> count_in(PendingRequests& pending, Task<Result<ControllerReply>> request) {
  const Clock& clock = Shard::current()->clock();
  const Instant start = clock.now();
  pending.begin(start);
  auto reply = co_await request;
  pending.end(start, clock.now());
  co_return std::move(reply);
}

}  // namespace

bool ControllerChannel::is_elsewhere(const Error& error) const {
  return error == QuorumErrc::not_leader && remote_.is_elsewhere();
}

Task<Result<ControllerReply>> ControllerChannel::send(ControllerMessages messages, ControllerRequest surroundings) {
  if (!may_create(messages.elsewhere.api_key())) return send_to_leader(messages, surroundings);
  return count_in(creations_, send_to_leader(messages, surroundings));
}

// A controller in this process that does not lead is not asked: its thread may be busy with a sync or a snapshot.
Task<Result<ControllerReply>> ControllerChannel::send_to_leader(ControllerMessages messages,
                                                                ControllerRequest surroundings) {
  surroundings.api_version = messages.elsewhere.versions().max;
  if (!is_leader_elsewhere()) {
    auto reply = co_await decide(messages, surroundings);
    if (reply || !is_elsewhere(reply.error())) co_return std::move(reply);
  }
  co_return reply_of(co_await remote_.send(messages.elsewhere));
}

Task<Result<ControllerReply>> ControllerChannel::forward(ControllerMessages messages, ControllerRequest surroundings,
                                                         RemoteController::Client client) {
  if (!is_leader_elsewhere()) {
    auto reply = co_await decide(messages, surroundings);
    if (reply || !is_elsewhere(reply.error())) co_return std::move(reply);
  }
  co_return reply_of(co_await remote_.forward(messages.elsewhere, surroundings.api_version, client));
}

Task<Result<ControllerReply>> ControllerChannel::decide(ControllerMessages messages, ControllerRequest surroundings) {
  if (local_ == nullptr) co_return QuorumErrc::not_leader;
  auto committed = co_await local_->submit(messages.here, surroundings);
  if (!committed) co_return committed.error();
  co_return ControllerReply{std::make_shared<const KeptTexts>(std::move(committed->texts)), committed->end};
}

}  // namespace muir::server
