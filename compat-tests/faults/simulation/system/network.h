#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "compat-tests/faults/simulation/system/machine.h"

namespace muir::simulation {

class Socket;

// One direction between two machines.  Its faults are counts, because faults overlap.
struct Link {
  int cuts = 0;            // All packets are dropped.
  int dropping_syns = 0;   // Open connections work, and new ones time out.
  int refusing = 0;        // Open connections work, and new ones are refused.
  int losing_packets = 0;  // One packet in five is dropped.
  Duration added_delay{};  // Each packet takes up to this much longer.
  Duration time_per_byte = 1ns;
};

// A firewall in front of one port of a machine.  These are counts too.
struct PortFilter {
  int dropping = 0;   // All packets of other machines are dropped.
  int rejecting = 0;  // New connections of other machines are refused.
};

// The machines, their names, and the links between them.
class Network {
 public:
  // Adds a machine with a new address, and lets its name point to it.
  Machine& add_machine(const std::string& name);
  // Returns null if no machine has this address.
  Machine* find(std::uint32_t address);
  std::deque<Machine>& machines() { return machines_; }

  Link& link(const Machine& from, const Machine& to) { return links_[std::uint64_t{from.address} << 32 | to.address]; }
  // Returns whether a packet that is sent now arrives.
  bool draw_is_delivered(const Machine& from, const Machine& to);
  PortFilter filter_of(const Machine& machine, std::uint16_t port) const;
  Duration draw_delay(const Machine& from, const Machine& to);

  std::shared_ptr<Socket> make_socket(Machine& machine);
  // Returns the sockets of a machine, also closed ones that still send.
  std::vector<std::shared_ptr<Socket>> sockets_of(const Machine& machine);
  std::uint16_t next_port() { return static_cast<std::uint16_t>(20'000 + ports_used_++ % 40'000); }

  std::map<std::string, std::vector<std::uint32_t>> names;
  std::map<std::pair<std::uint32_t, std::uint16_t>, Socket*> listeners;
  std::map<std::pair<std::uint32_t, std::uint16_t>, PortFilter> filters;  // By address and port.
  Time last_unknown_address = -1h;  // A look-up has failed, and the process has never had the name's present address.
  Duration delay_max = 500us;
  std::size_t buffer_bytes = 64 << 10;  // For each direction at each socket.

 private:
  std::deque<Machine> machines_;
  std::unordered_map<std::uint64_t, Link> links_;
  std::vector<std::weak_ptr<Socket>> sockets_;
  unsigned ports_used_ = 0;
};

Network& network();

}  // namespace muir::simulation
