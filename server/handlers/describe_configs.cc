#include <algorithm>
#include <deque>
#include <memory>
#include <optional>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/config/keys/documentation.h"
#include "server/config/topics/describe.h"
#include "server/config/topics/topic_describer.h"
#include "server/errors/api_error.h"
#include "server/handlers/steps/effective_config.h"
#include "server/handlers/steps/tenant_administration.h"
#include "server/metadata/calls/private_calls.h"
#include "server/metadata/image/topic_rules.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/metadata/state/link_resources.h"
#include "server/metadata/state/state_catalog.h"
#include "server/request/response_list.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "server/runtime/loggers.h"
#include "server/runtime/metrics/traffic_history.h"
#include "server/runtime/troubles.h"
#include "wire/base/java_integer.h"
#include "wire/base/process_singleton.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"

namespace muir::server::describe_configs_handler {
namespace {

using wire::ErrorCode;
using Request = wire::DescribeConfigsRequest;
using Response = wire::DescribeConfigsResponse;
using RequestResource = Request::DescribeConfigsResource;
using Described = Response::DescribeConfigsResult;

using Entries = std::vector<const ConfigEntry*>;

constexpr std::int8_t kUnknownType = 0;

// Estimated times, for TurnBudget.
constexpr std::size_t kTopicMicroseconds = 8, kBrokerMicroseconds = 400;

// The objects that the descriptions of one request share, created when they are first needed, and all entries that its
// response views.
class Descriptions {
 public:
  explicit Descriptions(RequestContext& ctx) : ctx_(ctx) {}

  const BrokerConfig& config() {
    if (!config_) config_ = effective_config(ctx_);
    return *config_;
  }
  Entries of_topic(const ConfigMap& topic) {
    if (!topics_) topics_.emplace(config());
    return topics_->describe(topic);
  }
  Entries keep(std::vector<ConfigEntry> entries) {
    Entries kept;
    for (const ConfigEntry& entry : entries_.emplace_back(std::move(entries))) kept.push_back(&entry);
    return kept;
  }

