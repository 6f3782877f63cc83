#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/admin/http/admin_settings.h"
#include "server/admin/http/http_parsing.h"

namespace muir::server {

// The content of an Authorization header with the scheme Basic.
struct BasicCredentials {
  static std::optional<BasicCredentials> parse(std::string_view authorization);

  std::string name;
  std::string password;
};

// The users of muir.admin.users.file.  Holds only digests of the passwords.
class AdminUsers {
 public:
  // Reads lines NAME[:ROLE]=PASSWORD.  Fails with a message that names the line, and never its content.
  // A text with both valid and invalid lines still removes and changes the users of `in_force`, but adds none.
  static ConfigResult<AdminUsers> parse(std::string_view text, AdminUsers* in_force = nullptr);

  // Returns the user whose password is in this Authorization header.
  std::optional<std::string> authenticate(std::string_view authorization) const;

  AdminRole role_of(const std::string& user) const { return users_.at(user).role; }
  bool empty() const { return users_.empty(); }

  // Names the lines that are valid, but probably not meant as they are read.
  const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  struct User {
    std::string digest;
    AdminRole role;
  };

  ConfigResult<> add(std::string_view line, int number);

  std::map<std::string, User, std::less<>> users_;
  std::vector<std::string> warnings_;
};

// Decides whether a request other than a health check is served.  Returns the refusal, or sets the user and its role.
// Besides authenticating, it keeps other sites from using the operator's browser to read or write.
std::optional<HttpResponse> admit(ReceivedRequest& received, const AdminSettings& settings, const AdminUsers& users);

// Returns the refusal of a change that another site may have caused.  admit() includes this check.  The user of the
// request must have been set.
std::optional<HttpResponse> check_write(const ReceivedRequest& received);

HttpResponse password_required(std::string_view why);
HttpResponse too_many_requests(std::string_view why);

}  // namespace muir::server
