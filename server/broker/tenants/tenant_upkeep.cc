#include "server/broker/tenants/tenant_upkeep.h"

#include <algorithm>
#include <utility>

#include "server/broker/services/broker_services.h"
#include "server/broker/tenants/file_tenants.h"
#include "server/broker/tenants/tenant_deletion.h"
#include "server/broker/tenants/tenant_removal.h"
#include "server/broker/tenants/tenant_store.h"
#include "server/broker/tenants/upload_admission.h"
#include "server/broker/tenants/usage_history.h"
#include "server/kraft/channel/controller_channel.h"
#include "server/kraft/channel/node_services.h"
#include "server/kraft/channel/system_topic_creation.h"
#include "server/metadata/links/link_record.h"
#include "server/metadata/state/internal_topics.h"
#include "server/replica/cleaning/log_cleaner.h"
#include "server/replica/encryption/shared_keys.h"
#include "server/runtime/log.h"
#include "server/runtime/pool.h"
#include "server/runtime/troubles.h"
#include "server/tenancy/audit/audit_log.h"
#include "server/tenancy/tenant/owned_topics.h"
#include "server/tenancy/tenant/tenant_cache.h"
#include "wire/base/backoff.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kRoundInterval{200};
constexpr milliseconds kPollInterval{5};
constexpr milliseconds kLastReportMax{1'000};
constexpr milliseconds kCountingDelay{25};  // The shards add their counts to those of a tenant with less delay.
constexpr int kRoundsLeftToLeader = 15;

bool has_replica_of_tenants(const TopicImage& topic, NodeId node) {
  for (const auto& [index, partition] : topic.partitions)
    if (std::ranges::count(partition->replicas, node) > 0) return true;
  return false;
}

}  // namespace

TenantUpkeep::TenantUpkeep(Services& services, std::vector<TenantChange> configured)
    : services_(services),
      store_(services.get<TenantStore>()),
      configured_(std::move(configured)),
      usage_interval_(services.config.number("muir.tenants.usage.interval.ms")),
      usage_(services.config.node_id, *services.get<BrokerServices>().key_statuses),
      pauses_(*services.shards.front()) {}

const MetadataImagePtr& TenantUpkeep::image() const { return services_.get<NodeServices>().publisher.published(); }

void TenantUpkeep::start() {
  following_.spawn("follow the tenants", store_.run());
  following_.spawn("erase old secrets", erase_old_secrets());
  following_.spawn("take readings of usage", store_.history().run());
  working_.spawn("keep up the tenants", run());
}

Task<void> TenantUpkeep::until_ready(milliseconds patience) {
  const Instant deadline = services_.clock.now() + patience;
  for (bool is_running = true; is_running && !is_ready_ && services_.clock.now() < deadline;)
    is_running = co_await pauses_.sleep(kPollInterval);
}

Task<void> TenantUpkeep::await_last_report() {
  const Instant deadline = services_.clock.now() + kLastReportMax;
  while (is_ready_ && working_.size() > 0 && !(has_clients_ && has_reported_at_stop_) &&
         services_.clock.now() < deadline)
    co_await sleep_until(services_.clock.now() + kPollInterval);
}

Task<void> TenantUpkeep::begin_stop() {
  pauses_.stop();
  co_await await_last_report();
}

Task<void> TenantUpkeep::stop() {
  pauses_.stop();
  has_clients_ = false;
  co_await await_last_report();
  store_.history().stop();
  store_.stop();
  co_await working_.close();
  co_await following_.close();
}

Task<void> TenantUpkeep::run() {
  for (Backoff backoff(kPollInterval, 5 * kRoundInterval); !store_.is_loaded();) {
    if (image()->topics.find(kTenantsTopic.view()) == nullptr) co_await create_topic();
    const bool is_running = co_await pauses_.sleep(backoff.next());
    if (!is_running) co_return;
  }
  // The totals of usage continue from the last report before the restart.
  for (auto caught_up = co_await store_.catch_up(); !caught_up; caught_up = co_await store_.catch_up()) {
    const bool is_running = co_await pauses_.sleep(kRoundInterval);
    if (!is_running) co_return;
  }
  co_await do_round();
  co_await apply_configured();
  is_ready_ = true;
  const auto round = [this] { return begin_round(); };
  co_await pauses_.run(kRoundInterval, kRoundInterval, round);
  TaskGroup measuring;
  measuring.spawn("measure while stopping", measure_while_stopping());
  co_await round_.close();
  co_await report_at_stop();
  has_reported_at_stop_ = true;
  co_await store_.history().store_before_stop();
  co_await measuring.close();
  co_await report_at_stop();
}

