#include "server/broker/links/mirror/source_check.h"

#include <algorithm>
#include <set>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "server/broker/links/mirror/item_mirror.h"
#include "server/broker/links/mirror/metadata_mirror.h"
#include "server/broker/links/mirror/source_settings.h"
#include "server/config/files/config_text.h"
#include "server/config/keys/client_keys.h"
#include "server/metadata/calls/link_json.h"
#include "wire/base/java_integer.h"
#include "wire/base/task_group.h"
#include "wire/schema/api_versions_request.h"
#include "wire/schema/api_versions_response.h"
#include "wire/schema/describe_delegation_token_request.h"
#include "wire/schema/describe_delegation_token_response.h"
#include "wire/schema/describe_user_scram_credentials_request.h"
#include "wire/schema/describe_user_scram_credentials_response.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

// The features that decide which protocols clients use.
constexpr std::string_view kClientFeatures[] = {"group.version", "share.version", "streams.version",
                                                "transaction.version"};

Task<void> check_versions(MirrorPass& pass) {
  constexpr std::int16_t kFetchOfKafka21 = 10;
  const wire::ApiVersionsRequest request{.client_software_name = "muir", .client_software_version = "1"};
  const auto received = co_await pass.source.call_any<wire::ApiVersionsResponse>(request);
  if (!received) co_return pass.note(received.error());
  const auto has = [&received](wire::ApiKey api, std::int16_t version) {
    return std::ranges::any_of(received->message.api_keys, [&](const auto& one) {
      return one.api_key == static_cast<std::int16_t>(api) && one.max_version >= version;
    });
  };
  if (!has(wire::ApiKey::FETCH, kFetchOfKafka21))
    pass.report(LinkSeverity::error, "old-source", "", "The source is older than Kafka 2.1.");
  for (const auto& feature : received->message.finalized_features) {
    if (feature.name == "group.version" && !has(wire::ApiKey::LIST_CONFIG_RESOURCES, 1))
      pass.report(LinkSeverity::note, "group-settings", "",
                  "Kafka 4.0 does not list the settings of groups. Set them here yourself.");
    const FeatureLevel here = pass.context.image()->features.level_of(feature.name);
    if (std::ranges::count(kClientFeatures, feature.name) == 0 || here >= feature.max_version_level) continue;
    pass.report(LinkSeverity::warning, "feature-level", feature.name,
                fmt::format("{} is {} at the source, and {} here. Raise it before the switch, or its clients fail.",
                            feature.name, feature.max_version_level, here));
  }
}

// Any broker checks the permission before it looks for the partition or the offset.
Task<void> check_reading(MirrorPass& pass, std::span<const std::string> topics) {
  const std::optional<std::int16_t> by_name = 12;
  wire::FetchRequest request{.max_bytes = 1};
  for (const std::string& topic : topics) {
    request.topics.emplace_back().topic = topic;
    request.topics.back().partitions.emplace_back().fetch_offset = std::int64_t{1} << 62;
  }
  const auto received = co_await pass.source.call_any<wire::FetchResponse>(request, by_name);
  if (!received) co_return pass.note(received.error());
  for (const auto& topic : received->message.responses) {
    if (topic.partitions.empty() || topic.partitions[0].error_code != ErrorCode::TOPIC_AUTHORIZATION_FAILED) continue;
    pass.report(LinkSeverity::error, "permission", topic.topic,
                fmt::format("The link needs Read on the topic {}.", topic.topic));
  }
}

Task<void> check_topics(MirrorPass& pass) {
  constexpr std::size_t kTopicsPerFetch = 1'000;
  std::vector<std::string> topics;
  for (const auto& [name, topic] : pass.layout.topics)
    if (!topic.is_internal && pass.names.topic(name)) topics.push_back(name);
  pass.report(LinkSeverity::note, "topics", "",
              fmt::format("Topics to copy: {}. The link does not see those that it may not describe.", topics.size()));
  if (topics.empty()) co_return;
  if (pass.layout.topic(topics.front())->id.is_zero()) {
    pass.report(LinkSeverity::note, "no-topic-ids", "",
                "The source has no topic ids. Create a deleted topic again only after its copy has been deleted.");
  }
  for (std::size_t first = 0; first < topics.size() && pass.outcome; first += kTopicsPerFetch)
    co_await check_reading(pass, std::span(topics).subspan(first, std::min(kTopicsPerFetch, topics.size() - first)));
  const auto end = co_await pass.source.epoch_end(topics.front(), 0, 0);
  if (!end && end.error().is_final) {
    pass.report(LinkSeverity::error, "permission", "leader epochs",
                "The source does not tell where leader epochs end. It may need ClusterAction on the cluster.");
  }
}

Task<void> check_broker(MirrorPass& pass, NodeId broker) {
  const auto reached = co_await pass.source.version_of(broker, wire::ApiKey::FETCH);
  if (!reached)
    pass.report(LinkSeverity::warning, "unreachable", fmt::format("broker {}", broker.value), reached.error().message);
}

Task<void> check_passwords(MirrorPass& pass) {
  const wire::DescribeUserScramCredentialsRequest request{.users = std::nullopt};
  const auto received = co_await pass.source.call_any<wire::DescribeUserScramCredentialsResponse>(request);
  if (!received || received->message.error_code != ErrorCode::NONE) {
    pass.report(LinkSeverity::note, "passwords", "",
                "Passwords are not copied, and the source does not list its users.");
    co_return;
  }
  const MetadataImagePtr access = access_of_scope(pass);
  std::set<std::string_view> known;
  for (const auto& [key, credential] : access->scram.all()) known.insert(key.user);
  for (const auto& one : received->message.results) {
    if (known.contains(one.user)) continue;
    pass.report(LinkSeverity::warning, "passwords", one.user,
                fmt::format("The password of the SCRAM user {} cannot be copied. Create the user here.", one.user));
  }
}

