#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "wire/base/bytes.h"
#include "wire/base/result.h"

namespace muir::auth {

// The client's side of a login: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 and GSSAPI.  Bytes in, bytes out.
// PLAIN and GSSAPI are plug-ins of Cyrus SASL (Debian's libsasl2-modules and libsasl2-modules-gssapi-mit).
// Owner: one thread.
class SaslClient {
 public:
  struct Login {
    std::string mechanism;
    std::string user;          // For GSSAPI the Kerberos principal; empty: that of the ticket cache of the process.
    std::string password;      // Secret.
    std::string keytab;        // For GSSAPI: the file with the key of the principal; empty: a ticket exists.
    std::string service_name;  // sasl.kerberos.service.name, for GSSAPI.
    std::string host;          // The server's name, as its Kerberos principal has it.
  };
  template <class T>
  using Result = BasicResult<T, std::string>;

  // Fails with a sentence, which shows no secret: for example that the mechanism is not installed.
  static Result<SaslClient> begin(Login login);
  SaslClient(SaslClient&&) noexcept;
  ~SaslClient();

  // The first message to the server.
  const OwnedBytes& first() const { return first_; }

  // Returns the response to a challenge of the server; empty when there is nothing more to say.  Fails if the challenge
  // is wrong, which includes a server that cannot prove by SCRAM that it knows the user.
  Result<OwnedBytes> respond(ByteView challenge);

  // Whether the server has proved what the mechanism lets it prove.
  bool is_complete() const { return is_complete_; }

 private:
  struct Session;
  explicit SaslClient(std::unique_ptr<Session> session);

  std::unique_ptr<Session> session_;
  OwnedBytes first_;
  bool is_complete_ = false;
};

// Returns which package to install if SaslClient has `mechanism`, but this system lacks its plug-in.  The first call
// loads the plug-ins.
std::optional<std::string> missing_plugin(const std::string& mechanism);

}  // namespace muir::auth
