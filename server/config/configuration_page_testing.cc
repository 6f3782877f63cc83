#include "server/config/configuration_page_testing.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "server/config/keys/config_value.h"
#include "server/config/keys/documentation.h"
#include "server/config/keys/key_table.h"
#include "wire/base/check.h"

namespace muir::server {
namespace {

constexpr const char* kTypes[] = {"",     "boolean", "string", "int",   "short",
                                  "long", "double",  "list",   "class", "password"};
constexpr const char* kScopes[] = {"at start", "per broker", "cluster-wide"};
constexpr std::size_t kPageColumns = 120;

// Implemented broker keys without a note whose text itself states a difference from Apache Kafka.
constexpr std::string_view kDifferingKeys[] = {"group.consumer.assignors",
                                               "group.share.assignors",
                                               "group.streams.assignors",
                                               "group.streams.topology.description.plugin.class",
                                               "remote.log.index.file.cache.total.size.bytes",
                                               "remote.log.metadata.manager.class.name",
                                               "remote.log.storage.manager.class.name",
                                               "replica.selector.class",
                                               "replica.socket.receive.buffer.bytes",
                                               "replica.socket.timeout.ms",
                                               "sasl.kerberos.principal.to.local.rules",
                                               "socket.receive.buffer.bytes",
                                               "socket.send.buffer.bytes",
                                               "ssl.cipher.suites",
                                               "ssl.protocol"};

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

std::string heading(std::string_view title, std::size_t count) { return fmt::format("## {} ({})\n\n", title, count); }

std::string table(ResourceType resource, const std::vector<ConfigKey>& keys) {
  if (keys.empty()) return "";
  const bool with_scope = resource == ResourceType::BROKER;
  std::string out =
      with_scope ? "| key | type | default | allowed | changes | meaning |\n| --- | --- | --- | --- | --- | --- |\n"
                 : "| key | type | default | allowed | meaning |\n| --- | --- | --- | --- | --- |\n";
  for (const ConfigKey& key : keys) out += row(resource, key, with_scope);
  return out + "\n";
}

std::string broker_table(std::string_view title, const std::vector<ConfigKey>& keys) {
  return heading(title, keys.size()) + table(ResourceType::BROKER, keys);
}

template <class Predicate>
std::vector<ConfigKey> keys_where(std::span<const ConfigKey> all, Predicate is_wanted) {
  std::vector<ConfigKey> keys;
  std::ranges::copy_if(all, std::back_inserter(keys), is_wanted);
  return keys;
}

std::vector<ConfigKey> broker_keys_with(Fate fate) {
  return keys_where(broker_keys(), [&](const ConfigKey& key) { return key.fate == fate; });
}

bool is_as_in_kafka(const ConfigKey& key) {
  return key.fate == Fate::honoured && key.note.empty() && std::ranges::count(kDifferingKeys, key.name) == 0;
}

// A paragraph with only the names.  KeyTable.EveryRowIsApacheKafkasDefinition checks their types, defaults and rules.
std::string name_list(std::string_view label, const std::vector<ConfigKey>& keys) {
  std::string out, line = fmt::format("**{}:**", label);
  for (const ConfigKey& key : keys) {
    const std::string name =
        fmt::format("`{}`{}{}", key.name, key.internal ? " (internal)" : "", &key == &keys.back() ? "." : ",");
    if (line.size() + name.size() >= kPageColumns) out += std::exchange(line, "") + "\n";
    line += line.empty() ? name : " " + name;
  }
  return out + line + "\n\n";
}

std::string broker_keys_as_in_kafka() {
  const std::vector<ConfigKey> keys = keys_where(broker_keys(), is_as_in_kafka);
  const auto list = [&](std::string_view label, Scope scope) {
    return name_list(label, keys_where(keys, [&](const ConfigKey& key) { return key.scope == scope; }));
  };
  return heading("Keys that do what they do in Apache Kafka", keys.size()) +
         list("These change only at the start", Scope::read_only) + list("These change per broker", Scope::per_broker) +
         list("These change cluster-wide", Scope::cluster_wide);
}

std::string resource_section(std::string_view title, ResourceType resource, std::span<const ConfigKey> keys) {
  return heading(title, keys.size()) + name_list("As in Apache Kafka", keys_where(keys, is_as_in_kafka)) +
         table(resource, keys_where(keys, std::not_fn(is_as_in_kafka)));
}

}  // namespace

std::string render_configuration_tables() {
  for (const std::string_view name : kDifferingKeys) CHECK(find_broker_key(name) != nullptr);
  std::vector<ConfigKey> protecting = broker_keys_with(Fate::protects);
  std::vector<ConfigKey> described = keys_where(broker_keys_with(Fate::honoured), std::not_fn(is_as_in_kafka));
  // DescribeConfigs has no text for the keys of plug-ins, so each of them keeps its row.
  for (const ConfigKey& key : plugin_keys()) (key.fate == Fate::protects ? protecting : described).push_back(key);
  std::ranges::sort(protecting, {}, &ConfigKey::name);
  std::ranges::sort(described, {}, &ConfigKey::name);
  return broker_table("Keys of our own", {muir_keys().begin(), muir_keys().end()}) +
         broker_table("Keys that stop the start unless they have their default", protecting) +
         broker_table("Ignored keys", broker_keys_with(Fate::no_meaning)) +
         broker_table("Keys that are not implemented", broker_keys_with(Fate::waiting)) +
         broker_table("Keys with differences, and keys of plug-ins", described) + broker_keys_as_in_kafka() +
         resource_section("Topic keys", ResourceType::TOPIC, topic_keys()) +
         resource_section("Group keys", ResourceType::GROUP, group_keys()) +
         resource_section("Client-metrics keys", ResourceType::CLIENT_METRICS, client_metrics_keys());
}

}  // namespace muir::server
