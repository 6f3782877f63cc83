#include "server/runtime/metrics/exposition.h"

#include <algorithm>
#include <cmath>
#include <iterator>

#include <fmt/format.h>

#include "wire/codec/utf8.h"

namespace muir::server {

Labels::Labels(std::initializer_list<std::pair<std::string_view, std::string_view>> labels) {
  for (const auto& [name, value] : labels) add(name, value);
}

Labels Labels::with(std::string_view name, std::string_view value) const {
  Labels more = *this;
  more.add(name, value);
  return more;
}

// Prometheus rejects a whole scrape if one value is not UTF-8.
void Labels::add(std::string_view name, std::string_view value) {
  text_.append(text_.empty() ? "" : ",").append(name).append("=\"");
  for (const char letter : wire::replace_invalid_utf8(value)) {
    if (letter == '\\' || letter == '"' || letter == '\n') text_ += '\\';
    text_ += letter == '\n' ? 'n' : letter;
  }
  text_ += '"';
}

void Exposition::Family::write(const Labels& labels, double value, std::string_view suffix) {
  if (text_.empty()) return;
  text_.append(name_).append(suffix);
  if (!labels.text().empty()) text_.append("{").append(labels.text()).append("}");
  if (std::isnan(value)) {
    text_ += " NaN\n";
  } else if (std::isinf(value)) {
    text_ += value > 0 ? " +Inf\n" : " -Inf\n";
  } else {
    fmt::format_to(std::back_inserter(text_), " {}\n", value);
  }
}

bool Exposition::wants(std::string_view prefix) const {
  return prefixes_.empty() || std::ranges::any_of(prefixes_, [prefix](std::string_view wanted) {
           return wanted.starts_with(prefix) || prefix.starts_with(wanted);
         });
}

Exposition::Family& Exposition::family(std::string_view name, std::string_view type, std::string_view help) {
  Family& family = families_.emplace_back();
  family.name_ = name;
  if (prefixes_.empty() || std::ranges::any_of(prefixes_, [name](const auto& one) { return name.starts_with(one); }))
    family.text_ = fmt::format("# HELP {0} {1}\n# TYPE {0} {2}\n", name, help, type);
  return family;
}

std::string Exposition::text() const {
  std::string text;
  for (const Family& family : families_) text += family.text_;
  return text;
}

}  // namespace muir::server
