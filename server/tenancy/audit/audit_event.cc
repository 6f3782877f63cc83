#include "server/tenancy/audit/audit_event.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/config/console_client_id.h"
#include "server/tenancy/tenant/tenant.h"

namespace muir::server {
namespace {

constexpr std::size_t kFieldBytesMax = 512, kDetailsBytesMax = 2048;

// Escapes every byte but printable ASCII, because some tools also end a line at characters such as U+2028.
void add_field(std::string& line, std::string_view key, std::string_view value, std::size_t max = kFieldBytesMax) {
  const auto is_printable = [](char c) { return c >= ' ' && c <= '~'; };
  const auto is_plain = [&](char c) { return is_printable(c) && c != ' ' && c != '"' && c != '\\' && c != '='; };
  const std::string_view shown = value.substr(0, max);
  const std::string_view quote = !shown.empty() && std::ranges::all_of(shown, is_plain) ? "" : "\"";
  line.append(" ").append(key).append("=").append(quote);
  for (const char c : shown) {
    if (c == '"' || c == '\\') line += '\\';
    if (is_printable(c))
      line += c;
    else
      line += fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
  }
  line.append(value.size() > max ? "..." : "").append(quote);
}

void add_actor(std::string& line, const AuditActor& actor, const Tenant* owner, AuditReader reader) {
  const bool is_for_operator = reader == AuditReader::the_operator, is_staff = actor.tenant == nullptr;
  const auto person = is_staff ? ConsoleUser::of_client_id(actor.client_id) : std::nullopt;
  if (person) add_field(line, "console_user", person->name);
  if (person && is_for_operator) add_field(line, "console_host", person->host);
  add_field(line, "principal", actor.principal.to_string());
  if (is_for_operator || !is_staff) add_field(line, "host", actor.host);
  if (is_for_operator) add_field(line, "listener", actor.listener);
  if (person || actor.is_delegated) add_field(line, "via", "console");
  if (owner != nullptr && is_staff) add_field(line, "staff", "true");
  if (owner != nullptr && is_for_operator) add_field(line, "tenant", owner->name());
}

}  // namespace

std::string change_line(const AuditActor& actor, const AuditChange& change, AuditReader reader) {
  std::string line = "Change";
  add_field(line, "request", change.request);
  add_field(line, "resource", change.type);
  add_field(line, "name", change.name);
  add_field(line, "outcome", change.outcome);
  add_actor(line, actor, change.owner, reader);
  if (!change.details.empty()) add_field(line, "details", change.details, kDetailsBytesMax);
  return line;
}

std::string read_line(const AuditActor& actor, const Tenant& owner, std::string_view topic, AuditReader reader) {
  std::string line = "Read records";
  add_field(line, "topic", topic);
  add_actor(line, actor, &owner, reader);
  return line;
}

}  // namespace muir::server
