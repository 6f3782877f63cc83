#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/broker/links/context/adoption.h"
#include "server/broker/links/mirror/topic_mirror.h"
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
  const auto done = co_await pass.commit(std::move(change));
  if (!done) co_return done;
  log_info(deletes ? "Deleted the copy of a deleted topic" : "Kept the copy of a deleted topic as an ordinary topic",
           field("link", pass.link.name), field("source_topic", copy.source_topic));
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
