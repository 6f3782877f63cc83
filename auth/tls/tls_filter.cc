#include "auth/tls/tls_filter.h"

#include <algorithm>
#include <utility>

#include <openssl/err.h>

#include "auth/tls/byte_bio.h"
#include "auth/tls/trust/certificate_ids.h"

namespace muir::auth {
namespace {

constexpr std::byte kHandshakeRecord{0x16};

bool is_in_host_name(char c) {
  return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_' || c == '.';
}

class TlsCategory final : public boost::system::error_category {
 public:
  const char* name() const noexcept override { return "tls"; }
  std::string message(int value) const override {
    switch (static_cast<TlsErrc>(value)) {
      case TlsErrc::closed:
        return "closed by peer";
      case TlsErrc::not_tls:
        return "not a TLS handshake";
      case TlsErrc::handshake_failed:
        return "TLS handshake failed";
      case TlsErrc::unknown_principal:
        return "no principal mapping rule matches the certificate";
      case TlsErrc::record_invalid:
        return "TLS record is invalid";
      case TlsErrc::no_memory:
        return "not enough memory for a TLS connection";
    }
    return "unknown";
  }
};

}  // namespace

Error make_error_code(TlsErrc errc) {
  static const TlsCategory category;
  return {static_cast<int>(errc), category};
}

// For the time of one call OpenSSL sees the caller's bytes.
class TlsFilter::Call {
 public:
  Call(TlsFilter& filter, ByteView& in, OwnedBytes& out) : bio_(::SSL_get_rbio(filter.ssl_.get())), in_(in) {
    io_ = {in, &out};
    ByteBio::attach(bio_, &io_);
    if (::ERR_peek_error() != 0) ::ERR_clear_error();  // Clearing an empty queue costs four times as much.
  }
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;
  ~Call() {
    in_ = io_.in;
    ByteBio::attach(bio_, nullptr);
  }

  bool has_input() const { return !io_.in.empty(); }

