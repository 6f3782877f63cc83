#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/broker/links/context/adoption.h"
#include "server/broker/links/mirror/topic_mirror.h"
#include "server/broker/links/source/cluster_survey.h"
#include "server/metadata/links/link_configs.h"
#include "server/metadata/state/deletions.h"
#include "server/metadata/state/state_catalog.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

// Removes from `copies` those whose topic this broker still has, or hides.
Task<LinkResult<>> confirm_deletions(MirrorPass& pass, NodeId broker, const MetadataImage& image,
                                     std::vector<TopicCopy>& copies) {
  std::vector<std::string> names;
  names.reserve(copies.size());
  for (const TopicCopy& copy : copies) names.push_back(copy.source_topic);
  SourceLayout seen;
  const auto read = co_await pass.source.read_layout(broker, &names, seen);
  if (!read) co_return read;
  if (seen.brokers != pass.layout.brokers) co_return LinkError{"The brokers of the source have different metadata."};
  std::erase_if(copies, [&](const TopicCopy& copy) {
    const SourceTopic* const there = seen.topic(copy.source_topic);
    const TopicImage& here = *image.topics.find(copy.topic_id);
    const ErrorCode error = there == nullptr ? ErrorCode::UNKNOWN_SERVER_ERROR : there->error;
    if (error == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION || (there != nullptr && is_other_topic(*there, copy, here)))
      return false;
    if (error == ErrorCode::TOPIC_AUTHORIZATION_FAILED) {
      pass.report(LinkSeverity::error, "permission", here.name.name,
                  fmt::format("The link needs Describe on the topic {}. Its copy is kept.", copy.source_topic));
    } else {
      pass.note(LinkError{fmt::format("The brokers of the source disagree about the topic {}.", copy.source_topic)});
    }
    return true;
  });
  co_return LinkResult<>();
}

Task<LinkResult<>> end_copy(MirrorPass& pass, const TopicCopy& copy) {
  const bool deletes = pass.settings.deletes_topics;
  LinkChange change;
  (deletes ? change.deleted_copies : change.released_copies).push_back(copy.topic_id);
  if (!deletes && !copy.source_id.is_zero())
    change.mirrored[std::string(kKeptCopyItem) + copy.source_id.to_string()] = true;
  const auto done = co_await pass.commit(std::move(change));
  if (!done) co_return done;
  log_info(deletes ? "Deleted the copy of a deleted topic" : "Kept the copy of a deleted topic as an ordinary topic",
           field("link", pass.link.name), field("source_topic", copy.source_topic));
  co_return done;
}

// Its release has raised the leader epochs far above those of the source.
Task<LinkResult<bool>> has_own_records(MirrorPass& pass, Uuid id, const SourceTopic& there) {
  SurveyOptions options;
  options.topics.push_back(id);
  const ClusterSurvey survey = co_await survey_cluster(pass.context, pass.link.name, options);
  if (!survey.gap.empty()) co_return LinkError{survey.gap};
  const std::int32_t highest = std::ranges::max(there.partitions, {}, &SourcePartition::leader_epoch).leader_epoch;
  for (const SurveyedPartition& partition : survey.partitions)
    for (const SurveyedEpoch& epoch : partition.epochs)
      if (epoch.epoch > highest && epoch.start < partition.end) co_return true;
  co_return survey.partitions.size() > there.partitions.size();
}

// The kept topic becomes a copy again.  If the source's has another name now, it makes room for a new copy.
Task<LinkResult<>> follow_undeleted(MirrorPass& pass, const TopicImage& here, const std::string& name,
                                    const SourceTopic& there) {
  const auto has_own = co_await has_own_records(pass, here.id, there);
  if (!has_own) co_return has_own.error();
  if (*has_own) {
    pass.report(LinkSeverity::error, "name-taken", here.name.name,
                fmt::format("The source has undeleted {}, but {} has got records here. Save them, and delete it.", name,
                            here.name.name));
    co_return LinkResult<>();
  }
  // A new copy would get the remote segments of this one, while they are being deleted.
  const bool is_renamed = pass.names.topic(name) != here.name.name;
  if (is_renamed && kind_of_log(*pass.context.image(), here.name.name, false) == StateKind::tiered_records) {
    pass.report(LinkSeverity::error, "name-taken", here.name.name,
                fmt::format("The source has undeleted {} as {}. Delete it here, and undelete it with the same name.",
                            here.name.name, name));
    co_return LinkResult<>();
  }
  LinkChange adoption, deletion;
  adoption.copies.push_back({.topic = here.name.name,
                             .topic_id = here.id,
                             .source_topic = pass.names.to_source(here.name.name),
                             .source_id = there.id,
                             .adopts = true});
  deletion.deleted_copies.push_back(here.id);
  auto done = co_await pass.commit(std::move(adoption));
  if (done && is_renamed) done = co_await pass.commit(std::move(deletion));
  if (done) log_info("Following an undeleted topic", field("link", pass.link.name), field("source_topic", name));
  co_return done;
}

// Only its release gives a copy such a lead over the leader epochs of its source.
bool is_released_copy(const MetadataImage& image, const TopicImage& here, const SourceTopic& there) {
  if (find_copy(image, here.id) || is_marked(image, here.id, TopicMark::drill)) return false;
  const std::int64_t highest = std::ranges::max(there.partitions, {}, &SourcePartition::leader_epoch).leader_epoch;
  for (const auto& [index, partition] : here.partitions)
    if (partition->leader_epoch.value - highest < LinkChange::kReleaseEpochs / 2) return false;
  return true;
}

