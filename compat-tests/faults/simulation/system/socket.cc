#include "compat-tests/faults/simulation/system/socket.h"

#include <algorithm>

#include "compat-tests/faults/simulation/system/journal.h"

namespace muir::simulation {
namespace {

constexpr Duration kFirstSynPause = 1s;
constexpr Duration kConnectTimeout = 127s;
constexpr Duration kFirstRetransmissionPause = 200ms;
constexpr Duration kRetransmissionTimeout = 924s;
constexpr Duration kProbeCheckInterval = 2s;
constexpr std::size_t kSegmentBytesMax = 1460;

}  // namespace

void Socket::schedule(Duration delay, void (Socket::*step)()) {
  scheduler().after(delay, [self = shared_from_this(), step] {
    if (self->state_ != State::aborted) ((*self).*step)();
  });
}

Outcome Socket::bind(std::uint16_t port) {
  if (network().listeners.contains({machine_.address, port})) return -EADDRINUSE;
  port_ = port != 0 ? port : network().next_port();
  return 0;
}

Outcome Socket::listen() {
  if (network().listeners.try_emplace({machine_.address, port_}, this).first->second != this) return -EADDRINUSE;
  state_ = State::listening;
  return 0;
}

std::shared_ptr<Socket> Socket::accept() {
  if (backlog_.empty()) return nullptr;
  std::shared_ptr<Socket> accepted = std::move(backlog_.front());
  backlog_.pop_front();
  return accepted;
}

Outcome Socket::connect(std::uint32_t address, std::uint16_t port) {
  remote_ = address >> 24 == 127 ? &machine_ : network().find(address);
  if (remote_ == nullptr) return -EHOSTUNREACH;
  port_ = network().next_port();
  remote_port_ = port;
  state_ = State::connecting;
  last_heard_ = now();
  const Duration there = network().draw_delay(machine_, *remote_);
  schedule(there + network().draw_delay(*remote_, machine_), &Socket::deliver_syn);
  return -EINPROGRESS;
}

bool Socket::is_blocked() const {
  if (is_silenced_ || network().filters.empty() || remote_ == &machine_) return is_silenced_;
  return network().filter_of(machine_, port_).dropping + network().filter_of(*remote_, remote_port_).dropping > 0;
}

void Socket::deliver_syn() {
  const Link& link = network().link(machine_, *remote_);
  if (link.dropping_syns > 0 || !draw_reaches_peer() || !draw_hears_peer()) {
    const Duration waited = now() - last_heard_;
    return waited < kConnectTimeout ? schedule(waited + kFirstSynPause, &Socket::deliver_syn) : abort(ETIMEDOUT);
  }
  const auto listener = network().listeners.find({remote_->address, remote_port_});
  const bool is_rejected = remote_ != &machine_ && network().filter_of(*remote_, remote_port_).rejecting > 0;
  if (link.refusing > 0 || is_rejected || listener == network().listeners.end()) return abort(ECONNREFUSED);
  const std::shared_ptr<Socket> peer = network().make_socket(*remote_);
  peer->remote_ = &machine_;
  peer->port_ = remote_port_;
  peer->remote_port_ = port_;
  peer->peer_ = weak_from_this();
  peer_ = peer;
  peer->establish();
  establish();
  listener->second->backlog_.push_back(peer);
  listener->second->announce();
}

void Socket::establish() {
  state_ = State::connected;
  last_heard_ = now();
  schedule(kProbeCheckInterval, &Socket::probe_peer);
  announce();
}

Outcome Socket::peek(std::span<char> into) {
  if (!received_.empty()) return static_cast<Outcome>(received_.copy(into.data(), into.size()));
  if (error_ != 0) return -take_error();
  return has_received_end_ || state_ == State::aborted ? 0 : -EAGAIN;
}

Outcome Socket::read(std::span<char> into) {
  const Outcome count = peek(into);
  if (count > 0) received_.erase(0, static_cast<std::size_t>(count));
  if (const auto sender = std::exchange(blocked_sender_, nullptr))
    sender->schedule(network().draw_delay(machine_, *remote_), &Socket::deliver_segments);
  return count;
}

Outcome Socket::write(std::string_view bytes) {
  if (error_ != 0) return -take_error();
  if (state_ == State::connecting) return -EAGAIN;
  if (state_ != State::connected || has_sent_end_) return -EPIPE;
  const std::string_view taken = bytes.substr(0, network().buffer_bytes - unsent_bytes_);
  was_full_ = was_full_ || taken.size() < bytes.size();
  if (taken.empty()) return bytes.empty() ? 0 : -EAGAIN;
  add_to_digest(std::hash<std::string_view>()(taken));
  Random& random = scheduler().random;
  for (std::string_view rest = taken; !rest.empty();) {
    const std::size_t size =
        std::min(kSegmentBytesMax, random.percent(3) ? 1 + random.below(rest.size()) : rest.size());
    enqueue(rest.substr(0, size));
    rest.remove_prefix(size);
  }
  return std::ssize(taken);
}

void Socket::enqueue(std::string_view bytes) {
  Time arrival = now() + network().draw_delay(machine_, *remote_);
  if (!unsent_.empty()) arrival = std::max(arrival, unsent_.back().arrival);
  arrival += network().link(machine_, *remote_).time_per_byte * std::ssize(bytes);
  if (unsent_.empty()) schedule(arrival - now(), &Socket::deliver_segments);
  unsent_.push_back({std::string(bytes), arrival});
  unsent_bytes_ += bytes.size();
}

void Socket::deliver_segments() {
  const std::shared_ptr<Socket> peer = peer_.lock();
  for (; !unsent_.empty(); unsent_.pop_front()) {
    const Segment& segment = unsent_.front();
    if (segment.arrival > now()) return schedule(segment.arrival - now(), &Socket::deliver_segments);
    if (!draw_reaches_peer()) return retransmit_later();
    if (!peer || peer->state_ == State::aborted || (peer->is_closed_ && !segment.bytes.empty()))
      return draw_hears_peer() ? abort(ECONNRESET) : retransmit_later();
    stalled_since_.reset();
    if (peer->received_.size() >= network().buffer_bytes) {
      peer->blocked_sender_ = shared_from_this();
      return;
    }
    peer->received_ += segment.bytes;
    peer->has_received_end_ = peer->has_received_end_ || segment.bytes.empty();
    peer->last_heard_ = now();
    peer->announce();
    unsent_bytes_ -= segment.bytes.size();
    if (std::exchange(was_full_, false)) announce();
  }
}

void Socket::retransmit_later() {
  if (!stalled_since_) stalled_since_ = now();
  const Duration waited = now() - *stalled_since_;
  const Duration timeout = options.user_timeout > 0s ? options.user_timeout : kRetransmissionTimeout;
  if (waited >= timeout) return abort(ETIMEDOUT);
  schedule(std::min(waited + kFirstRetransmissionPause, timeout - waited), &Socket::deliver_segments);
}

Duration Socket::retransmission_time() const { return now() - stalled_since_.value_or(now()); }

void Socket::probe_peer() {
  if (is_closed_) return;
  const Duration idle = now() - last_heard_;
  if (options.keeps_alive && unsent_.empty() && idle >= options.keep_idle) {
    const std::shared_ptr<Socket> peer = peer_.lock();
    const bool has_response = draw_reaches_peer() && draw_hears_peer();
    if (has_response && (!peer || peer->state_ == State::aborted)) return abort(ECONNRESET);
    if (!has_response && idle >= options.keep_idle + options.keep_count * options.keep_interval)
      return abort(ETIMEDOUT);
    if (has_response) last_heard_ = now();
  }
  schedule(kProbeCheckInterval, &Socket::probe_peer);
}

void Socket::shut_down(bool also_reading) {
  if (state_ != State::connected) return abort(error_);
  if (!std::exchange(has_sent_end_, true)) enqueue("");
  if (!also_reading) return;
  has_received_end_ = true;
  announce();
}

void Socket::close() {
  OpenFile::close();
  is_closed_ = true;
  if (state_ != State::connected || received_.empty()) return shut_down(true);
  abort(0);  // Unread bytes cause a reset, which is sent only once.
  if (const auto peer = peer_.lock(); peer && draw_reaches_peer())
    scheduler().after(network().draw_delay(machine_, *remote_), [peer] { peer->abort(ECONNRESET); });
}

void Socket::abort(int error) {
  if (state_ == State::listening) network().listeners.erase({machine_.address, port_});
  if (std::exchange(state_, State::aborted) == State::aborted) return;
  error_ = error;
  while (const auto waiting = accept()) waiting->close();
  if (const auto sender = std::exchange(blocked_sender_, nullptr)) sender->retransmit_later();
  announce();
}

void Socket::silence() {
  if (state_ != State::connected) return;
  is_silenced_ = true;
  if (const auto peer = peer_.lock()) peer->is_silenced_ = true;
}

bool Socket::is_intact() const {
  const auto is_open = [](const Socket& side) { return side.state_ == State::connected && !side.has_sent_end_; };
  const std::shared_ptr<Socket> peer = peer_.lock();
  return !is_silenced_ && is_open(*this) && peer && is_open(*peer);
}

std::uint32_t Socket::events() const {
  std::uint32_t events = 0;
  if (error_ != 0) events |= EPOLLERR;
  if (state_ == State::aborted) events |= EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLHUP;
  if (!received_.empty() || !backlog_.empty()) events |= EPOLLIN;
  if (has_received_end_) events |= EPOLLIN | EPOLLRDHUP;
  if (has_received_end_ && has_sent_end_) events |= EPOLLHUP;
  if (state_ == State::connected && unsent_bytes_ < network().buffer_bytes) events |= EPOLLOUT;
  return events;
}

}  // namespace muir::simulation
