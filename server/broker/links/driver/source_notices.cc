#include "server/broker/links/driver/source_notices.h"

#include <fmt/format.h>

#include "server/broker/links/driver/lag_meter.h"
#include "server/runtime/log.h"

namespace muir::server {

Task<LinkResult<>> notify_source(DrivenLink& driven, const LinkRecord& link, const LinkSeal* seal) {
  const bool closes = seal != nullptr && switch_note_of(link).closes_source && !link.notes.contains(kSourceClosedNote);
  if (!closes && !link.settings.contains("standby") && !link.settings.contains("topics.delete.enable"))
    co_return LinkResult<>();
  const std::shared_ptr<SourceCluster> source = driven.source;
  const auto refreshed = co_await source->refresh();
  if (!refreshed) co_return refreshed;
  SourceNotice notice{link.generation, is_standby(link) && !is_promoted_in(link.phase)};
  for (const auto& [name, topic] : source->layout().topics)
    if (closes && seal->source_topics.contains(name)) notice.closed_topics.push_back(topic.id);
  const LinkCall call{link.name, "source", to_link_json(notice)};
  const LinkReply reply = co_await source->call_link(call);
  if (!reply && !reply.error().is_final) co_return reply.error();
  if (!reply && closes)
    log_info("The source of a link stays open", field("link", link.name), field("why", reply.error().message));
  if (!reply || !closes) co_return LinkResult<>();
  LinkChange change = change_in_phase(link);
  change.notes[kSourceClosedNote] = "true";
  co_return co_await driven.context.change(std::move(change));
}

// The source aborts its side of each transaction that was open, with one marker in each of its partitions.
Task<LinkResult<std::int64_t>> count_late_records(DrivenLink& driven, const LinkSeal& seal) {
  const auto refreshed = co_await driven.source->refresh();
  if (!refreshed) co_return refreshed.error();
  std::vector<std::string> topics;
  std::map<Uuid, std::string> names;
  for (const auto& [name, id] : seal.source_topics) {
    const SourceTopic* const there = driven.source->layout().topic(name);
    if (there != nullptr && std::ranges::count(there->partitions, kNoNode, &SourcePartition::leader) == 0)
      topics.push_back(name);
    names[id] = name;
  }
  const auto ends = co_await driven.source->ends(std::move(topics));
  if (!ends) co_return ends.error();
  const auto open_ids = static_cast<std::int64_t>(driven.state.state().open_transaction_count());
  std::int64_t late = 0;
  for (const SurveyedPartition& copy : seal.copies) {
    const auto end = ends->find({names[copy.topic_id], copy.partition});
    const std::int64_t known = seal.report.is_failover ? std::max(copy.end, copy.source_end) : copy.end;
    if (end == ends->end() || end->second.offset <= known) continue;
    const std::int64_t open_here =
        std::ranges::count_if(copy.producers, [](const auto& one) { return one.open_from >= 0; });
    late = bounded_sum(late, end->second.offset - known - std::max(open_ids, open_here));
  }
  co_return late;
}

Task<LinkReply> serve_as_source(LinkContext& context, LinkCall call) {
  const LinkRecord link = find_link(*context.image(), call.link);
  if (call.verb == "reopen") {
    const std::vector<Uuid> closed = marked_topics(*context.image(), link.name, TopicMark::closed);
    if (closed.empty())
      co_return LinkError{
          fmt::format("The link {} has no closed topics in this cluster. -b names its former source.", link.name),
          true};
    const auto opened = co_await change_topics(context, link, closed, &LinkChange::reopened_topics);
    if (!opened) co_return opened.error();
    co_return to_link_json(closed.size());
  }
  const auto notice = from_link_json<SourceNotice>(call.body);
  if (!notice) co_return notice.error();
  if (link.generation > notice->generation) co_return LinkError{"The link has been reversed since.", true};
  LinkResult<> done = check_links_level(*context.image(), kLinksLevelOfDrills);
  if (done && notice->has_standby) {
    LinkChange change = change_in_phase(link);
    change.notes[kStandbyNote] = *notice->has_standby ? std::optional<std::string>("true") : std::nullopt;
    if (!notice->closed_topics.empty())
      change.notes["closed"] = "true";  // Marks count only beside the record of a link.
    done = co_await context.change(std::move(change));
    if (done) done = co_await change_topics(context, link, notice->closed_topics, &LinkChange::closed_topics);
  }
  if (!done) co_return done.error();
  co_return boost::json::value(boost::json::object());
}

}  // namespace muir::server
