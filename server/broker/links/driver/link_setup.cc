#include "server/broker/links/driver/link_setup.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/broker/links/context/adoption.h"
#include "server/broker/links/driver/link_commands.h"
#include "server/broker/links/driver/link_topic.h"
#include "server/broker/links/driver/producer_id_gap.h"
#include "server/broker/links/driver/promotion.h"
#include "server/broker/links/mirror/link_dangers.h"
#include "server/broker/links/mirror/link_scope.h"
#include "server/broker/links/mirror/source_check.h"
#include "server/broker/links/source/link_access.h"
#include "server/broker/links/source/link_settings.h"
#include "server/broker/links/state/state_check.h"
#include "server/runtime/log.h"
#include "server/runtime/pool.h"

namespace muir::server {

struct LinkHandOver {
  std::string cluster_id;  // Identifies the calling cluster.
  bool is_confirmed = false;
};
BOOST_DESCRIBE_STRUCT(LinkHandOver, (), (cluster_id, is_confirmed))

LinkSetup::LinkSetup(LinkContext& context, const std::string& link, LinkDefinition definition)
    : context_(context), before_(find_link(*context.image(), link)), definition_(std::move(definition)) {
  link_.name = link;
  link_.settings = definition_.settings;
}

void LinkSetup::abort() {
  is_aborted_ = true;
  if (const auto closing = source_) closing->close();
}

Task<LinkResult<>> LinkSetup::check_access() {
  if (auto supported = check_links_level(*context_.image(), links_level_of(link_)); !supported) co_return supported;
  const auto check = [this] { return check_link_access(context_.config(), link_.settings); };
  co_return co_await context_.pool().run(check);
}

Task<LinkResult<>> LinkSetup::try_settings() {
  const auto about_source = [](ConfigMap settings) {
    std::erase_if(settings, [](const auto& one) { return !one.first.starts_with("source."); });
    return settings;
  };
  auto done = co_await check_access();
  if (!done || definition_.skips_check || about_source(link_.settings) == about_source(before_.settings))
    co_return done;
  link_.source_cluster_id = before_.source_cluster_id;
  link_.prefix = before_.prefix;
  link_.source_prefix = before_.source_prefix;
  const auto login = link_.settings.find("source.sasl.jaas.config");
  if (login != link_.settings.end() && std::ranges::count(before_.settings, *login) == 0 &&
      link_.settings.contains("source.secrets.file"))
    co_return LinkError{"The login comes from source.secrets.file. Change that file, or add --set source.secrets.file=",
                        true};
  done = co_await connect();
  const std::vector<TopicCopy> copies = copies_of(*context_.image(), link_.name);
  const auto is_visible = [this](const TopicCopy& copy) {
    return source_->layout().topic(copy.source_topic) != nullptr;
  };
  if (done && !copies.empty() && std::ranges::none_of(copies, is_visible))
    done = LinkError{"The source shows none of the copied topics to this login."};
  if (done) co_return done;
  co_return LinkError{
      "The link keeps its settings, because the new ones fail (--no-check stores them anyway). " + done.error().message,
      true};
}

Task<LinkResult<>> LinkSetup::connect() {
  const auto allowed = co_await check_access();
  if (!allowed) co_return allowed;
  auto opened = co_await SourceCluster::open(context_.shard(), context_.pool(), link_);
  if (!opened) co_return opened.error();
  if (is_aborted_) co_return LinkError{"The broker is stopping."};
  source_ = std::move(*opened);
  const auto reached = co_await source_->refresh();
  if (!reached) co_return LinkError{reached.error().message, true};
  co_return reached;
}

LinkResult<> LinkSetup::accept_dangers() {
  const auto accepted = with_accepted_dangers(link_, definition_.accepted);
  if (!accepted) return accepted.error();
  if (!accepted->empty()) link_.notes[kAcceptedDangersNote] = *accepted;
  return {};
}

Task<LinkResult<LinkSetup::Findings>> LinkSetup::check() {
  const bool is_new = !definition_.settings.empty();
  if (!is_new) link_ = before_;
  if (!is_defined(link_)) co_return unknown_link(link_);
  if (link_.phase >= LinkPhase::promoting || is_in_drill(link_)) co_return wrong_phase(link_, "check");
  if (const auto accepted = accept_dangers(); !accepted) co_return accepted.error();
  auto ready = co_await connect();
  if (ready && is_new) ready = co_await prepare_scope(context_, *source_, link_, true);
  if (ready && is_new) ready = co_await create_link_topic(context_, link_.name, true);
  if (!ready) co_return ready.error();
  Findings findings = co_await check_source(context_, *source_, link_);
  const Findings of_state = co_await check_state(context_, *source_, link_);
  findings.insert(findings.end(), of_state.begin(), of_state.end());
  if (before_.proxies.empty()) {
    findings.push_back(
        {LinkSeverity::note, "no-proxy", link_.name,
         "No proxy follows this link yet. Only clients behind a proxy can be switched, or checked for old versions."});
  }
  co_return findings;
}

Task<LinkResult<LinkSetup::Findings>> LinkSetup::create() {
  if (is_defined(before_)) co_return LinkError{fmt::format("The link {} exists already.", link_.name), true};
  if (before_.phase != LinkPhase::none || before_.generation > 0)
    co_return LinkError{
        fmt::format("Proxies still choose their cluster by the former link {}. Use another name.", link_.name), true};
  if (const auto valid = LinkSettings::read(link_.settings); !valid) co_return valid.error();
  const auto findings = co_await check();
  if (!findings || std::ranges::count(*findings, LinkSeverity::error, &LinkFinding::severity) > 0) co_return findings;
  LinkChange change = phase_change(before_, LinkPhase::copying, {});
  const auto stored = co_await store(std::move(change));
  if (!stored) co_return stored.error();
  co_return findings;
}

Task<LinkResult<>> LinkSetup::store(LinkChange change) {
  auto done = co_await prepare_scope(context_, *source_, link_, false);
  if (done) done = co_await delete_link_topic(context_, link_.name);  // It may remain from an earlier link.
  if (!done) co_return done;
  const std::int64_t newest = co_await source_->newest_producer_id();
  const bool is_reachable = newest < unreachable_producer_id(context_.image()->next_producer_id);
  change.producer_id_floor = producer_id_after_gap(is_reachable ? newest : 0, Uuid::random());
  change.settings = link_.settings;
  change.source_cluster_id = link_.source_cluster_id;
  change.prefix = link_.prefix;
  change.source_prefix = link_.source_prefix;
  if (link_.notes.contains(kAcceptedDangersNote))
    change.notes[kAcceptedDangersNote] = link_.notes.at(kAcceptedDangersNote);
  for (const auto& [key, value] : before_.notes) change.notes.try_emplace(key, std::nullopt);
  done = co_await context_.change(std::move(change));
  if (done) log_info("Created a link", field("link", link_.name), field("source_cluster_id", link_.source_cluster_id));
  co_return done;
}

Task<LinkResult<ReversalPlan>> LinkSetup::reverse() {
  if (before_.phase != LinkPhase::none && before_.phase != LinkPhase::reversed)
    co_return LinkError{
        fmt::format("This cluster is the destination of the link {}. Run `reverse` on its former source.", link_.name),
        true};
  auto done = co_await connect();
  if (!done) co_return done.error();
  auto other = co_await ask_to_hand_over(false);
  if (!other) co_return other.error();
  done = co_await inherit(*other);
  if (!done) co_return done.error();
  const auto plan = co_await plan_reversal(context_, *source_, link_);
  if (!plan || !definition_.is_confirmed) co_return plan;
  // The other cluster gives up first, so that a proxy never finds two records that decide.
  other = co_await ask_to_hand_over(true);
  if (!other) co_return other.error();
  LinkChange change = phase_change(before_, LinkPhase::reversing, {});
  change.generation = link_.generation;
  change.notes[std::string(kAdoptedNote)] = "true";
  for (const auto& [id, incarnation] : other->proxies) change.proxies[id] = "";
  done = co_await store(std::move(change));
  if (!done) co_return done.error();
  co_return plan;
}

Task<LinkResult<>> LinkSetup::inherit(const LinkRecord& other) {
  const std::int64_t oldest = before_.phase == LinkPhase::none ? before_.generation - 1 : before_.generation + 1;
  if (other.generation < oldest || other.generation > before_.generation + 1)
    co_return LinkError{"The link of the other cluster does not continue the one here. Run `reverse` there.", true};
  if (other.prefix != other.source_prefix)
    co_return LinkError{"A link from a whole cluster into a tenant cannot be reversed.", true};
  link_.phase = LinkPhase::reversing;
  link_.generation = other.generation + 1;
  link_.settings.erase("tenant");
  link_.settings.erase("source.tenant");
  for (const auto& [key, value] : other.settings) {
    const bool is_about_one_side =
        key == "replication.factor" || (key.starts_with("source.") && key != "source.tenant");
    if (!is_about_one_side) link_.settings.try_emplace(key, value);
  }
  if (const auto valid = LinkSettings::read(link_.settings); !valid) co_return valid.error();
  auto done = co_await prepare_scope(context_, *source_, link_, true);
  if (done) done = co_await create_link_topic(context_, link_.name, true);
  co_return done;
}

Task<LinkResult<LinkRecord>> LinkSetup::ask_to_hand_over(bool is_confirmed) {
  const LinkCall call{link_.name, "hand-over", to_link_json(LinkHandOver{context_.cluster_id(), is_confirmed})};
  const LinkReply reply = co_await source_->call_link(call);
  if (!reply) co_return LinkError{"At the other cluster: " + reply.error().message, reply.error().is_final};
  co_return from_link_json<LinkRecord>(*reply);
}

Task<LinkReply> hand_over_link(LinkContext& context, LinkCall call) {
  const auto wanted = from_link_json<LinkHandOver>(call.body);
  if (!wanted) co_return wanted.error();
  LinkRecord link = find_link(*context.image(), call.link);
  if (!is_defined(link)) co_return unknown_link(link);
  if (is_unfinished(link)) co_return wrong_phase(link, "reverse");
  if (wanted->cluster_id != link.source_cluster_id)
    co_return LinkError{fmt::format("The source of the link was the cluster {}. Create a new link for any other.",
                                    link.source_cluster_id),
                        true};
  if (wanted->is_confirmed && link.phase == LinkPhase::promoted) {
    const auto changed = co_await context.change(phase_change(link, LinkPhase::reversed, switch_note_of(link)));
    if (!changed) co_return changed.error();
    link = find_link(*context.image(), call.link);
  }
  link.settings = without_secrets(link.settings);
  link.notes.clear();
  co_return to_link_json(link);
}

Task<LinkReply> delete_link(LinkContext& context, LinkCall call) {
  const auto wanted = from_link_json<LinkDeletion>(call.body);
  if (!wanted) co_return wanted.error();
  LinkRecord link = find_link(*context.image(), call.link);
  if (!is_defined(link)) co_return unknown_link(link);
  if (is_cancellable_in(link.phase) || link.phase == LinkPhase::promoting || is_in_drill(link))
    co_return wrong_phase(link, "delete");
  if (!wanted->deletes_copies && !copies_of(*context.image(), link.name).empty())
    co_return LinkError{"The link has copies. Delete them with --with-copies, or keep them by `switch` or `failover`.",
                        true};
  LinkResult<> done;
  if (!is_promoted_in(link.phase)) {
    LinkChange pause = phase_change(link, LinkPhase::paused, {});  // No copy is created afterwards.
    done = co_await context.change(std::move(pause));
    link = find_link(*context.image(), call.link);
    if (done && link.phase != LinkPhase::paused) done = wrong_phase(link, "delete");
    if (done) done = co_await change_all_copies(context, link, &LinkChange::deleted_copies);
  }
  if (done) done = co_await context.change(deletion_of(link));
  if (!done) co_return done.error();
  log_info("Deleted a link", field("link", link.name));
  co_return boost::json::value(boost::json::object());
}

}  // namespace muir::server
