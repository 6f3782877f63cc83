#include <set>

#include "compat-tests/faults/simulation/clients/response_checks.h"
#include "compat-tests/faults/simulation/clients/stored_offsets.h"
#include "compat-tests/faults/simulation/clients/tenant_requests.h"
#include "compat-tests/faults/simulation/workloads/guest_tenant.h"
#include "compat-tests/faults/simulation/workloads/live_reader.h"
#include "compat-tests/faults/simulation/workloads/repeated_steps.h"
#include "compat-tests/faults/simulation/workloads/workload.h"

namespace muir::simulation {
namespace {

// The clients of a tenant that exists all the time.  Its records and offsets differ from those of all other tenants.
class ResidentTenant {
 public:
  ResidentTenant(const WorkloadContext& context, Random random, const std::string& name, std::int64_t first_offset)
      : name_(name),
        client_(context.sasl_bootstrap, random.branch(name, 0), Login{name, kTenantPassword}),
        topic_(new_topic_history(kTenantTopic, 1)),
        reader_({context.sasl_bootstrap, random.branch(name, 1), Login{name, kTenantPassword}}, topic_,
                {.uses_sessions = client_.random().percent(50)}),
        first_offset_(first_offset),
        next_offset_(first_offset) {}

  const std::string& name() const { return name_; }
  const std::string& cluster_id() const { return cluster_id_; }

  void prepare(ClusterClient& administrator) {
    administrator.insist("create the tenant " + name_, [&] { return try_create_tenant(administrator, name_); });
    client_.create_topic(kTenantTopic, 1);
    client_.insist("use the tenant " + name_, [&] { return commit_offset() && check_names(); });
  }

  void start(RepeatedSteps& steps) {
    steps.add(client_, 500ms, [this] { return step(); });
    steps.add(reader_.client(), 1s, [this] { return reader_.poll(); });
  }

  // Returns the number of records.
  std::size_t verify(ClusterClient& administrator) {
    const std::int64_t offset = await_stable_offset(client_, kTenantGroup, history().name());
    if (offset != acknowledged_offset_ && !unacknowledged_offsets_.contains(offset))
      violation("lost offset of a tenant",
                fmt::format("tenant={} offset={} expected={}", name_, offset, acknowledged_offset_));
    client_.insist("use the tenant " + name_, [&] { return produce() && commit_offset() && check_names(); });
    const LogRange log = history().verify(client_);
    check_starts_at_zero(history(), log);
    reader_.catch_up();
    const LogRange stored = read_whole_log(administrator, {name_ + "__" + kTenantTopic, 0});
    history().add_read(stored);
    history().check_reads(stored);
    return log.records.size();
  }

 private:
  PartitionHistory& history() { return topic_.front(); }

  bool step() {
    const std::size_t choice = client_.random().below(10);
    if (choice == 0) return check_names();
    if (choice == 1) return check_offset();
    return choice < 4 ? commit_offset() : produce();
  }

  bool produce() { return produce_with_history(client_, history(), history().new_records(name_, client_.random())); }

  bool commit_offset() {
    const std::int64_t offset = next_offset_++;
    const wire::ErrorCode error = store_group_offset(client_, kTenantGroup, history().name(), offset);
    if (error == wire::ErrorCode::NONE) {
      acknowledged_offset_ = offset;
    } else if (error != kRequestNotSent) {
      unacknowledged_offsets_.insert(offset);
    }
    return check_success(error, "OffsetCommit", name_);
  }

  // A former coordinator may return an old offset.
  bool check_offset() {
    const auto offset = fetch_stable_offset(client_, kTenantGroup, history().name());
    if (offset == -1) violation("lost offset of a tenant", name_);
    if (offset && (*offset < first_offset_ || *offset >= next_offset_))
      report_foreign("offset", std::to_string(*offset));
    return offset.has_value();
  }

  bool check_names() {
    const auto names = list_visible_names(client_.any_broker());
    if (!names) return false;
    if (cluster_id_.empty()) cluster_id_ = names->cluster_id;
    if (names->cluster_id != cluster_id_) report_foreign("cluster id", names->cluster_id);
    for (const std::string& topic : names->topics) {
      if (topic != kTenantTopic) report_foreign("topic", topic);
    }
    for (const std::string& group : names->groups) {
      if (group != kTenantGroup) report_foreign("group", group);
    }
    return !names->topics.empty();
  }

  [[noreturn]] void report_foreign(std::string_view kind, std::string_view value) const {
    violation("tenant is not isolated", fmt::format("{} sees the {} {}", name_, kind, value));
  }

  std::string name_;
  ClusterClient client_;
  TopicHistory topic_;
  LiveReader reader_;
  std::string cluster_id_;
  std::int64_t first_offset_;
  std::int64_t next_offset_;
  std::int64_t acknowledged_offset_ = -1;
  std::set<std::int64_t> unacknowledged_offsets_;  // Each of them may still replace a later one.
};

// Two tenants use the same names, while a third one is created and deleted.
class TenantsWorkload final : public Workload {
 public:
  TenantsWorkload(const WorkloadContext& context, Random random) : context_(context), random_(random) {}

  void configure(Settings& nodes) override {
    nodes["muir.tenants.listeners"] = "SASL";
    nodes["muir.tenants.usage.interval.ms"] = random_.one_of({"1000", "2000"});
    nodes["sasl.enabled.mechanisms"] = "PLAIN";
    nodes["listener.name.sasl.plain.sasl.jaas.config"] = fmt::format(
        "org.apache.kafka.common.security.plain.PlainLoginModule required "
        R"(user_acme="{0}" user_zenith="{0}" user_guest="{0}";)",
        kTenantPassword);
  }

  void prepare() override {
    for (ResidentTenant* const tenant : {&acme_, &zenith_}) tenant->prepare(operator_);
    if (acme_.cluster_id() == zenith_.cluster_id())
      violation("tenant is not isolated", "two tenants have the cluster id " + acme_.cluster_id());
    operator_.insist("find a transaction coordinator",
                     [&] { return operator_.coordinator(CoordinatorType::transaction, "any") != nullptr; });
  }

  void run() override {
    RepeatedSteps steps(context_);
    acme_.start(steps);
    zenith_.start(steps);
    steps.add(guest_.client(), random_.between(2s, 6s), [this] { return guest_.step(); });
    steps.add(operator_, 5s, [this] { return change_limits(); });
  }

  std::string verify() override {
    guest_.verify();
    std::size_t records = 0;
    for (ResidentTenant* const tenant : {&acme_, &zenith_}) records += tenant->verify(operator_);
    return fmt::format("tenant_records={}", records);
  }

 private:
  bool change_limits() {
    Settings limits;
    limits["weight"] = std::to_string(random_.between(1, 4));
    limits["max.produce.bytes.per.second"] = random_.one_of({"20000", "1000000"});
    return try_alter_tenant(operator_, (random_.percent(50) ? acme_ : zenith_).name(), limits);
  }

  const WorkloadContext& context_;
  Random random_;
  ClusterClient operator_{context_.bootstrap, random_.branch("operator")};
  ResidentTenant acme_{context_, random_, "acme", 1'000'000};
  ResidentTenant zenith_{context_, random_, "zenith", 2'000'000};
  GuestTenant guest_{context_, random_, "guest"};
};

}  // namespace

WorkloadPtr tenants(const WorkloadContext& context, Random random) {
  return std::make_unique<TenantsWorkload>(context, random);
}

}  // namespace muir::simulation
