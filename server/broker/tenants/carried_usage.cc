#include "server/broker/tenants/carried_usage.h"

#include <fmt/format.h>

#include "wire/base/java_integer.h"

namespace muir::server {
namespace {

constexpr std::string_view kUsageGapNote = "gap.";

}  // namespace

void carry_usage(const std::string& name, const TenantTable::Entry& here, const UsageFigures& at_source,
                 bool is_standby, bool is_billed, TenantRecords& records) {
  const std::int32_t node = is_billed ? UsageFigures::kCarriedNode : UsageFigures::kUnbilledNode;
  UsageFigures carried = at_source.totals_minus(here.usage_on_all_clusters(), is_standby ? INT64_MIN : 0);
  if (carried == UsageFigures()) return;
  carried += here.usage_of(node);
  carried.cluster_id = at_source.cluster_id;
  records.push_back(usage_record(name, node, carried));
}

std::string followed_usage_note(std::string_view link, std::int64_t generation) {
  return fmt::format("followed.{}.{}", link, generation);
}

std::optional<std::int64_t> noted_time(const TenantTable& table, const std::string& note) {
  const auto found = table.notes().find(note);
  return found == table.notes().end() ? std::nullopt : parse_java_integer<std::int64_t>(found->second);
}

TenantRecord usage_gap_record(std::int64_t from, std::int64_t to) {
  return note_record(fmt::format("{}{}", kUsageGapNote, to), std::to_string(from));
}

std::string usage_gaps_in(const TenantTable& table, std::int64_t from, std::int64_t to) {
  std::int64_t first = INT64_MAX, last = 0;
  for (const auto& [id, value] : table.notes()) {
    if (!id.starts_with(kUsageGapNote)) continue;
    const std::int64_t begin = parse_java_integer<std::int64_t>(value).value_or(0);
    const std::int64_t end = parse_java_integer<std::int64_t>(id.substr(kUsageGapNote.size())).value_or(0);
    if (end <= from || to <= begin) continue;
    first = std::min(first, std::max(begin, from));
    last = std::max(last, std::min(end, to));
  }
  return last == 0 ? "" : fmt::format("{} {}", first, last);
}

}  // namespace muir::server
