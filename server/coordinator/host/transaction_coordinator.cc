#include "server/coordinator/host/transaction_coordinator.h"

#include <algorithm>

#include "server/metadata/state/internal_topics.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

TransactionSettings settings_of(const BrokerConfig& config) {
  return {.timeout_max = config.transaction_max_timeout_ms,
          .id_expiration = config.transactional_id_expiration_ms,
          .timeout_check_interval = config.transaction_abort_timed_out_transaction_cleanup_interval_ms,
          .expiration_check_interval = config.transaction_remove_expired_transaction_cleanup_interval_ms,
          .allows_two_phase_commit = config.transaction_two_phase_commit_enable};
}

// Clients do not retry after these errors.  A coordinator that was replaced without knowing it must not return them.
bool is_fatal_for_producer(ErrorCode error) {
  return error == ErrorCode::PRODUCER_FENCED || error == ErrorCode::INVALID_PRODUCER_EPOCH ||
         error == ErrorCode::INVALID_TXN_STATE || error == ErrorCode::INVALID_PRODUCER_ID_MAPPING;
}

template <class F>
Task<ProducerGrant> grant_of(TransactionCoordinator& coordinator, MetadataImagePtr image, std::string_view id,
                             const F& decide, TransactionMachine::FreshId fresh_id) {
  const auto run = [&](TransactionMachine& machine, Moment now, Effects& effects) {
    const ProducerGrant grant = decide(machine, fresh_id, now, effects);
    effects.needs_confirmed_leader = is_fatal_for_producer(grant.error);
    return grant;
  };
  const auto outcome = co_await coordinator.execute(std::move(image), id, run);
  co_return outcome.error == ErrorCode::NONE ? outcome.value : ProducerGrant{outcome.error};
}

Task<void> follow_brokers(TransactionChannels& channels, const MetadataImage& image) {
  channels.follow(image);
  co_return;
}

Task<void> stop_waiting(TransactionChannels& channels, Periodic& pauses) {
  pauses.stop();
  channels.stop();
  co_return;
}

Task<void> await_tasks(TransactionChannels& channels, TaskGroup& completing) {
  co_await completing.close();
  co_await channels.close();
}

}  // namespace

TransactionCoordinator::TransactionCoordinator(const BrokerConfig& config, Dependencies dependencies)
    : CoordinatorHost(dependencies.replicas, config.node_id,
                      {.topic = kTransactionStateTopic,
                       .num_partitions = config.transaction_state_log_num_partitions,
                       .on_change = [this](StateMachinePartition& hosted) { start_completions(hosted); }},
                      [this] {
                        return std::make_unique<TransactionMachine>(settings_,
                                                                    [this] { return cluster_version_.load(); });
                      }),
      dependencies_(std::move(dependencies)),
      node_id_(config.node_id),
      settings_(settings_of(config)),
      markers_(dependencies_.replicas, dependencies_.groups, config.request_timeout_ms),
      verifies_partitions_(config.transaction_partition_verification_enable) {
  const TransactionChannels::Settings channels{node_id_, config.inter_broker_listener_name, config.request_timeout_ms,
                                               dependencies_.make_dialer};
  for (Shard* const shard : dependencies_.replicas.shards())
    on_shards_.push_back(std::make_unique<OnShard>(*shard, markers_, channels));
}

void TransactionCoordinator::reconfigure(const BrokerConfig& config) {
  verifies_partitions_ = config.transaction_partition_verification_enable;
}

// Few commands need a new producer id, so one is requested only when the machine asks for it.
Task<ProducerGrant> TransactionCoordinator::with_fresh_id(Grant grant) const {
  const ProducerGrant first = co_await grant(std::nullopt);
  if (!first.needs_fresh_id) co_return first;
  const auto next_id = [this] { return dependencies_.next_producer_id(); };
  const auto id = co_await call(*dependencies_.replicas.shards().front(), next_id);
  if (!id) co_return ProducerGrant{ErrorCode::COORDINATOR_LOAD_IN_PROGRESS};
  co_return co_await grant(*id);
}

template <class F>
Task<ProducerGrant> TransactionCoordinator::execute_grant(std::string_view transactional_id, F decide) {
  Grant grant = [&](TransactionMachine::FreshId fresh_id) {
    return grant_of(*this, dependencies_.metadata.image(), transactional_id, decide, fresh_id);
  };
  co_return co_await with_fresh_id(std::move(grant));
}

