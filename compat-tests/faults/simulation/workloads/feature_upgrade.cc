// A cluster that is formatted for an older release, with a first user, and is upgraded during the faults.

#include <thread>

#include "compat-tests/faults/simulation/workloads/admin_setting.h"
#include "compat-tests/faults/simulation/workloads/workload.h"
#include "wire/schema/api_versions_request.h"
#include "wire/schema/api_versions_response.h"
#include "wire/schema/update_features_request.h"
#include "wire/schema/update_features_response.h"

namespace muir::simulation {
namespace {

class FeatureUpgradeWorkload final : public Workload {
 public:
  FeatureUpgradeWorkload(const WorkloadContext& context, Random random)
      : context_(context), client_(context.brokers, random) {}

  void configure_format(FormatChoices& choices) override {
    choices.release_version = "4.2";
    choices.features = {"share.version=2"};
    choices.add_scram = {
        fmt::format("SCRAM-SHA-256=[name=founder,iterations={},{}]", kIterations,
                    client_.random().one_of({"password=secret", R"(salt="c2FsdA==",password="secret")"}))};
  }

  void prepare() override { check_brokers(); }

  void run() override {
    while (!context_.is_stopping && acknowledged_ < kLastLevel) {
      std::this_thread::sleep_for(client_.random().between(1s, 12s));
      upgrade();
    }
  }

  std::string verify() override {
    const int upgrades = acknowledged_ - kFirstLevel;
    check_brokers();
    while (acknowledged_ < kLastLevel) client_.insist("upgrade metadata.version", [this] { return upgrade(); });
    check_brokers();
    return fmt::format("upgrades={}", upgrades);
  }

 private:
  static constexpr std::int16_t kFirstLevel = 29;  // 4.2-IV1, the first with streams groups.
  static constexpr std::int16_t kLastLevel = 33;
  static constexpr int kIterations = 4100;

  // The request is rejected until all controllers have registered.
  bool upgrade() {
    requested_ = static_cast<std::int16_t>(acknowledged_ + 1);
    const wire::UpdateFeaturesRequest request{.feature_updates = {{"metadata.version", requested_}}};
    const std::int16_t version = version_between(client_.random(), 0, 2);
    const auto response = client_.any_broker().call<wire::UpdateFeaturesResponse>(request, version);
    if (!response || !judge_error(client_, "UpdateFeatures", response->error_code, {ErrorCode::INVALID_UPDATE_VERSION}))
      return false;
    acknowledged_ = requested_;
    note_in_timeline(fmt::format("metadata.version is {}", acknowledged_));
    return true;
  }

  void check_brokers() const {
    for (const server::NodeAddress& address : context_.brokers) {
      Connection broker(address);
      expect_eventually("lost feature or first user", [&] { return problem_of(broker); });
    }
  }

  std::string problem_of(Connection& broker) const {
    const std::string& host = broker.address().host;
    const AdminSetting user{AdminSetting::Kind::scram_user, "founder"};
    if (user.read(broker) != kIterations) return host + " lacks the user of --add-scram";
    const auto response = broker.call<wire::ApiVersionsResponse>(wire::ApiVersionsRequest{"simulation", "1"}, 4);
    if (!response) return host + " does not respond";
    std::map<std::string_view, int> levels;
    for (const auto& feature : response->finalized_features) levels[feature.name] = feature.max_version_level;
    if (levels["share.version"] != 2) return host + " lacks the level of --feature";
    const int level = levels["metadata.version"];
    if (level == acknowledged_ || level == requested_) return {};
    return fmt::format("{} has metadata.version {} and not {}", host, level, acknowledged_);
  }

  const WorkloadContext& context_;
  ClusterClient client_;
  std::int16_t acknowledged_ = kFirstLevel;
  std::int16_t requested_ = kFirstLevel;
};

}  // namespace

WorkloadPtr feature_upgrade(const WorkloadContext& context, Random random) {
  return std::make_unique<FeatureUpgradeWorkload>(context, random);
}

}  // namespace muir::simulation
