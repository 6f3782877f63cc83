#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace muir::auth {

// Secret.
struct UserPassword {
  std::string user;
  std::string password;
};

// One of Cyrus SASL's password verifiers.
struct VerifierSettings {
  enum class Kind : std::uint8_t { saslauthd, sasldb };

  Kind kind = Kind::saslauthd;
  std::string path;                   // The socket of saslauthd, or the file of sasldb.
  std::string service;                // The service of PAM, and %s in the LDAP filter of saslauthd.
  std::string realm;                  // For names without one.  Empty: none for saslauthd, the host name for sasldb.
  std::optional<UserPassword> probe;  // An account that the verifier accepts whenever it works.
};

struct PasswordVerdict {
  enum class Kind : std::uint8_t {
    accepted,
    refused,      // The user is unknown, or the password is wrong.
    unavailable,  // The password could not be checked: the client should try again.
  };

  Kind kind = Kind::unavailable;
  std::string reason;  // For the log.  Never a secret.
};

// Returns whether a user name may be given to a verifier.  It must not be empty or longer than 255 bytes, begin or end
// with a blank, which Cyrus would remove, or have a control character or one that is special in an LDAP filter or a
// distinguished name.
bool is_safe_user_name(std::string_view user);

// Checks a password by libsasl2.  Refuses a name that is not safe, and a password that is empty or longer than 255
// bytes, without asking the verifier.  Blocks for as long as the verifier takes, which has no limit.
// saslauthd gives the same response for a wrong password and a failed directory.  After a refusal this function
// therefore tries the probe account, and reports the verifier as unavailable if that is refused too.
PasswordVerdict check_password(const VerifierSettings& settings, const UserPassword& login);

}  // namespace muir::auth
