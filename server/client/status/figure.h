#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <boost/json/object.hpp>

namespace muir::server::operations {

// A lag, a size or a count, with what is known about it.
class Figure {
 public:
  enum class State : std::uint8_t {
    exact,
    old,  // It was exact at an earlier time.
    at_least,
    unknown,
  };

  Figure() = default;  // Exactly 0.

  // A negative value is unknown, as in Kafka's protocol, and so is "at least 0".  An exact figure has no reason.
  Figure(std::int64_t value, State state, std::string_view reason);
  static Figure exact_or_unknown(std::int64_t value, std::string_view why_unknown) {
    return {value, State::exact, why_unknown};
  }

  std::int64_t value() const { return value_; }  // 0 if it is unknown.
  State state() const { return state_; }
  const std::string& reason() const { return reason_; }
  bool is_exact() const { return state_ == State::exact; }

  // The sum and the maximum are as certain as their least certain term allows, and have its reason.
  Figure& operator+=(const Figure& term);
  void raise_to(const Figure& other);

  // Sets `key` to the value or to null, unless `object` has it.  If the figure is not exact, "inexact" gets
  // KEY: {"state", "reason"}.  Tables and screens show every number with that.
  void add_to(boost::json::object& object, std::string_view key) const;

 private:
  void combine(const Figure& other, std::int64_t value);

  std::int64_t value_ = 0;
  State state_ = State::exact;
  std::string reason_;
};

// Returns the state that add_to() has written.
Figure::State state_of_figure(const boost::json::object& object, std::string_view key);

}  // namespace muir::server::operations
