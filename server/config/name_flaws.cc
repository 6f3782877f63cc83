#include "server/config/name_flaws.h"

#include <algorithm>

#include "server/config/files/config_text.h"
#include "server/config/listeners/ip_network.h"

namespace muir::server {
namespace {

constexpr std::string_view kUserType = "User:";

bool has_part(std::string_view text, std::string_view part) { return text.find(part) != std::string_view::npos; }

// Finds `, O=`, which is how OpenSSL and keytool print the name in a certificate.
bool has_spaced_attributes(std::string_view name) {
  const std::size_t comma = name.find(", ");
  return name.find('=') < comma && comma != std::string_view::npos && name[comma - 1] != '\\';
}

// Only the name in a certificate has commas.
bool is_list_of_names(std::string_view text) { return has_part(text, ",") && !has_part(text, "="); }

bool is_letter_of_topic(char letter) {
  return (letter >= 'a' && letter <= 'z') || (letter >= 'A' && letter <= 'Z') || (letter >= '0' && letter <= '9') ||
         letter == '.' || letter == '_' || letter == '-';
}

std::string_view flaw_of_resource(const auth::Acl& acl) {
  const std::string_view name = acl.resource_name;
  if (acl.is_wildcard()) return {};
  if (const auto why = flaw_of_name(name); !why.empty()) return why;
  if (acl.pattern_type == auth::PatternType::PREFIXED && has_part(name, "*"))
    return "a * in a prefix is no wildcard; leave it out, or use the pattern type literal with the name * for all";
  const bool is_topic = acl.resource_type == auth::ResourceType::TOPIC;
  if (name.starts_with('*') || name.ends_with('*') || (is_topic && has_part(name, "*")))
    return "this * is no wildcard; for all names with a beginning, use the pattern type prefixed without it";
  if (is_topic && !std::ranges::all_of(name, is_letter_of_topic))
    return "a topic name has only ASCII letters, digits, dots, underscores and dashes";
  return {};
}

}  // namespace

std::string_view flaw_of_name(std::string_view name) {
  constexpr std::string_view kNoBreakSpace = "\u00a0";
  if (trim(name) != name || name.starts_with(kNoBreakSpace) || name.ends_with(kNoBreakSpace))
    return "the name has a space at an end";
  return name.find_first_of("\r\n") == std::string_view::npos ? "" : "the name has a line break";
}

std::string_view flaw_of_user(std::string_view name) {
  if (name == "User" || name.starts_with(kUserType)) return "write the name without User:";
  return name == "*" ? "in ACLs, this name stands for all users" : flaw_of_name(name);
}

std::string_view flaw_of_scram_user(std::string_view name) {
  if (const auto why = flaw_of_user(name); !why.empty()) return why;
  const bool is_ascii =
      std::ranges::all_of(name, [](char letter) { return static_cast<unsigned char>(letter) < 0x80; });
  return is_ascii ? "" : "Kafka's SCRAM accepts only names in ASCII";
}

std::string_view flaw_of_principal(std::string_view principal, bool is_literal) {
  if (!principal.starts_with(kUserType)) return "every principal begins with User:, in this spelling";
  const std::string_view name = principal.substr(kUserType.size());
  if (has_part(name, kUserType)) return "it is read as one name; check the separator between the principals";
  if (name.empty() || trim(name) != name || name.ends_with(';')) return "the name has a space or a separator at an end";
  if (name.starts_with('\'') && name.ends_with('\'')) return "single quotes are read as a part of the name";
  const bool is_wildcard_certificate = name.starts_with("*.") || has_part(name, "=*.");
  if (has_part(name, "*") && !is_literal && !is_wildcard_certificate) return "this * is no wildcard; name each user";
  if (has_spaced_attributes(name)) return "the name in a certificate has no space after a comma";
  return flaw_of_name(name);
}

std::string_view flaw_of_principals(std::string_view list) {
  while (!list.empty()) {
    const std::size_t end = std::min(list.find(';'), list.size());
    const std::string_view one = trim(list.substr(0, end));
    list.remove_prefix(std::min(end + 1, list.size()));
    if (one.empty() || (one.starts_with("Tenant:") && one.find_first_of(", \r\n") == std::string_view::npos)) continue;
    if (one.starts_with('"') || one.starts_with('\'')) return "quotes are read as a part of the principal";
    const bool is_list = has_part(one.substr(1), kUserType) || is_list_of_names(one);
    if (is_list || one.find_first_of("\r\n") != std::string_view::npos) return "separate the principals by semicolons";
    if (const auto why = flaw_of_principal(one, one != "User:*"); !why.empty()) return why;
  }
  return {};
}

std::string_view flaw_of_acl(const auth::Acl& acl) {
  std::string_view why = acl.principal == "User:*" ? "" : flaw_of_principal(acl.principal, false);
  if (why.empty() && is_list_of_names(acl.principal)) why = "it is read as one name; add an ACL for each user";
  const std::string_view address = std::string_view(acl.host).substr(0, acl.host.find_first_of("/%"));
  if (why.empty() && acl.host != "*" && !parse_ip_address(address))
    why = "a host is an IP address, a network such as 10.0.1.0/24, or *";
  return why.empty() ? flaw_of_resource(acl) : why;
}

}  // namespace muir::server
