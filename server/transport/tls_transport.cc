#include "server/transport/tls_transport.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <optional>
#include <utility>

#include <unistd.h>

#include "auth/tls/tls_filter.h"
#include "server/runtime/pool.h"
#include "server/transport/client_certificates.h"
#include "server/transport/errc.h"
#include "server/transport/handshake_queue.h"
#include "server/transport/kernel_tls.h"

namespace muir::server {
namespace {

constexpr std::size_t kHandshakeReadBytes = 16 * 1024;
constexpr std::size_t kLingerBytesMax = 64 * 1024;  // The maximum to read from a peer after a failed handshake.

using Progress = auth::TlsFilter::Progress;

// A handshake that has begun skips the queue for so many steps.  A client's messages may arrive one by one.
constexpr std::uint8_t kPriorityStepsMax = 8;

// Returns whether a server's output is a HelloRetryRequest, by the beginning of its fixed random number (RFC 8446).
bool asks_for_another_hello(ByteView out) {
  constexpr std::size_t kRandomAt = 11;
  return out.size() > kRandomAt && as_text(out.subspan(kRandomAt)).starts_with("\xCF\x21\xAD\x74\xE5\x9A\x61\x11");
}

// A transport that encrypts and decrypts the bytes of another transport.  It keeps received bytes until the connection
// reads them; between requests there are none.  Where it can, the kernel encrypts instead of the filter (ADR 079).
class TlsTransport final : public Transport {
 public:
  // `party` is what the connections of this side share, and on the client's side the server's host and port.
  template <class... Party>
  TlsTransport(std::unique_ptr<Transport> socket, TlsWorkbench& bench, Party&&... party)
      : socket_(std::move(socket)), filter_(std::forward<Party>(party)...), bench_(&bench) {}

  Task<Result<auth::Principal>> handshake() override {
    const auto done = co_await shake_hands_or_reject();
    if (!done) co_return done.error();
    co_return filter_.principal();
  }

  Task<Result<>> read_client_hello() override {
    filter_.pause_at_client_hello();
    return shake_hands_or_reject();
  }
  void use_credentials(const std::shared_ptr<const auth::TlsCredentials>& credentials, bool is_login) override {
    filter_.use_credentials(credentials, is_login);
  }
  std::chrono::nanoseconds handshake_time() const override { return handshake_time_; }
  bool has_peer_certificate() const override { return filter_.has_peer_certificate(); }

  Result<std::size_t> try_read(MutableByteView into) override;
  std::size_t available() const override { return filter_.pending() + unread_.size() + socket_->available(); }
  void set_corked(bool is_corked) override { socket_->set_corked(is_corked); }
  Result<std::size_t> try_write(std::span<const iovec> pieces) override;
  Result<std::size_t> try_send_file(int fd, std::int64_t position, std::size_t size) override;

  // The socket does not report again bytes that were already received, so check those first.
  Task<Result<>> wait_readable() override {
    if (is_closed_) co_return NetErrc::closed_by_us;
    if (filter_.pending() > 0 || !unread_.empty()) co_return ok();
    co_return co_await socket_->wait_readable();
  }
  Task<Result<>> wait_writable() override { return socket_->wait_writable(); }

  bool is_closed_by_peer() override;
  void close() override;
  void leave_shard() override { socket_->leave_shard(); }
  void join_shard(Shard& shard, TlsWorkbench& bench) override {
    bench_ = &bench;
    socket_->join_shard(shard, bench);
  }
  int fd() const override { return socket_->fd(); }
  std::string failure() const override { return filter_.reason(); }
  std::string server_name() const override { return filter_.server_name(); }
  auth::TlsFilter& filter() { return filter_; }
  void use_queue(HandshakeQueue& queue) { queue_ = &queue; }
  void set_owner(std::shared_ptr<const CpuOwner> owner) { owner_ = std::move(owner); }

 private:
  Task<Result<>> shake_hands_or_reject();
  Task<Result<>> shake_hands();
  Task<Result<Progress>> take_step();
  Task<Result<Progress>> continue_handshake();
  Task<Result<>> await_more();
  bool is_abandoned_hello();
  Task<void> turn_away();
  static bool is_refusal(const Error& error) {
    return error == auth::TlsErrc::handshake_failed || error == auth::TlsErrc::unknown_principal;
  }
  Result<ByteView> receive(std::size_t bytes_max);
  Result<std::size_t> seal(ByteView plain);
  Result<> flush();
  void flush_what_filter_said();
  void keep(ByteView left) { unread_ = OwnedBytes(left.begin(), left.end()); }