 private:
  BIO* const bio_;
  ByteView& in_;
  ByteBio io_;
};

TlsFilter::TlsFilter(std::shared_ptr<const TlsClient> client, const std::string& host, std::uint16_t port)
    : client_(std::move(client)) {
  static_cast<void>(use(client_->new_connection(host, port)));  // The handshake reports a failure.
}

Result<> TlsFilter::use(SslPtr connection) {
  ssl_ = std::move(connection);
  BIO* const bio = ssl_ ? ByteBio::create() : nullptr;
  if (bio == nullptr) return failure_ = TlsErrc::no_memory;
  ::SSL_set_bio(ssl_.get(), bio, bio);
  return ok();
}

Result<> TlsFilter::begin(ByteView in) {
  if (in.front() != kHandshakeRecord) return failure_ = TlsErrc::not_tls;
  const auto used = use(context_->new_connection());
  if (used && context_->settings().exports_send_keys) send_secret_ = std::make_unique<SendSecret>(ssl_.get());
  if (used && pause_) pause_->install(ssl_.get());
  if (used && revocations_ && !Revocations::install(ssl_.get(), revocations_.get()))
    return failure_ = TlsErrc::no_memory;
  return used;
}

void TlsFilter::use_credentials(std::shared_ptr<const TlsCredentials> credentials, bool is_login) {
  credentials_ = std::move(credentials);
  pause_->session_scope = credentials_->session_scope();
  if (credentials_->install(ssl_.get(), is_login)) return;
  reason_ = "the certificate for this server name cannot be used: " + openssl_reason();
  failure_ = TlsErrc::handshake_failed;
}

// What a result that is no success means; no error: more bytes are needed.
Error TlsFilter::failed(int result, TlsErrc otherwise) {
  switch (::SSL_get_error(ssl_.get(), result)) {
    case SSL_ERROR_WANT_READ:
    case SSL_ERROR_WANT_WRITE:
    case SSL_ERROR_WANT_CLIENT_HELLO_CB:
      return {};
    case SSL_ERROR_ZERO_RETURN:
      return failure_ = TlsErrc::closed;
    default:
      reason_ = openssl_reason();
      if (is_client()) SavedSessions::forget(ssl_.get());
      if (const long verdict = ::SSL_get_verify_result(ssl_.get()); verdict != X509_V_OK)
        reason_ += std::string(": ") + ::X509_verify_cert_error_string(verdict);
      return failure_ = otherwise;
  }
}

Result<TlsFilter::Progress> TlsFilter::handshake(ByteView& in, OwnedBytes& out) {
  if (failure_) return failure_;
  if (!ssl_) {
    if (in.empty()) return Progress::needs_more;
    const auto begun = begin(in);
    if (!begun) return begun.error();
  }
  const Call call(*this, in, out);
  if (is_paused()) pause_->has_ended = true;
  const std::size_t sent_before = out.size();
  const int result = ::SSL_do_handshake(ssl_.get());
  is_open_ = result == 1;
  // The server's own part of the handshake was sent by an earlier call, because the client has responded to it.
  if (is_open_ && send_secret_) send_secret_->count_records(ByteView(out).subspan(sent_before));
  if (is_open_ && revocations_ && Revocations::install(ssl_.get(), nullptr)) revocations_.reset();
  if (is_open_) return Progress::done;
  if (const Error error = failed(result, TlsErrc::handshake_failed)) return error;
  return Progress::needs_more;
}

std::optional<SendKey> TlsFilter::take_send_key() {
  if (!is_open_ || !send_secret_) return std::nullopt;
  return std::exchange(send_secret_, nullptr)->derive_key();
}

std::string TlsFilter::peer_certificate_ids() const { return is_open_ ? peer_ids(ssl_.get()) : std::string(); }

Result<Principal> TlsFilter::principal() const {
  if (!context_) return Principal{};
  auto principal = context_->principal_of(ssl_.get(), credentials_ ? credentials_->mapper() : nullptr);
  if (!principal) return TlsErrc::unknown_principal;
  return std::move(*principal);
}

// OpenSSL has refused names of more than 255 bytes, and names with a zero byte.
std::string TlsFilter::server_name() const {
  const char* const given = context_ && ssl_ ? ::SSL_get_servername(ssl_.get(), TLSEXT_NAMETYPE_host_name) : nullptr;
  std::string name = given == nullptr ? "" : given;
  if (pause_) name = pause_->server_name.value_or("");  // A second ClientHello cannot change it.
  for (char& c : name) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  if (name.ends_with('.')) name.pop_back();
  const bool has_empty_label = ("." + name + ".").find("..") != std::string::npos;
  return !has_empty_label && std::ranges::all_of(name, is_in_host_name) ? name : std::string();
}

Result<std::size_t> TlsFilter::decrypt(ByteView& in, MutableByteView into, OwnedBytes& out) {
  if (failure_) return failure_;
  // A read without bytes would allocate a buffer, and free it again.
  if (in.empty() && ::SSL_has_pending(ssl_.get()) == 0) return std::size_t{0};
  const Call call(*this, in, out);
  std::size_t done = 0;
  while (done < into.size() && (call.has_input() || ::SSL_has_pending(ssl_.get()) == 1)) {
    std::size_t count = 0;
    const int result = ::SSL_read_ex(ssl_.get(), into.data() + done, into.size() - done, &count);
    if (result != 1) {
      const Error error = failed(result, TlsErrc::record_invalid);
      if (error && done == 0) return error;
      break;
    }
    done += count;
  }
  return done;
}

Result<TlsFilter::Progress> TlsFilter::look_for_plaintext(ByteView& in, OwnedBytes& out) {
  if (failure_) return failure_;
  const Call call(*this, in, out);
  std::byte next;
  std::size_t count = 0;
  const int result = ::SSL_peek_ex(ssl_.get(), &next, 1, &count);
  if (result == 1) return Progress::done;
  if (const Error error = failed(result, TlsErrc::record_invalid)) return error;
  return Progress::needs_more;
}

Result<> TlsFilter::encrypt(ByteView plain, OwnedBytes& out) {
  if (failure_ && failure_ != TlsErrc::closed) return failure_;
  send_secret_.reset();
  ByteView nothing;
  const Call call(*this, nothing, out);
  while (!plain.empty()) {
    std::size_t count = 0;
    const int result = ::SSL_write_ex(ssl_.get(), plain.data(), plain.size(), &count);
    if (result != 1) {
      const Error error = failed(result, TlsErrc::record_invalid);
      return error ? error : (failure_ = TlsErrc::record_invalid);
    }
    plain = plain.subspan(count);
  }
  return ok();
}

void TlsFilter::close(OwnedBytes& out) {
  if (!is_open_ || (failure_ && failure_ != TlsErrc::closed)) return;
  is_open_ = false;
  ByteView nothing;
  const Call call(*this, nothing, out);
  ::SSL_shutdown(ssl_.get());
  ::ERR_clear_error();
}

}  // namespace muir::auth