// Ends when the broker has no clients any more.
Task<void> TenantUpkeep::measure_while_stopping() {
  while (has_clients_) {
    if (services_.tenants->take_wish_for_measurement()) co_await measure_logs();
    co_await sleep_until(services_.clock.now() + kPollInterval);
  }
}

Task<void> TenantUpkeep::report_at_stop() {
  co_await sleep_until(services_.clock.now() + kCountingDelay);
  co_await report_usage();
}

// A tenant that changes passwords in a loop causes one compaction a second, and in a twentieth of the time at most.
Task<void> TenantUpkeep::erase_old_secrets() {
  constexpr milliseconds kPauseMin{1'000}, kPauseMax{60'000};
  constexpr int kPauseFactor = 20;
  LogCleaner& cleaner = services_.get<BrokerServices>().replica_manager.cleaner();
  std::optional<std::pair<Uuid, Offset>> compacted;
  for (bool is_running = true; is_running;) {
    milliseconds pause = kRoundInterval;
    const Offset end = store_.end_of_old_secrets();
    const TopicImage* const topic = image()->topics.find(kTenantsTopic.view());
    if (topic == nullptr || !has_replica_of_tenants(*topic, services_.config.node_id)) {
      compacted.reset();  // A new replica can copy records that its leader has not removed yet.
      erased_end_ = end;
    } else if (const std::pair wanted(topic->id, end); store_.is_loaded() && compacted != wanted) {
      const Instant began = services_.clock.now();
      const PartitionKey key{topic->id, PartitionId{0}};
      const bool is_done = co_await cleaner.compact_now(key, end);
      if (is_done) compacted = wanted;
      if (is_done) erased_end_ = end;
      const auto took = std::chrono::duration_cast<milliseconds>(services_.clock.now() - began);
      pause = std::clamp(kPauseFactor * took, is_done ? kPauseMin : kRoundInterval, kPauseMax);
    }
    is_running = co_await pauses_.sleep(pause);
  }
}

Task<void> TenantUpkeep::create_topic() {
  const NewSystemTopic topic{.name = kTenantsTopic.name, .replicas = services_.config.offsets_topic_replication_factor};
  const ApiError error = co_await create_system_topic(services_.get<NodeServices>().controller, topic);
  if (error.failed() && error.code != wire::ErrorCode::REQUEST_TIMED_OUT && !std::exchange(has_warned_, true))
    log_warn("Cannot create the topic of the tenants yet", field("topic", topic.name), field("error", name(error.code)),
             field("why", *error.message));
}

// Brokers that start together with the same file must not each give a new tenant a secret, so they take turns.
Task<void> TenantUpkeep::apply_configured() {
  if (!configured_.empty() && !store_.is_led_here()) {
    const int number = store_.table().nodes().number_of(services_.config.node_id.value).value_or(0);
    const bool is_running = co_await pauses_.sleep(kRoundInterval * (kRoundsLeftToLeader + number));
    if (!is_running) co_return;
  }
  const NodeId self = services_.config.node_id;
  TenantRecords notes;
  for (const TenantChange& file : configured_) {
    const bool is_applied = co_await apply_from_file(file);
    if (is_applied) std::ranges::move(notes_of_file(file, store_.table(), self), std::back_inserter(notes));
  }
  for (bool is_running = !notes.empty(); is_running;) {
    const auto written = co_await store_.write(notes);
    is_running = !written;
    if (is_running) is_running = co_await pauses_.sleep(kRoundInterval);
  }
}

Task<bool> TenantUpkeep::apply_from_file(const TenantChange& file) {
  while (const auto part = unapplied_part(file, store_.table(), services_.config.node_id)) {
    const auto changed = co_await store_.change(*part);
    if (changed && !*changed) {
      log_error("Failed to apply a tenant of the configuration file", field("tenant", file.name),
                field("why", changed->error().message));
      troubles().report(Job::unapplied_file, fmt::format("muir.tenant.{}.*", file.name), changed->error().message);
    }
    if (changed) co_return changed->has_value();
    log_warn("Failed to store a tenant of the configuration file: trying again", field("tenant", file.name));
    const bool is_running = co_await pauses_.sleep(kRoundInterval);
    if (!is_running) co_return false;
    co_await do_round();
  }
  if (store_.table().find(file.name) == nullptr)
    log_info("Ignored a tenant of the configuration file, because it was deleted", field("tenant", file.name));
  co_return true;
}

// A round can wait many seconds for other brokers.  New producers wait for a measurement, which removes the idle ones.
Task<void> TenantUpkeep::begin_round() {
  if (round_.size() == 0) {
    round_.spawn("a round of upkeep", do_round());
  } else if (services_.tenants->take_wish_for_measurement()) {
    co_await measure_logs();
  }
}

