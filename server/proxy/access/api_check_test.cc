// Sends random requests of every API and version through the checks.  compat-tests/proxy/acl compares the responses
// with those of a broker.
#include "server/proxy/access/api_check.h"

#include <set>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "server/metadata/publishing/metadata_cache.h"
#include "server/proxy/access/api_rules.h"
#include "server/proxy/access/cluster_memory.h"
#include "server/request/api_table.h"
#include "server/request/services.h"
#include "server/request/token_credentials.h"
#include "server/runtime/loggers.h"
#include "server/runtime/pool.h"
#include "server/tenancy/audit/audit_log.h"
#include "server/tenancy/quota/client_quota_manager.h"
#include "server/tenancy/tenant/tenant.h"
#include "wire/codec/interpreter.h"
#include "wire/codec/sample_message_testing.h"
#include "wire/schema/registry.h"

namespace muir::server {
namespace {

using wire::AnyMessage;
using wire::EntityKind;
using enum wire::ApiKey;

constexpr std::uint64_t kSeed = 1;
constexpr int kSamplesPerVersion = 30;

// An upstream cluster that sends random responses, or none.
class RandomCluster final : public AccessServices {
 public:
  Task<Result<>> call(NodeId, std::int16_t version, const AnyMessage& request, AnyMessage& response) override {
    wire::Writer writer;
    EXPECT_TRUE(wire::encode(request.table(), writer, version, request.get())) << request.table().name;
    if (++calls_ % 3 == 0) co_return boost::system::errc::make_error_code(boost::system::errc::timed_out);
    fill(response, version);
    co_return ok();
  }
  ClusterMemory& cluster_memory() override { return memory_; }
  WithheldPartitions& withheld_partitions() override { return withheld_; }

  void fill(AnyMessage& message, std::int16_t version) {
    samples_.fill(message.table(), version, texts_, message.get());
  }

 private:
  wire::SampleMessages samples_{kSeed};
  wire::JsonStorage texts_;
  ClusterMemory memory_{1};
  WithheldPartitions withheld_;
  int calls_ = 0;
};

// Returns whether a part has a topic, group or transactional id, at its top level or in its first lists.
bool names_a_resource(const MessagePart& part) {
  for (const EntityKind kind : {EntityKind::topic_name, EntityKind::group, EntityKind::transactional_id,
                                EntityKind::coordinator_key, EntityKind::config_resource_name})
    if (part.text(kind)) return true;
  return part.topic_id() || (part.list().size() > 0 && names_a_resource(part.list()[0]));
}

struct ApiCheckTest : ::testing::Test {
  ApiCheckTest() {
    set_logger_level(kRootLogger, LogLevel::kFatal);  // Each denial is logged.
    config.muir_decoded_request_max_bytes = 1 << 20;
  }

  // Checks that the client gets a response that can be encoded.  Returns whether the request is forwarded.
  Task<bool> serve(AnyMessage& request, std::int16_t version) {
    RequestContext ctx(services, session);
    ctx.api_key = static_cast<wire::ApiKey>(request.table().api_key);
    ctx.api_version = version;
    const auto access = ApiCheck::of(ctx, cluster, request);
    const bool is_forwarded = co_await access->restrict();
    AnyMessage response(*wire::find_response(ctx.api_key));
    wire::Writer writer;
    if (is_forwarded) {
      EXPECT_TRUE(wire::encode(request.table(), writer, version, request.get()));
      cluster.fill(response, version);
      co_await access->complete(response);
    } else {
      response = access->refusal();
    }
    EXPECT_TRUE(wire::encode(response.table(), writer, version, response.get()));
    co_return is_forwarded;
  }

  // Returns the APIs of which a request was forwarded.  `counts` selects the requests, as they are forwarded.
  std::set<wire::ApiKey> forwarded_apis(bool (*counts)(const MessagePart&)) {
    std::set<wire::ApiKey> apis;
    for (const wire::MessageTable* table : wire::all_messages()) {
      if (table->type != wire::MessageType::request) continue;
      for (std::int16_t version = table->versions.min; version <= table->versions.max; ++version) {
        SCOPED_TRACE(fmt::format("{} v{}, seed {}", table->name, version, kSeed));
        for (int i = 0; i < kSamplesPerVersion; ++i) {
          AnyMessage request(*table);
          cluster.fill(request, version);
          if (shard.run(serve(request, version)) && counts(MessagePart(request, version)))
            apis.insert(static_cast<wire::ApiKey>(table->api_key));
        }
      }
    }
    return apis;
  }

