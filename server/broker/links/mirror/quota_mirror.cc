#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

#include <fmt/format.h>

#include "server/broker/links/mirror/item_mirror.h"
#include "wire/schema/describe_client_quotas_request.h"
#include "wire/schema/describe_client_quotas_response.h"

namespace muir::server {
namespace {

// A key has a part for each type of entity, and then the name of the quota.  A part is empty, `*` for the default
// entity, or `=` and a name.
constexpr std::array<const char*, 3> kQuotaEntityTypes = {"user", "client-id", "ip"};
constexpr std::string_view kQuotaNames[] = {"producer_byte_rate", "consumer_byte_rate", "request_percentage",
                                            "controller_mutation_rate", "connection_creation_rate"};

// Returns nothing for a quota that Kafka does not have.
std::optional<MirrorKey> key_of_quota(const ClientQuotaEntity& entity, std::string_view quota) {
  MirrorKey key;
  std::size_t known = 0;
  for (const char* const type : kQuotaEntityTypes) {
    std::string& part = key.emplace_back();
    const auto found = entity.find(type);
    if (found == entity.end()) continue;
    part = found->second ? fmt::format("={}", *found->second) : "*";
    ++known;
  }
  if (known == 0 || known != entity.size() || std::ranges::count(kQuotaNames, quota) == 0) return std::nullopt;
  key.emplace_back(quota);
  return key;
}

wire::AlterClientQuotasRequest quota_request(const MirrorEdits& edits) {
  wire::AlterClientQuotasRequest request;
  for (const auto& [key, value] : edits) {
    wire::AlterClientQuotasRequest::EntryData entry;
    for (std::size_t i = 0; i < kQuotaEntityTypes.size(); ++i) {
      if (key[i].empty()) continue;
      entry.entity.push_back({.entity_type = kQuotaEntityTypes[i], .entity_name = std::nullopt});
      if (key[i] != "*") entry.entity.back().entity_name = std::string_view(key[i]).substr(1);
    }
    if (request.entries.empty() || request.entries.back().entity != entry.entity) request.entries.push_back(entry);
    auto& operation = request.entries.back().ops.emplace_back();
    operation.key = key.back();
    operation.remove = !value;
    if (value) std::from_chars(value->data(), value->data() + value->size(), operation.value);
  }
  return request;
}

Task<LinkResult<>> write_quotas(MirrorPass& pass, const MirrorEdits& edits) {
  const wire::AlterClientQuotasRequest request = quota_request(edits);
  co_return co_await write_in_scope(pass, request, &wire::AlterClientQuotasResponse::entries);
}

std::optional<Restriction> find_quota_restriction(const MirrorKey& key, const std::optional<std::string>& value) {
  if (!value) return std::nullopt;
  std::string text = fmt::format("the quota {}={} of", key.back(), *value);
  for (std::size_t i = 0; i < kQuotaEntityTypes.size(); ++i)
    if (!key[i].empty()) text += fmt::format(" {}{}", kQuotaEntityTypes[i], key[i] == "*" ? "=<default>" : key[i]);
  return Restriction{.kind = RestrictionKind::quota, .text = std::move(text)};
}

bool want_quotas(MirrorPass& pass, const wire::DescribeClientQuotasResponse::EntryData& entry, ItemMirror& quotas) {
  ClientQuotaEntity entity;
  for (const auto& part : entry.entity) entity.emplace(part.entity_type, part.entity_name);
  for (const auto& quota : entry.values) {
    auto key = key_of_quota(entity, quota.key);
    if (!key || !std::isfinite(quota.value) || quota.value <= 0 || (pass.tenant && entity.contains("ip"))) {
      pass.report(LinkSeverity::warning, "quotas", quota.key,
                  fmt::format("A quota {}={} is not possible here, and is not copied.", quota.key, quota.value));
    } else if (!quotas.add_wanted(std::move(*key), fmt::to_string(quota.value))) {
      return false;
    }
  }
  return true;
}

}  // namespace

ClientQuotaEntity entity_of_key(const MirrorKey& key) {
  ClientQuotaEntity entity;
  for (std::size_t i = 0; i < kQuotaEntityTypes.size(); ++i)
    if (!key[i].empty()) entity[kQuotaEntityTypes[i]] = key[i] == "*" ? std::nullopt : std::optional(key[i].substr(1));
  return entity;
}

Task<LinkResult<>> mirror_quotas(MirrorPass& pass) {
  const wire::DescribeClientQuotasRequest request;
  const auto received = co_await pass.source.call_any<wire::DescribeClientQuotasResponse>(request);
  if (!received && !received.error().is_final) co_return received.error();
  if (!received) {
    pass.report(LinkSeverity::note, "quotas", "", "Kafka before 2.6 does not show its quotas. Set them here yourself.");
    co_return LinkResult<>();
  }
  const auto& response = received->message;
  if (response.error_code != wire::ErrorCode::NONE || !response.entries) {
    pass.report(
        LinkSeverity::warning, "permission", "quotas",
        fmt::format("The source does not show its quotas: {}. Allow DescribeConfigs on the cluster to the link.",
                    wire::name(response.error_code)));
    co_return LinkResult<>();
  }
  ItemMirror quotas(pass, MirrorKind::quota, "quotas");
  for (const auto& entry : *response.entries) {
    if (pass.budget.is_spent(4)) co_await pass.budget.next();
    if (!want_quotas(pass, entry, quotas)) co_return LinkResult<>();
  }
  const MetadataImagePtr here = access_of_scope(pass);
  for (const auto& [entity, values] : here->client_quotas.all()) {
    if (pass.budget.is_spent(4)) co_await pass.budget.next();
    for (const auto& [quota, value] : *values)
      if (auto key = key_of_quota(entity, quota)) quotas.add_existing(std::move(*key), fmt::to_string(value));
  }
  co_return co_await quotas.apply(write_quotas, find_quota_restriction);
}

}  // namespace muir::server
