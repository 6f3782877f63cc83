#include "compat-tests/faults/simulation/runner/scenario.h"

#include <charconv>

#include <fmt/format.h>

namespace muir::simulation {
namespace {

template <class Number>
bool take_number(std::string_view& text, Number& number) {
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  text = {end, text.end()};
  return error == std::errc();
}

bool take_sign(std::string_view& text, char sign) {
  if (!text.starts_with(sign)) return false;
  text.remove_prefix(1);
  return true;
}

}  // namespace

std::optional<Scenario> Scenario::parse(std::string_view text) {
  Scenario scenario;
  if (!take_number(text, scenario.seed) || (take_sign(text, '/') && !take_number(text, scenario.order)))
    return std::nullopt;
  if (take_sign(text, ':')) {
    for (scenario.faults.emplace(); !text.empty(); take_sign(text, ','))
      if (!take_number(text, scenario.faults->emplace_back())) return std::nullopt;
  }
  return text.empty() ? std::optional(scenario) : std::nullopt;
}

std::string Scenario::to_string() const {
  std::string text = std::to_string(seed);
  if (order != 0) text += fmt::format("/{}", order);
  if (faults) text += fmt::format(":{}", fmt::join(*faults, ","));
  return text;
}

}  // namespace muir::simulation
