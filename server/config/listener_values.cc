#include "server/config/listener_values.h"

#include <charconv>

#include "server/config/files/config_text.h"
#include "server/config/keys/config_value.h"
#include "server/config/keys/key_table.h"
#include "wire/base/check.h"

namespace muir::server {
namespace {

std::string own_key(std::string_view listener, std::string_view key) {
  return "listener.name." + to_lower(listener) + "." + std::string(key);
}

}  // namespace

bool has_own_value(const BrokerConfig& config, std::string_view listener, std::string_view key) {
  return config.effective().contains(own_key(listener, key));
}

std::optional<std::string> listener_value(const BrokerConfig& config, std::string_view listener, std::string_view key) {
  const auto own = config.effective().find(own_key(listener, key));
  if (own == config.effective().end()) return config.value(key);
  const ConfigKey* row = find_broker_key(key);
  if (row == nullptr) return own->second;
  const auto parsed = parse_value(*row, own->second);  // Checked when the configuration was loaded.
  return parsed ? to_text(*parsed) : std::nullopt;
}

std::int32_t listener_int32(const BrokerConfig& config, std::string_view listener, std::string_view key) {
  const auto text = listener_value(config, listener, key);
  std::int32_t number = 0;
  CHECK(text && std::from_chars(text->data(), text->data() + text->size(), number).ec == std::errc{});
  return number;
}

}  // namespace muir::server
