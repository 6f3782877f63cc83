#include "server/broker/tenants/tenant_upkeep.h"

#include <algorithm>
#include <utility>

#include "server/broker/services/broker_services.h"
#include "server/broker/tenants/tenant_removal.h"
#include "server/broker/tenants/tenant_store.h"
#include "server/kraft/channel/controller_channel.h"
#include "server/kraft/channel/node_services.h"
#include "server/metadata/internal_topics.h"
#include "server/runtime/log.h"
#include "server/runtime/pool.h"
#include "server/tenancy/audit/audit_log.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kRoundInterval{200};
constexpr milliseconds kPollInterval{5};
constexpr milliseconds kLastReportMax{1'000};
constexpr milliseconds kCountingDelay{25};  // The shards add their counts to those of a tenant with less delay.
constexpr int kRoundsLeftToLeader = 15;

// The records are few and small.  Small segments let the cleaner remove old figures and secrets soon.
constexpr std::pair<std::string_view, std::string_view> kTopicConfigs[] = {
    {"cleanup.policy", "compact"},
    {"compression.type", "uncompressed"},
    {"delete.retention.ms", "86400000"},
    {"max.message.bytes", "2097152"},
    {"segment.bytes", "16777216"},
    {"segment.ms", "3600000"},
    {"unclean.leader.election.enable", "false"},
};

}  // namespace

TenantUpkeep::TenantUpkeep(Services& services, std::vector<TenantChange> configured)
    : services_(services),
      store_(services.get<TenantStore>()),
      configured_(std::move(configured)),
      usage_interval_(std::stoll(*services.config.value("muir.tenants.usage.interval.ms"))),
      usage_(services.config.node_id),
      pauses_(*services.shards.front()) {}

const MetadataImagePtr& TenantUpkeep::image() const { return services_.get<NodeServices>().publisher.published(); }

void TenantUpkeep::start() {
  following_.spawn("follow the tenants", store_.run());
  working_.spawn("keep up the tenants", run());
}

Task<void> TenantUpkeep::until_ready(milliseconds patience) {
  const Instant deadline = services_.clock.now() + patience;
  for (bool is_running = true; is_running && !is_ready_ && services_.clock.now() < deadline;)
    is_running = co_await pauses_.sleep(kPollInterval);
}

Task<void> TenantUpkeep::stop() {
  pauses_.stop();
  const Instant deadline = services_.clock.now() + kLastReportMax;
  while (is_ready_ && working_.size() > 0 && services_.clock.now() < deadline)
    co_await sleep_until(services_.clock.now() + kPollInterval);
  store_.stop();
  co_await working_.close();
  co_await following_.close();
}

