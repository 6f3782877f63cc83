#pragma once

#include <string>
#include <string_view>

namespace muir::server {

// Returns the part of a subject that names its context, such as ":.test:".  That of the default context is empty.
inline std::string_view context_of(std::string_view subject) {
  return subject.substr(0, subject.starts_with(":.") ? subject.find(':', 1) + 1 : 0);
}

// Returns the subject as it is stored.  One that names no context is in `context`.
inline std::string qualified_subject(std::string_view subject, std::string_view context) {
  std::string full = std::string(subject.starts_with(":.") ? "" : context).append(subject);
  if (full.starts_with(":.") && context_of(full).empty()) full += ':';
  while (full.starts_with(":.:")) full.erase(0, 3);
  return full;
}

}  // namespace muir::server
