#include "auth/tls/protocol_choice.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/err.h>

#include "auth/tls/cipher_suites.h"

namespace muir::auth {
namespace {

constexpr std::string_view kOldProtocols[] = {"SSLv2Hello", "SSLv3", "TLSv1", "TLSv1.1"};  // Java 17 ignores them too.

bool contains(const std::vector<std::string>& names, std::string_view name) {
  return std::ranges::find(names, name) != names.end();
}

TlsResult<> check_protocol_names(const TlsSettings& settings) {
  for (const std::string& name : settings.enabled_protocols) {
    const bool is_old = std::ranges::find(kOldProtocols, name) != std::end(kOldProtocols);
    if (!is_old && name != "TLSv1.2" && name != "TLSv1.3")
      return TlsError{
          fmt::format("Unsupported protocol {} in ssl.enabled.protocols: TLSv1.2 and TLSv1.3 are allowed", name)};
  }
  constexpr std::string_view kContexts[] = {"TLS", "TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3", "SSL", "SSLv3"};
  if (std::ranges::find(kContexts, settings.protocol) == std::end(kContexts))
    return TlsError{fmt::format("ssl.protocol {} is not supported: use TLSv1.3, TLSv1.2 or TLS", settings.protocol)};
  return {};
}

}  // namespace

TlsResult<> choose_protocols(SSL_CTX* context, const TlsSettings& settings) {
  const auto names = check_protocol_names(settings);
  if (!names) return names.error();
  bool has_12 = contains(settings.enabled_protocols, "TLSv1.2");
  bool has_13 = contains(settings.enabled_protocols, "TLSv1.3");
  if (!settings.cipher_suites.empty()) {
    const auto suites = parse_cipher_suites(settings.cipher_suites);
    if (!suites) return suites.error();
    has_12 = has_12 && !suites->tls12.empty() && ::SSL_CTX_set_cipher_list(context, suites->tls12.c_str()) == 1;
    has_13 = has_13 && !suites->tls13.empty() && ::SSL_CTX_set_ciphersuites(context, suites->tls13.c_str()) == 1;
    ::ERR_clear_error();
  }
  if (!has_12 && !has_13)
    return TlsError{
        fmt::format("ssl.enabled.protocols [{}] and ssl.cipher.suites [{}] allow neither TLSv1.2 nor TLSv1.3",
                    fmt::join(settings.enabled_protocols, ","), fmt::join(settings.cipher_suites, ","))};
  const std::string groups = fmt::format("{}", fmt::join(settings.named_groups, ":"));
  if (!groups.empty() && ::SSL_CTX_set1_groups_list(context, groups.c_str()) != 1) {
    ::ERR_clear_error();
    return TlsError{fmt::format(
        "muir.ssl.named.groups [{}] has an unknown or repeated group: use names such as x25519 and secp256r1",
        fmt::join(settings.named_groups, ","))};
  }
  ::SSL_CTX_set_min_proto_version(context, has_12 ? TLS1_2_VERSION : TLS1_3_VERSION);
  ::SSL_CTX_set_max_proto_version(context, has_13 ? TLS1_3_VERSION : TLS1_2_VERSION);
  return {};
}

}  // namespace muir::auth
