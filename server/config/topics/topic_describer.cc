#include "server/config/topics/topic_describer.h"

#include <algorithm>
#include <string_view>

namespace muir::server {

// An entry depends on the topic's own value of its key and on the broker, never on the topic's other settings.
const ConfigEntry* TopicDescriber::describe_setting(const std::string& name, const std::string& value) {
  const auto [setting, is_new] = settings_.try_emplace({name, value});
  std::optional<ConfigEntry>& described = setting->second;
  if (is_new) {
    for (ConfigEntry& entry : describe_topic({{name, value}}, config_))
      if (entry.name == name) described = std::move(entry);
  }
  return described ? &*described : nullptr;
}

std::vector<const ConfigEntry*> TopicDescriber::describe(const ConfigMap& topic) {
  std::vector<const ConfigEntry*> entries;
  entries.reserve(common_.size() + topic.size());
  for (const ConfigEntry& entry : common_) entries.push_back(&entry);
  for (const auto& [name, value] : topic) {
    const ConfigEntry* const own = describe_setting(name, value);
    if (own == nullptr) continue;
    const auto at = std::ranges::lower_bound(entries, std::string_view(name), {},
                                             [](const ConfigEntry* entry) { return std::string_view(entry->name); });
    if (at != entries.end() && (*at)->name == name)
      *at = own;
    else
      entries.insert(at, own);
  }
  return entries;
}

}  // namespace muir::server
