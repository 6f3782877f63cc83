#include "server/admin/console/message_reading.h"

#include <algorithm>
#include <numeric>

#include <fmt/format.h>

#include "server/admin/console/message_page.h"
#include "server/admin/console/message_query.h"
#include "server/admin/http/request_gate.h"
#include "server/runtime/scheduling.h"

namespace muir::server::console {
namespace {

constexpr std::chrono::milliseconds kSearchStep{500};
constexpr std::size_t kNamedPartitionsMax = 10;

std::string partition_names(std::span<const std::int32_t> all) {
  const auto named = all.first(std::min(all.size(), kNamedPartitionsMax));
  const std::string others = all.size() > named.size() ? fmt::format(" and {} more", all.size() - named.size()) : "";
  return fmt::format("partition{} {}{}", all.size() > 1 ? "s" : "", fmt::join(named, ", "), others);
}

bool is_time(const RangeBound& bound) { return bound.choice.kind == OffsetChoice::Kind::timestamp; }

// Returns whether the query judges each record, so that a page may have to read much more than it shows.
bool is_search(const MessageQuery& query) {
  return !query.filter.is_empty() || is_time(query.from) || is_time(query.until);
}

// One request for messages.
class MessageReading {
 public:
  MessageReading(ApiCall& call, const MessageQuery& query)
      : topic_(call.name),
        query_(query),
        reader_(call.cluster, call.name),
        decoder_(call.name, registry_of(call), query.key_decoder, query.value_decoder),
        page_(query.limits, decoder_) {}

  operations::JsonResult run(RecordFilter& filter) {
    if (auto found = reader_.look_up(); !found) return found.error();
    if (query_.partition >= reader_.partition_count()) return no_such_partition(topic_, *query_.partition);
    std::vector<std::int32_t> partitions(query_.partition ? 1 : static_cast<std::size_t>(reader_.partition_count()));
    std::iota(partitions.begin(), partitions.end(), query_.partition.value_or(0));
    // A record of the searched time can follow any later one.
    RangeBound until = query_.until;
    if (is_time(until)) until.choice = {OffsetChoice::Kind::end};
    spans_ = find_spans(reader_, partitions, query_.from, until);
    warn_of_open_transactions(until.choice);
    read_page(filter);
    const std::vector<ClientError> problems = grouped_problems();
    if (page_.is_empty() && !problems.empty() && reader_.problems().size() == partitions.size())
      return operation_error(problems.front());
    for (const ClientError& problem : problems) warnings_.emplace_back(problem.message);
    add_positions();
    result_["warnings"] = std::move(warnings_);
    result_["messages"] = page_.take_merged();
    return std::move(result_);
  }

 private:
  void read_page(RecordFilter& filter) {
    const auto is_wanted = [&](const wire::RecordView& record) {
      return is_in_time(record) && filter.matches(record, decoder_);
    };
    PageSelection selection = select_page(
        reader_, spans_,
        {query_.limits, query_.takes_newest, is_wanted, is_search(query_) ? kSearchStep : kRetryMax, kRetryMax});
    read_selection(reader_, selection, std::chrono::steady_clock::now() + kRetryMax,
                   std::bind_front(&MessagePage::add, &page_));
    rest_ = std::move(selection.rest);
    for (const auto& [index, unread] : selection.offsets)
      if (!unread.empty() && !query_.takes_newest) rest_[index].begin = *unread.begin();
    if (!selection.is_exact)
      warnings_.emplace_back(
          "Reading took too long, so messages may be missing from this page. Choose one partition or a smaller range.");
    if (is_search(query_)) describe_search(filter, selection.covered);
  }

  // A search that continues has had this warning, and one that begins at the end waits for the transactions.  A page
  // without a search has it only if it names offsets that are hidden, as the link to one message does.
  void warn_of_open_transactions(OffsetChoice until) {
    using Kind = OffsetChoice::Kind;
    if (!query_.from.cursor.empty() || query_.from.choice.kind == Kind::end) return;
    OffsetSpans cut = spans_;
    if (until.kind == Kind::offset)
      std::erase_if(cut, [&](const auto& entry) { return entry.second.end >= until.value; });
    else if (until.kind != Kind::end || !is_search(query_) || (query_.takes_newest && !query_.until.cursor.empty()))
      return;
    const std::vector<std::int32_t> open = reader_.find_open_transactions(cut);
    if (open.empty()) return;
    warnings_.emplace_back(
        fmt::format("An open transaction hides the newest messages of {} until it ends.", partition_names(open)));
  }

