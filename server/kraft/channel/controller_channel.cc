#include "server/kraft/channel/controller_channel.h"

#include <utility>

#include "server/errors/quorum_errc.h"

namespace muir::server {
namespace {

Result<ControllerReply> reply_of(Result<ResponseFrame> frame) {
  if (!frame) return frame.error();
  return ControllerReply{std::make_shared<const ResponseFrame>(std::move(*frame)), std::nullopt};
}

}  // namespace

bool ControllerChannel::is_elsewhere(const Error& error) const {
  return error == QuorumErrc::not_leader && remote_.is_elsewhere();
}

// A controller in this process that does not lead is not asked: its thread may be busy with a sync or a snapshot.
Task<Result<ControllerReply>> ControllerChannel::send(ControllerMessages messages, ControllerRequest surroundings) {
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
