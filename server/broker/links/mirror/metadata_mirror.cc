#include "server/broker/links/mirror/metadata_mirror.h"

#include <utility>

#include "server/broker/links/mirror/item_mirror.h"
#include "server/broker/links/mirror/link_dangers.h"
#include "server/broker/links/mirror/link_scope.h"
#include "server/metadata/state/state_catalog.h"
#include "server/runtime/log.h"
#include "wire/base/task_group.h"

namespace muir::server {
namespace {

Task<void> run_mirror_step(MirrorPass& pass, Task<LinkResult<>> step) {
  const auto done = co_await step;
  pass.note(done);
}

// The tenant is read after the topics.  So topics that vanish with their tenant never count as deleted.
Task<LinkResult<>> mirror_tenant(MirrorPass& pass, std::optional<MovingTenant>& tenant) {
  if (!pass.moves_tenant() && !carries_tenants(pass.link)) co_return co_await check_no_source_tenants(pass.source);
  if (pass.moves_tenant() && !pass.tenant && !pass.is_dry)
    co_return LinkError{"The tenant of the link does not exist in this cluster."};
  if (!tenant) tenant.emplace(pass.settings.tenant);
  auto done = co_await tenant->read(pass.source);
  if (done && !pass.is_dry) done = pass.check_phase();
  if (done) done = co_await tenant->mirror(pass);
  co_return done;
}

// A drill has no copies that would prove a loss of the source.
LinkResult<> check_has_drilled_topic(const MirrorPass& pass) {
  const std::vector<Uuid> marked = marked_topics(*pass.context.image(), pass.link.name, TopicMark::drill);
  const std::set<Uuid> ids(marked.begin(), marked.end());
  const auto is_drilled = [&](const auto& topic) {
    return topic.second.id.is_zero() || ids.contains(pass.names.topic_id(topic.second.id));
  };
  if (ids.empty() || std::ranges::any_of(pass.layout.topics, is_drilled)) return {};
  return LinkError{"The source shows none of the copied topics."};
}

// ACLs come before the topics that they protect.
Task<void> run_mirror_steps(MirrorPass& pass, MirrorMemory& memory) {
  const auto follows = [&pass](StateKind kind) {
    return !pass.is_drilling() || row_of(kind).drill == OnDrill::follows;
  };
  if (pass.is_drilling()) pass.outcome = check_has_drilled_topic(pass);
  if (pass.outcome && follows(StateKind::tenant_access)) pass.outcome = co_await mirror_tenant(pass, memory.tenant);
  if (!pass.outcome) co_return;
  if (follows(StateKind::topics)) {
    const auto deleted = co_await mirror_deletions(pass);
    pass.note(deleted);
  }
  if (pass.is_halted) co_return;
  TaskGroup steps;
  if (follows(StateKind::acls) && pass.settings.copies_acls && !pass.moves_tenant())
    steps.spawn("ACLs", run_mirror_step(pass, mirror_acls(pass)));
  if (follows(StateKind::quotas) && pass.settings.copies_quotas && !pass.moves_tenant())
    steps.spawn("quotas", run_mirror_step(pass, mirror_quotas(pass)));
  if (follows(StateKind::group_settings))
    steps.spawn("group settings", run_mirror_step(pass, mirror_group_settings(pass)));
  if (follows(StateKind::protections)) steps.spawn("protections", run_mirror_step(pass, memory.state.run(pass)));
  co_await steps.close();
  if (pass.outcome && !pass.is_drilling()) pass.outcome = co_await find_dangers(pass);
  if (!follows(StateKind::topics)) co_return;
  TopicMirror mirror(pass, memory.topics);
  const auto done = co_await mirror.run();
  pass.note(done);
}

}  // namespace

MetadataMirror::MetadataMirror(LinkContext& context, std::shared_ptr<SourceCluster> source,
                               RestrictionStore store_restrictions)
    : context_(context), source_(std::move(source)), store_restrictions_(std::move(store_restrictions)) {}

Task<LinkResult<>> MetadataMirror::sync(LinkRecord link) {
  MirrorPass pass(context_, *source_, std::move(link), false);
  pass.store_restrictions = store_restrictions_;
  const auto begun = co_await pass.begin();
  if (!begun) co_return begun;
  co_await run_mirror_steps(pass, memory_);
  std::vector<std::string> problems;
  for (LinkFinding& finding : pass.findings)
    if (finding.severity == LinkSeverity::error) problems.push_back(std::move(finding.message));
  if (problems.size() > problems_.size()) {
    log_warn("Failed to copy a part of the source's metadata", field("link", pass.link.name),
             field("problems", problems.size()), field("first", problems.front()));
  }
  problems_ = std::move(problems);
  co_return pass.outcome;
}

Task<void> rehearse_mirror(MirrorPass& pass) {
  MirrorMemory memory;
  co_await run_mirror_steps(pass, memory);
}

}  // namespace muir::server
