#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "auth/acl/principal.h"
#include "auth/tls/base/openssl_handles.h"
#include "auth/tls/send_key.h"
#include "auth/tls/tls_client.h"
#include "auth/tls/tls_context.h"
#include "auth/tls/tls_credentials.h"
#include "wire/base/bytes.h"
#include "wire/base/result.h"

namespace muir::auth {

// Why a TLS connection ends.
enum class TlsErrc {
  closed = 1,         // The peer has said that it sends no more: end ours.
  not_tls,            // The first byte is of no TLS handshake: close without a word, whoever it is would misread one.
  handshake_failed,   // No common protocol or cipher, no certificate or a bad one: send what is to be sent, then close.
  unknown_principal,  // No rule of ssl.principal.mapping.rules knows the name in the peer's certificate: close.
  record_invalid,     // A record that was tampered with or makes no sense: send what is to be sent, then close.
  no_memory,          // There is none for a connection: close.
};

Error make_error_code(TlsErrc errc);

// One side of a TLS connection as a filter: bytes from the peer in, bytes for the peer out, plain text on the other
// side.  It knows no socket and never waits.  Bytes for the peer are appended to an `out` that the caller empties, also
// after a failure: then it is an alert.  Bytes from the peer are taken from the front of `in`; what is left there
// belongs to a later call.  A server creates OpenSSL's state on the first byte; between records it holds no buffer.
// Owner: a connection; used by one thread at a time.
class TlsFilter {
 public:
  // The server's side.
  explicit TlsFilter(std::shared_ptr<const TlsContext> context) : context_(std::move(context)) {}
  // The client's side of a connection to `host` and `port`.
  TlsFilter(std::shared_ptr<const TlsClient> client, const std::string& host, std::uint16_t port = 0);

  enum class Progress { done, needs_more };

  // Continues the handshake.  A client begins it with an empty `in`.
  Result<Progress> handshake(ByteView& in, OwnedBytes& out);

  // Makes a server's handshake pause when it knows server_name().  Call it before the first byte.
  void pause_at_client_hello() { pause_ = std::make_unique<ClientHelloPause>(); }
  bool will_pause() const { return pause_ && !pause_->server_name; }
  // The next call of handshake() ends a pause, and needs no new bytes for that.
  bool is_paused() const { return pause_ && pause_->server_name && !pause_->has_ended; }
  // Calls TlsCredentials::install() during the pause.  handshake() reports a failure.
  void use_credentials(std::shared_ptr<const TlsCredentials> credentials, bool is_login);

  bool has_peer_certificate() const { return is_open_ && ::SSL_get0_peer_certificate(ssl_.get()) != nullptr; }

  // Makes a server's handshake reject these certificates.  Call it before the first byte.
  void use_revocations(std::shared_ptr<const Revocations> revocations) { revocations_ = std::move(revocations); }
  // Returns the ids of the client's verified path (certificate_ids.h), also after a resumption; empty without one.
  std::string peer_certificate_ids() const;

  // Whom the client's certificate speaks for, once the handshake is done.  ANONYMOUS on the client's side.
  Result<Principal> principal() const;

  // Returns the host name that the client has asked for (SNI), in lower case and without a final dot, once the
  // handshake is done.  Returns an empty text if there is none, or if it is not a host name.
  std::string server_name() const;

  // Fills `into` as far as `in` reaches; how many bytes that was, 0 if more are needed.  An error comes first with the
  // call behind the last plain text.
  Result<std::size_t> decrypt(ByteView& in, MutableByteView into, OwnedBytes& out);

  // Whether plain text is here, without taking it; `in` is used up if more is needed.
  Result<Progress> look_for_plaintext(ByteView& in, OwnedBytes& out);

  // All of `plain` as records.
  Result<> encrypt(ByteView plain, OwnedBytes& out);

  // Returns the server's key once, if the settings export it, the handshake is done and nothing was encrypted since.
  // A caller that encrypts with it must not send any later output of the filter: the nonces would repeat.
  std::optional<SendKey> take_send_key();

  // Returns whether the peer has asked this side to change its key, which the next encrypt() does.
  bool owes_key_update() const { return ssl_ && ::SSL_get_key_update_type(ssl_.get()) != SSL_KEY_UPDATE_NONE; }

  // Says goodbye, if there is somebody to say it to.
  void close(OwnedBytes& out);

  // Plain text of a record that was not all taken.
  std::size_t pending() const { return ssl_ ? static_cast<std::size_t>(::SSL_pending(ssl_.get())) : 0; }

  bool is_client() const { return client_ != nullptr; }
  bool is_open() const { return is_open_; }
  bool is_resumed() const { return ssl_ && ::SSL_session_reused(ssl_.get()) == 1; }
  std::string protocol() const { return ssl_ ? ::SSL_get_version(ssl_.get()) : ""; }

  // OpenSSL's word for the last failure, for the log.
  const std::string& reason() const { return reason_; }

 private:
  class Call;

  Result<> begin(ByteView in);
  Result<> use(SslPtr connection);
  Error failed(int result, TlsErrc otherwise);

  const std::shared_ptr<const TlsContext> context_;    // Null on the client's side.
  const std::shared_ptr<const TlsClient> client_;      // Null on the server's side.
  std::shared_ptr<const TlsCredentials> credentials_;  // Null if those of the context apply.
  std::shared_ptr<const Revocations> revocations_;     // Null after the handshake.
  std::unique_ptr<ClientHelloPause> pause_;
  SslPtr ssl_;
  std::unique_ptr<SendSecret> send_secret_;  // Null unless take_send_key() can return a key.
  bool is_open_ = false;
  Error failure_;
  std::string reason_;
};

}  // namespace muir::auth

template <>
struct boost::system::is_error_code_enum<muir::auth::TlsErrc> : std::true_type {};