Task<void> TenantUpkeep::do_round() {
  if (image()->topics.find(kTenantsTopic.view()) == nullptr) co_await create_topic();
  if (!store_.is_loaded()) co_return;
  store_.history().observe();
  co_await remove_audit_files();
  co_await end_periods_of_grace();
  TenantFindings swept;
  std::optional<std::int64_t> mark;
  bool has_deletions = false;
  const auto deleted = deleted_tenants();
  for (const auto& tenant : deleted) {
    // That may last for days, and the running brokers have nothing to do meanwhile.
    const bool is_paused = swept_.contains(tenant->name()) && is_waiting_for_stopped_brokers(*tenant);
    has_deletions |= !is_paused;
    UsageFigures& left = swept[tenant->name()];
    if (is_paused) {
      left = swept_.at(tenant->name());
    } else {
      if (!mark) mark = co_await mark_of_next_sweeps();
      left = co_await sweep(tenant, *mark);
    }
  }
  std::erase_if(first_sweeps_, [&swept](const auto& entry) { return !swept.contains(entry.first); });
  const auto with_new_keys = services_.get<BrokerServices>().key_statuses->take_changed();
  active_.insert(with_new_keys.begin(), with_new_keys.end());
  const bool has_news = std::exchange(swept_, swept) != swept || !with_new_keys.empty();
  const bool wants_measurement = services_.tenants->take_wish_for_measurement();
  if (has_news || services_.clock.now() >= next_report_) {
    co_await report_usage();
  } else if (wants_measurement) {
    co_await measure_logs();
  }
  const bool has_work = has_deletions || !unnumbered_brokers().empty() || !finished_deletions().empty();
  rounds_undone_ = has_work ? rounds_undone_ + 1 : 0;
  if (!has_work || (!store_.is_led_here() && rounds_undone_ < kRoundsLeftToLeader)) co_return;
  rounds_undone_ = 0;
  co_await do_cluster_work();
}

Task<void> TenantUpkeep::end_periods_of_grace() {
  constexpr std::chrono::seconds kCheckInterval{3};
  if (!store_.is_led_here() || services_.clock.now() < next_check_of_grace_) co_return;
  next_check_of_grace_ = services_.clock.now() + kCheckInterval;
  std::vector<TenantChange> due;
  const std::int64_t now_ms = services_.clock.expiry_ms();
  for (const auto& [name, entry] : store_.table().entries()) {
    if (!entry.tenant || entry.tenant->settings().state != TenantState::suspended) continue;
    const std::optional<std::int64_t> end = entry.tenant->settings().delete_at_ms;
    // The source of a link decides about its tenants.
    if (end && *end <= now_ms && !unfinished_link_into(*image(), entry.tenant->prefix()))
      due.emplace_back(TenantChange{.name = name, .if_delete_at_ms = end}).settings["state"] = "deleted";
  }
  for (const TenantChange& change : due) {
    const auto changed = co_await store_.change(change);
    if (!changed || *changed) continue;
    log_warn("Cancelling the deletion of a tenant, which stays suspended", field("tenant", change.name),
             field("why", changed->error().message));
    TenantChange cancellation{.name = change.name, .if_delete_at_ms = change.if_delete_at_ms};
    cancellation.settings["delete.at.ms"] = std::nullopt;
    static_cast<void>(co_await store_.change(cancellation));
  }
}

// Returns 0 if a sweep proves nothing now.
Task<std::int64_t> TenantUpkeep::mark_of_next_sweeps() {
  const std::int64_t mark = sweep_mark(*image());
  const bool are_settled = co_await are_coordinators_settled(services_.get<BrokerServices>());
  co_return are_settled ? mark : 0;
}

Task<UsageFigures> TenantUpkeep::sweep(TenantSet::TenantPtr tenant, std::int64_t mark) {
  BrokerServices& broker = services_.get<BrokerServices>();
  UsageFigures left;
  // A request that the tenant has sent before its deletion could still create a topic.
  const Instant now = services_.clock.now();
  const FirstSweep first =
      first_sweeps_.try_emplace(tenant->name(), FirstSweep{now, store_.end_of_old_secrets()}).first->second;
  const bool has_requests = services_.get<NodeServices>().controller.creations().has_begun_by(first.time, now);
  bool is_swept = co_await sweep_coordinators(broker, image(), tenant->prefix());
  const auto before = swept_.find(tenant->name());
  const bool is_new = mark != 0 && (before == swept_.end() || before->second.swept != mark);
  if (is_swept && is_new) is_swept = co_await sync_coordinators(broker.replicas, image(), services_.config.node_id);
  if (is_swept && !has_requests && mark == sweep_mark(*broker.replica_manager.newest_image())) left.swept = mark;
  left.directories_left = count_topics(*image(), tenant->prefix()).partitions;
  if (left.directories_left == 0) co_await sweep_log_dirs(broker.logs, services_.pool, tenant->prefix(), left);
  // The directory of __muir_tenants counts while it has the private key.  It may be in an offline log directory.
  const bool has_secrets = erased_end_ < std::min(first.end_of_old_secrets, store_.end_of_old_secrets());
  if (has_secrets && left.offline_dirs == 0) ++left.directories_left;
  co_return left;
}

