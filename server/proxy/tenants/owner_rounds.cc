#include "server/proxy/tenants/owner_rounds.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/runtime/log.h"
#include "server/runtime/troubles.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;

constexpr std::size_t kOwnerRecordsAtOnceMax = 1000;
constexpr milliseconds kPauseAfterWrite{10};
constexpr milliseconds kInspectionPauseMin{250}, kInspectionPauseMax{30'000};
// The other proxies stop serving a deleted tenant within this time.
constexpr milliseconds kDeletionTimeMin = 3 * OwnerRounds::kInterval;
// Groups can be deleted when the sessions of their members have expired, by default after 45 s.
constexpr std::chrono::seconds kUsualDeletionTimeMax{90};

}  // namespace

OwnerRounds::~OwnerRounds() {
  for (const auto& [subject, problem] : problems_) troubles().clear(Job::proxy_tenant, subject);
}

void OwnerRounds::report(const std::string& subject, const std::string& problem) {
  const auto known = problems_.find(subject);
  if (problem.empty() && known == problems_.end()) return;
  const bool is_new = known == problems_.end() || known->second != problem;
  troubles().set(Job::proxy_tenant, subject, problem);
  if (problem.empty()) {
    problems_.erase(known);
    return log_info("Resolved a problem with tenants", field("subject", subject));
  }
  problems_[subject] = problem;
  if (is_new) log_warn("Found a problem with tenants", field("subject", subject), field("why", problem));
}

void OwnerRounds::report_failure(const std::string& why) {
  constexpr std::chrono::seconds kQuietTime{3};  // Reads fail for a moment when the topic gets a new leader.
  if (why.empty()) last_success_ = system_clock().now();
  if (!why.empty() && system_clock().now() - last_success_ < kQuietTime) return;
  const std::string_view effect = topic_.is_forbidden()
                                      ? "so no tenant is deleted, and a restart forgets the owners of names"
                                      : "so new tenants and deletions wait";
  report(cluster_name_,
         why.empty() ? "" : fmt::format("Failed to use the topic {}, {}: {}", topic_.name(), effect, why));
}

std::string OwnerRounds::subject_of(std::string_view name, bool is_deleted) const {
  return fmt::format("{}{} in {}", is_deleted ? "deletion of " : "", name, cluster_name_);
}

void OwnerRounds::set_tenants(std::vector<GatedTenant> tenants) {
  for (auto& [id, known] : tenants_) known.is_in_file = false;
  for (GatedTenant& tenant : tenants) {
    Known& known = tenants_[tenant.wanted.cluster_id];
    if (known.wanted.is_deleted != tenant.wanted.is_deleted)
      report(subject_of(tenant.wanted.name, known.wanted.is_deleted), "");
    known.has_recorded_acls = known.has_recorded_acls && known.wanted.enforces_acls == tenant.wanted.enforces_acls;
    known.wanted = std::move(tenant.wanted);
    known.gate = std::move(tenant.gate);
    known.is_in_file = true;
  }
  std::erase_if(tenants_, [this](const auto& entry) {
    const bool has_left = !entry.second.is_in_file && !entry.second.wanted.is_deleted;
    if (has_left) report(subject_of(entry.second.wanted.name, false), "");
    return has_left;
  });
  settled_at_.reset();
  last_change_ = next_inspection_ = system_clock().now();
}

const NameOwner* OwnerRounds::owner_of(const std::string& name) const {
  if (const NameOwner* const recorded = topic_.find(name)) return recorded;
  const auto own = unrecorded_.find(name);
  return own == unrecorded_.end() ? nullptr : &own->second;
}

void OwnerRounds::follow(Known& tenant, const OwnerDecision& decision, Plan& plan) {
  using Access = OwnerDecision::Access;
  if (decision.needs_inventory) return static_cast<void>(plan.to_inspect.insert(tenant.wanted.name));
  tenant.gate->state = decision.access == Access::serve    ? TenantGate::State::open
                       : decision.access == Access::refuse ? TenantGate::State::closed
                                                           : TenantGate::State::unchecked;
  report(subject_of(tenant.wanted.name, tenant.wanted.is_deleted), decision.problem);
  const NameOwner* const owner = owner_of(tenant.wanted.name);
  if (owner == nullptr && decision.access == Access::serve) unrecorded_.emplace(tenant.wanted.name, *decision.record);
  const bool is_only_about_acls =
      decision.access == Access::serve && owner != nullptr && owner->state == NameOwner::State::active;
  if (is_only_about_acls && !decision.record) tenant.has_recorded_acls = true;
  if (decision.record && !(is_only_about_acls && tenant.has_recorded_acls)) plan.records.push_back(*decision.record);
}

