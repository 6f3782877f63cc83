#include "server/config/configuration_page_testing.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "server/config/keys/config_value.h"
#include "server/config/keys/documentation.h"
#include "server/config/keys/key_table.h"

namespace muir::server {
namespace {

constexpr const char* kTypes[] = {"",     "boolean", "string", "int",   "short",
                                  "long", "double",  "list",   "class", "password"};
constexpr const char* kScopes[] = {"at start", "per broker", "cluster-wide"};

std::string in_cell(std::string_view text) {
  std::string out;
  for (const char c : text) out += c == '|' ? "\\|" : std::string(1, c);
  return out;
}

std::string print_default(const ConfigKey& key) {
  if (!key.has_default()) return "must be set";
  if (key.default_text.data() == nullptr) return "none";
  return key.default_text.empty() ? "(empty)" : "`" + std::string(key.default_text) + "`";
}

// Says nothing of a key that is not served yet: the heading of its table does.
std::string meaning(ResourceType resource, const ConfigKey& key) {
  const bool is_said = resource == ResourceType::BROKER && key.fate == Fate::waiting;
  return is_said ? std::string(key_text(resource, key.name)) : describe_key(resource, key);
}

std::string row(ResourceType resource, const ConfigKey& key, bool with_scope) {
  const std::string scope = with_scope ? fmt::format(" {} |", kScopes[static_cast<int>(key.scope)]) : "";
  return fmt::format("| `{}` | {} | {} | {} |{} {}{} |\n", key.name, kTypes[static_cast<int>(key.type)],
                     print_default(key), in_cell(describe_rule(key.rule)), scope, key.internal ? "Internal. " : "",
                     in_cell(meaning(resource, key)));
}

std::string table(std::string_view title, ResourceType resource, const std::vector<ConfigKey>& keys) {
  const bool with_scope = resource == ResourceType::BROKER;
  std::string out = fmt::format("## {} ({})\n\n", title, keys.size());
  out += with_scope ? "| key | type | default | allowed | changes | meaning |\n| --- | --- | --- | --- | --- | --- |\n"
                    : "| key | type | default | allowed | meaning |\n| --- | --- | --- | --- | --- |\n";
  for (const ConfigKey& key : keys) out += row(resource, key, with_scope);
  return out + "\n";
}

std::string broker_table(std::string_view title, const std::vector<ConfigKey>& keys) {
  return table(title, ResourceType::BROKER, keys);
}

std::vector<ConfigKey> broker_keys_with(Fate fate) {
  std::vector<ConfigKey> keys;
  std::ranges::copy_if(broker_keys(), std::back_inserter(keys), [&](const ConfigKey& key) { return key.fate == fate; });
  return keys;
}

std::vector<ConfigKey> copy(std::span<const ConfigKey> keys) { return {keys.begin(), keys.end()}; }

}  // namespace

std::string render_configuration_tables() {
  std::vector<ConfigKey> protecting = broker_keys_with(Fate::protects);
  std::vector<ConfigKey> honoured = broker_keys_with(Fate::honoured);
  for (const ConfigKey& key : plugin_keys()) (key.fate == Fate::protects ? protecting : honoured).push_back(key);
  std::ranges::sort(protecting, {}, &ConfigKey::name);
  std::ranges::sort(honoured, {}, &ConfigKey::name);
  return broker_table("Keys of our own", copy(muir_keys())) +
         broker_table("Keys that stop the start unless they have their default", protecting) +
         broker_table("Ignored keys", broker_keys_with(Fate::no_meaning)) +
         broker_table("Keys that are not implemented", broker_keys_with(Fate::waiting)) +
         broker_table("Keys that do what they do in Apache Kafka", honoured) +
         table("Topic keys", ResourceType::TOPIC, copy(topic_keys())) +
         table("Group keys", ResourceType::GROUP, copy(group_keys())) +
         table("Client-metrics keys", ResourceType::CLIENT_METRICS, copy(client_metrics_keys()));
}

}  // namespace muir::server
