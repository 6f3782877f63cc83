#include "server/broker/tenants/tenant_records.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include <fmt/format.h>

#include "auth/sasl/scram_credential.h"
#include "server/config/files/config_text.h"
#include "server/metadata/image/record_codec.h"
#include "server/metadata/image/scram_image.h"
#include "wire/record/batch_builder.h"
#include "wire/schema/access_control_entry_record.h"
#include "wire/schema/client_quota_record.h"
#include "wire/schema/remove_access_control_entry_record.h"
#include "wire/schema/remove_user_scram_credential_record.h"
#include "wire/schema/user_scram_credential_record.h"

namespace muir::server {
namespace {

constexpr std::string_view kKeyRotationFigure = "key.rotation=";
constexpr std::string_view kClusterIdFigure = "cluster.id=";
constexpr std::size_t kBatchBytes = 512 << 10;
constexpr std::size_t kFiguresAlwaysWritten = 7;
constexpr std::pair<std::string_view, std::int64_t UsageFigures::*> kFigures[] = {
    {"requests", &UsageFigures::requests},
    {"produced.bytes", &UsageFigures::produced_bytes},
    {"fetched.bytes", &UsageFigures::fetched_bytes},
    {"cpu.microseconds", &UsageFigures::cpu_microseconds},
    {"stored.bytes", &UsageFigures::stored_bytes},
    {"connections", &UsageFigures::connections},
    {"swept", &UsageFigures::swept},
    {"written.bytes", &UsageFigures::written_bytes},
    {"read.bytes", &UsageFigures::read_bytes},
    {"logins", &UsageFigures::logins},
    {"mutations", &UsageFigures::mutations},
    {"state.bytes", &UsageFigures::state_bytes},
    {"remote.bytes", &UsageFigures::remote_bytes},
    {"directories.left", &UsageFigures::directories_left},
    {"offline.dirs", &UsageFigures::offline_dirs},
    {"produce.demand", &UsageFigures::produce_demand},
    {"fetch.demand", &UsageFigures::fetch_demand},
    {"produce.rate", &UsageFigures::produce_rate},
    {"fetch.rate", &UsageFigures::fetch_rate},
    {"uploads.held", &UsageFigures::uploads_held},
    {"key.problem", &UsageFigures::key_problem},
};

// The record that removes what another record names, and whether the other one is itself a removal.
struct Removal {
  Result<OwnedBytes> frame;
  bool is_same = false;
};

Removal removal_of(const wire::AccessControlEntryRecord& record) {
  return {encode_record(wire::RemoveAccessControlEntryRecord{.id = record.id}, 0)};
}

Removal removal_of(const wire::UserScramCredentialRecord& record) {
  return {encode_record(wire::RemoveUserScramCredentialRecord{.name = record.name, .mechanism = record.mechanism}, 0)};
}

Removal removal_of(wire::ClientQuotaRecord record) {
  const bool is_removal = std::exchange(record.remove, true);
  record.value = 0;
  std::ranges::sort(record.entity, {}, &wire::ClientQuotaRecord::EntityData::entity_type);
  return {encode_record(record, 0), is_removal};
}

template <class Record>
Removal removal_as(const RecordHead& head) {
  const auto record = decode_record<Record>(head);
  return record ? removal_of(*record) : Removal{record.error()};
}

Removal removal_of(const RecordHead& head, ByteView frame) {
  switch (head.type) {
    case MetadataRecordType::ACCESS_CONTROL_ENTRY_RECORD:
      return removal_as<wire::AccessControlEntryRecord>(head);
    case MetadataRecordType::USER_SCRAM_CREDENTIAL_RECORD:
      return removal_as<wire::UserScramCredentialRecord>(head);
    case MetadataRecordType::CLIENT_QUOTA_RECORD:
      return removal_as<wire::ClientQuotaRecord>(head);
    case MetadataRecordType::REMOVE_ACCESS_CONTROL_ENTRY_RECORD:
    case MetadataRecordType::REMOVE_USER_SCRAM_CREDENTIAL_RECORD:
      return {OwnedBytes(frame.begin(), frame.end()), true};
    default:
      return {make_error_code(MetadataErrc::malformed_record)};
  }
}

}  // namespace

std::optional<TenantKey> TenantKey::parse(std::string_view key) {
  const std::size_t first = key.find('/');
  const std::size_t second = first == std::string_view::npos ? first : key.find('/', first + 1);
  if (second == std::string_view::npos) return std::nullopt;
  return TenantKey{key.substr(0, first), key.substr(first + 1, second - first - 1), key.substr(second + 1)};
}

std::string TenantKey::to_string() const { return fmt::format("{}/{}/{}", tenant, kind, id); }

UsageFigures UsageFigures::parse(std::string_view text) {
  UsageFigures figures;
  for (const std::string& part : split_list(text)) {
    if (part.starts_with(kKeyRotationFigure)) figures.key_rotation = part.substr(kKeyRotationFigure.size());
    if (part.starts_with(kClusterIdFigure)) figures.cluster_id = part.substr(kClusterIdFigure.size());
    for (const auto& [name, member] : kFigures) {
      if (part.starts_with(name) && part[name.size()] == '=')
        std::from_chars(part.data() + name.size() + 1, part.data() + part.size(), figures.*member);
    }
  }
  return figures;
}

std::string UsageFigures::to_string() const {
  std::vector<std::string> parts;
  for (const auto& [name, member] : kFigures)
    if (this->*member != 0 || parts.size() < kFiguresAlwaysWritten)
      parts.push_back(fmt::format("{}={}", name, this->*member));
  if (!key_rotation.empty()) parts.push_back(std::string(kKeyRotationFigure) + key_rotation);
  if (!cluster_id.empty()) parts.push_back(std::string(kClusterIdFigure) + cluster_id);
  return join(parts, ",");
}

UsageFigures UsageFigures::totals_minus(const UsageFigures& other, std::int64_t low, std::int64_t high) const {
  using F = UsageFigures;
  UsageFigures difference;
  for (const auto total : {&F::requests, &F::produced_bytes, &F::fetched_bytes, &F::cpu_microseconds, &F::written_bytes,
                           &F::read_bytes, &F::logins, &F::mutations})
    difference.*total = std::clamp(this->*total - other.*total, low, high);
  return difference;
}

UsageFigures& UsageFigures::operator+=(const UsageFigures& other) {
  for (const auto& [name, member] : kFigures) this->*member += other.*member;
  return *this;
}

TenantRecord setting_record(std::string_view tenant, std::string_view key, std::optional<std::string> value) {
  return {TenantKey{tenant, TenantKey::kSetting, key}.to_string(), std::move(value)};
}

TenantRecord usage_record(std::string_view tenant, std::int32_t node_id, const UsageFigures& figures) {
  return {TenantKey{tenant, TenantKey::kUsage, std::to_string(node_id)}.to_string(), figures.to_string()};
}

TenantRecord note_record(std::string_view id, std::optional<std::string> value) {
  return {TenantKey{"", TenantKey::kNote, id}.to_string(), std::move(value)};
}

TenantRecord node_record(std::int32_t number, std::int32_t node_id) {
  return {TenantKey{"", TenantKey::kNode, std::to_string(number)}.to_string(), std::to_string(node_id)};
}

Result<std::vector<OwnedBytes>> to_batches(const TenantRecords& records, std::int64_t timestamp) {
  std::vector<OwnedBytes> batches;
  wire::BatchBuilder builder({});
  for (const TenantRecord& record : records) {
    wire::NewRecord added{.timestamp = timestamp, .key = as_bytes(record.key)};
    if (record.value) added.value = as_bytes(*record.value);
    if (const auto fits = builder.append(added); !fits) return fits.error();
    if (builder.size_bytes() < kBatchBytes && &record != &records.back()) continue;
    auto batch = builder.build();
    if (!batch) return batch.error();
    batches.push_back(std::move(*batch));
    builder.restart({});
  }
  return batches;
}

Result<TenantRecord> access_record(std::string_view tenant, ByteView frame) {
  const auto head = read_record_head(frame);
  if (!head) return head.error();
  const Removal removal = removal_of(*head, frame);
  if (!removal.frame) return removal.frame.error();
  TenantRecord record{TenantKey{tenant, TenantKey::kAccess, as_text(*removal.frame)}.to_string(), std::nullopt};
  if (!removal.is_same) record.value = as_text(frame);
  return record;
}

std::optional<OwnedBytes> supersede_other_credential(const ScramImage& scram, ByteView removal) {
  const auto head = read_record_head(removal);
  if (!head || head->type != MetadataRecordType::REMOVE_USER_SCRAM_CREDENTIAL_RECORD) return std::nullopt;
  const auto changed = decode_record<wire::RemoveUserScramCredentialRecord>(*head);
  if (!changed) return std::nullopt;
  for (const auth::ScramMechanism mechanism : auth::kScramMechanisms) {
    const auto number = static_cast<std::int8_t>(mechanism);
    const auto* const found = scram.all().find(ScramKey{number, std::string(changed->name)});
    if (found == nullptr || number == changed->mechanism) continue;
    const ScramCredential& other = **found;
    wire::UserScramCredentialRecord record{.name = changed->name,
                                           .mechanism = number,
                                           .salt = other.salt,
                                           .stored_key = other.stored_key,
                                           .server_key = other.server_key,
                                           .iterations = other.iterations};
    record.unknown_tagged_fields.add(kSupersededTag, as_bytes(std::string_view("\1")));
    if (auto frame = encode_record(record, 0)) return std::move(*frame);
  }
  return std::nullopt;
}

bool is_superseded_credential(ByteView frame) {
  const auto head = read_record_head(frame);
  if (!head || head->type != MetadataRecordType::USER_SCRAM_CREDENTIAL_RECORD) return false;
  const auto record = decode_record<wire::UserScramCredentialRecord>(*head);
  return record && is_superseded(*record);
}

}  // namespace muir::server
