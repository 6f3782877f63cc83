#include <algorithm>
#include <cfloat>

#include <boost/json/monotonic_resource.hpp>

#include "server/schemas/comparison.h"
#include "server/schemas/json_schema.h"
#include "server/schemas/json_text.h"

namespace muir::server {

namespace {

class JsonValidator {
 public:
  using Json = boost::json::value;
  using Evaluated = std::vector<const Json*>;  // The members or elements that a keyword has covered.

  // With `explains`, it throws at the first mismatch that decides.
  JsonValidator(StepBudget& budget, bool explains) : budget_(budget), explains_(explains) {}

  bool accepts(const JsonRule* rule, const Json& value, const FieldPath& path, Evaluated* seen = nullptr) {
    budget_.spend();
    if (rule == nullptr) return true;
    if (seen != nullptr && seen->size() > kDecodedBytesMax / sizeof(Json)) reject_schema("the record is too large");
    if ((rule->types & JsonRule::type_of(value)) == 0) {
      if (explains_ && rule->types != 0)
        path.reject("the value must have the type {}", JsonRule::type_names(rule->types));
      return fail(path, "the schema does not allow it");
    }
    if (rule->values && !rule->values->contains(comparable(value)))
      return fail(path, "the value is not in enum or const");
    const JsonRule* const rest = value.is_object()  ? rule->unevaluated_properties
                                 : value.is_array() ? rule->unevaluated_items
                                                    : nullptr;
    if (rest == nullptr) return accepts_own(*rule, value, path, seen) && accepts_parts(*rule, value, path / "", seen);
    Evaluated own;
    if (!accepts_own(*rule, value, path, &own) || !accepts_parts(*rule, value, path / "", &own)) return false;
    std::ranges::sort(own);
    const auto accepts_rest = [&](const Json& one, std::string_view name) {
      if (seen != nullptr) seen->push_back(&one);
      return std::ranges::binary_search(own, &one) || accepts(rest, one, path / name);
    };
    if (value.is_array())
      return std::ranges::all_of(value.get_array(), [&](const Json& one) { return accepts_rest(one, "*"); });
    return std::ranges::all_of(value.get_object(),
                               [&](const auto& one) { return accepts_rest(one.value(), one.key()); });
  }

 private:
  bool fail(const FieldPath& path, std::string_view why) const {
    if (explains_) path.reject("{}", why);
    return false;
  }

  bool tries(const JsonRule* rule, const Json& value, const FieldPath& path, Evaluated* seen = nullptr) {
    const std::size_t size = seen == nullptr ? 0 : seen->size();
    const bool is_accepted = JsonValidator(budget_, false).accepts(rule, value, path, seen);
    if (!is_accepted && seen != nullptr) seen->resize(size);
    return is_accepted;
  }

  std::string comparable(const Json& value) {
    std::string text = print_json(value, JsonOrder::comparable);
    budget_.spend(text.size() / 2);
    return text;
  }

  bool accepts_own(const JsonRule& rule, const Json& value, const FieldPath& path, Evaluated* seen) {
    if (value.is_object()) return accepts_object(rule, value, path, seen);
    if (value.is_array()) return accepts_array(rule, value.get_array(), path, seen);
    if (value.is_string()) return accepts_string(rule, value.get_string(), path);
    const auto number = json_number(value);
    if (!number) return true;
    if (!rule.minimum.admits(*number)) return fail(path, "the number breaks its minimum");
    if (!rule.negated_maximum.admits(-*number)) return fail(path, "the number breaks its maximum");
    return rule.multiple_of <= 0 || is_multiple_of(*number, rule.multiple_of) ||
           fail(path, "the number breaks multipleOf");
  }

  bool accepts_string(const JsonRule& rule, std::string_view text, const FieldPath& path) {
    if (rule.length.min > text.size() / 4 || rule.length.max < text.size()) {
      budget_.spend(text.size() / 16);
      const auto letters = std::ranges::count_if(text, [](char c) { return (c & 0xc0) != 0x80; });
      if (!rule.length.has(static_cast<std::size_t>(letters)))
        return fail(path, "the string breaks minLength or maxLength");
    }
    return rule.pattern == nullptr || rule.pattern->matches(text, budget_).value_or(true) ||
           fail(path, "the string does not match its pattern");
  }

