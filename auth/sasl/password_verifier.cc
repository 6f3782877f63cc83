#include "auth/sasl/password_verifier.h"

#include <algorithm>
#include <climits>
#include <cstring>

#include <fmt/format.h>
#include <unistd.h>

#include "auth/sasl/cyrus_library.h"
#include "wire/base/result.h"

namespace muir::auth {
namespace {

using Kind = PasswordVerdict::Kind;

constexpr std::size_t kFieldBytesMax = 255;  // saslauthd drops a request with a longer field.
constexpr std::string_view kSpecialInLdap = "*()\\,+\"<>;=#";

const char* option_of(const VerifierSettings& settings, std::string_view option) {
  if (option == "pwcheck_method") return settings.kind == VerifierSettings::Kind::saslauthd ? "saslauthd" : "auxprop";
  // An empty list would make Cyrus look the user up in the system's sasldb.
  if (option == "auxprop_plugin") return settings.kind == VerifierSettings::Kind::sasldb ? "sasldb" : "none";
  return option == "saslauthd_path" || option == "sasldb_path" ? settings.path.c_str() : nullptr;
}

int get_option(void* settings, const char* /*plugin*/, const char* option, const char** result, unsigned* size) {
  const char* const value = option_of(*static_cast<const VerifierSettings*>(settings), option);
  if (value == nullptr) return SASL_FAIL;
  *result = value;
  if (size != nullptr) *size = static_cast<unsigned>(std::strlen(value));
  return SASL_OK;
}

// The first error that Cyrus logs has the cause.  sasl_errdetail() returns the last, which is "checkpass failed".
int keep_first_error(void* first, int level, const char* message) {
  std::string& text = *static_cast<std::string*>(first);
  if (text.empty() && level <= SASL_LOG_FAIL && message != nullptr) text = message;
  return SASL_OK;
}

// Cyrus would otherwise ask the resolver for the full name, at each check.
std::string host_name() {
  char name[HOST_NAME_MAX + 1] = {};
  return ::gethostname(name, sizeof name - 1) == 0 ? name : "localhost";
}

PasswordVerdict ask(const VerifierSettings& settings, const UserPassword& login) {
  if (const char* const problem = cyrus::start_server())
    return {Kind::unavailable, fmt::format("Cyrus SASL cannot start: {}", problem)};
  // Cyrus treats a missing file as one without users.
  if (settings.kind == VerifierSettings::Kind::sasldb && ::access(settings.path.c_str(), R_OK) != 0)
    return {Kind::unavailable, fmt::format("{}: {}", settings.path, last_system_error().message())};
  std::string cause;
  const sasl_callback_t callbacks[] = {
      {SASL_CB_LOG, cyrus::callback(&keep_first_error), &cause},
      {SASL_CB_GETOPT, cyrus::callback(&get_option), const_cast<VerifierSettings*>(&settings)},
      {SASL_CB_LIST_END, nullptr, nullptr}};
  sasl_conn_t* created = nullptr;
  int outcome = ::sasl_server_new(settings.service.c_str(), host_name().c_str(),
                                  settings.realm.empty() ? nullptr : settings.realm.c_str(), nullptr, nullptr,
                                  callbacks, 0, &created);
  const cyrus::ConnectionPtr connection(created);
  if (outcome != SASL_OK) return {Kind::unavailable, ::sasl_errstring(outcome, nullptr, nullptr)};
  outcome = ::sasl_checkpass(created, login.user.c_str(), static_cast<unsigned>(login.user.size()),
                             login.password.c_str(), static_cast<unsigned>(login.password.size()));
  if (outcome == SASL_OK) return {Kind::accepted, {}};
  if (outcome == SASL_BADAUTH || outcome == SASL_NOUSER)
    return {Kind::refused, "the verifier refused the user or password"};
  return {Kind::unavailable, fmt::format("{}: {}", settings.path, cause.empty() ? ::sasl_errdetail(created) : cause)};
}

}  // namespace

bool is_safe_user_name(std::string_view user) {
  const auto is_unsafe = [](unsigned char c) {
    return c < ' ' || c == 0x7f || kSpecialInLdap.find(static_cast<char>(c)) != std::string_view::npos;
  };
  if (user.empty() || user.size() > kFieldBytesMax || user.front() == ' ' || user.back() == ' ') return false;
  return std::ranges::none_of(user, is_unsafe);
}

PasswordVerdict check_password(const VerifierSettings& settings, const UserPassword& login) {
  if (!is_safe_user_name(login.user)) return {Kind::refused, "the user name is too long or has a forbidden character"};
  // LDAP accepts an empty password as an anonymous login.
  if (login.password.empty() || login.password.size() > kFieldBytesMax)
    return {Kind::refused, "the password is empty or too long"};
  PasswordVerdict verdict = ask(settings, login);
  if (verdict.kind != Kind::refused || !settings.probe) return verdict;
  if (ask(settings, *settings.probe).kind == Kind::accepted) return verdict;
  return {Kind::unavailable, "the probe account is refused too: the directory is down, or that password is wrong"};
}

}  // namespace muir::auth
