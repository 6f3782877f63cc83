#include "server/cli/tiered/store_changes.h"

#include <thread>

#include <fmt/format.h>

#include "server/cli/tiered/cluster_backup.h"
#include "server/cli/tiered/restored_logs.h"
#include "server/config/keys/tiered_url.h"
#include "server/metadata/state/system_topics.h"
#include "server/metadata/tiering/broker_marks.h"
#include "server/runtime/trouble_kinds.h"
#include "storage/objects/segment_manifest.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"
#include "wire/schema/produce_request.h"
#include "wire/schema/produce_response.h"

namespace muir::server {
namespace {

constexpr const char* kAddExecute = " Nothing was changed. Add --execute to do it.";

operations::OperationError store_failure(const TieredStore& store, const storage::StoreError& error) {
  return operations::unreachable(store.description + ": " + error.message);
}

operations::OperationError rejection(std::string_view why) {
  auto error = operations::refused(wire::ErrorCode::POLICY_VIOLATION, "");
  error.message = why;
  return error;
}

operations::OperationError lacks_metadata_topic() { return rejection("The cluster has no __remote_log_metadata."); }

operations::OperationResult<StoreFindings> as_owner(operations::OperationResult<StoreFindings> found) {
  if (found && !found->claim) return lacks_metadata_topic();
  if (found && found->verdict.standing != StoreClaim::Standing::owner)
    return rejection("Only the owner of the objects may do this, but " + found->verdict.reason + ".");
  return found;
}

operations::JsonResult with_outcome(boost::json::object report, const std::string& outcome) {
  report["outcome"] = outcome;
  return boost::json::value(std::move(report));
}

// Readers drop a record that repeats a state, so a write may be repeated.
operations::OperationResult<> record_states(operations::ClusterConnection& cluster,
                                            std::span<const storage::RemoteRecord> left,
                                            const std::vector<storage::RemoteState>& states) {
  const std::string name(storage::kRemoteLogMetadataTopic);
  return cluster.retry("the leaders of " + name, [&]() -> operations::OperationResult<> {
    const auto layout = operations::read_layout(cluster, std::vector{name});
    const auto topic = layout ? layout->topic(name) : layout.error();
    if (!topic) return topic.error();
    const auto leaders = layout->leaders_of(**topic);
    if (!leaders || leaders->empty()) return operations::refused(wire::ErrorCode::LEADER_NOT_AVAILABLE, name);
    for (; !left.empty(); left = left.subspan(1)) {
      cluster.report_progress(fmt::format("Writing the metadata: {} segments are left", left.size()));
      const storage::RemotePartition& partition = left.front().partition;
      const auto place = storage::metadata_partition_of(partition.topic_id, partition.partition,
                                                        static_cast<std::int32_t>(leaders->size()));
      OwnedBytes batch = batch_of_states(left.front(), states);
      wire::ProduceRequest request{.acks = -1, .timeout_ms = cluster.broker_timeout_ms()};
      request.topic_data.push_back({.name = name, .topic_id = (*topic)->id});
      auto& data = request.topic_data.front().partition_data.emplace_back();
      data.index = place.value;
      data.records = wire::Records::of(batch);
      const auto response =
          cluster.call<wire::ProduceResponse>((*leaders)[static_cast<std::size_t>(place.value)], request);
      if (!response) return response.error();
      for (const auto& written : response->responses)
        for (const auto& one : written.partition_responses)
          if (one.error_code != wire::ErrorCode::NONE) return operations::refused(one.error_code, name);
    }
    return {};
  });
}

// An owner uploads its state at each interval.
operations::OperationResult<> check_owner_has_stopped(const TieredStore& store, const StoreClaim& claim) {
  const auto state = StateEntries::load(*store.objects, claim.folder(store) + "cluster");
  if (!state && !storage::is_lost_object(state.error())) return store_failure(store, state.error());
  constexpr const char* kAdvice = "If you are sure that it never runs again, add --force.";
  if (!state)
    return rejection(fmt::format("The store does not show whether the other cluster still runs. {}", kAdvice));
  const std::int64_t age_seconds = system_clock().wall_ms() / 1000 - state->number("time.ms") / 1000;
  const std::int64_t age_seconds_min = 3 * (state->number("interval.ms") / 1000 + 1);
  if (age_seconds >= age_seconds_min) return {};
  return rejection(
      fmt::format("The last owner, which may be this cluster before its move, ran {} s ago, and may still run. Try "
                  "again in {} s. {}",
                  age_seconds, age_seconds_min - age_seconds, kAdvice));
}

// The new owner replaces the uploaded state, and deletes the objects of the topics that it has deleted.
operations::OperationResult<> check_has_all_topics(operations::ClusterConnection& cluster, const TieredStore& store,
                                                   const StoreClaim& claim) {
  const auto backups = ClusterBackup::find_all(store);
  if (!backups) return store_failure(store, backups.error());
  const auto layout = operations::read_layout(cluster, std::nullopt);
  if (!layout) return layout.error();
  std::set<std::string> names;
  for (const ClusterBackup& backup : *backups) {
    for (const auto& [id, old] : backup.topics) {
      const auto topic = layout->topic(old.name);
      if (backup.lineage == claim.lineage && find_system_topic(old.name) == nullptr && (!topic || (*topic)->id != id))
        names.insert(old.name);
    }
  }
  if (names.empty()) return {};
  return rejection(fmt::format(
      "This cluster lacks topics that could not be restored afterwards: {}. Restore again, or add --accept-loss.",
      fmt::join(names, ", ")));
}

}  // namespace

operations::OperationResult<> check_brokers_use(operations::ClusterConnection& cluster, std::string_view url) {
  const auto layout = operations::read_layout(cluster, std::vector<std::string>());
  if (!layout) return layout.error();
  std::string other;
  for (const auto& [id, address] : layout->brokers) {
    const std::string name = std::to_string(id);
    wire::DescribeConfigsRequest request;
    request.resources.push_back(
        {static_cast<std::int8_t>(ConfigResourceType::BROKER), name, std::vector<std::string_view>{kTieredUrlKey}});
    const auto response = cluster.call<wire::DescribeConfigsResponse>(address, request);
    if (!response) return response.error();
    const bool is_shown = !response->results.empty() && !response->results.front().configs.empty();
    other = is_shown ? response->results.front().configs.front().value.value_or(url) : url;
    if (other == url) return {};
  }
  return rejection(fmt::format("The brokers use another store: {}={}", kTieredUrlKey, other));
}

operations::JsonResult remove_orphans(operations::ClusterConnection& cluster, const TieredStore& store,
                                      const StoreChangeOptions& options) {
  auto found = as_owner(check_tiered_store(cluster, store, options.check));
  if (!found) return found.error();
  const boost::json::array& orphans = found->report["orphaned"].as_array();
  std::vector<std::string> names;
  for (const boost::json::value& one : orphans) {
    const std::int64_t modified_ms = one.at("modified_ms").as_int64();
    if (one.at("reason") == kUnusedObject && 0 < modified_ms &&
        system_clock().wall_ms() - modified_ms >= options.orphan_age_min.count())
      names.emplace_back(one.at("name").as_string());
  }
  const std::string which = fmt::format(
      "the {} orphaned objects that no segment has and that are older than muir.tiered.orphan.delay.ms.", names.size());
  if (!options.executes) return with_outcome(found->report, "This would remove " + which + kAddExecute);
  const auto removed = run_transfers(
      names.size(), "Removing objects", [&](std::string_view text) { cluster.report_progress(text); },
      [&](std::size_t i) { return store.objects->remove(names[i]); });
  if (!removed) return store_failure(store, removed.error());
  if (!names.empty() && names.size() == orphans.size())
    found->report["is_healthy"] = found->report["missing"].as_array().empty() &&
                                  found->report["unlisted"].as_array().empty() &&
                                  found->report["late"].as_array().empty();
  return with_outcome(found->report, "Removed " + which);
}

operations::JsonResult rebuild_metadata(operations::ClusterConnection& cluster, const TieredStore& store,
                                        const StoreChangeOptions& options) {
  using enum storage::RemoteState;
  auto found = as_owner(check_tiered_store(cluster, store, options.check));
  if (!found) return found.error();
  found->report.erase("is_healthy");
  if (!options.accepts_loss) found->missing.clear();
  for (const storage::RemoteRecord& record : found->missing)
    if (found->state_time_ms <= record.segment.event_timestamp_ms)
      return rejection(
          "This store may be a copy: it has no recent state of the cluster that is newer than the missing segments. "
          "Check its address, or wait for the next upload of the state.");
  const std::string counts = fmt::format("added {}, deleted {}.", found->unlisted.size(), found->missing.size());
  if (!options.executes) return with_outcome(found->report, "Segments that would be " + counts + kAddExecute);
  auto written = record_states(cluster, found->unlisted, {copy_started, copy_finished});
  if (written) written = record_states(cluster, found->missing, {delete_started});
  if (!written) return written.error();
  return with_outcome({}, "Rebuilt the metadata: segments " + counts);
}

operations::JsonResult take_over_store(operations::ClusterConnection& cluster, const TieredStore& store,
                                       const StoreChangeOptions& options) {
  auto found = check_tiered_store(cluster, store, {});
  if (found && found->verdict.standing == StoreClaim::Standing::owner) {  // The brokers may have just started.
    cluster.report_progress("Waiting for objections of the brokers");
    std::this_thread::sleep_for(2 * kind_of_trouble(Job::tiered_owner).delay);
    found = check_tiered_store(cluster, store, {});
  }
  if (!found) return found.error();
  if (!found->claim) return lacks_metadata_topic();
  if (found->verdict.standing == StoreClaim::Standing::owner)
    return with_outcome({}, "This cluster already owns its objects.");
  if ((found->verdict.has_other_owner || found->verdict.is_copy) && !options.ignores_running_owner)
    if (const auto stopped = check_owner_has_stopped(store, *found->claim); !stopped) return stopped.error();
  if (const std::size_t missing = found->report["missing"].as_array().size(); missing > 0 && !options.accepts_loss)
    return rejection(
        fmt::format("{} lacks {} segments, which `muir tiered check` lists. Copy them, or add --accept-loss.",
                    store.description, missing));
  if (found->newer_count > 0 && !options.accepts_loss)
    return rejection(fmt::format(
        "The other cluster has uploaded {} segments that this one lacks. Restore again, or add --accept-loss.",
        found->newer_count));
  if (const std::size_t later = found->report["unlisted"].as_array().size();
      later > 0 && found->verdict.is_copy && !options.accepts_loss)
    return rejection(
        fmt::format("The store has {} later segments, which `muir tiered check` lists. This cluster would give their "
                    "offsets to other "
                    "records. Restore from the store instead, or add --accept-loss.",
                    later));
  if (found->verdict.has_other_owner && !options.accepts_loss)
    if (const auto complete = check_has_all_topics(cluster, store, *found->claim); !complete) return complete.error();
  if (!options.executes)
    return with_outcome({}, fmt::format("This cluster would own its objects in {}, and apply retention to them.{}",
                                        store.description, kAddExecute));
  auto taken = BrokerMarks(store, *found->claim).remove_all();
  if (taken) taken = found->claim->take(store);
  if (!taken) return store_failure(store, taken.error());
  return with_outcome(
      {}, fmt::format("This cluster now owns its objects in {}. Uploads and retention begin.", store.description));
}

operations::JsonResult release_store(operations::ClusterConnection& cluster, const TieredStore& store,
                                     const StoreChangeOptions& options) {
  const auto checked = check_tiered_store(cluster, store, {});
  if (checked && checked->verdict.is_released) return with_outcome({}, "The objects are already released.");
  const auto found = as_owner(checked);
  if (!found) return found.error();
  if (!options.executes)
    return with_outcome({},
                        std::string("Uploads and deletions would stop until `muir tiered take-over`.") + kAddExecute);
  if (const auto released = found->claim->release(store); !released) return store_failure(store, released.error());
  return with_outcome({}, "No further upload or deletion begins until `muir tiered take-over`.");
}

}  // namespace muir::server
