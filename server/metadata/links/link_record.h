#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/describe.hpp>

#include "server/config/files/config_error.h"
#include "server/metadata/calls/link_error.h"
#include "server/metadata/state/link_resources.h"
#include "wire/base/uuid.h"

// Links as the metadata of their destination has them (server/broker/links/formats.md).
namespace muir::server {

struct MetadataChanges;
struct MetadataImage;

enum class LinkPhase : std::uint8_t {
  none,       // The link does not exist, but proxies may have registered for it.  Proxies use the source.
  reversing,  // The topics of a former source become copies.  Proxies use the source.
  copying,
  paused,
  watching,   // A switch looks for writers that avoid the proxies.
  holding,    // The proxies hold writes.  The switch can still be cancelled.
  promoting,  // The switch or failover is committed, and copying has ended.  The proxies hold writes.
  promoted,   // Proxies use the destination.
  reversed,   // The same, and the link of this name on the other cluster now decides.
  retired     // Deleted after its promotion.  Proxies use the destination.
};
BOOST_DESCRIBE_ENUM(LinkPhase, none, reversing, copying, paused, watching, holding, promoting, promoted, reversed,
                    retired)

inline bool is_copying_in(LinkPhase phase) {
  return phase == LinkPhase::copying || phase == LinkPhase::watching || phase == LinkPhase::holding;
}
inline bool holds_writes_in(LinkPhase phase) { return phase == LinkPhase::holding || phase == LinkPhase::promoting; }
inline bool has_copies_in(LinkPhase phase) { return phase != LinkPhase::none && phase < LinkPhase::promoted; }
inline bool is_promoted_in(LinkPhase phase) { return phase >= LinkPhase::promoted; }

// One link.  Secret: `settings` has passwords.
struct LinkRecord {
  std::string name;
  LinkPhase phase = LinkPhase::none;
  std::int64_t version = 0;        // The controller raises it with each change of this record.  It never goes back.
  std::int64_t phase_version = 0;  // The version with which the phase began.
  std::int64_t generation = 0;     // The number of reversals.
  ConfigMap settings;              // See LinkSettings.
  std::string source_cluster_id;   // Nothing is copied from another cluster.
  std::string prefix;              // Begins the stored names here; empty without a tenant.
  std::string source_prefix;       // Begins the stored names at the source; empty unless a tenant moves.
  ConfigMap proxies;               // The incarnation of each registered proxy, by its id.
  ConfigMap notes;                 // Small facts that the driver and its parts keep, such as the step of a promotion.
};
BOOST_DESCRIBE_STRUCT(LinkRecord, (),
                      (name, phase, version, phase_version, generation, settings, source_cluster_id, prefix,
                       source_prefix, proxies, notes))

// Returns false for a record that remains only for proxies.
inline bool is_defined(const LinkRecord& link) { return !link.settings.empty(); }

// A link has this note from the beginning of a drill until it copies again.  Its value identifies the drill.
inline constexpr const char* kDrillNote = "drill";
inline bool is_in_drill(const LinkRecord& link) { return link.notes.contains(kDrillNote); }
inline bool is_unfinished(const LinkRecord& link) { return has_copies_in(link.phase) || is_in_drill(link); }

// A source has this note while the link keeps a standby of it.
inline constexpr const char* kStandbyNote = "standby";

// These return the settings `standby` and `tenants.enable`.
bool is_standby(const LinkRecord& link);
bool carries_tenants(const LinkRecord& link);

// Returns the level of the feature muir.links that all nodes need for this link.
std::int16_t links_level_of(const LinkRecord& link);
// Fails with a final error if a broker has a lower level.
LinkResult<> check_links_level(const MetadataImage& image, std::int16_t level);
inline constexpr std::int16_t kLinksLevelOfDrills = 2, kLinksLevelMax = 3;

// The mark of a topic that a link writes.  Clients can only read such a topic.
struct TopicCopy {
  Uuid topic_id;
  std::string link;
  std::string source_topic;
  Uuid source_id;  // Zero if the source has no topic ids.
};

// Returns a record in the phase `none` for an unknown name.
LinkRecord find_link(const MetadataImage& image, std::string_view name);
std::vector<LinkRecord> all_links(const MetadataImage& image);
bool has_links(const MetadataImage& image);  // In any phase.  Once true, it stays true.
// Returns the name of a link that is not promoted, and copies into names that begin with `prefix`.
std::optional<std::string> unfinished_link_into(const MetadataImage& image, std::string_view prefix);
// Returns whether this cluster was promoted from the same source before, and now copies all its topics again.
bool replaces_former_link(const MetadataImage& image, const LinkRecord& link);

std::optional<TopicCopy> find_copy(const MetadataImage& image, const Uuid& topic_id);
std::vector<TopicCopy> copies_of(const MetadataImage& image, std::string_view link);

// The marks of topics that are no copies.
enum class TopicMark : std::uint8_t {
  drill,   // A drill has released it.  It keeps all its records and settings.
  closed,  // A switch has moved it to another cluster.  It rejects the records of clients.
};
bool is_marked(const MetadataImage& image, const Uuid& topic_id, TopicMark mark);
std::vector<Uuid> marked_topics(const MetadataImage& image, std::string_view link, TopicMark mark);

// Returns the key in mirrored_items() by which a link of all tenants notes that it copies this one.
inline std::string tenant_item(std::string_view prefix) { return std::string("T").append(prefix); }

// Returns whether a link or the mark of a copy may have changed.
bool concerns_links(const MetadataChanges& changes);
// Returns the topics whose mark was set or removed.  After a snapshot, any may have been.
std::vector<Uuid> changed_copies(const MetadataChanges& changes);

// Returns the id below which no broker may assign producer ids any more, or 0.
std::int64_t producer_id_floor(const MetadataImage& image);

// Returns the secret number that separates the producer ids of an imported tenant from those of others, or 0.
std::int64_t producer_id_salt(const MetadataImage& image, std::string_view prefix);
std::map<std::string, std::int64_t> producer_id_salts(const MetadataImage& image);  // By prefix.

// Returns the name of the link's compacted topic, which has one partition.  Its leader drives the link.
inline std::string link_topic_name(std::string_view link) { return std::string(kLinkTopicPrefix).append(link); }

}  // namespace muir::server
