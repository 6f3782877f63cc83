#include "server/broker/tiering/tiering_context.h"

#include <utility>

#include "server/runtime/log.h"

namespace muir::server {

TieringContext::TieringContext(TieringDependencies dependencies, TieringSettings first_settings)
    : broker(std::move(dependencies)),
      settings(std::move(first_settings)),
      shard(*broker.replicas.shards().front()),
      pauses(shard) {}

const MetadataImage& TieringContext::image() const {
  static const MetadataImage kEmpty;
  return broker.publisher.published() ? *broker.publisher.published() : kEmpty;
}

InternalClient TieringContext::make_client(const NodeDialer& dialer, bool uses_metadata_listener) const {
  const InternalClient::Settings client{
      .self = settings.self,
      .listener = uses_metadata_listener ? settings.metadata_listener : settings.listener,
      .image = [this] { return broker.publisher.published(); },
      .timeout = std::chrono::seconds{15},
      .checks_leader_epoch = true};
  return {broker.replicas, dialer, client};
}

void TieringContext::count(const std::string& topic, std::uint64_t TieringCounts::* counter, std::uint64_t amount) {
  figures.total.*counter += amount;
  figures.counts[topic].*counter += amount;
}

void TieringContext::warn(std::optional<Job> job, std::string_view event, const storage::RemotePartition& partition,
                          std::string_view error) {
  if (job) troubles().report(*job, subject_of(partition), error);
  if (is_stopping || !warnings.admits(now())) return;
  log_warn(event, field("topic", partition.topic), field("partition", partition.partition.value), field("error", error),
           field("left_out", warnings.left_out()));
}

}  // namespace muir::server
