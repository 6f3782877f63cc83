#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "auth/sasl/exchange.h"
#include "auth/sasl/password_verifier.h"

namespace muir::auth {

// Passwords by user: the user_<name> options of a PlainLoginModule.  Secret.
using PlainUsers = std::map<std::string, std::string, std::less<>>;

// PLAIN: the client says its name and its password (RFC 4616).  For listeners with TLS.
class PlainExchange final : public SaslExchange {
 public:
  // `users` outlives the exchange.
  explicit PlainExchange(const PlainUsers& users) : users_(users) {}

  SaslStep evaluate(ByteView message) override { return evaluate(message, false); }

  // Returns the user and password of a well-formed message.
  static std::optional<UserPassword> login_in(ByteView message);

  // Returns the user and password of a well-formed message whose user is not among `users`, for a verifier.
  std::optional<UserPassword> unknown_login(ByteView message) const;

  // With `is_verified`, the caller has verified the password in this message.
  SaslStep evaluate(ByteView message, bool is_verified);

  // Gives a verified client another principal than its user name.
  void set_principal_name(std::string_view name) { identity_.authorization_id = name; }

 private:
  const PlainUsers& users_;
  bool is_over_ = false;
};

}  // namespace muir::auth