  ManualClock clock;
  Shard shard{ShardId{0}, "test", clock};
  BrokerConfig config;
  std::string cluster_id = "cluster";
  const auth::Authorizer authorizer{{.super_users = {{"User", "admin"}}}};
  AuditLog audit{clock};
  MetadataCache metadata{1};
  Pool threads{0};
  const std::vector<Shard*> shards{&shard};
  ClientQuotaManager quotas{shards, threads, {}, nullptr};
  TokenCredentials tokens{std::nullopt, shard, threads};
  const ApiTable apis{{}};
  Services services{apis,     config, cluster_id, clock,   authorizer, audit,  shards,
                    metadata, quotas, tokens,     threads, threads,    threads};
  Session session;
  RandomCluster cluster;
};

bool always(const MessagePart&) { return true; }

TEST(ApiRules, CoverEveryApiThatABrokerServes) {
  for (const wire::MessageTable* table : wire::all_messages()) {
    if (table->type != wire::MessageType::request) continue;
    const bool is_of_brokers = (table->listeners & wire::kBrokerListener) != 0;
    const auto api = static_cast<wire::ApiKey>(table->api_key);
    EXPECT_TRUE(!is_of_brokers || api_row(api).api == api) << table->name;
    EXPECT_TRUE(is_of_brokers || !ApiCheck::is_offered(api, false)) << table->name;
  }
}

TEST_F(ApiCheckTest, ForwardsNoResourceOfAClientWithoutPermissions) {
  // Metadata is checked in its response.
  EXPECT_EQ(forwarded_apis(names_a_resource), (std::set{METADATA}));
}

TEST_F(ApiCheckTest, ForwardsEveryOfferedApiOfASuperUser) {
  session.become({"User", "admin"});
  std::set<wire::ApiKey> expected;
  for (const ApiRow& row : kApiRowsByKey)
    if (row.audience != Audience::direct) expected.insert(row.api);
  for (const wire::ApiKey about_rules :
       {DESCRIBE_ACLS, CREATE_ACLS, DELETE_ACLS, DESCRIBE_CLIENT_QUOTAS, ALTER_CLIENT_QUOTAS,
        DESCRIBE_USER_SCRAM_CREDENTIALS, ALTER_USER_SCRAM_CREDENTIALS})
    expected.erase(about_rules);
  EXPECT_EQ(forwarded_apis(always), expected);
}

TEST_F(ApiCheckTest, ForwardsNoApiOfOperatorsForATenant) {
  const Tenant tenant({.settings = {.name = "acme", .secret = "0123456789abcdef", .limits = {.partitions = 100}},
                       .access = std::make_shared<MetadataImage>(),
                       .nodes = std::make_shared<NodeNumbers>(),
                       .usage = std::make_shared<TenantUsage>()});
  session.tenant = &tenant;
  const std::set<wire::ApiKey> forwarded = forwarded_apis(always);
  EXPECT_TRUE(forwarded.contains(METADATA));
  for (const wire::ApiKey api :
       {ALTER_REPLICA_LOG_DIRS, DESCRIBE_LOG_DIRS, ALTER_PARTITION_REASSIGNMENTS, UPDATE_FEATURES, DESCRIBE_QUORUM,
        UNREGISTER_BROKER, UNREGISTER_CONTROLLER, ADD_RAFT_VOTER, REMOVE_RAFT_VOTER, WRITE_SHARE_GROUP_STATE,
        PUSH_TELEMETRY, CREATE_DELEGATION_TOKEN, CREATE_ACLS, ENVELOPE})
    EXPECT_FALSE(forwarded.contains(api)) << name(api);
}

}  // namespace
}  // namespace muir::server
