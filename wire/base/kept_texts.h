#pragma once

#include <forward_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace muir {

// Owns the strings that a message views.  The views stay valid when this object is moved.
class KeptTexts {
 public:
  KeptTexts() = default;
  KeptTexts(KeptTexts&&) = default;
  KeptTexts& operator=(KeptTexts&&) = default;
  KeptTexts(const KeptTexts&) = delete;
  KeptTexts& operator=(const KeptTexts&) = delete;

  // Takes `text`, and returns a view of it.
  std::string_view keep(std::string text) { return texts_.emplace_front(std::move(text)); }
  std::optional<std::string_view> keep(std::optional<std::string> text) {
    if (!text) return std::nullopt;
    return keep(std::move(*text));
  }

  // Returns a view of a copy of `text`.
  std::string_view operator()(std::string_view text) { return texts_.emplace_front(text); }

 private:
  std::forward_list<std::string> texts_;
};

}  // namespace muir
