#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string_view>

namespace re2 {
class RE2;
}

namespace muir::server::consumer {

// A member's regular expression for topic names, in the syntax of RE2.  Matching takes linear time.
class TopicRegex {
 public:
  explicit TopicRegex(std::string_view pattern);
  ~TopicRegex();

  // Returns why the pattern is not valid, in the words of RE2/J, which Kafka uses.  Such a pattern matches nothing.
  std::optional<std::string_view> error() const;

  // Returns whether the whole name matches.
  bool matches(std::string_view topic) const;

 private:
  std::unique_ptr<const re2::RE2> compiled_;
};

}  // namespace muir::server::consumer
