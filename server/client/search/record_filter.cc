#include "server/client/search/record_filter.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>
#include <re2/re2.h>

#include "server/client/search/field_condition.h"
#include "server/config/files/config_text.h"

namespace muir::server {
namespace {

constexpr std::int64_t kPatternMemoryMax = 2 << 20;

ClientResult<std::unique_ptr<RE2>> compile_pattern(const std::string& pattern, bool is_literal, bool ignores_case) {
  RE2::Options options(RE2::Quiet);
  options.set_literal(is_literal);
  options.set_case_sensitive(!ignores_case);
  options.set_never_capture(true);
  options.set_max_mem(kPatternMemoryMax);
  auto compiled = std::make_unique<RE2>(pattern, options);
  if (compiled->ok()) return compiled;
  return client_error(fmt::format("{} is not valid: {}", is_literal ? "text" : "regex", compiled->error()));
}

// Copying from a table or a chat adds spaces, also those that do not break or have no width.
std::string_view without_outer_spaces(std::string_view text) {
  std::string_view inner = text;
  for (std::size_t size = 0; std::exchange(size, inner.size()) != inner.size();) {
    for (const std::string_view space : {" ", "\t", "\r", "\n", "\u00a0", "\u200b"}) {
      if (inner.starts_with(space)) inner.remove_prefix(space.size());
      if (inner.ends_with(space)) inner.remove_suffix(space.size());
    }
  }
  return inner.empty() ? text : inner;
}

}  // namespace

struct RecordFilter::Conditions {
  // The conditions that the current record has not met yet.
  struct Unmet {
    bool text, regex, field;
    std::size_t steps_left;

    bool is_empty() const { return !text && !regex && !field; }
  };

  FilterOptions options;
  std::unique_ptr<RE2> text_in_any_case;
  std::optional<FieldExpression> text_as_field;
  std::unique_ptr<RE2> regex;
  std::optional<FieldExpression> field;
  bool in_key = false, in_value = false, in_headers = false;
  std::string decoding_error;
  bool has_cut_record = false;

  // RE2 cannot be interrupted.  At worst it runs its whole program for each byte.
  bool finds(const RE2& pattern, std::string_view part, Unmet& unmet) {
    const auto steps_per_byte = static_cast<std::size_t>(std::max(pattern.ProgramSize(), 1));
    const std::size_t size = std::min(part.size(), unmet.steps_left / steps_per_byte);
    unmet.steps_left -= size * steps_per_byte;
    if (pattern.Match(part, 0, size, RE2::UNANCHORED, nullptr, 0)) return true;
    has_cut_record |= size < part.size();
    return false;
  }

  void search_text(std::string_view part, Unmet& unmet) {
    if (unmet.text)
      unmet.text = !(text_in_any_case ? finds(*text_in_any_case, part, unmet) : contains_text(part, options.text));
    if (unmet.regex) unmet.regex = !finds(*regex, part, unmet);
  }

  // A string in JSON may be JSON again.
  void search(std::string_view part, std::string_view json, Unmet& unmet) {
    search_text(part, unmet);
    std::string plain;
    for (int level = 0; level < 2 && (unmet.text || unmet.regex) && part.find('\\') != std::string_view::npos; ++level)
      search_text(part = plain = without_escapes(part), unmet);
    if (unmet.text && text_as_field) unmet.text = !text_as_field->matches(json);
    if (unmet.field) unmet.field = !field->matches(json);
  }

  void search(ByteView bytes, const DecodedField& decoded, Unmet& unmet) {
    if (decoding_error.empty() && !decoded.error.empty()) decoding_error = decoded.error;
    const std::string_view part = decoded.is_decoded() ? std::string_view(decoded.json) : as_text(bytes);
    search(part, part, unmet);
  }
};

RecordFilter::RecordFilter(std::unique_ptr<Conditions> conditions) : conditions_(std::move(conditions)) {}
RecordFilter::RecordFilter(RecordFilter&&) noexcept = default;
RecordFilter& RecordFilter::operator=(RecordFilter&&) noexcept = default;
RecordFilter::~RecordFilter() = default;

ClientResult<RecordFilter> RecordFilter::create(const FilterOptions& options) {
  for (const auto& [name, size] : {std::pair("text", options.text.size()), std::pair("regex", options.regex.size()),
                                   std::pair("field", options.field.size())})
    if (size > kConditionBytesMax)
      return client_error(fmt::format("{} has more than {} bytes", name, kConditionBytesMax));
  auto made = std::make_unique<Conditions>();
  made->options = options;
  for (const std::string& part : split_list(trim(options.in).empty() ? "key,value,headers" : options.in)) {
    if (part != "key" && part != "value" && part != "headers")
      return client_error("in must be a list of key, value and headers");
    (part == "key" ? made->in_key : part == "value" ? made->in_value : made->in_headers) = true;
  }
  made->options.text = without_outer_spaces(options.text);
  if (auto parsed = FieldExpression::parse(made->options.text, options.ignores_case);
      parsed && parsed->has_only_comparisons())
    made->text_as_field = std::move(*parsed);
  if (!options.text.empty() && options.ignores_case) {
    auto compiled = compile_pattern(made->options.text, true, true);
    if (!compiled) return compiled.error();
    made->text_in_any_case = std::move(*compiled);
  }
  if (!options.regex.empty()) {
    auto compiled = compile_pattern(options.regex, false, options.ignores_case);
    if (!compiled) return compiled.error();
    made->regex = std::move(*compiled);
  }
  if (!options.field.empty()) {
    auto parsed = FieldExpression::parse(options.field, options.ignores_case);
    if (!parsed) return parsed.error();
    made->field = std::move(*parsed);
  }
  return RecordFilter(std::move(made));
}

bool RecordFilter::matches(const wire::RecordView& record, const RecordDecoder& decoder) {
  Conditions& all = *conditions_;
  Conditions::Unmet unmet{!all.options.text.empty(), all.regex != nullptr, all.field.has_value(),
                          all.options.regex_steps_max};
  if (all.in_value && record.value && !unmet.is_empty()) all.search(*record.value, decoder.value(record), unmet);
  if (all.in_key && record.key && !unmet.is_empty()) all.search(*record.key, decoder.key(record), unmet);
  std::string line;
  for (const wire::RecordHeader& header : record.headers) {
    if (!all.in_headers || unmet.is_empty()) break;
    const std::string_view value = as_text(header.value.value_or(ByteView()));
    all.search(line.assign(header.key).append("=").append(value), value, unmet);
  }
  return unmet.is_empty();
}

const std::string& RecordFilter::decoding_error() const { return conditions_->decoding_error; }

bool RecordFilter::has_cut_record() const { return conditions_->has_cut_record; }

}  // namespace muir::server
