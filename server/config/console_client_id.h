#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace muir::server {

// The person for whom the operator's console has opened a connection.  All its users share one principal, so the client
// id names the person for the audit log (ADR 136).  Any client can send such an id, so it never grants anything.
struct ConsoleUser {
  static constexpr std::string_view kPrefix = "muir-console/";
  static constexpr std::size_t kNameBytesMax = 256;

  // The result has views of `client_id`.
  static std::optional<ConsoleUser> of_client_id(std::string_view client_id) {
    const std::size_t slash = client_id.find('/', kPrefix.size());
    if (!client_id.starts_with(kPrefix) || slash == std::string_view::npos) return std::nullopt;
    return ConsoleUser{client_id.substr(slash + 1), client_id.substr(kPrefix.size(), slash - kPrefix.size())};
  }

  std::string client_id() const {
    return std::string(kPrefix).append(host).append("/").append(name.substr(0, kNameBytesMax));
  }

  std::string_view name;  // Empty if the admin listener does not authenticate.
  std::string_view host;
};

}  // namespace muir::server
