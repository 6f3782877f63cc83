#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/broker/links/mirror/copy_settings.h"
#include "server/broker/links/mirror/mirror_pass.h"
#include "server/tenancy/tenant/metadata_allowance.h"

namespace muir::server {

// Creates the copies of a link, and makes their partitions, leader epochs and settings follow the source.
// Owner: one pass.
class TopicMirror {
 public:
  static constexpr std::int32_t kEpochSlack = 100;  // An epoch is raised when half of this lead is used up.
  static constexpr std::int32_t kSourceEpochMax = LinkChange::kEpochMax - kEpochSlack;
  // Outside of a switch, a pass reads the settings of about this many existing copies.
  static constexpr std::size_t kDescribedPerPass = 1'000;

  struct Memory {
    std::size_t passes = 0;
    std::set<std::string> failed;  // The settings of these topics are read in each pass.
  };

  TopicMirror(MirrorPass& pass, Memory& memory);

  Task<LinkResult<>> run();

 private:
  // A topic of the source in the link's scope.
  struct Pair {
    const SourceTopic* there = nullptr;
    const TopicImage* here = nullptr;
    bool has_new_id = false;
    CopyChange change;
  };

  std::optional<Pair> pair_for(const std::string& name, const SourceTopic& there);
  bool can_follow(Pair& pair);
  bool plan_layout(Pair& pair);
  void plan_settings(Pair& pair, const SourceSettings& described);
  bool is_allowed(const Pair& pair);
  Task<LinkResult<>> follow(std::vector<Pair> pairs, std::vector<std::string> to_describe);
  Task<LinkResult<>> commit(std::vector<CopyChange> copies);
  bool refuse(const CopyChange& copy, const std::string& code, std::string_view why);

  MirrorPass& pass_;
  Memory& memory_;
  const MetadataImagePtr image_;
  const CopyRules rules_;
  std::optional<MetadataAllowance> allowance_;
  std::set<std::string> dropped_keys_;
};

// Begins the mirrored item by which a link notes the source's id of a topic whose copy it has kept.
inline constexpr std::string_view kKeptCopyItem = "K";

// Deletes or releases the copies of topics that the source has certainly deleted, and reports the other copies that
// have no topic any more.  A released copy follows again if its topic is undeleted.
Task<LinkResult<>> mirror_deletions(MirrorPass& pass);

// Returns whether a topic of the source is another one than that of the copy.
bool is_other_topic(const SourceTopic& there, const TopicCopy& copy, const TopicImage& here);

}  // namespace muir::server
