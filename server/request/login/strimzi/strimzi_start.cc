#include "server/request/login/strimzi/strimzi_start.h"

#include <thread>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "server/config/listeners/sasl_listener.h"
#include "server/request/login/strimzi/token_validator.h"
#include "server/runtime/stop_signals.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kStartPollInterval{2};

std::vector<StrimziHandler*> handlers_of(const BrokerConfig& config) {
  std::vector<StrimziHandler*> handlers;
  for (const auto& [listener, sasl] : config.sasl_of_listener)
    for (const auto& [name, mechanism] : sasl->mechanisms)
      if (mechanism.strimzi != nullptr) handlers.push_back(mechanism.strimzi.get());
  return handlers;
}

ConfigError cannot_start(const StrimziHandler& handler, std::string_view why) {
  return invalid_config(fmt::format("Cannot start the OAuth handler of {}: {}", handler.settings.name, why));
}

}  // namespace

ConfigResult<> check_strimzi_files(const BrokerConfig& config) {
  for (const StrimziHandler* const handler : handlers_of(config))
    if (const auto files = IssuerClient(handler->settings).check_files(); !files)
      return cannot_start(*handler, files.error().reason);
  return {};
}

ConfigResult<> start_strimzi_handlers(const BrokerConfig& config, bool may_fail_fast) {
  if (auto files = check_strimzi_files(config); !files) return files;
  std::vector<std::pair<const StrimziHandler*, const SigningKeys*>> awaited;
  for (StrimziHandler* const handler : handlers_of(config)) {
    const auto validator = TokenValidator::of(*handler);
    if (!validator) return cannot_start(*handler, validator.error().reason);
    const SigningKeys* const keys = (*validator)->keys();
    if (may_fail_fast && keys != nullptr && handler->settings.keys.fails_fast) awaited.emplace_back(handler, keys);
  }
  for (const auto& [handler, keys] : awaited) {
    while (!keys->has_tried() && !is_stop_requested()) std::this_thread::sleep_for(kStartPollInterval);
    if (const auto first = keys->current(); !first)
      return cannot_start(*handler, first.error().reason + ". Set oauth.fail.fast=false to start without them");
  }
  return {};
}

}  // namespace muir::server
