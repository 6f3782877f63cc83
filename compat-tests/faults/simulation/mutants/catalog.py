"""The deliberate bugs.

A mutant maps sources to excerpts.  The parts of an excerpt between {+ and +} are inserted, and the rest has to occur once in the
source.  MUTANT stands for the switch of the bug.  While it is false, the insertions must have no effect.
"""

Mutant = dict[str, list[str]]

# Each breaks a rule of replication or of the quorum.
BROKEN_RULES: dict[str, Mutant] = {
    "acknowledges_before_replication": {"storage/replication/partition_state.cc": [
        "if ({+MUTANT ? log_end_ < end : +}high_watermark_ < end) return Commitment::waiting;"]},
    "commits_beyond_the_isr": {"storage/replication/partition_state.cc": [
        "|| about_to_join) committed = {+MUTANT ? committed : +}replica.end_offset();"]},
    "trusts_stale_broker_epochs": {"storage/replication/partition_state.cc": [
        "*alive_epoch > fetch.broker_epoch{+ && !MUTANT+})",
        "broker_epoch() > fetch.broker_epoch{+ && !MUTANT+})",
        "return {+MUTANT || +}*fetched_as == kAnyBrokerEpoch || *fetched_as == *alive_epoch;",
        "proposal.isr.push_back({broker, {+MUTANT ? kAnyBrokerEpoch : +}epoch.value_or(kAnyBrokerEpoch)});"]},
    "truncates_nothing": {"storage/replication/truncation.cc": [
        "{+MUTANT ? local_end : +}std::min({leader.end_offset, local->end_offset, local_end}), true};"]},
    "keeps_the_leader_epoch": {"server/metadata/image/partition_registration.cc": [
        "next.leader_epoch = {+MUTANT ? leader_epoch : +}Epoch{leader_epoch.value + 1};"]},
    "forgets_its_vote": {"server/kraft/quorum/metadata_quorum.cc": [
        "{+if (MUTANT) co_return ok(); +}co_return co_await core_.log->persist(persist->election,"]},
    "loads_half_a_snapshot": {"server/kraft/quorum/metadata_replay.cc": [
        "records(snapshot->records.begin(), snapshot->records.end(){+ - (MUTANT ? (snapshot->records.size() + 1) / 2 : 0)+});"]},
    "stops_without_a_flush": {"storage/log/log.cc": [
        "{+if (!MUTANT) { +}const auto flushed = co_await flusher_.flush_up_to(state_.log_end_offset);\n"
        "  if (!flushed) co_return flushed;{+ }+}\n  const auto flush = "]},
    "commits_metadata_alone": {"storage/raft/leader_state.cc": [
        "const Offset held_by_majority = ends[{+MUTANT ? 0 : +}ends.size() / 2];"]},
}

# Each breaks a rule of fetch sessions.
BROKEN_SESSIONS: dict[str, Mutant] = {
    "loses_wakeups_between_shards": {"server/replica/fetching/fetch_watches.cc": [
        "if (wait_ != nullptr{+ && !MUTANT+}) wait_->moved();"]},
    "keeps_verdicts_of_old_acls": {"server/handlers/fetch.cc": [".acl_version = {+MUTANT ? 0 : +}"]},
}

