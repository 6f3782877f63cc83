#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>

#include <sys/epoll.h>

#include "compat-tests/bench/group_load/group_member.h"
#include "server/cli/bench/load_connection.h"
#include "server/client/connection/dialer.h"
#include "server/client/connection/socket.h"
#include "wire/base/owned_fd.h"

namespace muir::compat {

// The members of one group, each with a connection, and their event loop.  Its calls block.
// The first failure is kept in status().  After it, every call returns at once.
class MemberPool {
 public:
  using Action = void (GroupMember::*)();

  explicit MemberPool(std::size_t partitions) : partitions_(partitions) {}

  void add(const std::string& address, std::unique_ptr<GroupMember> member);
  // Closes the connection of the member that was added last.
  void remove_last() { connections_.pop_back(); }

  std::size_t size() const { return connections_.size(); }
  const GroupMember& member(std::size_t index) const { return *connections_[index].member; }

  // Lets one member act if it is idle.  Waits only while the number of requests in flight is at its limit.
  void start(std::size_t index, Action action);
  // Blocks until each member is idle or waits for the others.
  void await_responses();
  // Lets every idle member act, and awaits the responses.
  void run_round(Action action);
  // Runs rounds of heartbeats, at least one, until is_stable().
  void settle();
  // Takes responses, and sends what they ask for.
  void serve_until(Instant until);
  // Ends the commits, and awaits the last responses.
  void drain();

  // True if all members are idle at the same epoch, each partition has one owner, and the shares differ by at most one.
  bool is_stable() const;
  std::int64_t responses() const { return responses_; }
  std::int64_t removals() const;

  const server::ClientResult<>& status() const { return status_; }
  void expect(bool condition, const std::string& failure);

 private:
  struct Connection {
    GroupMember* member;
    server::LoadConnection load;  // Owns the member.
  };

  static bool is_busy(const GroupMember& member) { return !member.is_idle() && !member.waits_for_others(); }
  void keep(const server::ClientResult<>& result);
  void send(Connection& connection);
  void serve(Connection& connection);
  // Serves the connections that become ready first.  Returns false if none does before `until`.
  bool turn(Instant until);
  void await_event();

  const std::size_t partitions_;
  const server::Dialer dialer_;
  const OwnedFd poll_{::epoll_create1(EPOLL_CLOEXEC)};
  server::LoadConnection::Scratch scratch_ = server::LoadConnection::Scratch(4096);
  std::deque<Connection> connections_;
  std::size_t busy_ = 0;  // The number of members for which is_busy() holds.
  std::int64_t responses_ = 0;
  server::ClientResult<> status_;
};

}  // namespace muir::compat
