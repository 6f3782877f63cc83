#include "server/broker/tenants/file_tenants.h"

#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "auth/sasl/digest.h"
#include "server/config/files/config_text.h"

namespace muir::server {
namespace {

std::string own_file_note(NodeId broker, std::string_view tenant) {
  return fmt::format("file.{}.{}", broker.value, tenant);
}

std::string last_file_note(std::string_view tenant) { return fmt::format("file.last.{}", tenant); }

// Returns the digest of each key.
ConfigMap digests_in_note(const TenantTable& table, const std::string& id) {
  const auto found = table.notes().find(id);
  ConfigMap digests;
  for (const std::string& entry : split_list(found == table.notes().end() ? "" : found->second))
    digests[entry.substr(0, entry.find('='))] = entry.substr(entry.find('=') + 1);
  return digests;
}

TenantRecord note_of_digests(const std::string& id, const ConfigMap& digests) {
  std::vector<std::string> entries;
  for (const auto& [key, digest] : digests) entries.push_back(fmt::format("{}={}", key, digest));
  return note_record(id, join(entries, ","));
}

std::string digest_of_value(const std::optional<std::string>& value) {
  constexpr std::size_t kDigestBytes = 8;
  const auto digest = auth::hash(auth::Digest::sha_256, as_bytes(value.value_or("")));
  return fmt::format("{:02x}", fmt::join(ByteView(digest).first(kDigestBytes), ""));
}

}  // namespace

std::optional<TenantChange> unapplied_part(const TenantChange& file, const TenantTable& table, NodeId broker) {
  ConfigMap own = digests_in_note(table, own_file_note(broker, file.name));
  ConfigMap last = digests_in_note(table, last_file_note(file.name));
  const bool is_new = own.empty() && last.empty();
  TenantChange part = file;
  std::erase_if(part.settings, [&](const auto& setting) {
    const std::string digest = digest_of_value(setting.second);
    return own[setting.first] == digest || last[setting.first] == digest;
  });
  const TenantTable::Entry* const entry = table.find(file.name);
  if (entry == nullptr || entry->is_deleted()) {
    const auto state = part.settings.find("state");
    const bool is_wanted = is_new || (state != part.settings.end() && state->second == "active");
    return is_wanted ? std::optional(file) : std::nullopt;
  }
  std::erase_if(part.settings, [entry](const auto& setting) {
    const auto found = entry->settings.find(setting.first);
    return found != entry->settings.end() && found->second == setting.second;
  });
  return part.settings.empty() ? std::nullopt : std::optional(part);
}

TenantRecords notes_of_file(const TenantChange& file, const TenantTable& table, NodeId broker) {
  const ConfigMap before = digests_in_note(table, own_file_note(broker, file.name));
  ConfigMap own = before, last = digests_in_note(table, last_file_note(file.name));
  for (const auto& [key, value] : file.settings) {
    const std::string digest = digest_of_value(value);
    if (std::exchange(own[key], digest) != digest) last[key] = digest;
  }
  if (own == before) return {};
  return {note_of_digests(own_file_note(broker, file.name), own), note_of_digests(last_file_note(file.name), last)};
}

}  // namespace muir::server
