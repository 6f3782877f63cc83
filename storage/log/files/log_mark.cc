#include "storage/log/files/log_mark.h"

#include <array>

#include <fmt/format.h>

#include "storage/disk/descriptor_reserve.h"
#include "storage/log/files/errc.h"
#include "storage/log/files/file_names.h"
#include "wire/base/java_integer.h"

namespace muir::storage {
namespace {

constexpr std::string_view kMarkPrefix = ".muir-mark.";

std::string name_of_mark(const LogMark::Facts& facts) {
  return fmt::format("{}{}.{}.{}{}", kMarkPrefix, facts.skips_end.value, facts.complete_end.value, facts.complete_at_ms,
                     kDeletedSuffix);
}

std::optional<LogMark::Facts> parse_mark(std::string_view name) {
  if (!name.starts_with(kMarkPrefix)) return std::nullopt;
  std::string_view rest = name.substr(kMarkPrefix.size());
  std::array<std::int64_t, 3> numbers{};
  for (std::int64_t& number : numbers) {
    const std::size_t end = rest.find('.');
    number = parse_java_integer<std::int64_t>(rest.substr(0, end)).value_or(-1);
    if (number < 0 || end == std::string_view::npos) return std::nullopt;
    rest.remove_prefix(end + 1);
  }
  const LogMark::Facts facts{Offset{numbers[0]}, Offset{numbers[1]}, numbers[2]};
  return name == name_of_mark(facts) ? std::optional(facts) : std::nullopt;
}

}  // namespace

void LogMark::load(const std::vector<std::string>& names) {
  std::vector<Facts> found;
  for (const std::string& name : names)
    if (const auto facts = parse_mark(name)) found.push_back(*facts);
  exists_ = found.size() == 1;
  facts_ = exists_ ? found.front() : Facts();
}

std::string LogMark::name() const { return exists_ ? name_of_mark(facts_) : std::string(); }

Task<Result<void>> LogMark::store(Facts facts) {
  const std::string path = directory_ + "/" + name_of_mark(facts);
  is_synced_ &= exists_ && facts.skips_end == facts_.skips_end;
  if (exists_) {
    const std::string former = directory_ + "/" + name();
    auto done = co_await disk_.rename(former, path);
    if (done) facts_ = facts;
    if (done || (!is_out_of_space(done.error()) && done.error() != std::errc::no_such_file_or_directory))
      co_return done;
    done = co_await disk_.remove(former);
    if (!done) co_return done;
    exists_ = is_synced_ = false;
    facts_ = Facts();
  }
  const auto file = co_await disk_.open(path, OpenMode::create);
  if (!file) co_return is_out_of_space(file.error()) || is_out_of_descriptors(file.error()) ? ok() : file.error();
  exists_ = true;
  facts_ = facts;
  co_return ok();
}

Task<Result<void>> LogMark::sync() {
  if (is_synced_) co_return ok();
  const auto synced = co_await disk_.sync_directory(directory_);
  is_synced_ = synced.has_value();
  co_return synced;
}

Task<Result<void>> LogMark::allow_skips_before(Offset end) {
  if (facts_.skips_end < end) {
    const Facts raised{end, facts_.complete_end, facts_.complete_at_ms};
    const auto stored = co_await store(raised);
    if (!stored) co_return stored;
  }
  co_return co_await sync();
}

}  // namespace muir::storage
