#include "server/broker/registry/registry_writer.h"

#include "server/broker/deletions/undeletion.h"
#include "server/broker/links/links.h"
#include "server/broker/services/broker_services.h"
#include "server/errors/to_wire.h"
#include "server/kraft/channel/system_topic_creation.h"
#include "server/metadata/image/listener_view.h"
#include "server/metadata/links/link_record.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/metadata/publishing/metadata_lease.h"
#include "server/metadata/state/internal_topics.h"
#include "server/metadata/state/protections.h"
#include "server/metadata/state/schema_losses.h"
#include "server/runtime/log.h"
#include "server/tenancy/quota/client_quota_manager.h"
#include "server/tenancy/quota/tenant_budget.h"
#include "server/tenancy/tenant/tenant.h"
#include "wire/record/batch_builder.h"
#include "wire/schema/describe_groups_request.h"
#include "wire/schema/describe_groups_response.h"

namespace muir::server {

namespace {

constexpr std::chrono::seconds kGroupTimeout{3};

// Returns false if the log has more than the view.
Task<Result<bool>> append_at(Partition& partition, Offset end, MutableByteView batch, Instant deadline) {
  if (partition.log().log_end_offset() != end) co_return false;
  const auto appended = co_await partition.appender().append(batch, true, storage::AppendOrigin::client);
  if (appended.error) co_return appended.error;
  const auto committed =
      co_await partition.appender().await_committed(appended.end_offset(), appended.leader_epoch, deadline);
  if (!committed) co_return committed.error();
  if (appended.info.first_offset != end) co_return std::make_error_code(std::errc::interrupted);
  co_return true;
}

OwnedBytes registry_batch_of(const std::vector<RegistryRecord>& records, std::int64_t now_ms) {
  wire::BatchBuilder builder({});
  for (const RegistryRecord& one : records)
    CHECK(builder.append({now_ms, as_bytes(one.key), one.value ? std::optional(as_bytes(*one.value)) : std::nullopt}));
  return *builder.build();
}

}  // namespace

BrokerServices& RegistryWriter::broker() const { return services_.get<BrokerServices>(); }

// The defaults and rules of a tenant do not apply, because they could let schemas expire.
Task<RegistryResult<>> RegistryWriter::create_topic(std::string topic) {
  if (!deletions_of(*services_.metadata.image(), topic).empty())
    co_return RegistryError{RegistryCode::not_permitted,
                            "The topic _schemas was deleted, and a new one could not decode the existing records. Run "
                            "`muir topic undelete _schemas`, or create it with cleanup.policy=compact to begin again"};
  NewSystemTopic wanted{
      .name = topic,
      .replicas = static_cast<std::int16_t>(services_.config.number("offsets.topic.replication.factor"))};
  wanted.settings = {{"cleanup.policy", "compact"}, {"unclean.leader.election.enable", "false"}};
  const ApiError error = co_await create_system_topic(broker().links->controller(), wanted);
  if (error.failed())
    co_return RegistryError{
        RegistryCode::store_failed,
        "Failed to create the topic _schemas with offsets.topic.replication.factor: " + error.message.value_or("")};
  co_await protect(topic);
  co_await broker().lease->pass_barrier();
  // Until another broker knows the topic, its registry is empty.
  const std::vector<DeletionNote> nothing;
  co_await survey_deletions(*broker().links, nothing, false);
  co_return RegistryResult<>();
}

// This fails beside Java nodes, which know no protections.
Task<void> RegistryWriter::protect(std::string topic) {
  if (protection_of(*services_.metadata.image(), topic) || !being_protected_.insert(topic).second) co_return;
  DeletionChange change{.user = "the schema registry", .is_of_tenant = topic != kSchemasTopic};
  change.protections[topic] = true;
  const auto changed = co_await commit_deletion_change(*broker().links, std::move(change));
  if (!changed)
    log_info("The topic of schemas is not protected", field("topic", topic), field("why", changed.error().message));
  being_protected_.erase(topic);
}

RegistryResult<> RegistryWriter::check_topic(const LoadedRegistry& registry, const RegistryReading& reading,
                                             const RegistryDecision& decision) const {
  const auto forbidden = [](std::string_view why) {
    return RegistryError{RegistryCode::not_permitted, std::string(why)};
  };
  const MetadataImage& image = *services_.metadata.image();
  if (const auto copy = find_copy(image, reading.topic_id);
      copy && find_link(image, copy->link).phase < LinkPhase::holding)
    return forbidden("This registry is the read-only copy of a link");
  if (const std::string why = registry.problem_with_topic(); !why.empty()) return forbidden(why);
  if (decision.only_removes) return {};
  const auto tenant = tenant_of_topic(services_, registry.topic());
  if (tenant && !tenant->refusal_of_records().empty()) return forbidden(tenant->refusal_of_records());
  if (reading.view->state.memory_bytes() + decision.records.back().value.value_or("").size() <= registry.bytes_max())
    return {};
  return RegistryError{
      RegistryCode::too_large,
      fmt::format("The registry has reached its limit of {} bytes. Delete versions permanently, or raise {}",
                  registry.bytes_max(), tenant ? "max.state.bytes" : "muir.schema.registry.max.bytes")};
}

Task<RegistryResult<>> RegistryWriter::check_other_writers(std::string group) {
  const MetadataImagePtr image = services_.metadata.image();
  const TopicImage* const offsets = image->topics.find(kOffsetsTopic.view());
  if (offsets == nullptr) co_return RegistryResult<>();
  const RegistryError unknown{RegistryCode::no_leader,
                              "The group coordinator is unavailable, so another registry might be writing"};
  const PartitionRegistration* const partition =
      offsets->partition(broker().groups.partitions().partition_of(*image, group));
  const NodeEndpoint* const endpoint =
      partition == nullptr
          ? nullptr
          : ListenerView(*image, services_.config.inter_broker_listener_name).alive_endpoint(partition->leader);
  if (endpoint == nullptr) co_return unknown;
  wire::DescribeGroupsRequest request;
  request.groups.emplace_back(group);
  wire::DescribeGroupsResponse response;
  NodeClient& client = coordinators_.of({endpoint->host, endpoint->port});
  const auto frame = co_await client.exchange(MessagePair(request, response), kGroupTimeout);
  if (!frame || response.groups.empty()) co_return unknown;
  const auto& found = response.groups.front();
  if (found.error_code == wire::ErrorCode::GROUP_AUTHORIZATION_FAILED)
    co_return RegistryError{RegistryCode::store_failed,
                            "The brokers need Describe on the group of muir.schema.registry.group.id"};
  if (found.error_code != wire::ErrorCode::NONE && found.error_code != wire::ErrorCode::GROUP_ID_NOT_FOUND)
    co_return unknown;
  if (found.members.empty() || found.protocol_type != "sr") co_return RegistryResult<>();
  co_return RegistryError{RegistryCode::not_permitted,
                          "Another registry writes to the topic _schemas. Register there, or stop it"};
}

Task<RegistryResult<>> RegistryWriter::wait_for_rate(const Tenant& tenant, std::size_t bytes, Instant deadline) {
  constexpr double kBytesPerChange = 4096;
  const auto turn = services_.quotas.budget_of(tenant)->changes.reserve(
      1 + static_cast<double>(bytes) / kBytesPerChange, services_.clock.now(), deadline - kGroupTimeout);
  if (!turn)
    co_return RegistryError{RegistryCode::too_many_requests,
                            "This cluster has reached its limit of changes per second"};
  if (turn->begins > services_.clock.now()) co_await sleep_until(turn->begins);
  co_return RegistryResult<>();
}

Task<RegistryResult<RegistryReply>> RegistryWriter::commit(LoadedRegistry& registry, const RegistryCall& wanted,
                                                           Instant deadline) {
  const RegistryReading reading = co_await registry.read(deadline - services_.clock.now());
  if (!reading.is_fresh) co_return reading.is_fresh.error();
  RegistryDecision decision;
  OwnedBytes batch;
  RegistryCaller caller;
  caller.losses = sum_of_schema_losses(*services_.metadata.image(), owner_prefix_of(registry.topic()));
  const std::function<void()> decide = [&] {
    decision = decide_registry_call(*reading.view, wanted, caller);
    batch = registry_batch_of(decision.records, services_.clock.wall_ms());
  };
  co_await registry.run_for_owner(decide);
  if (decision.records.empty()) co_return decision.reply;
  const auto tenant = tenant_of_topic(services_, registry.topic());
  const std::string group = std::string(owner_prefix_of(registry.topic())) +
                            services_.config.value("muir.schema.registry.group.id").value_or("");
  RegistryResult<> allowed = check_topic(registry, reading, decision);
  if (allowed && tenant) allowed = co_await wait_for_rate(*tenant, batch.size(), deadline);
  if (allowed) allowed = co_await check_other_writers(group);
  if (!allowed) co_return allowed.error();
  const auto append = [&](Partition& partition) { return append_at(partition, reading.end, batch, deadline); };
  const PartitionKey key{reading.topic_id, PartitionId{0}};
  const auto appended = co_await broker().replicas.on_partition(key, append);
  if (!appended) {
    const wire::ErrorCode code = to_wire(appended.error());
    if (code == wire::ErrorCode::MESSAGE_TOO_LARGE)
      co_return RegistryError{RegistryCode::too_large, "The change exceeds max.message.bytes of the topic _schemas"};
    co_return RegistryError{
        code == wire::ErrorCode::REQUEST_TIMED_OUT ? RegistryCode::timed_out : RegistryCode::store_failed,
        fmt::format("Failed to write to the topic _schemas: {}", name(code))};
  }
  if (!*appended)
    co_return RegistryError{RegistryCode::no_leader, "An earlier write to the topic _schemas is not committed yet"};
  if (!decision.only_removes) Shard::current()->tasks().spawn("protect the schemas", protect(registry.topic()));
  co_return decision.reply;
}

}  // namespace muir::server