OwnerRounds::Plan OwnerRounds::decide_all() {
  Plan plan;
  std::erase_if(unrecorded_, [this](const auto& entry) { return topic_.find(entry.first) != nullptr; });
  for (const auto& [name, owner] : unrecorded_) plan.records.push_back(owner);
  for (auto at = tenants_.begin(); at != tenants_.end();) {
    Known& tenant = at->second;
    tenant.wanted.is_served = tenant.gate->state == TenantGate::State::open;
    const OwnerDecision decision = decide_by_owner(tenant.wanted, owner_of(tenant.wanted.name), std::nullopt);
    follow(tenant, decision, plan);
    const bool is_finished = tenant.wanted.is_deleted && !decision.needs_inventory && !decision.record;
    if (is_finished && std::exchange(tenant.deleting_since, std::nullopt) && decision.problem.empty())
      log_info("Deleted tenant", field("tenant", tenant.wanted.name), field("upstream", cluster_name_));
    if (is_finished && !tenant.is_in_file) report(subject_of(tenant.wanted.name, true), "");
    at = is_finished && !tenant.is_in_file ? tenants_.erase(at) : std::next(at);
  }
  std::map<std::string, Instant> abandoned;
  for (const auto& [name, owner] : topic_.owners()) {
    if (owner.state != NameOwner::State::deleting) continue;
    const auto known = tenants_.find(owner.cluster_id);
    if (known != tenants_.end() && known->second.wanted.is_deleted) continue;
    abandoned.emplace(name, abandoned_.contains(name) ? abandoned_.at(name) : system_clock().now());
  }
  for (const auto& [name, since] : std::exchange(abandoned_, std::move(abandoned)))
    if (!abandoned_.contains(name)) report(subject_of(name, true), "");
  return plan;
}

// A record alone deletes nothing: whoever can write to the topic must not be able to delete a tenant.
void OwnerRounds::report_abandoned_deletions() {
  for (const auto& [name, since] : abandoned_) {
    if (system_clock().now() - since < kUsualDeletionTimeMax) continue;
    report(subject_of(name, true),
           fmt::format("It is not complete. Unless another proxy has the tenant with state=deleted, give it that "
                       "state, any secret and adopt.cluster.id={}",
                       topic_.find(name)->cluster_id));
  }
}

// Returns whether the tenant has nothing left.
bool OwnerRounds::remove_data(operations::ClusterConnection& cluster, Known& tenant, const UpstreamInventory& inventory,
                              Instant taken_at) {
  const std::string& name = tenant.wanted.name;
  const TenantBelongings& belongings = inventory.tenants.at(name);
  if (!tenant.deleting_since) tenant.deleting_since = taken_at;
  const std::string left = belongings.summary();
  if (std::exchange(tenant.progress, left) != left && !left.empty()) {
    log_info("Deleting tenant", field("tenant", name), field("upstream", cluster_name_), field("left", left));
    last_change_ = taken_at;
  }
  const auto removed = remove_belongings(cluster, inventory.controller, belongings);
  std::string problem = removed ? inventory.gap : removed.error().to_string();
  if (problem.empty() && !left.empty() && taken_at - *tenant.deleting_since > kUsualDeletionTimeMax)
    problem = "it still has " + left;
  report(subject_of(name, true), problem.empty() ? "" : "It is not complete: " + problem);
  return left.empty() && inventory.gap.empty() && taken_at - *tenant.deleting_since >= kDeletionTimeMin;
}

operations::OperationResult<> OwnerRounds::inspect(operations::ClusterConnection& cluster, Plan& plan) {
  const Instant began = system_clock().now();
  const std::uint64_t changes = topic_.changes();
  const auto inventory = take_inventory(cluster, plan.to_inspect);
  if (!inventory) return inventory.error();
  for (auto& [id, tenant] : tenants_) {
    const auto found = inventory->tenants.find(tenant.wanted.name);
    if (found == inventory->tenants.end()) continue;
    // The inventory is that of the owner only if the name has had the same one before and after it.
    if (auto read = topic_.read(cluster); !read) return read;
    if (topic_.changes() != changes) return {};
    const auto decide = [&](std::optional<bool> has_data) {
      return decide_by_owner(tenant.wanted, owner_of(tenant.wanted.name), has_data);
    };
    if (!decide(std::nullopt).needs_inventory) continue;
    const bool has_data = !found->second.summary().empty();
    if (decide(true).removes_data) {
      if (remove_data(cluster, tenant, *inventory, began)) follow(tenant, decide(false), plan);
    } else if (has_data || inventory->gap.empty()) {
      follow(tenant, decide(has_data), plan);
    } else {
      report(subject_of(tenant.wanted.name, tenant.wanted.is_deleted),
             "Failed to look for its data: " + inventory->gap);
    }
  }
  const Instant now = system_clock().now();
  next_inspection_ =
      now + std::clamp<Instant::duration>((now - last_change_) / 10, kInspectionPauseMin, kInspectionPauseMax);
  return {};
}

operations::OperationResult<milliseconds> OwnerRounds::run(operations::ClusterConnection& cluster) {
  const auto read = topic_.read(cluster);
  // The tenants of earlier releases did not need the topic.
  if (!read && topic_.is_forbidden()) decide_all();
  if (!read) return read.error();
  if (settled_at_ == topic_.changes()) {
    report_abandoned_deletions();
    return kInterval;
  }
  if (std::exchange(changes_seen_, topic_.changes()) != changes_seen_)
    last_change_ = next_inspection_ = system_clock().now();
  Plan plan = decide_all();
  report_abandoned_deletions();
  if (plan.records.empty() && plan.to_inspect.empty()) settled_at_ = topic_.changes();
  if (plan.records.empty() && !plan.to_inspect.empty() && system_clock().now() >= next_inspection_) {
    if (const auto inspected = inspect(cluster, plan); !inspected) return inspected.error();
  }
  if (plan.records.empty()) {
    const auto pause = std::chrono::ceil<milliseconds>(next_inspection_ - system_clock().now());
    return plan.to_inspect.empty() ? kInterval : std::clamp(pause, kInspectionPauseMin, kInterval);
  }
  plan.records.resize(std::min(plan.records.size(), kOwnerRecordsAtOnceMax));
  if (const auto written = topic_.write(cluster, plan.records); !written) return written.error();
  return kPauseAfterWrite;
}

}  // namespace muir::server
