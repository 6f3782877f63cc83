#include "server/config/listeners/sasl_plain_verifier.h"

#include <utility>
#include <variant>

#include <fmt/format.h>

namespace muir::server {
namespace {

using Kind = auth::VerifierSettings::Kind;

constexpr std::string_view kKey = "muir.sasl.plain.verifier";

// Reads the keys that begin with kKey.  Keeps the first error.
class VerifierKeys {
 public:
  explicit VerifierKeys(const ListenerKeys& keys) : keys_(keys) {}

  // Returns a null value as T{}.
  template <class T>
  T get(std::string_view ending) {
    const auto value = keys_.value("PLAIN", fmt::format("{}{}", kKey, ending));
    if (!value && !error) error = value.error();
    const T* const typed = value ? std::get_if<T>(&*value) : nullptr;
    return typed == nullptr ? T{} : *typed;
  }

  std::optional<ConfigError> error;

 private:
  const ListenerKeys& keys_;
};

auth::PasswordChecks checks_of(auth::VerifierSettings settings) {
  auth::PasswordChecks::Limits limits;
  if (settings.kind == Kind::sasldb) limits.threads_max = 1;  // Its plug-in has global variables.
  auto verify = [own = std::move(settings)](const auth::UserPassword& login) {
    return auth::check_password(own, login);
  };
  return {std::move(verify), limits};
}

}  // namespace

PlainVerifier::PlainVerifier(auth::VerifierSettings settings, const std::string& user_pattern,
                             std::chrono::milliseconds timeout_max)
    : users(user_pattern, re2::RE2::Quiet), timeout(timeout_max), checks(checks_of(std::move(settings))) {}

ConfigResult<std::shared_ptr<PlainVerifier>> read_plain_verifier(const ListenerKeys& keys,
                                                                 std::vector<std::string>& warnings) {
  VerifierKeys from(keys);
  const auto kind = from.get<std::string>("");
  auth::VerifierSettings settings{kind == "sasldb" ? Kind::sasldb : Kind::saslauthd, from.get<std::string>(".path"),
                                  from.get<std::string>(".service"), from.get<std::string>(".realm")};
  auth::UserPassword probe{from.get<std::string>(".probe.user"), from.get<std::string>(".probe.password")};
  const auto pattern = from.get<std::string>(".user.pattern");
  const std::chrono::milliseconds timeout(from.get<std::int64_t>(".timeout.ms"));
  if (from.error) return *from.error;
  if (kind == "none") return std::shared_ptr<PlainVerifier>();

  const auto invalid = [&keys](std::string_view ending, std::string_view why) {
    return invalid_config(fmt::format("{}{} of the listener {} {}", kKey, ending, keys.listener(), why));
  };
  if (!settings.path.starts_with('/'))
    return invalid(".path", "must be the absolute path of the socket of saslauthd, or of the file of sasldb");
  if (settings.service.empty()) return invalid(".service", "must not be empty");
  if (probe.user.empty() != probe.password.empty())
    return invalid(".probe.user", "and its password must be set together");
  if (!probe.user.empty()) settings.probe = std::move(probe);
  if (settings.kind == Kind::saslauthd && !settings.probe) {
    warnings.push_back(
        fmt::format("{}.probe.user is not set for the listener {}: while the directory is down, clients "
                    "are told that their password is wrong, and may not try again",
                    kKey, keys.listener()));
  }
  auto verifier = std::make_shared<PlainVerifier>(std::move(settings), pattern, timeout);
  if (!verifier->users.ok()) return invalid(".user.pattern", "is not a regular expression: " + verifier->users.error());
  return verifier;
}

}  // namespace muir::server
