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

RangeReader::Deadline deadline_after(std::chrono::milliseconds time) { return std::chrono::steady_clock::now() + time; }

std::string partition_names(std::span<const std::int32_t> all) {
  const auto named = all.first(std::min(all.size(), kNamedPartitionsMax));
  const std::string others = all.size() > named.size() ? fmt::format(" and {} more", all.size() - named.size()) : "";
  return fmt::format("partition{} {}{}", all.size() > 1 ? "s" : "", fmt::join(named, ", "), others);
}

bool is_time(const RangeBound& bound) { return bound.choice.kind == OffsetChoice::Kind::timestamp; }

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
    if (!query_.filter.is_empty() && is_time(until)) until.choice = {OffsetChoice::Kind::end};
    rest_ = spans_ = find_spans(reader_, partitions, query_.from, until);
    if (!query_.filter.is_empty() && until.choice.kind == OffsetChoice::Kind::end) warn_of_open_transactions();
    if (query_.filter.is_empty())
      read_page();
    else
      search(filter);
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
  void read_page() {
    PageSelection selection =
        select_page(reader_, spans_, query_.takes_newest, query_.limits, deadline_after(kRetryMax));
    const bool is_read = reader_.read(selection.selected, deadline_after(kRetryMax),
                                      [&](std::int32_t index, const wire::RecordView& record) {
                                        page_.add(index, record);
                                        return RangeReader::Next::record;
                                      });
    rest_ = std::move(selection.rest);
    for (const auto& [index, unread] : selection.selected)
      if (!unread.is_empty() && !query_.takes_newest) rest_[index].begin = unread.begin;
    if (!selection.is_exact || !is_read)
      warnings_.emplace_back(
          "Reading took too long, so messages may be missing from this page. Choose one partition or a smaller range.");
  }

  // A search that continues has had this warning, and one that begins at the end waits for the transactions.
  void warn_of_open_transactions() {
    if (!query_.from.cursor.empty() || query_.from.choice.kind == OffsetChoice::Kind::end) return;
    const std::vector<std::int32_t> open = reader_.find_open_transactions(spans_);
    if (open.empty()) return;
    warnings_.emplace_back(fmt::format("An open transaction hides the newest messages of {}: they were not searched.",
                                       partition_names(open)));
  }

  bool is_in_time(const wire::RecordView& record) const {
    return (!is_time(query_.from) || record.timestamp >= query_.from.choice.value) &&
           (!is_time(query_.until) || record.timestamp < query_.until.choice.value);
  }

  void search(RecordFilter& filter) {
    std::size_t records = 0, bytes = 0;
    reader_.read(rest_, deadline_after(kSearchStep), [&](std::int32_t index, const wire::RecordView& record) {
      ++records;
      bytes += record.size_bytes;
      if (is_in_time(record) && filter.matches(record, decoder_)) page_.add(index, record);
      return page_.is_full() ? RangeReader::Next::stop : RangeReader::Next::record;
    });
    result_["searched"] =
        json::object{{"offsets", count_offsets(spans_) - count_offsets(rest_)}, {"records", records}, {"bytes", bytes}};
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
  if (!query.filter.is_empty() && call.settings.search_gate) {
    turn = call.settings.search_gate->enter("");
    if (!turn)
      return operation_error(
          {"Too many searches are running on this node.", wire::ErrorCode::THROTTLING_QUOTA_EXCEEDED});
  }
  auto filter = RecordFilter::create(query.filter);
  if (!filter) return operations::invalid_argument(filter.error().message);
  if (!query.filter.is_empty()) stand_back();  // The thread ends with its HTTP connection.
  return MessageReading(call, query).run(*filter);
}

operations::OperationError no_such_partition(const std::string& topic, std::int32_t partition) {
  return operation_error(
      {fmt::format("topic {} has no partition {}", topic, partition), wire::ErrorCode::UNKNOWN_TOPIC_OR_PARTITION});
}

}  // namespace muir::server::console