Task<ProducerGrant> TransactionCoordinator::init_producer_id(InitCommand command) {
  if (const ErrorCode error = validate(command, settings_); error != ErrorCode::NONE) co_return ProducerGrant{error};
  const auto decide = [&command](TransactionMachine& machine, auto fresh_id, Moment now, Effects& effects) {
    return machine.init_producer_id(command, fresh_id, now, effects);
  };
  co_return co_await execute_grant(command.transactional_id, decide);
}

Task<ProducerGrant> TransactionCoordinator::end_transaction(TransactionalProducer who, bool commits) {
  if (!is_valid_transactional_id(who.transactional_id)) co_return ProducerGrant{ErrorCode::INVALID_REQUEST};
  const auto decide = [&who, commits](TransactionMachine& machine, auto fresh_id, Moment now, Effects& effects) {
    return machine.end_transaction(who, commits, fresh_id, now, effects);
  };
  co_return co_await execute_grant(who.transactional_id, decide);
}

Task<ErrorCode> TransactionCoordinator::add_partitions(TransactionalProducer who, const PartitionSet& partitions) {
  if (!is_valid_transactional_id(who.transactional_id)) co_return ErrorCode::INVALID_REQUEST;
  const auto decide = [&](TransactionMachine& machine, Moment now, Effects& effects) {
    const ErrorCode error = machine.add_partitions(who, partitions, now, effects);
    effects.needs_confirmed_leader = is_fatal_for_producer(error);
    return error;
  };
  const auto outcome = co_await execute(dependencies_.metadata.image(), who.transactional_id, decide);
  co_return outcome.error == ErrorCode::NONE ? outcome.value : outcome.error;
}

Task<PartitionErrors> TransactionCoordinator::verify_partitions(TransactionalProducer who,
                                                                const PartitionSet& partitions) {
  if (!is_valid_transactional_id(who.transactional_id))
    co_return same_error_for(partitions, ErrorCode::INVALID_REQUEST);
  const auto read = [&](TransactionMachine& machine, Moment, Effects& effects) {
    PartitionErrors errors = machine.verify_partitions(who, partitions);
    effects.needs_confirmed_leader =
        std::ranges::any_of(errors, [](const auto& entry) { return is_fatal_for_producer(entry.second); });
    return errors;
  };
  auto outcome = co_await execute(dependencies_.metadata.image(), who.transactional_id, read);
  if (outcome.error != ErrorCode::NONE) co_return same_error_for(partitions, outcome.error);
  co_return std::move(outcome.value);
}

Task<PartitionErrors> TransactionCoordinator::ask_coordinator(TransactionalProducer who,
                                                              const PartitionSet& partitions) {
  const MetadataImagePtr image = dependencies_.metadata.image();
  const NodeId coordinator = coordinator_of(*image, who.transactional_id);
  if (coordinator == kNoNode) co_return same_error_for(partitions, ErrorCode::COORDINATOR_NOT_AVAILABLE);
  // An invalid id is refused here: it could fail the request that it shares with other producers.
  if (coordinator != node_id_ && is_valid_transactional_id(who.transactional_id))
    co_return co_await here().channels.verify(image, coordinator, who, partitions);
  if (who.version != TransactionVersion::v2) co_return co_await verify_partitions(who, partitions);
  const ErrorCode error = co_await add_partitions(who, partitions);
  co_return same_error_for(partitions, error);
}

Task<void> TransactionCoordinator::on_each_shard(std::function<Task<void>(OnShard&)> visit) const {
  const auto there = [this, &visit] { return visit(here()); };
  for (Shard* const shard : dependencies_.replicas.shards()) co_await call(*shard, there);
}

Task<void> TransactionCoordinator::apply(MetadataImagePtr image, const MetadataChanges& changes) {
  newest_image_ = image;
  cluster_version_ = static_cast<TransactionVersion>(image->features.level_of(kTransactionVersionFeature));
  co_await CoordinatorHost::apply(image, changes);
  if (!changes.is_snapshot && changes.brokers.empty()) co_return;
  const auto follow = [&image](OnShard& shard) { return follow_brokers(shard.channels, *image); };
  co_await on_each_shard(follow);
}

Task<void> TransactionCoordinator::stop_serving() {
  co_await stop();
  const auto stop_shard = [](OnShard& shard) { return stop_waiting(shard.channels, shard.pauses); };
  co_await on_each_shard(stop_shard);
}

Task<void> TransactionCoordinator::close() {
  const auto close_shard = [](OnShard& shard) { return await_tasks(shard.channels, shard.completing); };
  co_await on_each_shard(close_shard);
}

}  // namespace muir::server
