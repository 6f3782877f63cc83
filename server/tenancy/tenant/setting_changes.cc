#include "server/tenancy/tenant/setting_changes.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

namespace muir::server {
namespace {

std::int64_t bytes_of_setting(std::string_view resource, std::string_view key, std::size_t value_bytes) {
  constexpr std::size_t kOverheadBytes = 256;
  return static_cast<std::int64_t>(kOverheadBytes + resource.size() + key.size() + value_bytes);
}

// Like the controller, this keeps the spaces around an element.
std::set<std::string_view> elements_of_list(std::string_view list) {
  std::set<std::string_view> elements;
  while (!list.empty()) {
    const std::size_t end = std::min(list.find(','), list.size());
    elements.insert(list.substr(0, end));
    list.remove_prefix(std::min(end + 1, list.size()));
  }
  return elements;
}

std::size_t size_of_edited_list(std::string_view list, const SettingChange& change) {
  std::size_t size = list.size();
  if (change.operation == SettingChange::Operation::SUBTRACT) return size;
  const auto existing = elements_of_list(list);
  for (const std::string_view element : elements_of_list(change.value.value_or("")))
    if (!existing.contains(element)) size += element.size() + 1;
  return size;
}

}  // namespace

MaybeTopicRefusal check_sizes(std::span<const SettingChange> changes) {
  constexpr std::ptrdiff_t kElementsMax = 200;
  const auto is_too_long = [](const SettingChange& change) {
    return std::ranges::count(change.value.value_or(""), ',') >= kElementsMax;
  };
  if (std::ssize(changes) <= kElementsMax && std::ranges::none_of(changes, is_too_long)) return std::nullopt;
  return TopicRefusal{fmt::format("A topic or group may have {0} settings, and a list {0} elements.", kElementsMax),
                      wire::ErrorCode::INVALID_CONFIG};
}

std::int64_t bytes_of_settings(std::string_view resource, const ConfigMap& settings) {
  std::int64_t bytes = 0;
  for (const auto& [key, value] : settings) bytes += bytes_of_setting(resource, key, value.size());
  return bytes;
}

std::int64_t bytes_after(std::string_view resource, const ConfigMap& settings, std::span<const SettingChange> changes) {
  std::map<std::string_view, const SettingChange*> last_changes;
  for (const SettingChange& change : changes) last_changes[change.key] = &change;
  std::int64_t bytes = bytes_of_settings(resource, settings);
  for (const auto& [key, change] : last_changes) {
    std::string_view before;
    if (const auto found = settings.find(key); found != settings.end()) {
      before = found->second;
      bytes -= bytes_of_setting(resource, key, before.size());
    }
    if (change->edits_list()) {
      bytes += bytes_of_setting(resource, key, size_of_edited_list(before, *change));
    } else if (change->value) {
      bytes += bytes_of_setting(resource, key, change->value->size());
    }
  }
  return bytes;
}

}  // namespace muir::server
