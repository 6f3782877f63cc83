#include <algorithm>

#include "server/admin/metrics/broker_sample.h"
#include "server/admin/metrics/machine_walk.h"
#include "server/broker/services/broker_services.h"
#include "server/coordinator/consumer_group/consumer_groups.h"
#include "server/coordinator/host/share_coordinator.h"
#include "server/coordinator/share_group/share_groups.h"
#include "server/coordinator/streams_group/streams_groups.h"

namespace muir::server {
namespace {

Task<void> count_groups(StateMachinePartition& hosted, CoordinatorSample& sample) {
  const auto& machine = static_cast<const GroupMachine&>(hosted.machine());
  const auto count_classic = [&sample](const auto& entry) {
    ++sample.classic_groups[name_of(entry.second.state())];
    return std::size_t{0};
  };
  const auto count_consumer = [&sample](const auto& entry) {
    ++sample.consumer_groups[entry.second.state()];
    return entry.second.members().size();
  };
  const auto count_share = [&sample](const auto& entry) {
    ++sample.share_groups[entry.second.group.state()];
    return std::size_t{0};
  };
  const auto count_streams = [&sample](const auto& entry) {
    ++sample.streams_groups[entry.second.state()];
    return entry.second.members.all().size();
  };
  const auto count_offsets = [&sample](const auto& entry) {
    for (const auto& [topic, partitions] : entry.second) sample.offsets += partitions.size();
    return entry.second.size();
  };
  MachineWalk walk(hosted);
  co_await walk.over(machine.groups().all(), count_classic);
  co_await walk.over(machine.kind<consumer::ConsumerGroups>().all(), count_consumer);
  co_await walk.over(machine.kind<ShareGroups>().all(), count_share);
  co_await walk.over(machine.kind<streams::StreamsGroups>().all(), count_streams);
  co_await walk.over(machine.offsets().stable().groups(), count_offsets);
}

Task<void> count_transactions(StateMachinePartition& hosted, CoordinatorSample& sample) {
  const auto& machine = static_cast<const TransactionMachine&>(hosted.machine());
  sample.transactional_ids += machine.entries().size();
  const auto count_open = [&](const std::string& id) {
    ++sample.open_transactions;
    const std::int64_t start_ms = machine.find(id)->metadata.start_ms;
    if (start_ms >= 0) sample.oldest_start_ms = std::min(sample.oldest_start_ms.value_or(start_ms), start_ms);
    return std::size_t{0};
  };
  MachineWalk walk(hosted);
  co_await walk.over(machine.ongoing(), count_open);
}

Task<void> sample_hosted(CoordinatorKind kind, StateMachinePartition& hosted, CoordinatorSample& sample) {
  CoordinatorSample::Partitions& partitions = sample.partitions[kind];
  if (hosted.is_loading()) ++partitions.loading;
  if (hosted.has_failed()) ++partitions.failed;
  if (!hosted.is_active()) co_return;
  ++partitions.active;
  if (kind == CoordinatorKind::group) co_await count_groups(hosted, sample);
  if (kind == CoordinatorKind::transaction) co_await count_transactions(hosted, sample);
}

Task<void> sample_coordinator(CoordinatorKind kind, const CoordinatorPartitions& partitions,
                              CoordinatorSample& sample) {
  return partitions.for_each([kind, &sample](StateMachinePartition& one) { return sample_hosted(kind, one, sample); });
}

}  // namespace

Task<void> sample_coordinators(const Services& services, CoordinatorSample& sample) {
  const BrokerServices& broker = services.get<BrokerServices>();
  co_await sample_coordinator(CoordinatorKind::group, broker.groups.partitions(), sample);
  co_await sample_coordinator(CoordinatorKind::transaction, broker.transactions.partitions(), sample);
  co_await sample_coordinator(CoordinatorKind::share, broker.shares.coordinator->partitions(), sample);
}

}  // namespace muir::server
