#include "server/config/keys/documentation.h"

#include <functional>
#include <map>
#include <string>

#include <fmt/format.h>

#include "server/config/documentation/key_text.h"

namespace muir::server {
namespace {

using Texts = std::map<std::string_view, std::string_view>;

Texts gather(std::initializer_list<std::span<const KeyText>> tables) {
  Texts texts;
  for (const auto table : tables)
    for (const KeyText& key : table) texts.emplace(key.name, key.text);
  return texts;
}

Texts gather_broker_texts() {
  Texts texts =
      gather({detail::socket_texts(), detail::server_texts(), detail::replication_texts(), detail::log_texts(),
              detail::quorum_texts(), detail::group_coordinator_texts(), detail::share_texts(),
              detail::transaction_texts(), detail::remote_storage_texts(), detail::ssl_texts(), detail::sasl_texts(),
              detail::oauth_texts(), detail::security_texts(), detail::plugin_texts()});
  for (const ConfigKey& key : muir_keys()) texts.emplace(key.name, key.note);
  return texts;
}

template <class Table>
const Table& table_of_resource(ResourceType resource, const Table* broker, const Table* topic, const Table* group,
                               const Table* client_metrics) {
  static const Table none;
  if (resource == ResourceType::BROKER) return *broker;
  if (resource == ResourceType::TOPIC) return *topic;
  if (resource == ResourceType::GROUP) return *group;
  return resource == ResourceType::CLIENT_METRICS ? *client_metrics : none;
}

const Texts& texts_of(ResourceType resource) {
  static const Texts broker = gather_broker_texts(), topic = gather({detail::topic_texts()}),
                     group = gather({detail::group_texts()}), client_metrics = gather({detail::client_metrics_texts()});
  return table_of_resource(resource, &broker, &topic, &group, &client_metrics);
}

using Documentation = std::map<std::string, std::string, std::less<>>;

Documentation document(ResourceType resource, std::initializer_list<std::span<const ConfigKey>> tables) {
  Documentation all;
  for (const auto keys : tables)
    for (const ConfigKey& key : keys) all.emplace(key.name, describe_key(resource, key));
  return all;
}

const Documentation& documentation_of(ResourceType resource) {
  static const Documentation broker = document(ResourceType::BROKER, {broker_keys(), muir_keys()}),
                             topic = document(ResourceType::TOPIC, {topic_keys()}),
                             group = document(ResourceType::GROUP, {group_keys()}),
                             client_metrics = document(ResourceType::CLIENT_METRICS, {client_metrics_keys()});
  return table_of_resource(resource, &broker, &topic, &group, &client_metrics);
}

}  // namespace

std::string_view key_text(ResourceType resource, std::string_view key) {
  const Texts& texts = texts_of(resource);
  const auto at = texts.find(key);
  return at == texts.end() ? std::string_view{} : at->second;
}

std::string describe_key(ResourceType resource, const ConfigKey& key) {
  const std::string_view text = key_text(resource, key.name);
  switch (key.fate) {
    case Fate::honoured:
      return key.note.empty() || key.note == text ? std::string(text) : fmt::format("{} {}", text, key.note);
    case Fate::waiting:
      return fmt::format("{} This version of Muir does not use it yet.", text);
    case Fate::no_meaning:
      return fmt::format("{} Muir does not use it: {}.", text, key.note);
    case Fate::protects:  // After the semicolon the note says what to do when the start has failed.
      return fmt::format("{} In Muir, {}.", text, key.note.substr(0, key.note.find(';')));
  }
  return std::string(text);
}

std::string_view documentation(ResourceType resource, std::string_view key) {
  const Documentation& all = documentation_of(resource);
  const auto at = all.find(key);
  return at == all.end() ? std::string_view{} : std::string_view(at->second);
}

}  // namespace muir::server