struct ComparedSetting {
  enum class Wanted : std::uint8_t { at_least, at_most, equal };
  const char* key;
  Wanted wanted;
};

// The settings of brokers on which clients depend.  The defaults of topics are copied with each topic.
Task<void> check_broker_settings(MirrorPass& pass) {
  using enum ComparedSetting::Wanted;
  static constexpr ComparedSetting kCompared[] = {{"auto.create.topics.enable", at_least},
                                                  {"delete.topic.enable", at_least},
                                                  {"group.consumer.max.size", at_least},
                                                  {"group.max.session.timeout.ms", at_least},
                                                  {"group.max.size", at_least},
                                                  {"group.min.session.timeout.ms", at_most},
                                                  {"group.share.max.size", at_least},
                                                  {"max.connections", at_least},
                                                  {"max.connections.per.ip", at_least},
                                                  {"num.partitions", equal},
                                                  {"offset.metadata.max.bytes", at_least},
                                                  {"offsets.retention.minutes", at_least},
                                                  {"producer.id.expiration.ms", at_least},
                                                  {"socket.request.max.bytes", at_least},
                                                  {"transaction.max.timeout.ms", at_least},
                                                  {"transactional.id.expiration.ms", at_least}};
  if (pass.layout.brokers.empty()) co_return;
  const NodeId broker = pass.layout.brokers.begin()->first;
  const std::vector<std::string> names(1, std::to_string(broker.value));
  const auto described =
      co_await describe_at_source(pass.source, static_cast<std::int8_t>(ConfigResourceType::BROKER), names, broker);
  if (!described || described->begin()->second.error != ErrorCode::NONE) {
    pass.report(LinkSeverity::note, "broker-setting", "",
                "The source does not show the settings of its brokers. Compare them yourself.");
    co_return;
  }
  const auto number = [](const std::string& text) {
    return parse_java_integer<std::int64_t>(trim(text)).value_or(to_lower(trim(text)) == "true" ? 1 : 0);
  };
  for (const auto& [key, wanted] : kCompared) {
    const auto there = ClientKeys{described->begin()->second.inherited}.optional(key), here = pass.broker.value(key);
    if (!there || !here || number(*here) == number(*there)) continue;
    if (wanted == (number(*here) > number(*there) ? at_least : at_most)) continue;
    pass.report(LinkSeverity::warning, "broker-setting", key,
                fmt::format("{} is {} at the source, and {} here. Clients may depend on it.", key, *there, *here));
  }
}

// An empty notice changes nothing.
Task<void> check_notices(MirrorPass& pass) {
  const LinkCall call{pass.link.name, "source", to_link_json(SourceNotice{pass.link.generation})};
  const LinkReply reply = co_await pass.source.call_link(call);
  if (reply) co_return;
  if (reply.error().is_invalid_call && !reply.error().is_unsupported)
    co_return pass.report(
        LinkSeverity::warning, "source-stays-open", "",
        fmt::format("The source will not know of this link, and a switch does not close it. It says: {} "
                    "A new link needs a name that no reversed link has had.",
                    reply.error().message));
  pass.report(
      LinkSeverity::note, "source-stays-open", "",
      fmt::format(
          "A switch does not close the source{}. That needs this release of Muir there, and Alter on its cluster.",
          is_standby(pass.link) ? ", and a proxy needs this cluster to start" : ""));
}

Task<void> check_tokens(MirrorPass& pass) {
  const wire::DescribeDelegationTokenRequest request{.owners = std::nullopt};
  const auto received = co_await pass.source.call_any<wire::DescribeDelegationTokenResponse>(request);
  if (!received || received->message.error_code != ErrorCode::NONE) co_return;
  pass.report(received->message.tokens.empty() ? LinkSeverity::note : LinkSeverity::warning, "delegation-tokens", "",
              fmt::format("Delegation tokens are not copied: their clients need new ones. The link can see {}.",
                          received->message.tokens.size()));
}

}  // namespace

Task<std::vector<LinkFinding>> check_source(LinkContext& context, SourceCluster& source, LinkRecord link) {
  MirrorPass pass(context, source, std::move(link), true);
  const auto begun = co_await pass.begin();
  if (!begun) {
    pass.report(LinkSeverity::error, "source", "", begun.error().message);
    co_return std::move(pass.findings);
  }
  TaskGroup brokers;
  for (const auto& [id, address] : pass.layout.brokers) brokers.spawn("source broker", check_broker(pass, id));
  co_await brokers.close();
  co_await rehearse_mirror(pass);
  co_await check_versions(pass);
  co_await check_topics(pass);
  co_await check_broker_settings(pass);
  co_await check_notices(pass);
  if (!pass.moves_tenant()) {
    co_await check_passwords(pass);
    co_await check_tokens(pass);
  }
  if (const LinkError& error = pass.outcome.error(); !pass.outcome) {
    pass.report(error.is_final ? LinkSeverity::error : LinkSeverity::warning, "source", "",
                "The check is not complete. " + error.message);
  }
  co_return std::move(pass.findings);
}

}  // namespace muir::server
