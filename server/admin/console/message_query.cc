#include "server/admin/console/message_query.h"

#include <limits>

#include <fmt/format.h>

#include "wire/base/java_integer.h"

namespace muir::server::console {
namespace {

constexpr std::int64_t kMessagesDefault = 50, kMessagesMax = 500;
// These limit the size of a key, of a value, and of all headers together.
constexpr std::int64_t kFieldBytesDefault = 64 << 10, kFieldBytesMax = 1 << 20, kSingleFieldBytesMax = 16 << 20;
constexpr std::size_t kPageBytesMax = 4 << 20;
constexpr std::size_t kRegexStepsMax = 200'000'000;

// A cursor may be longer than other texts.
ByPartition read_cursor(ApiArguments& arguments, std::string_view name) {
  ByPartition cursor;
  const json::value* const given = arguments.find(name);
  if (given == nullptr) return cursor;
  bool is_valid = given->is_string();
  for (std::string_view rest = is_valid ? std::string_view(given->get_string()) : ""; is_valid && !rest.empty();) {
    const std::string_view entry = rest.substr(0, rest.find(','));
    rest.remove_prefix(std::min(entry.size() + 1, rest.size()));
    const std::size_t colon = entry.find(':');
    const auto partition = parse_java_integer<std::int32_t>(entry.substr(0, colon));
    const auto offset = parse_java_integer<std::int64_t>(entry.substr(colon + 1));
    is_valid = colon != std::string_view::npos && partition && offset;
    if (is_valid) cursor[*partition] = *offset;
  }
  if (!is_valid) arguments.reject(name, "must be that of an earlier response");
  return cursor;
}

OffsetChoice read_choice(ApiArguments& arguments, std::string_view name, const std::string& text) {
  const auto choice = OffsetChoice::parse(text);
  if (choice && choice->kind != OffsetChoice::Kind::stored) return *choice;
  arguments.reject(name, fmt::format("must be {}beginning, end, OFFSET, -COUNT or s@MILLISECONDS",
                                     name == "offset" ? "newest, " : ""));
  return {};
}

RecordDecoder::Choice read_decoder(ApiArguments& arguments, std::string_view name) {
  const auto* const found = std::ranges::find(RecordDecoder::kChoices, arguments.text(name).value_or("auto"));
  if (found != std::end(RecordDecoder::kChoices))
    return static_cast<RecordDecoder::Choice>(found - RecordDecoder::kChoices);
  arguments.reject(name, "must be auto, none, integer, float or uuid");
  return {};
}

FilterOptions read_filter_options(ApiArguments& arguments) {
  const std::string letter_case = arguments.text("case").value_or("match");
  if (letter_case != "match" && letter_case != "ignore") arguments.reject("case", "must be match or ignore");
  return {.text = arguments.text("text").value_or(""),
          .regex = arguments.text("regex").value_or(""),
          .field = arguments.text("field").value_or(""),
          .in = arguments.text("in").value_or(""),
          .ignores_case = letter_case == "ignore",
          .regex_steps_max = kRegexStepsMax};
}

}  // namespace

MessageQuery MessageQuery::read(ApiArguments& arguments) {
  MessageQuery query{.partition = read_partition(arguments), .filter = read_filter_options(arguments)};
  query.key_decoder = read_decoder(arguments, "key_decoder");
  query.value_decoder = read_decoder(arguments, "value_decoder");
  query.from.cursor = read_cursor(arguments, "cursor");
  query.until.cursor = read_cursor(arguments, "end_cursor");
  const bool is_search = !query.filter.is_empty();
  const std::string offset =
      arguments.text("offset").value_or(query.from.cursor.empty() && !is_search ? "newest" : "beginning");
  query.takes_newest = offset == "newest";
  if (query.takes_newest && is_search)
    arguments.reject("offset", "cannot be newest in a search, which reads forwards: give -COUNT or s@MILLISECONDS");
  if (!query.takes_newest) query.from.choice = read_choice(arguments, "offset", offset);
  query.until.choice = read_choice(arguments, "until", arguments.text("until").value_or("end"));
  const std::int64_t count = arguments.integer("limit", 1, kMessagesMax).value_or(kMessagesDefault);
  const auto bytes = arguments.integer("bytes", 1, count == 1 ? kSingleFieldBytesMax : kFieldBytesMax);
  query.limits = {count, static_cast<std::size_t>(bytes.value_or(kFieldBytesDefault)), kPageBytesMax};
  return query;
}

std::optional<std::int32_t> read_partition(ApiArguments& arguments) {
  const auto index = arguments.integer("partition", 0, std::numeric_limits<std::int32_t>::max());
  return index ? std::optional(static_cast<std::int32_t>(*index)) : std::nullopt;
}

std::string cursor_text(const OffsetSpans& spans, std::int64_t OffsetSpan::* end, ByPartition earlier) {
  for (const auto& [index, span] : spans) earlier[index] = span.*end;
  std::string text;
  for (const auto& [index, offset] : earlier) text += fmt::format("{}{}:{}", text.empty() ? "" : ",", index, offset);
  return text;
}

}  // namespace muir::server::console
