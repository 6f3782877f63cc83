#include "compat-tests/bench/group_load/member_pool.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <utility>
#include <vector>

#include <poll.h>

#include "server/client/connection/broker_client.h"

namespace muir::compat {
namespace {

constexpr std::chrono::seconds kTimeout{90};  // For a response, and for a stable assignment.
// Apache Kafka fails a write that has waited for 5 s, so 10,000 members must not join at the same moment.
constexpr std::size_t kInFlightMax = 500;
constexpr int kEventsMax = 512;

}  // namespace

void MemberPool::keep(const server::ClientResult<>& result) {
  if (status_ && !result) status_ = result;
}

void MemberPool::expect(bool condition, const std::string& failure) {
  if (!condition) keep(server::client_error(failure));
}

void MemberPool::add(const std::string& address, std::unique_ptr<GroupMember> member) {
  if (!status_) return;
  auto client = server::BrokerClient::connect(address, dialer_);
  if (!client) return keep(client.error());
  GroupMember* const added = member.get();
  connections_.push_back({added, {std::move(*client).release(), std::move(member), 1, scratch_}});
  epoll_event event{.events = EPOLLIN, .data = {.ptr = &connections_.back()}};
  if (::epoll_ctl(poll_.get(), EPOLL_CTL_ADD, connections_.back().load.fd(), &event) != 0) {
    keep(server::client_system_error("epoll_ctl"));
  }
}

// Only the SyncGroup request of a leader can be larger than the socket's buffer.
void MemberPool::send(Connection& connection) {
  keep(connection.load.send_due(true));
  while (status_ && connection.load.wants_to_write()) {
    pollfd writable{.fd = connection.load.fd(), .events = POLLOUT};
    expect(::poll(&writable, 1, std::chrono::milliseconds(kTimeout).count()) == 1, "the broker does not read");
    keep(connection.load.send_due(true));
  }
  if (is_busy(*connection.member)) ++busy_;
}

void MemberPool::serve(Connection& connection) {
  if (is_busy(*connection.member)) --busy_;
  keep(connection.load.receive([&](const server::LoadConnection::Completed&) { ++responses_; }));
  send(connection);
}

bool MemberPool::turn(Instant until) {
  const Instant now = system_clock().now();
  const auto wait = std::chrono::ceil<std::chrono::milliseconds>(std::max(until, now) - now);
  std::array<epoll_event, kEventsMax> events;
  const int count = ::epoll_wait(poll_.get(), events.data(), kEventsMax, static_cast<int>(wait.count()));
  if (count < 0 && errno != EINTR) keep(server::client_system_error("epoll_wait"));
  for (int i = 0; i < count; ++i) serve(*static_cast<Connection*>(events[static_cast<std::size_t>(i)].data.ptr));
  return count != 0;
}

void MemberPool::await_event() {
  if (!turn(system_clock().now() + kTimeout)) keep(server::client_error("a request got no response"));
}

void MemberPool::start(std::size_t index, Action action) {
  while (status_ && busy_ >= kInFlightMax) await_event();
  if (!status_ || !member(index).is_idle()) return;
  (connections_[index].member->*action)();
  send(connections_[index]);
}

void MemberPool::await_responses() {
  while (status_ && busy_ > 0) await_event();
}

void MemberPool::run_round(Action action) {
  for (std::size_t index = 0; index < size(); ++index) start(index, action);
  if (status_ && busy_ == 0) await_event();  // All wait for the end of a rebalance.
  await_responses();
}

void MemberPool::settle() {
  const Instant deadline = system_clock().now() + kTimeout;
  do {
    run_round(&GroupMember::heartbeat);
    expect(system_clock().now() < deadline, "the assignment does not become stable");
  } while (status_ && !is_stable());
}

void MemberPool::serve_until(Instant until) {
  while (status_ && system_clock().now() < until) turn(until);
}

void MemberPool::drain() {
  for (const Connection& connection : connections_) connection.member->begin_drain();
  await_responses();
}

bool MemberPool::is_stable() const {
  const std::size_t share = partitions_ / size();
  std::vector<int> owners(partitions_);
  for (const Connection& connection : connections_) {
    const GroupMember& one = *connection.member;
    if (!one.is_idle() || one.epoch() <= 0 || one.epoch() != member(0).epoch()) return false;
    if (one.partitions().size() != share && one.partitions().size() != share + 1) return false;
    for (const std::int32_t partition : one.partitions()) {
      if (partition < 0 || partition >= std::ssize(owners)) return false;
      ++owners[static_cast<std::size_t>(partition)];
    }
  }
  return std::ranges::all_of(owners, [](int count) { return count == 1; });
}

std::int64_t MemberPool::removals() const {
  std::int64_t total = 0;
  for (const Connection& connection : connections_) total += connection.member->removals();
  return total;
}

}  // namespace muir::compat