  const std::unique_ptr<Transport> socket_;
  auth::TlsFilter filter_;
  TlsWorkbench* bench_;
  HandshakeQueue* queue_ = nullptr;         // Null on the client's side.
  HandshakeQueue::Place* place_ = nullptr;  // Set while the handshake waits in it.
  OwnedBytes unread_;                       // Received and not yet processed by the filter.
  OwnedBytes unsent_;                       // Encrypted and not yet sent, from unsent_from_ on.
  std::size_t unsent_from_ = 0;
  std::size_t owed_ = 0;  // The number of plain bytes in unsent_ that are not yet reported to the caller as sent.
  std::shared_ptr<const CpuOwner> owner_;      // The tenant that the client has named, during the handshake.
  std::chrono::nanoseconds handshake_time_{};  // On the pool.
  std::uint8_t priority_steps_ = 0;
  bool has_begun_ = false;   // The server has accepted a ClientHello.
  bool is_on_pool_ = false;  // Another thread uses the filter.
  bool is_closed_ = false;
  bool kernel_encrypts_ = false;
};

// Reads from the socket into the memory that the shard's connections share.  The caller must keep() what it does not
// process.
Result<ByteView> TlsTransport::receive(std::size_t bytes_max) {
  if (bench_->received.empty()) bench_->received.resize(TlsWorkbench::kBytes);
  const auto count =
      socket_->try_read(MutableByteView(bench_->received).first(std::min(bytes_max, TlsWorkbench::kBytes)));
  if (!count) return count.error();
  return ByteView(bench_->received).first(*count);
}

// Sends the encrypted bytes.  Returns the memory to the workbench when all are sent.
Result<> TlsTransport::flush() {
  if (kernel_encrypts_) unsent_.clear();  // The filter no longer knows the number of the next record.
  while (unsent_from_ < unsent_.size()) {
    const iovec piece{unsent_.data() + unsent_from_, unsent_.size() - unsent_from_};
    const auto taken = socket_->try_write({&piece, 1});
    if (!taken) return taken.error();
    unsent_from_ += *taken;
  }
  unsent_.clear();
  unsent_from_ = 0;
  if (unsent_.capacity() > bench_->sealed.capacity()) std::swap(unsent_, bench_->sealed);
  unsent_ = OwnedBytes();
  return ok();
}

Task<Result<>> TlsTransport::await_more() {
  const auto sent = flush();
  if (!sent && sent.error() != NetErrc::would_block) co_return sent.error();
  // If the peer does not read our part of the handshake, wait for it before reading more.
  if (!sent) co_return co_await socket_->wait_writable();
  co_return co_await socket_->wait_readable();
}

// A client that has given up in the queue needs no signature.  Other protocols reach the filter, which names the
// mistake.
bool TlsTransport::is_abandoned_hello() {
  constexpr std::byte kHandshakeRecord{22};
  if (queue_ == nullptr || has_begun_) return false;
  return (filter_.is_paused() || unread_.front() == kHandshakeRecord) && socket_->is_closed_by_peer();
}

// A signature costs as much as a hundred small requests, so a server's steps run on the pool.  Only a ClientHello that
// names the owner is read here.
Task<Result<Progress>> TlsTransport::continue_handshake() {
  const OwnedBytes received = std::exchange(unread_, {});
  ByteView in = received;
  OwnedBytes out;
  Result<Progress> progress = Progress::needs_more;
  const auto step = [&] { progress = filter_.handshake(in, out); };
  if (queue_ == nullptr || filter_.will_pause()) {
    step();
  } else {
    is_on_pool_ = true;
    handshake_time_ += co_await queue_->pool().run_for(owner_.get(), step);
    is_on_pool_ = false;
    if (is_closed_) co_return NetErrc::closed_by_us;
  }
  has_begun_ = has_begun_ || (!out.empty() && !asks_for_another_hello(out));
  unsent_.insert(unsent_.end(), out.begin(), out.end());
  keep(in);
  co_return progress;
}

// Waits for the turn of this handshake, and gives the filter what has arrived.
Task<Result<Progress>> TlsTransport::take_step() {
  std::optional<HandshakeQueue::Place> place;
  const bool has_priority = (has_begun_ || filter_.will_pause()) && priority_steps_ < kPriorityStepsMax;
  if (queue_ == nullptr || is_closed_ || has_priority) {
    ++priority_steps_;
    co_await YieldToLoop(YieldToLoop::Line::unauthenticated);
  } else {
    place_ = &place.emplace(*queue_, owner_.get());
    co_await place->wait();
    place_ = nullptr;
  }
  if (is_closed_) co_return NetErrc::closed_by_us;
  if (!filter_.is_paused()) {
    const auto received = receive(kHandshakeReadBytes);
    if (!received && received.error() == NetErrc::would_block) co_return Progress::needs_more;
    if (!received) co_return received.error();
    keep(*received);
  }
  if (is_abandoned_hello()) co_return NetErrc::closed_by_peer;
  co_return co_await continue_handshake();
}

Task<Result<>> TlsTransport::shake_hands_or_reject() {
  const auto done = co_await shake_hands();
  owner_ = nullptr;
  if (!done && is_refusal(done.error())) co_await turn_away();
  co_return done;
}

// Returns when the handshake is done or paused.
Task<Result<>> TlsTransport::shake_hands() {
  const auto connected = co_await socket_->handshake();
  if (!connected) co_return connected.error();
  Result<Progress> progress = Progress::needs_more;
  if (filter_.is_client()) progress = co_await continue_handshake();  // A client sends the first message.
  if (filter_.is_paused()) progress = co_await take_step();
  while (progress && *progress == Progress::needs_more) {
    const auto more = co_await await_more();
    if (!more) co_return more.error();
    progress = co_await take_step();
    if (progress && filter_.is_paused()) co_return ok();
  }
  if (!progress) co_return progress.error();
  const auto sent = flush();
  if (!sent && sent.error() != NetErrc::would_block) co_return sent.error();
  const auto key = filter_.take_send_key();
  kernel_encrypts_ = key && sent && encrypt_in_kernel(socket_->fd(), *key);
  co_return ok();
}

// Sends the alert that gives the reason for a failed handshake.  Closing a socket with unread bytes resets the
// connection, and the peer would lose the alert.  Therefore this reads what the peer still sends, up to a limit.  The
// connection's authentication deadline limits the time.
Task<void> TlsTransport::turn_away() {
  std::size_t heard = 0;
  static_cast<void>(flush());
  socket_->end_sending();
  while (heard < kLingerBytesMax) {
    const auto received = receive(kHandshakeReadBytes);
    if (received) {
      heard += received->size();
    } else if (received.error() != NetErrc::would_block) {
      co_return;
    } else {
      const auto more = co_await socket_->wait_readable();
      if (!more) co_return;
    }
  }
}

Result<std::size_t> TlsTransport::try_read(MutableByteView into) {
  if (is_closed_) return NetErrc::closed_by_us;
  // The kernel keeps its key, so a client that asks for a new one has to connect again.
  if (kernel_encrypts_ && filter_.owes_key_update()) return NetErrc::closed_by_us;
  const OwnedBytes held = std::exchange(unread_, {});
  ByteView in = held;
  std::size_t done = 0;
  for (bool is_socket_empty = false;;) {
    const auto count = filter_.decrypt(in, into.subspan(done), unsent_);
    if (!count && done == 0 && count.error() == auth::TlsErrc::closed) return NetErrc::closed_by_peer;
    if (!count && done == 0) return count.error();
    if (!count) break;
    done += *count;
    if (done == into.size() || (done > 0 && is_socket_empty)) break;
    const std::size_t wanted = std::min(into.size() - done, TlsWorkbench::kBytes);
    const auto received = receive(wanted);
    if (!received && done == 0) {
      flush_what_filter_said();
      return received.error();
    }
    if (!received) break;
    in = *received;
    is_socket_empty = in.size() < wanted;
  }
  keep(in);
  flush_what_filter_said();
  return done;
}

// Sends what the filter has produced itself: the response to a key update, or the refusal of a renegotiation.  No
// response of the broker depends on it, so errors are ignored.
void TlsTransport::flush_what_filter_said() {
  if (!unsent_.empty() && owed_ == 0) static_cast<void>(flush());
}

// Encrypts `plain` and sends it.  It reports the bytes to the caller only when all are sent.  Until then the caller
// repeats the call with the same bytes, which are ignored.
Result<std::size_t> TlsTransport::seal(ByteView plain) {
  if (is_closed_) return NetErrc::closed_by_us;
  if (owed_ == 0) {
    const auto before = flush();
    if (!before) return before.error();
    unsent_ = std::exchange(bench_->sealed, {});
    const auto sealed = filter_.encrypt(plain, unsent_);
    if (!sealed) return sealed.error();
    owed_ = plain.size();
  }
  const auto sent = flush();
  if (!sent) return sent.error();
  return std::exchange(owed_, 0);
}

Result<std::size_t> TlsTransport::try_write(std::span<const iovec> pieces) {
  if (kernel_encrypts_) return socket_->try_write(pieces);
  if (owed_ > 0) return seal({});
  if (pieces.size() == 1) {
    const ByteView only(static_cast<const std::byte*>(pieces[0].iov_base), pieces[0].iov_len);
    return seal(only.first(std::min(only.size(), TlsWorkbench::kBytes)));
  }
  bench_->plain.resize(TlsWorkbench::kBytes);
  std::size_t bytes = 0;
  for (const iovec& piece : pieces) {
    const std::size_t part = std::min(piece.iov_len, TlsWorkbench::kBytes - bytes);
    if (part > 0) std::memcpy(bench_->plain.data() + bytes, piece.iov_base, part);
    bytes += part;
    if (bytes == TlsWorkbench::kBytes) break;
  }
  return seal(ByteView(bench_->plain).first(bytes));
}

Result<std::size_t> TlsTransport::try_send_file(int fd, std::int64_t position, std::size_t size) {
  if (kernel_encrypts_) return socket_->try_send_file(fd, position, size);
  if (owed_ > 0) return seal({});
  bench_->plain.resize(TlsWorkbench::kBytes);
  for (;;) {
    const ssize_t count = ::pread(fd, bench_->plain.data(), std::min(size, TlsWorkbench::kBytes), position);
    if (count > 0) return seal(ByteView(bench_->plain).first(static_cast<std::size_t>(count)));
    if (count == 0) return NetErrc::file_ended;
    if (errno != EINTR) return last_system_error();
  }
}

// The peer's close_notify is a record like any other, so received bytes have to be decrypted to find it.
bool TlsTransport::is_closed_by_peer() {
  if (is_closed_) return true;
  const OwnedBytes held = std::exchange(unread_, {});
  ByteView in = held;
  for (;;) {
    const auto has_plaintext = filter_.look_for_plaintext(in, unsent_);
    if (!has_plaintext) return true;
    if (*has_plaintext == Progress::done) {
      keep(in);
      return false;
    }
    const auto received = receive(kHandshakeReadBytes);
    if (!received) return received.error() != NetErrc::would_block;
    in = *received;
  }
}

void TlsTransport::close() {
  if (std::exchange(is_closed_, true)) return;
  if (place_ != nullptr) place_->leave();
  if (kernel_encrypts_) {
    send_close_notify(socket_->fd());
  } else if (owed_ == 0 && !is_on_pool_) {
    // The peer would take a close_notify in the middle of a response for the response's end.
    filter_.close(unsent_);
    static_cast<void>(flush());
  }
  unsent_ = OwnedBytes();
  unread_ = OwnedBytes();
  socket_->close();
}

}  // namespace

std::unique_ptr<Transport> tls_transport(Shard& shard, int connected_fd,
                                         std::shared_ptr<const auth::TlsContext> context, TlsWorkbench& bench) {
  return std::make_unique<TlsTransport>(plain_transport(shard, connected_fd), bench, std::move(context));
}

void reject_revoked(Transport& transport, std::shared_ptr<const auth::Revocations> revocations) {
  if (auto* const tls = dynamic_cast<TlsTransport*>(&transport)) tls->filter().use_revocations(std::move(revocations));
}

void use_handshake_queue(Transport& transport, HandshakeQueue& queue) {
  if (auto* const tls = dynamic_cast<TlsTransport*>(&transport)) tls->use_queue(queue);
}

void set_handshake_owner(Transport& transport, std::shared_ptr<const CpuOwner> owner) {
  if (auto* const tls = dynamic_cast<TlsTransport*>(&transport)) tls->set_owner(std::move(owner));
}

std::string client_certificate_ids(Transport& transport) {
  auto* const tls = dynamic_cast<TlsTransport*>(&transport);
  return tls != nullptr ? tls->filter().peer_certificate_ids() : std::string();
}

std::unique_ptr<Transport> tls_client_transport(std::unique_ptr<Transport> socket,
                                                std::shared_ptr<const auth::TlsClient> client,
                                                const PeerAddress& server, TlsWorkbench& bench) {
  return std::make_unique<TlsTransport>(std::move(socket), bench, std::move(client), server.host, server.port);
}

}  // namespace muir::server
