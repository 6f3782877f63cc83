// fuzz runs: 10000
#include <cstddef>
#include <cstdint>

#include "server/broker/links/mirror/copy_settings.h"
#include "server/broker/links/mirror/moving_tenant.h"
#include "server/config/keys/key_table.h"
#include "server/config/topics/topic_config.h"
#include "wire/codec/reader.h"

namespace muir::server {
namespace {

void read_as_layout(ByteView bytes) {
  wire::Reader reader(bytes);
  wire::MetadataResponse response;
  if (!decode(reader, 9, response)) return;
  SourceLayout layout;
  if (!layout.apply(response, nullptr)) return;
  for (const auto& [name, topic] : layout.topics)
    CHECK(topic.partitions.empty() == (topic.error != wire::ErrorCode::NONE));
}

void read_as_tenant(ByteView bytes) {
  const std::string key = "acme/access/" + std::string(as_text(bytes.first(bytes.size() / 2)));
  MovedRecords records("acme");
  if (!records.apply(key, bytes.subspan(bytes.size() / 2))) CHECK(records.all().empty());
  CHECK(records.apply(key, std::nullopt) && records.all().empty());
}

void read_as_filter(std::string_view text) {
  const auto settings = LinkSettings::read({{"source.bootstrap.servers", "source:1"}, {"topics", std::string(text)}});
  if (!settings) return;
  const LinkNames names(LinkRecord{.prefix = "acme__"}, *settings);
  if (const auto stored = names.topic(text)) CHECK(stored->starts_with("acme__") && names.has_topic(*stored));
}

// The first byte of each line chooses a key.
void read_as_topic_settings(std::string_view text) {
  static const BrokerConfig broker = *BrokerConfig::load({{"process.roles", "broker"},
                                                          {"node.id", "1"},
                                                          {"controller.listener.names", "CONTROLLER"},
                                                          {"controller.quorum.voters", "2@localhost:1"}});
  static const CopyRules rules(broker, nullptr);
  SourceSettings source;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n', 1));
    const std::size_t choice = static_cast<unsigned char>(line.front());
    (choice % 2 == 0 ? source.own : source.inherited)
        .emplace(topic_keys()[choice / 2 % topic_keys().size()].name, line.substr(1));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
  }
  const CopySettings copy = rules.settings_for(source, 2);
  if (copy.problem.empty()) CHECK(TopicConfig::resolve(copy.settings, broker).min_insync_replicas <= 2);
}

}  // namespace
}  // namespace muir::server

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const muir::ByteView bytes(reinterpret_cast<const std::byte*>(data) + 1, size - 1);
  if (data[0] % 4 == 0) muir::server::read_as_layout(bytes);
  if (data[0] % 4 == 1) muir::server::read_as_tenant(bytes);
  if (data[0] % 4 == 2) muir::server::read_as_filter(muir::as_text(bytes).substr(0, 64));
  if (data[0] % 4 == 3) muir::server::read_as_topic_settings(muir::as_text(bytes));
  return 0;
}
