#pragma once

#include <compare>
#include <string>
#include <string_view>

namespace muir::server {

// The name of a topic as it is stored: in the metadata log, in the image and in directory names.  A client may see
// another name, that of its tenant; requests are translated before a handler sees them (server/tenancy/tenant).
struct StoredTopicView {
  std::string_view name;

  StoredTopicView() = default;
  explicit StoredTopicView(std::string_view n) : name(n) {}
  auto operator<=>(const StoredTopicView&) const = default;
};

// The same, owned.
struct StoredTopic {
  std::string name;

  StoredTopic() = default;
  explicit StoredTopic(std::string_view n) : name(n) {}
  explicit StoredTopic(StoredTopicView view) : name(view.name) {}

  StoredTopicView view() const { return StoredTopicView{name}; }
  operator StoredTopicView() const { return view(); }

  friend auto operator<=>(const StoredTopic& a, const StoredTopic& b) { return a.name <=> b.name; }
  friend bool operator==(const StoredTopic& a, const StoredTopic& b) { return a.name == b.name; }
  friend bool operator<(const StoredTopic& a, StoredTopicView b) { return a.name < b.name; }
  friend bool operator<(StoredTopicView a, const StoredTopic& b) { return a.name < b.name; }
};

// The id of a group as it is stored, in the records of __consumer_offsets.
struct StoredGroupView {
  std::string_view id;

  explicit StoredGroupView(std::string_view i) : id(i) {}
};

}  // namespace muir::server
