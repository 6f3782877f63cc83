#include "server/request/login/strimzi/issuer_calls.h"

namespace muir::server {
namespace {

// Turns the end of a connection into a stop request, which another thread can see.
class AbandonWatch final : public Timer {
 public:
  explicit AbandonWatch(const WaitingLogin& login) : login_(login) { check(); }

  std::stop_token token() const { return source_.get_token(); }

 private:
  static constexpr std::chrono::milliseconds kInterval{50};

  void fired() override { check(); }

  void check() {
    if (login_.is_abandoned())
      source_.request_stop();
    else
      Shard::current()->timers().arm(*this, Shard::current()->clock().now() + kInterval);
  }

  const WaitingLogin& login_;
  std::stop_source source_;
};

}  // namespace

bool IssuerCalls::admit(const std::string& host) {
  const std::lock_guard lock(mutex_);
  if (logins_ == kLoginsMax || logins_by_host_[host] == kLoginsPerHostMax) return false;
  ++logins_;
  ++logins_by_host_[host];
  return true;
}

void IssuerCalls::release(const std::string& host) {
  const std::lock_guard lock(mutex_);
  --logins_;
  if (--logins_by_host_[host] == 0) logins_by_host_.erase(host);
}

Task<bool> IssuerCalls::run(const WaitingLogin& login, const Work& work) {
  if (!admit(login.client_host)) co_return false;
  AbandonWatch watch(login);
  const std::stop_token stop = watch.token();
  const auto job = [&work, &stop] {
    work(stop);
    return true;
  };
  co_await pool_.run(job);
  release(login.client_host);
  co_return true;
}

}  // namespace muir::server
