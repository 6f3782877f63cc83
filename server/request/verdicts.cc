#include "server/request/verdicts.h"

#include <vector>

#include "server/config/connection_resource.h"
#include "server/config/tenant_resource.h"
#include "server/metadata/image/metadata_image.h"
#include "server/request/large_request.h"
#include "server/request/services.h"
#include "wire/codec/visit_entities.h"

namespace muir::server {
namespace {

using auth::Operation;
using auth::ResourceType;

// Lists the checks for the names in a request.  May run on any thread.
class NamedChecks final : public wire::EntityVisitor {
 public:
  struct Check {
    Operation operation;
    auth::Resource resource;
  };

  explicit NamedChecks(RequestContext& ctx)
      : table_(permissions_of(ctx.api_key)), is_on_controller_(ctx.session().is_controller_listener) {
    constexpr std::int16_t kFirstVersionOfBrokers = 4;
    if (ctx.api_key == wire::ApiKey::ADD_PARTITIONS_TO_TXN && ctx.api_version >= kFirstVersionOfBrokers)
      table_ = {.cluster = table_.as_node};
    add(table_.cluster, auth::kCluster);
    add(table_.or_cluster, auth::kCluster);
    if (table_.topic != Operation::UNKNOWN && !table_.loads_topics) topics_ = &ctx.image().topics;
  }

  const std::vector<Check>& all() const { return checks_; }

  void text(const wire::Entity& entity, std::string_view& name) override {
    using enum wire::EntityKind;
    if (entity.kind == topic_name) add_topic(name);
    if (entity.kind == group) add(table_.group, {ResourceType::GROUP, name});
    if (entity.kind == transactional_id) add(table_.transactional_id, {ResourceType::TRANSACTIONAL_ID, name});
    if (entity.kind == coordinator_key) add_coordinator_key(entity.selector.number.value_or(0), name);
    if (entity.kind == config_resource_name) add_config_resource(entity.selector.number.value_or(0), name);
  }
  void uuid(const wire::Entity& entity, Uuid& id) override {
    if (entity.kind != wire::EntityKind::topic_id || topics_ == nullptr) return;
    if (const TopicImage* const topic = topics_->find(id)) add_topic(topic->name.name);
  }
  void bytes(const wire::Entity&, ByteView&) override {}
  void number(const wire::Entity&, std::int64_t&) override {}
  void null(const wire::Entity&) override {}

 private:
  void add(Operation operation, const auth::Resource& resource) {
    if (operation != Operation::UNKNOWN) checks_.push_back({operation, resource});
  }

  void add_topic(std::string_view name) {
    if (topics_ == nullptr) return;
    for (const Operation operation : {table_.topic, table_.shown_topic}) add(operation, {ResourceType::TOPIC, name});
  }

  void add_coordinator_key(std::int64_t type, std::string_view key) {
    constexpr std::int64_t kOfGroup = 0, kOfTransaction = 1;
    if (type == kOfGroup) return add(table_.group, {ResourceType::GROUP, key});
    if (type == kOfTransaction) return add(table_.transactional_id, {ResourceType::TRANSACTIONAL_ID, key});
    add(table_.as_node, auth::kCluster);
  }

  void add_config_resource(std::int64_t number, std::string_view name) {
    const ConfigResourceType type = config_resource_type_of(static_cast<std::int8_t>(number));
    add(table_.configs, resource_of_settings(type, name));
    if (table_.configs != Operation::ALTER_CONFIGS) return;
    if (type == ConfigResourceType::BROKER_LOGGER && is_on_controller_) add(Operation::CLUSTER_ACTION, auth::kCluster);
    if (number == kConnectionResourceType) add(Operation::ALTER, auth::kCluster);
    if (number != kTenantResourceType) return;
    for (const Operation operation : {Operation::DESCRIBE, Operation::ALTER, Operation::CLUSTER_ACTION})
      add(operation, auth::kCluster);
  }

  ApiPermissions table_;
  const bool is_on_controller_;
  const TopicsImage* topics_ = nullptr;  // Null if no topic is checked.
  std::vector<Check> checks_;
};

Task<void> load_each_operation(Verdicts& verdicts, auth::Resource resource) {
  const std::int32_t supported = auth::supported_operations(resource.type);
  for (int bit = 0; supported >> bit != 0; ++bit) {
    if ((supported >> bit & 1) != 0) co_await verdicts.load(static_cast<Operation>(bit), resource);
  }
}

}  // namespace

Task<void> RequestContext::load_verdicts(const wire::MessageTable& table, void* request) {
  if (!authorizer().is_remote() || is_part_of_login(api_key) || authorizer().is_super_user(session_.principal))
    co_return;
  const std::shared_ptr<Verdicts> owned = co_await services_.get<RemoteAuthorizer>().begin(*this);
  keep_alive(owned);
  verdicts = owned.get();
  NamedChecks checks(*this);
  const auto list = [&] { wire::visit_entities(table, api_version, request, checks); };
  co_await run_in_background_if_large(*this, list);
  if (charge_ != nullptr) charge_->charge(checks.all().size() * sizeof(NamedChecks::Check));
  for (const NamedChecks::Check& check : checks.all()) {
    if (budget.is_spent(1)) co_await budget.next();
    co_await verdicts->load(check.operation, check.resource);
  }
}

VerdictLoad load_topic_verdict(RequestContext& ctx, Operation operation, const Uuid& topic_id) {
  const TopicImage* const topic = ctx.verdicts == nullptr ? nullptr : ctx.find_topic(topic_id);
  return topic == nullptr ? VerdictLoad() : load_topic_verdict(ctx, operation, topic->name.name);
}

VerdictLoad load_all_verdicts(RequestContext& ctx, ResourceType type, std::string_view name) {
  return ctx.verdicts == nullptr ? VerdictLoad() : VerdictLoad(load_each_operation(*ctx.verdicts, {type, name}));
}

bool ignores_acls(RequestContext& ctx) {
  return ctx.authorizer().is_remote() && !ctx.services().get<RemoteAuthorizer>().uses_acls();
}

}  // namespace muir::server