Task<void> TenantUpkeep::run() {
  for (milliseconds pause = kPollInterval; !store_.is_loaded(); pause = std::min(2 * pause, 5 * kRoundInterval)) {
    if (image()->topics.find(kTenantsTopic.view()) == nullptr) co_await create_topic();
    const bool is_running = co_await pauses_.sleep(pause);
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
  const auto round = [this] { return do_round(); };
  co_await pauses_.run(kRoundInterval, kRoundInterval, round);
  co_await sleep_until(services_.clock.now() + kCountingDelay);
  co_await report_usage();
}

Task<void> TenantUpkeep::create_topic() {
  wire::CreateTopicsRequest request;
  auto& topic = request.topics.emplace_back();
  topic.name = kTenantsTopic.name;
  topic.num_partitions = 1;
  topic.replication_factor = services_.config.offsets_topic_replication_factor;
  for (const auto& [key, value] : kTopicConfigs) topic.configs.push_back({.name = key, .value = value});
  wire::CreateTopicsResponse response;
  const auto reply = co_await services_.get<NodeServices>().controller.send({request, response});
  if (!reply || response.topics.empty()) co_return;
  const auto& result = response.topics.front();
  if (result.error_code == wire::ErrorCode::NONE || result.error_code == wire::ErrorCode::TOPIC_ALREADY_EXISTS)
    co_return;
  if (!std::exchange(has_warned_, true))
    log_warn("Cannot create the topic of the tenants yet", field("topic", kTenantsTopic.name),
             field("error", name(result.error_code)), field("why", result.error_message.value_or("")));
}

// Brokers that start together with the same file must not each give a new tenant a secret, so they take turns.
Task<void> TenantUpkeep::apply_configured() {
  if (!configured_.empty() && !store_.is_led_here()) {
    const int number = store_.table().nodes().number_of(services_.config.node_id.value).value_or(0);
    const bool is_running = co_await pauses_.sleep(kRoundInterval * (kRoundsLeftToLeader + number));
    if (!is_running) co_return;
  }
  for (const TenantChange& change : configured_) {
    const auto changed = co_await store_.change(change);
    if (!changed)
      log_error("Failed to apply a tenant of the configuration file", field("tenant", change.name),
                field("why", changed.error().message));
  }
}

Task<void> TenantUpkeep::do_round() {
  if (image()->topics.find(kTenantsTopic.view()) == nullptr) co_await create_topic();
  if (!store_.is_loaded()) co_return;
  co_await remove_audit_files();
  SweepMarks swept;
  const auto deleted = deleted_tenants();
  for (const auto& tenant : deleted) {
    BrokerServices& broker = services_.get<BrokerServices>();
    const std::int64_t mark = sweep_mark(*image());
    const bool is_swept = co_await sweep_coordinators(broker, image(), tenant->prefix());
    if (is_swept && mark == sweep_mark(*broker.replica_manager.newest_image())) swept.emplace(tenant->name(), mark);
  }
  const bool has_news = std::exchange(swept_, swept) != swept;
  if (has_news || services_.clock.now() >= next_report_) co_await report_usage();
  const bool has_work = !deleted.empty() || !unnumbered_brokers().empty() || !finished_deletions().empty();
  rounds_undone_ = has_work ? rounds_undone_ + 1 : 0;
  if (!has_work || (!store_.is_led_here() && rounds_undone_ < kRoundsLeftToLeader)) co_return;
  rounds_undone_ = 0;
  co_await do_cluster_work();
}

// A deletion can begin and end between two rounds, so this also looks for tenants that no longer exist.
Task<void> TenantUpkeep::remove_audit_files() {
  const auto before = std::exchange(audited_, store_.table().last_set());
  if (before == audited_) co_return;
  auto deleted = deleted_tenants();
  if (before != nullptr) {
    for (const auto& [name, tenant] : before->all()) {
      const TenantTable::Entry* const now = store_.table().find(name);
      if (now == nullptr || (now->tenant && now->tenant->cluster_id() != tenant->cluster_id()))
        deleted.push_back(tenant);
    }
  }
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
    } else {
      co_await remove_from_metadata(services_.get<NodeServices>().controller, before, tenant->prefix());
    }
  }
}

std::vector<std::shared_ptr<const Tenant>> TenantUpkeep::deleted_tenants() const {
  std::vector<std::shared_ptr<const Tenant>> deleted;
  for (const auto& [name, entry] : store_.table().entries())
    if (entry.tenant && entry.tenant->settings().state == TenantState::deleting) deleted.push_back(entry.tenant);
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
  for (const auto& [name, entry] : store_.table().entries()) {
    const bool is_finished =
        !entry.exists() || (entry.is_deleted() && what_deletion_waits_for(entry, *image()).empty());
    if (is_finished) std::ranges::move(store_.table().removal_of(name), std::back_inserter(records));
  }
  return records;
}

Task<void> TenantUpkeep::report_usage() {
  next_report_ = services_.clock.now() + usage_interval_;
  if (!store_.is_loaded()) co_return;
  const StoredBytes stored =
      co_await measure_stored_bytes(services_.get<BrokerServices>().replicas, store_.table().last_set());
  if (!store_.is_loaded()) co_return;
  static_cast<void>(co_await store_.write(usage_.report(store_.table(), *image(), stored, swept_)));
}

}  // namespace muir::server