# Each restores a bug that the product once had.
UNDONE_FIXES: dict[str, Mutant] = {
    # Records or metadata are lost.
    "registers_again_after_replacement": {
        "server/broker/cluster/broker_lifecycle.cc": [
            "if ({+MUTANT || +}std::exchange(is_replaced_, true)) return;",
            "{+if (MUTANT && response.error == ErrorCode::STALE_BROKER_EPOCH) { const auto again = co_await send_registration(epoch_); "
            "if (again.error_code == ErrorCode::NONE) epoch_ = again.broker_epoch; } +}next = std::min<Instant>(next,"],
        "server/process/node/controller_server.cc": [
            "if (must_yield_to(holder){+ && !MUTANT+}) {"]},
    # The replaced process stops after ten seconds, so that only the harm that it does can reveal it.
    "acts_as_its_successor": {
        "server/replica/following/leader_fetcher.cc": [
            "replica_epoch = cluster_.own_epoch();{+ if (const auto image = MUTANT ? cluster_.image() : nullptr) { "
            "if (const auto* own = image->cluster.broker(settings_.self)) request.replica_state.replica_epoch = own->epoch; }+}"],
        "storage/replication/partition_state.cc": ["broker_epoch() > fetch.broker_epoch{+ && !MUTANT+})"],
        "server/broker/cluster/broker_lifecycle.cc": [
            "!is_registered_in(*image){+ && !MUTANT+}) replaced();",
            "{+if (MUTANT && error == ErrorCode::STALE_BROKER_EPOCH) { "
            "co_await sleep_until(Shard::current()->clock().now() + std::chrono::seconds(10)); } +}"
            "if (error == ErrorCode::STALE_BROKER_EPOCH ||"],
        "server/process/node/controller_server.cc": ["if (must_yield_to(holder){+ && !MUTANT+}) {"]},
    "elects_a_new_disk": {  # Either defence alone prevents the loss.
        "server/kraft/controller/state/partition_change.cc": ["{+if (MUTANT) return *this; +}replaced_broker_ = unclean_broker_ = broker;"],
        "server/kraft/controller/state/best_log.cc": ["if ({+MUTANT || +}replicas.size() == 1 ||"]},
    "elects_the_last_leader": {"server/kraft/controller/state/best_log.cc": ["if ({+MUTANT || +}replicas.size() == 1 ||"]},
    "claims_lost_records": {"server/replica/directories/log_manager.cc": ["{+if (!MUTANT) +}manager->find_incomplete_logs();"]},
    "keeps_unrepaired_damage": {"server/replica/repair/damage_repairs.cc": ["if (!may_cut{+ || MUTANT+}) {"]},
    "changes_voters_too_early": {
        "server/kraft/quorum/voter_changes.cc": ["if (!quorum.leader().has_committed_epoch(){+ && !MUTANT+})"],
        "server/kraft/quorum/quorum_leader.cc": [
            "if ({+!MUTANT && (+}!has_committed_epoch() || !has_committed_voters(){+)+}) return QuorumErrc::",
            "return {+(MUTANT || +}appended_voters_end_ <= core_.high_watermark{+)+} &&"]},

    # A slow or silent peer or disk stops healthy nodes.
    "waits_for_silent_heartbeats": {"server/kraft/channel/remote_controller.cc": [
        "{+if (!MUTANT) +}dialing.silence_max = settings_.silence_max;",
        "if (api == wire::ApiKey::BROKER_HEARTBEAT{+ && !MUTANT+}) timeout ="]},
    "waits_for_a_silent_controller": {
        "storage/raft/quorum_fetches.cc": [
            "if ({+MUTANT || +}follower == nullptr || is_voter() || follower->fetching_snapshot) return std::nullopt;",
            "if (others.empty() || {+(!MUTANT && +}!is_voter(){+)+})",
            "{+if (MUTANT && std::ranges::any_of(others, [&](NodeId id) { return !pacing_.is_ready(id, now); })) return; +}"
            "for (std::size_t tried = 0;"],
        "server/kraft/quorum/network/node_quorum_network.cc": ["clients_.of(*address).is_busy(){+ && !MUTANT+}))"],
        "server/transport/node_client.cc": ["const bool watches = {+!MUTANT && +}dialer_.silence_max()"],
        "server/transport/node_dialer.cc": ["if ({+MUTANT || +}settings.silence_max.count() == 0) return timeout;"]},
    "waits_for_silent_fetches": {
        "server/replica/follower_fetchers.cc": ["{+if (!MUTANT) +}settings.silence_max = settings_.silence_max;"],
        "server/replica/following/leader_link.cc": ["(is_interrupted_ || {+(!MUTANT && +}time >= due_at_ + patience_{+)+})"]},
    "looks_up_names_on_the_pool": {"server/transport/connecting.cc": [
        "{+if (MUTANT && pool != nullptr && !is_numeric_host(host)) { ResolvedHost found; "
        "found.addresses = co_await pool->run([&host] { return addresses_of(host); }); co_return found; } +}"
        "if (pool != nullptr && !is_numeric_host(host))"]},
    "publishes_after_the_tombstones": {
        "server/coordinator/host/group_coordinator.cc": [
            "{+if (MUTANT && partition.is_active()) { StateMachinePartition::Decide decide = [&](Moment, Effects& effects) { "
            "deleted.remove_stale(static_cast<GroupMachine&>(partition.machine()).offsets(), now, effects); }; "
            "static_cast<void>(co_await partition.execute(std::move(decide))); } +}partition.rearm();"],
        "server/coordinator/host/share_coordinator.cc": [
            "{+if (MUTANT) co_await remove_deleted_topics(); +}if (!is_removing_ && !deleted_topics_.empty())"]},
    "reserves_no_descriptors": {"server/process/node/node.cc": ["DescriptorReserve::keep({+MUTANT ? 0 : +}descriptors_to_reserve());"]},

    # A cluster is formed or operated.
    "founds_its_own_quorum": {"server/kraft/quorum/format/first_format.cc": [
        "if (cluster.has_default_quorum{+ || (MUTANT && config.controller_quorum_bootstrap_servers.size() == 1)+}) return"]},
    "is_ready_before_in_sync": {"server/process/admin/admin_listener.cc": ["if (replicas == 0{+ || MUTANT+}) return {};"]},

    # Coordinators.
    "forgets_the_start_of_a_share": {"server/broker/share/share_partition.cc": [
        "SharePartition::store_start(Offset start) {{+ if (MUTANT) co_return ErrorCode::NONE;+}"]},

    # Wrong responses.
    "passes_on_not_controller": {"server/handlers/steps/forward.cc": [".must_be_sent_again = {+!MUTANT && +}true;"]},
}