bool TenantUpkeep::is_waiting_for_stopped_brokers(const Tenant& tenant) const {
  const TenantTable::Entry* const entry = store_.table().find(tenant.name());
  return entry != nullptr && !progress_of_deletion(*entry, *image()).stopped_brokers.empty();
}

Task<void> TenantUpkeep::remove_audit_files() {
  const auto deleted = store_.take_deleted();
  for (const auto& tenant : deleted) {
    const auto remove = [this, &tenant] { return services_.audit.remove_tenant_files(*tenant); };
    const auto removed = co_await services_.pool.run(remove);
    if (!removed)
      log_error("Failed to remove the audit files of a deleted tenant", field("tenant", tenant->name()),
                field("error", removed.error().message()));
  }
}

// It decides on the newest records only: a tenant that looks deleted here may have been created again.
Task<void> TenantUpkeep::do_cluster_work() {
  const MetadataImagePtr before = image();
  const auto caught_up = co_await store_.catch_up();
  if (!caught_up) co_return;
  const auto deleted = deleted_tenants();
  TenantRecords records = unnumbered_brokers();
  std::ranges::move(finished_deletions(), std::back_inserter(records));
  static_cast<void>(co_await store_.write(std::move(records)));  // The next round finds what is missing.
  for (const auto& tenant : deleted) {
    if (store_.table().find(tenant->name()) == nullptr) {
      log_info("Deleted tenant", field("tenant", tenant->name()));
      SharedKeys* const keys = shared_keys_of(services_);
      if (tenant->settings().is_encrypted && keys != nullptr) keys->remove_when_unused(tenant->name());
    } else {
      co_await remove_from_metadata(services_.get<NodeServices>().controller, before, tenant->prefix());
    }
  }
}

std::vector<std::shared_ptr<const Tenant>> TenantUpkeep::deleted_tenants() const {
  std::vector<std::shared_ptr<const Tenant>> deleted;
  for (const std::string& name : store_.table().leaving()) {
    const auto& tenant = store_.table().entries().at(name).tenant;
    if (tenant && tenant->settings().state == TenantState::deleting) deleted.push_back(tenant);
  }
  return deleted;
}

TenantRecords TenantUpkeep::unnumbered_brokers() const {
  TenantRecords records;
  std::int32_t number = store_.table().next_node_number();
  for (const auto& [id, broker] : image()->cluster.brokers())
    if (!store_.table().nodes().number_of(id.value)) records.push_back(node_record(number++, id.value));
  return records;
}

TenantRecords TenantUpkeep::finished_deletions() const {
  TenantRecords records;
  for (const std::string& name : store_.table().leaving()) {
    const TenantTable::Entry& entry = store_.table().entries().at(name);
    const bool is_finished = !entry.exists() || (progress_of_deletion(entry, *image()).is_complete() &&
                                                 store_.history().has_stored(name, entry));
    if (is_finished) std::ranges::move(store_.table().removal_of(name), std::back_inserter(records));
  }
  return records;
}

Task<void> TenantUpkeep::measure_logs() {
  const auto turn = co_await measurements_.turn();
  if (!store_.is_loaded()) co_return;
  const auto tenants = store_.table().last_set();
  active_.merge(store_.take_active());
  std::vector<TenantSet::TenantPtr> active;
  for (const std::string& name : active_)
    if (const auto tenant = tenants->find(name)) active.push_back(tenant);
  const std::size_t brokers = std::max<std::size_t>(1, store_.table().brokers().running.size());
  co_await log_usage_.measure(tenants, std::move(active), brokers);
}

Task<void> TenantUpkeep::report_usage() {
  next_report_ = services_.clock.now() + usage_interval_;
  co_await measure_logs();
  if (!store_.is_loaded()) co_return;
  active_.merge(store_.take_active());
  TenantRecords records = usage_.report(store_.table(), std::exchange(active_, {}), swept_, services_.clock.now());
  static_cast<void>(co_await store_.write(std::move(records)));
}

}  // namespace muir::server