// An earlier release has not noted the copies that it has kept.  This notes those whose topic the source has again.
Task<LinkResult<>> note_earlier_kept_copies(MirrorPass& pass) {
  if (pass.settings.deletes_topics || pass.link.phase != LinkPhase::copying) co_return LinkResult<>();
  const MetadataImagePtr image = pass.context.image();
  const ConfigMap& items = mirrored_items(*image, pass.link.name);
  LinkChange change;
  for (const auto& [name, there] : pass.layout.topics) {
    if (pass.budget.is_spent(2)) co_await pass.budget.next();
    if (there.error != ErrorCode::NONE || there.partitions.empty() || there.id.is_zero()) continue;
    const TopicImage* const here = image->topics.find(pass.names.topic_id(there.id));
    if (here == nullptr || !is_released_copy(*image, *here, there) || !pass.names.topic(name)) continue;
    const std::string item = std::string(kKeptCopyItem) + there.id.to_string();
    if (!items.contains(item) && change.mirrored.size() < LinkChange::kTopicsMax) change.mirrored[item] = true;
  }
  if (change.mirrored.empty()) co_return LinkResult<>();
  co_return co_await pass.commit(std::move(change));
}

Task<LinkResult<>> follow_all_undeleted(MirrorPass& pass) {
  const MetadataImagePtr image = pass.context.image();
  const ConfigMap& items = mirrored_items(*image, pass.link.name);
  std::set<Uuid> kept;
  LinkChange change;
  for (auto at = items.lower_bound(kKeptCopyItem); at != items.end() && at->first.starts_with(kKeptCopyItem); ++at) {
    const auto id = Uuid::parse(at->first.substr(kKeptCopyItem.size()));
    if (id && image->topics.find(pass.names.topic_id(*id)) != nullptr && !find_copy(*image, pass.names.topic_id(*id)))
      kept.insert(*id);
    else if (change.mirrored.size() < LinkChange::kTopicsMax && !(id && has_deletion(*image, pass.names.topic_id(*id))))
      change.mirrored[at->first] = false;
  }
  LinkResult<> done;
  if (!change.mirrored.empty()) done = co_await pass.commit(std::move(change));
  for (const auto& [name, there] : pass.layout.topics) {
    if (!done || kept.empty()) break;
    if (there.error == ErrorCode::NONE && !there.partitions.empty() && kept.contains(there.id) &&
        pass.names.topic(name))
      done = co_await follow_undeleted(pass, *image->topics.find(pass.names.topic_id(there.id)), name, there);
  }
  co_return done;
}

}  // namespace

// Without ids, only fewer partitions prove it.
bool is_other_topic(const SourceTopic& there, const TopicCopy& copy, const TopicImage& here) {
  if (there.error != ErrorCode::NONE) return false;
  if (!there.id.is_zero() && !copy.source_id.is_zero()) return there.id != copy.source_id;
  return there.partitions.size() < here.partitions.size();
}

Task<LinkResult<>> mirror_deletions(MirrorPass& pass) {
  if (!pass.is_dry && !pass.is_reversing()) {
    auto followed = co_await note_earlier_kept_copies(pass);
    if (followed) followed = co_await follow_all_undeleted(pass);
    pass.note(followed);
  }
  const MetadataImagePtr image = pass.context.image();
  const std::vector<TopicCopy> copies = copies_of(*image, pass.link.name);
  std::vector<TopicCopy> missing;
  bool has_survivor = pass.link.notes.contains(kAdoptedNote) && pass.link.notes.contains(kAcceptedLossNote);
  for (const TopicCopy& copy : copies) {
    if (pass.budget.is_spent(2)) co_await pass.budget.next();
    const TopicImage* const here = image->topics.find(copy.topic_id);
    if (here == nullptr) continue;
    const SourceTopic* const there = pass.layout.topic(copy.source_topic);
    const bool is_missing = there == nullptr || is_other_topic(*there, copy, *here);
    has_survivor |= !is_missing;
    if (!pass.names.topic(copy.source_topic) && !pass.names.is_of_excluded_tenant(copy.source_topic)) {
      pass.report(
          LinkSeverity::error, "excluded-copy", here->name.name,
          fmt::format("The filter excludes the copy {}. Include it again, or delete it while the link is paused.",
                      here->name.name));
    } else if (is_missing) {
      missing.push_back(copy);
    }
  }
  // A new copy would count as a survivor in the next pass.
  pass.is_halted = !has_survivor && !missing.empty();
  LinkResult<> done;
  for (const auto& [broker, address] : pass.layout.brokers)
    if (done && !missing.empty()) done = co_await confirm_deletions(pass, broker, *image, missing);
  if (!done || missing.empty()) co_return done;
  if (!has_survivor) {
    pass.report(
        LinkSeverity::error, "empty-source", "",
        fmt::format("The source has none of the copied topics any more, such as {}. It may have lost its data, "
                    "so the link keeps the copies and waits. Fail over, or delete them while the link is paused.",
                    missing.front().source_topic));
    co_return done;
  }
  done = co_await pass.prepare_to_replace();
  for (const TopicCopy& copy : missing)
    if (done && !pass.is_dry) done = co_await end_copy(pass, copy);
  co_return done;
}

}  // namespace muir::server
