#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "server/metadata/image/config_resource.h"

// Each kind of state, and what the features that copy or remove state do with it (docs/reference/state.md).
namespace muir::server {

struct MetadataImage;
enum class MetadataRecordType : std::int16_t;

// Muir keeps its own metadata as the settings of topics whose names begin with these.  No topic can have such a name.
inline constexpr std::string_view kLinkMark = "@link:", kCopyMark = "@copy:", kMirrorMark = "@mirror:";
inline constexpr std::string_view kDrillMark = "@drill:", kClosedMark = "@closed:";
inline constexpr std::string_view kDeletedMark = "@deleted:", kKeptMark = "@kept:", kOriginMark = "@origin:";
inline constexpr std::string_view kDefaultsMark = "@defaults:", kLoweredMark = "@lowered:", kLoweringMark = "@lowering";
inline constexpr std::string_view kProtectedMark = "@protected:", kRestoredMark = "@restored";
inline constexpr std::string_view kProducerIdsMark = "@producer-ids", kSchemaIdsMark = "@schema-ids:";

enum class StateKind : std::uint8_t {
  topics,
  origins,
  plain_records,
  tiered_records,
  compacted_records,
  schemas,
  schema_losses,
  protections,
  kept_deletions,
  offsets,
  members,
  group_settings,
  share_state,
  transactions,
  producer_ids,
  acls,
  users,
  quotas,
  delegation_tokens,
  broker_settings,
  client_metrics,
  links,
  tenant_settings,
  tenant_access,
  tenant_keys,
  usage,
  nodes,
};

// `synced`: a change is on the disk of each in-sync replica before it is confirmed.
enum class OnPowerCut : std::uint8_t { synced, unsynced };
// In each column, `own` means that the other cluster makes its own, and that nothing depends on the old one.
enum class OnStandby : std::uint8_t { follows, at_promotion, own, lost };
enum class OnDrill : std::uint8_t { follows, waits, own };
enum class OnRestore : std::uint8_t { returns, needs_key, own, lost };
enum class OnUndelete : std::uint8_t { returns, stays };
enum class OnTenantDeletion : std::uint8_t { removed, blocks, stays };

struct StateRow {
  // It has no default, so a row without one of its cells does not compile.
  template <class Value>
  struct Cell {
    consteval Cell(Value given) : value(given) {}  // NOLINT(google-explicit-constructor)
    bool operator==(Value other) const { return value == other; }
    Value value;
  };

  bool is_uploaded() const { return restore == OnRestore::returns || restore == OnRestore::needs_key; }

  StateKind kind;
  std::string_view name;  // Fits into a sentence.
  Cell<OnPowerCut> power_cut;
  Cell<OnStandby> standby;
  Cell<OnDrill> drill;
  Cell<OnRestore> restore;
  Cell<OnUndelete> undelete;
  Cell<OnTenantDeletion> tenant_deletion;
  std::string_view why_lost = {};  // Required if a cell is `lost`.
};

std::span<const StateRow> state_catalog();
const StateRow& row_of(StateKind kind);

// Returns nothing for a name that begins with `@` and that this release does not know.
std::optional<StateKind> kind_of(const ConfigResource& resource);
// A ConfigRecord has the kind of its resource instead.
StateKind kind_of(MetadataRecordType type);
// Returns the kind of a topic's records.  `compacts_by_default` follows from log.cleanup.policy.
StateKind kind_of_log(const MetadataImage& image, const std::string& topic, bool compacts_by_default);
// Returns whether each append to this topic is synced, whatever its settings are.
bool is_synced_log(std::string_view topic);
// `key` is that of a record of __muir_tenants.
StateKind kind_of_tenant_record(std::string_view key);

// Returns the marks of the kinds that follow a standby.
std::vector<std::string_view> marks_on_standby();
// Returns the resources of Muir's own metadata that begin with this mark.
std::vector<ConfigResource> resources_with_mark(const MetadataImage& image, std::string_view mark);
// Returns those that the deletion of a tenant removes by their names alone.
std::vector<ConfigResource> resources_left_of(const MetadataImage& image, std::string_view prefix);

// The names of the kinds that a cluster has, and that would be missing in another one.
struct StateLosses {
  std::vector<std::string> by_standby;
  std::vector<std::string> by_restore;
};
// `has_link`: a link into this cluster is unfinished.
StateLosses find_state_losses(const MetadataImage& image, bool compacts_by_default, bool has_secrets_key,
                              bool has_link);

}  // namespace muir::server
