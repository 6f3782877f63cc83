#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "compat-tests/faults/simulation/system/network.h"
#include "compat-tests/faults/simulation/system/open_file.h"

namespace muir::simulation {

// The time-outs of tcp(7), with the defaults of Linux.
struct TcpOptions {
  Duration user_timeout{};
  bool keeps_alive = false;
  Duration keep_idle = 7200s;
  Duration keep_interval = 75s;
  int keep_count = 9;
};

// A TCP socket that never blocks.  It retransmits with a growing pause, also after close(), so bytes can arrive long
// after their sender has given up.
class Socket final : public OpenFile, public std::enable_shared_from_this<Socket> {
 public:
  explicit Socket(Machine& machine) : machine_(machine) {}

  Outcome bind(std::uint16_t port);
  Outcome listen();
  // Returns null if no connection waits.
  std::shared_ptr<Socket> accept();
  Outcome connect(std::uint32_t address, std::uint16_t port);

  Outcome peek(std::span<char> into);
  Outcome read(std::span<char> into) override;
  Outcome write(std::string_view bytes) override;
  void shut_down(bool also_reading);
  void close() override;
  std::uint32_t events() const override;
  int take_error() { return std::exchange(error_, 0); }
  std::size_t available() const { return received_.size(); }

  // Ends the connection on this side only, without a packet.  The peer gets a reset when it sends.
  void abort(int error);
  // Drops all further packets of this connection in both directions, as a firewall does that has forgotten it.
  void silence();
  bool is_silenced() const { return is_silenced_; }
  // Returns whether both sides are open, and the connection is not silenced.
  bool is_intact() const;

  // Returns for how long the oldest unacknowledged segment has been retransmitted.
  Duration retransmission_time() const;

  Machine& machine() const { return machine_; }
  std::uint16_t port() const { return port_; }
  const Machine* remote() const { return remote_; }
  std::uint16_t remote_port() const { return remote_port_; }

  TcpOptions options;

 private:
  enum class State { unused, listening, connecting, connected, aborted };

  struct Segment {
    std::string bytes;  // Empty for the end of the stream.
    Time arrival;
  };

  void schedule(Duration delay, void (Socket::*step)());
  void deliver_syn();
  void establish();
  void enqueue(std::string_view bytes);
  void deliver_segments();
  void retransmit_later();
  void probe_peer();
  bool is_blocked() const;
  bool draw_reaches_peer() { return !is_blocked() && network().draw_is_delivered(machine_, *remote_); }
  bool draw_hears_peer() { return !is_blocked() && network().draw_is_delivered(*remote_, machine_); }

  Machine& machine_;
  Machine* remote_ = nullptr;
  std::uint16_t port_ = 0;
  std::uint16_t remote_port_ = 0;
  State state_ = State::unused;
  std::weak_ptr<Socket> peer_;
  std::list<std::shared_ptr<Socket>> backlog_;

  std::list<Segment> unsent_;
  std::size_t unsent_bytes_ = 0;
  std::optional<Time> stalled_since_;
  bool was_full_ = false;
  bool has_sent_end_ = false;

  std::string received_;
  std::shared_ptr<Socket> blocked_sender_;  // The peer, while it waits for space in received_.
  Time last_heard_{};
  bool has_received_end_ = false;

  int error_ = 0;
  bool is_closed_ = false;
  bool is_silenced_ = false;
};

}  // namespace muir::simulation
