#include "server/client/status/figure.h"

#include <algorithm>
#include <array>
#include <limits>

#include <boost/json/value.hpp>

namespace muir::server::operations {
namespace {

constexpr std::array<const char*, 4> kFigureStates{"exact", "old", "at_least", "unknown"};

}  // namespace

Figure::Figure(std::int64_t value, State state, std::string_view reason) {
  const bool is_unknown = value < 0 || state == State::unknown || (value == 0 && state == State::at_least);
  value_ = is_unknown ? 0 : value;
  state_ = is_unknown ? State::unknown : state;
  if (!is_exact()) reason_ = reason;
}

void Figure::combine(const Figure& other, std::int64_t value) {
  if (other.state_ > state_) reason_ = other.reason_;
  state_ = std::min(std::max(state_, other.state_), State::at_least);
  if (value == 0 && state_ == State::at_least) state_ = State::unknown;
  value_ = value;
}

Figure& Figure::operator+=(const Figure& term) {
  combine(term, value_ + std::min(term.value_, std::numeric_limits<std::int64_t>::max() - value_));
  return *this;
}

void Figure::raise_to(const Figure& other) { combine(other, std::max(value_, other.value_)); }

void Figure::add_to(boost::json::object& object, std::string_view key) const {
  object.emplace(key, state_ == State::unknown ? boost::json::value() : boost::json::value(value_));
  if (is_exact()) return;
  object.emplace("inexact", boost::json::object()).first->value().as_object()[key] =
      boost::json::object{{"state", kFigureStates[static_cast<std::size_t>(state_)]}, {"reason", reason_}};
}

Figure::State state_of_figure(const boost::json::object& object, std::string_view key) {
  const auto* const all = object.if_contains("inexact");
  const auto* const own = all == nullptr ? nullptr : all->as_object().if_contains(key);
  if (own == nullptr) return Figure::State::exact;
  const auto is_named = [own](const char* name) { return own->at("state") == name; };
  return static_cast<Figure::State>(std::ranges::find_if(kFigureStates, is_named) - kFigureStates.begin());
}

}  // namespace muir::server::operations
