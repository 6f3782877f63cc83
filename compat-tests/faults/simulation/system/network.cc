#include "compat-tests/faults/simulation/system/network.h"

#include "compat-tests/faults/simulation/system/socket.h"

namespace muir::simulation {
namespace {

constexpr std::uint32_t kFirstAddress = 0x0a000001;  // 10.0.0.1

}  // namespace

Network& network() {
  static Network instance;
  return instance;
}

Machine& Network::add_machine(const std::string& name) {
  const auto address = static_cast<std::uint32_t>(kFirstAddress + machines_.size());
  names[name] = {address};
  return machines_.emplace_back(Machine{.name = name, .address = address, .disks = {{"", std::make_shared<Disk>()}}});
}

Machine* Network::find(std::uint32_t address) {
  return address - kFirstAddress < machines_.size() ? &machines_[address - kFirstAddress] : nullptr;
}

bool Network::draw_is_delivered(const Machine& from, const Machine& to) {
  const Link& used = link(from, to);
  return to.has_power && used.cuts == 0 && (used.losing_packets == 0 || scheduler().random.percent(80));
}

PortFilter Network::filter_of(const Machine& machine, std::uint16_t port) const {
  const auto found = filters.find({machine.address, port});
  return found != filters.end() ? found->second : PortFilter();
}

Duration Network::draw_delay(const Machine& from, const Machine& to) {
  return scheduler().random.between(10us, &from == &to ? 30us : delay_max + link(from, to).added_delay);
}

std::shared_ptr<Socket> Network::make_socket(Machine& machine) {
  auto socket = std::make_shared<Socket>(machine);
  if (sockets_.size() == sockets_.capacity()) std::erase_if(sockets_, [](const auto& old) { return old.expired(); });
  sockets_.push_back(socket);
  return socket;
}

std::vector<std::shared_ptr<Socket>> Network::sockets_of(const Machine& machine) {
  std::vector<std::shared_ptr<Socket>> found;
  for (const auto& known : sockets_)
    if (auto socket = known.lock(); socket && &socket->machine() == &machine) found.push_back(std::move(socket));
  return found;
}

}  // namespace muir::simulation