  bool is_in_time(const wire::RecordView& record) const {
    return (!is_time(query_.from) || record.timestamp >= query_.from.choice.value) &&
           (!is_time(query_.until) || record.timestamp < query_.until.choice.value);
  }

  void describe_search(const RecordFilter& filter, RecordAmount covered) {
    result_["searched"] = json::object{{"offsets", count_offsets(spans_) - count_offsets(rest_)},
                                       {"records", covered.records},
                                       {"bytes", covered.bytes}};
    if (!filter.decoding_error().empty())
      warnings_.emplace_back("Some messages were searched without decoding: " + filter.decoding_error());
    if (filter.has_cut_record())
      warnings_.emplace_back(
          "Only the beginning of some large messages was searched. Use a shorter expression, or a text that matches "
          "case.");
  }

  std::uint64_t count_offsets(const OffsetSpans& spans) const {
    std::uint64_t count = 0;
    for (const auto& [index, span] : spans)
      if (!reader_.problems().contains(index)) count += static_cast<std::uint64_t>(span.end - span.begin);
    return count;
  }

  void add_positions() {
    const std::uint64_t remaining = count_offsets(rest_);
    result_["cursor"] = query_.takes_newest ? cursor_text(spans_, &OffsetSpan::end, query_.from.cursor)
                                            : cursor_text(rest_, &OffsetSpan::begin, query_.from.cursor);
    result_["end_cursor"] = cursor_text(rest_, &OffsetSpan::end, query_.until.cursor);
    result_["remaining"] = remaining;
    result_["has_more"] = !query_.takes_newest && remaining > 0;
    OffsetSpans skipped = query_.takes_newest ? rest_ : OffsetSpans();
    std::erase_if(skipped, [&](const auto& entry) { return !query_.from.cursor.contains(entry.first); });
    result_["skipped"] = count_offsets(skipped);
  }

  // Returns one error for each cause.
  std::vector<ClientError> grouped_problems() const {
    std::map<std::string_view, std::vector<std::int32_t>> by_cause;
    for (const auto& [index, error] : reader_.problems()) by_cause[error.message].push_back(index);
    std::vector<ClientError> errors;
    errors.reserve(by_cause.size());
    for (const auto& [cause, partitions] : by_cause) {
      errors.push_back({fmt::format("Failed to read {} of topic {}: {}", partition_names(partitions), topic_, cause),
                        reader_.problems().at(partitions.front()).code});
    }
    return errors;
  }

  const std::string& topic_;
  const MessageQuery& query_;
  RangeReader reader_;
  RecordDecoder decoder_;
  MessagePage page_;
  OffsetSpans spans_;  // The requested range.
  OffsetSpans rest_;   // The part of it that this response does not cover.
  json::object result_;
  json::array warnings_;
};

}  // namespace

operations::JsonResult read_messages(ApiCall& call) {
  const MessageQuery query = MessageQuery::read(call.arguments);
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  std::shared_ptr<const void> turn;
  if (is_search(query) && call.settings.search_gate) {
    turn = call.settings.search_gate->enter("");
    if (!turn)
      return operation_error(
          {"Too many searches are running on this node.", wire::ErrorCode::THROTTLING_QUOTA_EXCEEDED});
  }
  auto filter = RecordFilter::create(query.filter);
  if (!filter) return operations::invalid_argument(filter.error().message);
  if (is_search(query)) stand_back();  // The thread ends with its HTTP connection.
  return MessageReading(call, query).run(*filter);
}

operations::OperationError no_such_partition(const std::string& topic, std::int32_t partition) {
  return operation_error(
      {fmt::format("topic {} has no partition {}", topic, partition), wire::ErrorCode::UNKNOWN_TOPIC_OR_PARTITION});
}

}  // namespace muir::server::console
