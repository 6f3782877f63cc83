#include "server/proxy/proxy_file.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/config/files/file_letters.h"
#include "server/proxy/rule_review.h"
#include "server/runtime/log.h"
#include "wire/base/read_file.h"

namespace muir::server {
namespace {

bool have_same_contents(const ConfigResult<GivenSettings>& a, const ConfigResult<GivenSettings>& b) {
  return a && b ? a->keys == b->keys : !a && !b && a.error().message == b.error().message;
}

}  // namespace

ProxyFile::ProxyFile(std::string path, std::vector<std::string> overrides)
    : path_(std::move(path)), overrides_(std::move(overrides)) {
  read();
}

bool ProxyFile::has_variables() const {
  const auto has_one = [](const std::string& text) { return text.find("${") != std::string::npos; };
  return has_one(text_) || std::ranges::any_of(overrides_, has_one);
}

bool ProxyFile::read() {
  auto text = read_named_file(path_);
  const bool has_new_text = text && *text != text_;
  // Parsing the keys of many tenants at each check would keep an idle proxy busy.
  if (text && !has_new_text && given_ && !has_variables()) return false;
  const auto before = std::move(given_);
  if (text) {
    text_ = std::move(*text);
    given_ = read_settings_text(path_, text_, overrides_);
    if (!given_) given_ = invalid_config(fmt::format("{}: {}", path_, given_.error().message));
  } else {
    text_.clear();
    given_ = invalid_config(text.error().message);
  }
  return has_new_text || !have_same_contents(before, given_);
}

ConfigMap ProxyFile::keys(const ConfigMap& in_force) const {
  if (given_) return given_->keys;
  if (text_.empty()) return {};
  auto partly = read_settings_text(path_, text_, overrides_, &in_force);
  return partly ? std::move(partly->keys) : ConfigMap();
}

ConfigResult<> ProxyFile::review(const ProxySettings& settings) const {
  const auto lines =
      parse_property_lines(text_, wants_utf_8(settings.file) ? TextEncoding::utf_8 : TextEncoding::iso_8859_1);
  if (!lines) return lines.error();
  ConfigResult<> outcome;
  for (const RuleFinding& finding : review_rules(settings, *lines)) {
    const std::string place = finding.line == 0 ? "--override" : fmt::format("{}, line {}", path_, finding.line);
    log_warn("Found a setting without effect", field("at", place), field("why", finding.message));
    if (finding.loses_denial && outcome)
      outcome =
          invalid_config(fmt::format("{}: {}. The proxy would not deny what this line denies", place, finding.message));
  }
  return outcome;
}

ConfigResult<ProxySettings> ProxyFile::load(const ProxySettings* before) const {
  if (!given_) return given_.error();
  auto settings = ProxySettings::read(given_->keys, before);
  if (!settings) return settings;
  for (const std::string& warning : given_->warnings) log_warn(warning);
  for (const std::string& warning : settings->warnings) log_warn(warning);
  if (auto reviewed = review(*settings); !reviewed) return reviewed.error();
  return settings;
}

}  // namespace muir::server