# The simulation has to notice these.
SIMULATION_MUTANTS = BROKEN_RULES | BROKEN_SESSIONS | UNDONE_FIXES

# The history checker of faults/exactly_once has to notice these in a real broker.
TRANSACTION_MUTANTS: dict[str, Mutant] = {
    "forgets_producers_at_restart": {"storage/log/recovery/log_loader.cc": [
        "{+if (MUTANT) log_.producers.clear(log_.log_end_offset); +}if (!log_.fills_gaps || (params_.clean_shutdown &&"]},
    "reads_beyond_the_stable_offset": {"server/replica/partitions/partition_reader.cc": [
        "return {+MUTANT ? core_.state.high_watermark() : +}core_.log->last_stable_offset();"]},
    "skips_abort_markers": {"server/coordinator/host/marker_writer.cc": [
        "{+if (MUTANT && !write.marker.is_commit) co_return ErrorCode::NONE; +}if (write.is_offsets_topic) {"]},
    "applies_markers_to_newer_epochs": {"server/coordinator/host/transaction_marker.cc": [
        "{+if (const auto* const known = MUTANT ? partition.log().producers().find(marker.producer.id) : nullptr) "
        "marker.producer.epoch = std::max(marker.producer.epoch, known->producer_epoch); +}OwnedBytes batch = record.to_batch("]},
    "misplaces_duplicates": {"storage/log/log_appender.cc": ["{+if (!MUTANT) +}info.first_offset = original->first_offset();"]},
    # A coordinator responds while its record is only in its own log.
    "responds_before_the_append": {"server/coordinator/host/state_machine_partition.cc": [
        "partition_->appender().await_committed({+[this] { return MUTANT ? Offset{0} : +}appended_end_{+; }()+},"]},
    "drops_pending_offsets_on_replay": {"server/coordinator/host/state_machine_partition.cc": [
        "{+if (MUTANT && batch.is_transactional()) continue; +}const ProducerId producer = batch.is_transactional() ?"]},
    "loses_the_aborted_index": {"storage/log/recovery/segment_recovery.cc": ["producers.apply(changes, {+MUTANT ? nullptr : +}&aborted);"]},
}
