#pragma once

#include <set>
#include <string>
#include <string_view>

#include "server/metadata/image/metadata_image.h"

namespace muir::server {

// The ACLs that decide who may read one topic, as digests of their principals and hosts.  A value.
struct TopicReaders {
  static constexpr std::size_t kTextBytesMax = 10'000;

  // Visits all ACLs of `access`.
  static TopicReaders of(const MetadataImage& access, std::string_view topic);

  // The text leaves out the grants beyond kTextBytesMax, and all of them if the denials do not fit.
  std::string to_text() const;
  static TopicReaders parse(std::string_view text);

  void allow_everybody();

  // Returns whether somebody may read by these who may not by `other`.  In doubt it returns true.  `is_open_by_default`
  // is allow.everyone.if.no.acl.found.
  bool exceed(const TopicReaders& other, bool is_open_by_default) const;

  bool has_acls = false;  // Also for other operations.
  std::set<std::string> allowed;
  std::set<std::string> denied;
};

}  // namespace muir::server