  bool accepts_array(const JsonRule& rule, const boost::json::array& array, const FieldPath& path, Evaluated* seen) {
    if (!rule.item_count.has(array.size())) return fail(path, "the array breaks minItems or maxItems");
    std::size_t contained = 0;
    std::set<std::string> texts;
    for (std::size_t i = 0; i < array.size(); ++i) {
      if (!accepts(rule.item(i), array[i], path / "*")) return false;
      const bool is_contained = rule.contains != nullptr && tries(rule.contains, array[i], path / "*");
      contained += is_contained ? 1 : 0;
      if (seen != nullptr && (is_contained || rule.item(i) != nullptr)) seen->push_back(&array[i]);
      if (rule.has_unique_items && !texts.insert(comparable(array[i])).second)
        return fail(path, "the array breaks uniqueItems");
    }
    return rule.contains == nullptr || rule.contained_count.has(contained) || fail(path, "the array breaks contains");
  }

  bool accepts_object(const JsonRule& rule, const Json& value, const FieldPath& path, Evaluated* seen) {
    const boost::json::object& object = value.get_object();
    if (!rule.property_count.has(object.size())) return fail(path, "the object breaks minProperties or maxProperties");
    for (const std::string_view name : rule.required) {
      budget_.spend(1 + name.size() / 16);
      if (!object.contains(name)) return fail(path / name, "the required property is missing");
    }
    for (const auto& member : object) {
      budget_.spend(1 + member.key().size() / 16);
      if (!accepts_member(rule, member.value(), path / member.key(), seen)) return false;
      const auto dependent = rule.dependencies.find(member.key());
      if (dependent != rule.dependencies.end() && !accepts(dependent->second, value, path / "", seen)) return false;
    }
    return true;
  }

  bool accepts_member(const JsonRule& rule, const Json& value, const FieldPath& path, Evaluated* seen) {
    if (rule.property_names != nullptr && !tries(rule.property_names, Json(path.name), path))
      return fail(path, "the name breaks propertyNames");
    const auto named = rule.properties.find(path.name);
    bool is_covered = named != rule.properties.end();
    if (is_covered && !accepts(named->second, value, path)) return false;
    for (const auto& [pattern, inner] : rule.pattern_properties) {
      const auto matches = pattern->matches(path.name, budget_);
      is_covered |= matches.value_or(true);
      if (matches.value_or(false) && !accepts(inner, value, path)) return false;
    }
    if (seen != nullptr && (is_covered || rule.other_properties != nullptr)) seen->push_back(&value);
    return is_covered || accepts(rule.other_properties, value, path);
  }

  bool accepts_parts(const JsonRule& rule, const Json& value, const FieldPath& path, Evaluated* seen) {
    for (const JsonRule* const part : rule.all_of)
      if (!accepts(part, value, path, seen)) return false;
    const auto fits = [&](const JsonRule* part) { return tries(part, value, path, seen); };
    if (!rule.any_of.empty() &&
        (seen == nullptr ? std::ranges::none_of(rule.any_of, fits) : std::ranges::count_if(rule.any_of, fits) == 0))
      return fail(path, "the value fits no branch of anyOf");
    if (!rule.one_of.empty() && std::ranges::count_if(rule.one_of, fits) != 1)
      return fail(path, "the value does not fit exactly one branch of oneOf");
    if (rule.negated != nullptr && tries(rule.negated, value, path))
      return fail(path, "the value fits the schema of \"not\"");
    return rule.condition == nullptr || accepts(fits(rule.condition) ? rule.if_met : rule.if_unmet, value, path, seen);
  }

  StepBudget& budget_;
  const bool explains_;
};

}  // namespace

JsonRule::Type JsonRule::type_of(const boost::json::value& value) {
  constexpr Type kByKind[] = {kNull, kBoolean, kInteger, kInteger, kFraction, kString, kArray, kObject};
  return value.is_double() && std::floor(value.get_double()) == value.get_double()
             ? kInteger
             : kByKind[static_cast<int>(value.kind())];
}

// Decimal fractions are not exact in binary.
bool is_multiple_of(long double number, long double divisor) {
  if (divisor == std::floor(divisor)) return std::fmod(number, divisor) == 0;
  const long double quotient = number / divisor;
  return std::abs(quotient - std::round(quotient)) <= std::abs(quotient) * DBL_EPSILON;
}

bool is_valid_json(const JsonRule* rule, const boost::json::value& value, StepBudget& budget) {
  return JsonValidator(budget, false).accepts(rule, value, Comparison::kTop);
}

void JsonSchema::validate(ByteView payload) const {
  unsigned char buffer[4096];
  boost::json::monotonic_resource memory(buffer);
  StepBudget budget = StepBudget::for_payload(payload.size());
  JsonValidator(budget, true).accepts(&rules_.front(), read_json_text(as_text(payload), &memory), Comparison::kTop);
}

}  // namespace muir::server
