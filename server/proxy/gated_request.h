#pragma once

#include "server/proxy/proxied_client.h"
#include "server/transport/errc.h"

namespace muir::server {

// The passage of one request through the gate of its listener.  A write counts as in flight from begin() until this
// object is destroyed.  Owner: the request.
class GatedRequest {
 public:
  // `client` outlives this object.
  GatedRequest(ProxiedClient& client, wire::ApiKey api, std::int16_t version, ByteView body)
      : client_(client), gate_(client.gate()), effect_(effect_of(api)) {
    if (!gate_.state().is_open() && api == wire::ApiKey::METADATA && !may_create_topics(version, body))
      effect_ = RequestEffect::none;
    client_.request_began();
  }
  GatedRequest(const GatedRequest&) = delete;
  GatedRequest& operator=(const GatedRequest&) = delete;
  ~GatedRequest() {
    if (is_counted()) client_.write_ended(!awaits_response_);
    client_.request_ended();
  }

  // Returns whether the next step needs pass().
  bool is_blocked() const { return gate_.state().blocks(effect_, has_begun_) || is_outdated(); }

  // Waits until the gate lets the request continue.  Fails if it has begun on a side that the proxy has left.
  Task<Result<>> pass();

  void begin() {
    has_begun_ = true;
    turns_ = client_.turns();
    if (is_counted()) client_.write_began();
  }

  void set_awaits_response(bool awaits) { awaits_response_ = awaits; }

  bool is_outdated() const { return has_begun_ && turns_ != client_.turns(); }

 private:
  bool is_counted() const { return has_begun_ && effect_ == RequestEffect::write; }

  ProxiedClient& client_;
  SwitchGate& gate_;
  RequestEffect effect_;
  bool has_begun_ = false;
  bool awaits_response_ = false;
  std::uint32_t turns_ = 0;
};

inline Task<Result<>> GatedRequest::pass() {
  Result<> passed = ok();
  if (!is_outdated()) passed = co_await client_.wait_at_gate(effect_, has_begun_);
  if (is_outdated()) co_return NetErrc::closed_by_us;
  co_return passed;
}

}  // namespace muir::server
