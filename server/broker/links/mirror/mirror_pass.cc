#include "server/broker/links/mirror/mirror_pass.h"

#include <utility>

#include <fmt/format.h>

#include "server/broker/links/context/adoption.h"
#include "server/broker/links/source/source_losses.h"
#include "server/metadata/publishing/dynamic_broker_config.h"
#include "server/runtime/log.h"

namespace muir::server {

MirrorPass::MirrorPass(LinkContext& of_broker, SourceCluster& cluster, LinkRecord record, bool only_checks)
    : context(of_broker), source(cluster), link(std::move(record)), is_dry(only_checks), broker(of_broker.config()) {}

Task<LinkResult<>> MirrorPass::begin() {
  auto read = LinkSettings::read(link.settings);
  if (!read) co_return read.error();
  settings = std::move(*read);
  const auto refreshed = co_await source.refresh();
  if (!refreshed) co_return refreshed;
  layout = source.layout();
  auto scope = LinkNames::of(context, link);
  if (!scope) co_return scope.error();
  names = std::move(*scope);
  if (const auto found = find_link_tenant(context, settings)) tenant = *found;
  if (auto dynamic = with_dynamic_settings(context.config(), *context.image())) broker = std::move(*dynamic);
  co_return LinkResult<>();
}

void MirrorPass::report(LinkSeverity severity, const std::string& code, std::string_view subject,
                        std::string_view message) {
  const std::size_t earlier = finding_counts[{severity, code}]++;
  if (earlier < kFindingsPerCode)
    findings.push_back({severity, code, printable_source_text(subject), printable_source_text(message)});
  if (earlier == kFindingsPerCode)
    findings.push_back({severity, code, "", fmt::format("There are more than {} findings of this kind.", earlier)});
}

void MirrorPass::note(const LinkResult<>& result) {
  if (outcome) outcome = result;
}

LinkResult<> MirrorPass::check_phase() const {
  if (!source.is_closed() && find_link(*context.image(), link.name).phase_version == link.phase_version) return {};
  return LinkError{"The link has changed."};
}

Task<LinkResult<>> MirrorPass::commit(LinkChange change) {
  if (const auto current = check_phase(); !current) co_return current;
  change.link = link.name;
  change.if_phase_version = link.phase_version;
  co_return co_await context.change(std::move(change));
}

Task<LinkResult<>> MirrorPass::prepare_to_replace(Restrictions restrictions) {
  if (is_dry || !link.notes.contains(kReadOnceNote)) co_return LinkResult<>();
  if (is_standby(link) && !is_source_whole) {
    auto checked = co_await check_source_is_whole(context, source, link);
    is_source_whole = std::move(checked);
  }
  if (is_source_whole && !*is_source_whole) co_return *is_source_whole;
  if (restrictions.empty()) co_return LinkResult<>();
  // A revocation must not wait for its line in a report.
  const auto stored = co_await store_restrictions(std::move(restrictions));
  if (!stored)
    log_warn("Failed to note restrictions for the report of a failover", field("link", link.name),
             field("error", stored.error().message));
  co_return LinkResult<>();
}

}  // namespace muir::server
