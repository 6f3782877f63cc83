#include "server/metadata/publishing/dynamic_broker_config.h"

#include <string>

#include "server/runtime/log.h"

namespace muir::server {
namespace {

// The first controller of a cluster stores its min.insync.replicas for all brokers (KIP-966).  So a later change of the
// file has no effect, although the operator has never set a dynamic value.
void warn_of_overridden_min_isr(const BrokerConfig& file, const BrokerConfig& before, const BrokerConfig& after) {
  constexpr const char* kKey = "min.insync.replicas";
  if (!file.given().contains(kKey) || !after.cluster_defaults().contains(kKey)) return;
  const std::string in_file = file.value(kKey).value_or(""), in_force = after.value(kKey).value_or("");
  if (in_force == in_file || in_force == before.value(kKey)) return;
  log_warn(
      "Ignored min.insync.replicas of this node's settings: the cluster has its own value. Change that with `muir "
      "config set --broker-defaults min.insync.replicas=N`",
      field("file", in_file), field("cluster", in_force));
}

}  // namespace

ConfigResult<BrokerConfig> with_dynamic_settings(const BrokerConfig& file, const MetadataImage& image) {
  return file.with_dynamic(image.configs.of({ConfigResourceType::BROKER, ""}),
                           image.configs.of({ConfigResourceType::BROKER, std::to_string(file.node_id.value)}));
}

DynamicBrokerConfig::DynamicBrokerConfig(ConfigPtr file, Apply apply)
    : file_(std::move(file)), apply_(std::move(apply)), current_(file_) {}

Task<void> DynamicBrokerConfig::apply(MetadataImagePtr image, const MetadataChanges& changes) {
  const ConfigResource all{ConfigResourceType::BROKER, ""};
  const ConfigResource own{ConfigResourceType::BROKER, std::to_string(file_->node_id.value)};
  const bool is_own = changes.configs.contains(own);
  if (changes.is_snapshot || changes.configs.contains(all) || is_own) co_await change(*image, is_own);
}

Task<void> DynamicBrokerConfig::change(const MetadataImage& image, bool rereads_files) {
  auto changed = with_dynamic_settings(*file_, image);
  if (!changed) {
    log_error("Failed to apply the dynamic settings of this broker", field("why", changed.error().message));
    co_return;
  }
  for (const std::string& warning : changed->warnings()) log_warn(warning);
  if (changed->effective() == current_->effective()) {
    if (rereads_files) co_await apply_(current_);
    co_return;
  }
  warn_of_overridden_min_isr(*file_, *current_, *changed);
  current_ = std::make_shared<const BrokerConfig>(std::move(*changed));
  log_info("Applied changed dynamic settings of this broker", field("for_all", current_->cluster_defaults().size()),
           field("for_this_one", current_->this_broker().size()));
  co_await apply_(current_);
}

}  // namespace muir::server
