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
  constexpr std::size_t kPieceBytes = 64 << 10;
  if (!is_wanted_) return;
  if (sink_ != nullptr && text_.size() >= kPieceBytes) {
    (*sink_)(text_);
    text_.clear();
  }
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
  family.is_wanted_ =
      prefixes_.empty() || std::ranges::any_of(prefixes_, [name](const auto& one) { return name.starts_with(one); });
  if (family.is_wanted_) family.text_ = fmt::format("# HELP {0} {1}\n# TYPE {0} {2}\n", name, help, type);
  return family;
}

void Exposition::large_gauge(std::string_view name, std::string_view help, std::function<void(Family&)> fill) {
  Family& family = gauge(name, help);
  if (family.is_wanted_) family.fill_ = std::move(fill);
}

void Exposition::fill_large_gauges() {
  for (Family& family : families_)
    if (family.fill_) std::exchange(family.fill_, nullptr)(family);
}

void Exposition::write_to(const Sink& sink) const {
  for (const Family& family : families_) {
    if (!family.fill_) {
      sink(family.text_);
      continue;
    }
    Family large = family;
    large.sink_ = &sink;
    family.fill_(large);
    sink(large.text_);
  }
}

std::string Exposition::text() const {
  std::string text;
  write_to([&text](std::string_view piece) { text += piece; });
  return text;
}

}  // namespace muir::server
