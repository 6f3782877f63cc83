#include "server/cli/bench/handshakes.h"

#include <thread>
#include <vector>

#include <signal.h>
#include <sys/socket.h>

#include "server/cli/bench/cpu_usage.h"
#include "server/client/connection/socket.h"
#include "wire/base/owned_fd.h"

namespace muir::server {
namespace {

using std::chrono::steady_clock;

constexpr std::chrono::seconds kHandshakeTimeout{20};

using SessionPtr = std::unique_ptr<SSL_SESSION, auth::FreeWith<SSL_SESSION_free>>;

std::string host_of(const std::string& address) {
  const std::string host = address.substr(0, address.rfind(':'));
  const bool has_brackets = host.size() > 2 && host.front() == '[' && host.back() == ']';
  return has_brackets ? host.substr(1, host.size() - 2) : host;
}

// Ends the TLS session and reads until the broker ends it too.  What the broker sends before, such as session tickets,
// shows that its side of the handshake is complete.
ClientResult<> finish(const OwnedFd& socket, SSL* tls) {
  ::SSL_shutdown(tls);
  ::shutdown(socket.get(), SHUT_WR);
  std::byte unexpected;
  while (::SSL_read(tls, &unexpected, 1) > 0) {
  }
  const int state = ::SSL_get_shutdown(tls);
  std::byte end;
  const bool is_over = (state & SSL_RECEIVED_SHUTDOWN) != 0 || ::recv(socket.get(), &end, 1, 0) == 0;
  if (!is_over) return client_error("the broker did not complete a handshake");
  return {};
}

// Runs the handshakes of one thread, one after the other.
class HandshakeLoop {
 public:
  HandshakeLoop(const Workload& workload, const Dialer& dialer, bool resumes)
      : workload_(workload), dialer_(dialer), resumes_(resumes) {}

  ClientResult<> once() {
    const auto socket = connect_to(workload_.bootstrap, kHandshakeTimeout);
    if (!socket) return socket.error();
    const auth::SslPtr tls = dialer_.security().tls()->new_connection(host_of(workload_.bootstrap));
    if (!tls) return client_error("cannot create a TLS client: out of memory");
    if (session_) ::SSL_set_session(tls.get(), session_.get());
    ::SSL_set_fd(tls.get(), socket->get());
    if (::SSL_connect(tls.get()) != 1) return client_error("TLS handshake failed: " + auth::openssl_reason());
    const auto finished = finish(*socket, tls.get());
    if (!finished) return finished;
    was_resumed_ = ::SSL_session_reused(tls.get()) == 1;
    if (resumes_) session_.reset(::SSL_get1_session(tls.get()));
    return {};
  }

  // Keeps an error in result() for the thread that joins this one.
  void until(steady_clock::time_point end) {
    while (result_ && steady_clock::now() < end) {
      result_ = once();
      if (!result_) return;
      ++count_;
      if (was_resumed_) ++resumed_;
    }
  }

  std::int64_t count() const { return count_; }
  std::int64_t resumed() const { return resumed_; }
  const ClientResult<>& result() const { return result_; }

 private:
  const Workload& workload_;
  const Dialer& dialer_;
  const bool resumes_;
  SessionPtr session_;
  bool was_resumed_ = false;  // In the last handshake.
  std::int64_t count_ = 0;
  std::int64_t resumed_ = 0;
  ClientResult<> result_;
};

ClientResult<std::chrono::nanoseconds> broker_cpu(const Workload& workload) {
  if (workload.cpu_of.empty()) return std::chrono::nanoseconds(0);
  return read_cpu_usage(workload.cpu_of);
}

}  // namespace

ClientResult<HandshakeReport> measure_handshakes(const Workload& workload, const Dialer& dialer, bool resumes) {
  // OpenSSL writes without MSG_NOSIGNAL.  A closed connection must be an error, not end the process.
  ::signal(SIGPIPE, SIG_IGN);
  std::vector<HandshakeLoop> loops;
  for (std::int32_t i = 0; i < workload.connections; ++i) {
    auto& loop = loops.emplace_back(workload, dialer, resumes);
    const auto first = loop.once();  // Does not count, because there is no session yet.
    if (!first) return first.error();
  }
  const auto cpu_before = broker_cpu(workload);
  if (!cpu_before) return cpu_before.error();
  const auto began = steady_clock::now();
  {
    std::vector<std::jthread> threads;
    for (auto& loop : loops) {
      threads.emplace_back([&loop, end = began + workload.duration] { loop.until(end); });
    }
  }
  HandshakeReport report;
  report.elapsed = steady_clock::now() - began;
  const auto cpu_after = broker_cpu(workload);
  if (!cpu_after) return cpu_after.error();
  report.broker_cpu = *cpu_after - *cpu_before;
  for (const auto& loop : loops) {
    if (!loop.result()) return loop.result().error();
    report.handshakes += loop.count();
    report.resumed += loop.resumed();
  }
  return report;
}

}  // namespace muir::server
