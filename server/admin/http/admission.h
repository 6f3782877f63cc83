#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "server/admin/http/admin_settings.h"
#include "server/admin/http/http_parsing.h"

namespace muir::server {

// The users of muir.admin.users.file.  Holds only digests of the passwords.
class AdminUsers {
 public:
  // Fails with a message that names the line, and never its content.
  static ConfigResult<AdminUsers> parse(std::string_view text);

  // Returns the user whose password is in this Authorization header.
  std::optional<std::string> authenticate(std::string_view authorization) const;

 private:
  std::map<std::string, std::string, std::less<>> digests_;
};

// Decides whether a request other than a health check is served.  Returns the refusal, or sets the request's user.
// Besides authenticating, it keeps other sites from using the operator's browser to read or write.
std::optional<HttpResponse> admit(ReceivedRequest& received, const AdminSettings& settings, const AdminUsers& users);

}  // namespace muir::server