 private:
  RequestContext& ctx_;
  std::optional<BrokerConfig> config_;
  std::optional<TopicDescriber> topics_;
  std::deque<std::vector<ConfigEntry>> entries_;
};

ConfigResourceType type_of(const RequestResource& resource) { return config_resource_type_of(resource.resource_type); }

void refuse(RequestContext& ctx, Described& result, ErrorCode error, std::string message) {
  result.error_code = error;
  result.error_message = ctx.keep(std::move(message));
}

// Returns NONE if the principal may describe the resource, else the error code for that type of resource.
ErrorCode authorize(RequestContext& ctx, const RequestResource& resource) {
  const auth::Resource needed = resource_of_settings(type_of(resource), resource.resource_name);
  return ctx.may(auth::Operation::DESCRIBE_CONFIGS, needed) ? ErrorCode::NONE : authorization_error(needed.type);
}

Entries describe_topic(RequestContext& ctx, const RequestResource& resource, Descriptions& descriptions,
                       Described& result) {
  const StoredTopicView name(resource.resource_name);
  if (const auto problem = topic_name_problem(name.name)) {
    refuse(ctx, result, ErrorCode::INVALID_TOPIC_EXCEPTION, *problem);
    return {};
  }
  if (ctx.image().topics.find(name) == nullptr) {
    result.error_code = ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
    return {};
  }
  return descriptions.of_topic(ctx.image().configs.of({ConfigResourceType::TOPIC, std::string(name.name)}));
}

// Returns whether the resource is this broker.  If it is not, sets the error of `result`.
bool is_this_broker(RequestContext& ctx, const RequestResource& resource, std::string_view expected,
                    Described& result) {
  const std::string_view text = resource.resource_name;
  const auto id = parse_number<std::int32_t>(text);
  if (!id) {
    refuse(ctx, result, ErrorCode::INVALID_REQUEST, fmt::format("Broker id must be an integer, but it is: {}", text));
  } else if (*id != ctx.services().config.node_id.value) {
    refuse(ctx, result, ErrorCode::INVALID_REQUEST,
           fmt::format("Unexpected broker id, expected {} but received {}", expected, text));
  }
  return result.error_code == ErrorCode::NONE;
}

std::vector<ConfigEntry> describe_broker(RequestContext& ctx, const RequestResource& resource,
                                         const BrokerConfig& config, Described& result) {
  if (resource.resource_name.empty()) return describe_cluster_defaults(config);
  const std::string expected = fmt::format("{} or empty string,", ctx.services().config.node_id.value);
  if (!is_this_broker(ctx, resource, expected, result)) return {};
  return server::describe_broker(config);
}

std::vector<ConfigEntry> describe_loggers(RequestContext& ctx, const RequestResource& resource, Described& result) {
  if (resource.resource_name.empty()) {
    refuse(ctx, result, ErrorCode::INVALID_REQUEST, "Broker id must not be empty");
    return {};
  }
  if (!is_this_broker(ctx, resource, std::to_string(ctx.services().config.node_id.value), result)) return {};
  std::vector<ConfigEntry> entries;
  for (const auto& [logger, level] : logger_levels()) {
    auto& entry = entries.emplace_back();
    entry.name = logger;
    entry.value = std::string(name(level));
    entry.source = ConfigSource::DYNAMIC_BROKER_LOGGER_CONFIG;
  }
  return entries;
}

Entries describe(RequestContext& ctx, const RequestResource& resource, Descriptions& descriptions, Described& result) {
  const std::string name(resource.resource_name);
  switch (type_of(resource)) {
    case ConfigResourceType::TOPIC:
      return describe_topic(ctx, resource, descriptions, result);
    case ConfigResourceType::BROKER:
      return descriptions.keep(describe_broker(ctx, resource, descriptions.config(), result));
    case ConfigResourceType::BROKER_LOGGER:
      return descriptions.keep(describe_loggers(ctx, resource, result));
    case ConfigResourceType::CLIENT_METRICS:
      if (!name.empty())
        return descriptions.keep(describe_client_metrics(ctx.image().configs.of({type_of(resource), name})));
      refuse(ctx, result, ErrorCode::INVALID_REQUEST, "Client metrics subscription name must not be empty");
      return {};
    case ConfigResourceType::GROUP:
      if (!name.empty())
        return descriptions.keep(
            describe_group(ctx.image().configs.of({type_of(resource), name}), descriptions.config()));
      refuse(ctx, result, ErrorCode::INVALID_REQUEST, "Group name must not be empty");
      return {};
    default:
      return {};
  }
}

PrivateCall::Kind private_call_in(const RequestResource& resource) {
  using enum PrivateCall::Carrier;
  const auto& keys = resource.configuration_keys;
  const bool is_topic = type_of(resource) == ConfigResourceType::TOPIC;
  if (!keys || keys->size() != 1 || (!is_topic && type_of(resource) != ConfigResourceType::BROKER))
    return PrivateCall::Kind::unknown;
  return find_private_call(is_topic ? describe_topic : describe_broker, keys->front()).kind;
}

// Adds the entries that kTrafficKey describes.  The traffic of a whole broker is hidden from tenants.
void describe_traffic(RequestContext& ctx, const RequestResource& resource, Described& result) {
  const auto history = process_singleton<TrafficHistory>().get();
  if (!history) return;
  const auto add = [&](std::string value) {
    result.configs.push_back({.name = kTrafficKey,
                              .value = ctx.keep(std::move(value)),
                              .read_only = true,
                              .config_source = static_cast<std::int8_t>(ConfigSource::DEFAULT_CONFIG)});
  };
  if (type_of(resource) == ConfigResourceType::TOPIC) {
    const TopicImage* const topic = ctx.image().topics.find(StoredTopicView(resource.resource_name));
    const auto found = topic == nullptr ? history->topics.end() : history->topics.find(topic->id);
    const TrafficRates rates = found == history->topics.end() ? TrafficRates{} : found->second;
    add(fmt::format("[{:.1f}]", fmt::join(rates, ",")));
  } else if (ctx.session().tenant == nullptr &&
             is_this_broker(ctx, resource, std::to_string(ctx.services().config.node_id.value), result)) {
    add("");
    for (const TrafficPoint& point : history->points)
      add(fmt::format("[{},{:.1f},{}]", point.time_ms, fmt::join(point.rates, ","),
                      fmt::join(point.latencies_us, ",")));
  }
}

// A result with an error gets no names and no messages.  The kinds are enough for `muir cluster wait`.
void describe_troubles(RequestContext& ctx, Described& result) {
  for (Trouble& trouble : troubles().list()) {
    if (result.error_code != ErrorCode::NONE)
      trouble = {trouble.kind, "", "details need DESCRIBE_CONFIGS", trouble.age};
    auto& entry = result.configs.emplace_back();
    entry.name = kTroublesKey;
    entry.value = trouble.kind->name;
    entry.synonyms = {{"subject", ctx.keep(std::move(trouble.subject))},
                      {"seconds", ctx.keep(std::to_string(trouble.age.count()))},
                      {"message", ctx.keep(std::move(trouble.message))},
                      {"effect", trouble.kind->effect},
                      {"remedy", trouble.kind->remedy},
                      {"blocks_stop", trouble.kind->blocks_stop ? "true" : "false"}};
  }
}

// Returns false for any other request.
bool describe_restore(RequestContext& ctx, const RequestResource& resource, Described& result) {
  if (resource.resource_name != "__remote_log_metadata" || type_of(resource) != ConfigResourceType::TOPIC ||
      resource.configuration_keys != std::vector{kRestoredMark})
    return false;
  for (const auto& [key, value] :
       ctx.services().metadata.image()->configs.of({ConfigResourceType::TOPIC, std::string(kRestoredMark)}))
    result.configs.push_back({.name = ctx.keep(key), .value = ctx.keep(value)});
  return true;
}

// Returns an error for the whole request, which contains an unknown resource type.  The message is Kafka's for any
// invalid request.
Response refuse_all(RequestContext& ctx, const Request& request) {
  Response response;
  for (const RequestResource& resource : request.resources) {
    Described& result = response.results.emplace_back();
    result.resource_type = resource.resource_type;
    result.resource_name = resource.resource_name;
    refuse(ctx, result, ErrorCode::INVALID_REQUEST,
           "This most likely occurs because of a request being malformed by the client library or the message was sent "
           "to an incompatible broker. See the broker logs for more details.");
  }
  return response;
}

// Kafka has no text for loggers, and returns an empty one even if the request does not include documentation.
std::optional<std::string_view> documentation_of(const Request& request, const Described& result,
                                                 std::string_view name) {
  const auto resource = static_cast<ResourceType>(result.resource_type);
  if (resource == ResourceType::BROKER_LOGGER) return "";
  const std::string_view text = request.include_documentation ? documentation(resource, name) : "";
  return text.empty() ? std::nullopt : std::optional(text);
}

// Adds the entry to `result`, which holds views of it.
void write(const ConfigEntry& entry, const Request& request, Described& result) {
  auto& config = result.configs.emplace_back();
  config.name = entry.name;
  config.value = entry.value;
  config.documentation = documentation_of(request, result, entry.name);
  config.read_only = entry.read_only;
  config.config_source = static_cast<std::int8_t>(entry.source);
  config.is_sensitive = entry.sensitive;
  config.config_type = entry.type ? static_cast<std::int8_t>(*entry.type) : kUnknownType;
  if (!request.include_synonyms) return;
  config.synonyms.reserve(entry.synonyms.size());
  for (const ConfigSynonym& from : entry.synonyms) {
    auto& synonym = config.synonyms.emplace_back();
    synonym.name = from.name;
    synonym.value = from.value;
    synonym.source = static_cast<std::int8_t>(from.source);
  }
}

}  // namespace

// DescribeConfigs (API key 32): returns the settings of topics, brokers, groups and client-metrics subscriptions, with
// the source of each value (KIP-226), and the levels of loggers (KIP-412).  Versions 1-4.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  if (is_about_a_tenant(ctx, request)) co_return co_await describe_tenant(ctx, request);
  Response response;
  if (std::ranges::count(request.resources, ConfigResourceType::UNKNOWN, type_of) > 0)
    co_return refuse_all(ctx, request);
  const auto descriptions = std::make_shared<Descriptions>(ctx);
  ctx.keep_alive(descriptions);
  ResponseList list(ctx, response, response.results);
  std::vector<Described> refused;  // Added after all others.
  for (const RequestResource& resource : request.resources) {
    if (ctx.budget.is_spent(type_of(resource) == ConfigResourceType::BROKER ? kBrokerMicroseconds : kTopicMicroseconds))
      co_await ctx.budget.next();
    const ErrorCode refusal = authorize(ctx, resource);
    const bool has_room = refusal == ErrorCode::NONE && list.admit(resource.resource_name, resource.resource_type);
    Described& result = (refusal == ErrorCode::NONE ? response.results : refused).emplace_back();
    result.resource_type = resource.resource_type;
    result.resource_name = resource.resource_name;
    const PrivateCall::Kind kind = private_call_in(resource);
    const bool wants_troubles =
        kind == PrivateCall::Kind::troubles && request.resources.size() == 1 && ctx.session().tenant == nullptr;
    if (refusal != ErrorCode::NONE) {
      refuse(ctx, result, refusal, *ApiError::with_default_message(refusal).message);
      if (wants_troubles && ctx.may_see(auth::Operation::DESCRIBE, auth::kCluster)) describe_troubles(ctx, result);
      continue;
    }
    if (!has_room) {
      result.error_code = ErrorCode::INVALID_REQUEST;
      result.error_message = kResponseIsFull;
      continue;
    }
    if (wants_troubles) {
      describe_troubles(ctx, result);
      continue;
    }
    if (describe_restore(ctx, resource, result)) continue;
    if (kind == PrivateCall::Kind::traffic) {
      describe_traffic(ctx, resource, result);
      continue;
    }
    std::set<std::string_view> wanted;
    if (resource.configuration_keys)
      wanted.insert(resource.configuration_keys->begin(), resource.configuration_keys->end());
    const Entries entries = describe(ctx, resource, *descriptions, result);
    if (wanted.empty()) result.configs.reserve(entries.size());
    for (const ConfigEntry* const entry : entries) {
      if (wanted.empty() || wanted.contains(entry->name)) write(*entry, request, result);
    }
    // Topics share their entries.  Those of other resources are kept, also if the request does not select them.
    if (type_of(resource) != ConfigResourceType::TOPIC) list.add_hidden(entries.size() * sizeof(ConfigEntry));
  }
  std::ranges::move(refused, std::back_inserter(response.results));
  co_return response;
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::describe_configs_handler
