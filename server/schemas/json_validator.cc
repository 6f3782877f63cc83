#include <algorithm>
#include <cfloat>

#include <boost/json/monotonic_resource.hpp>

#include "server/schemas/comparison.h"
#include "server/schemas/json_schema.h"
#include "server/schemas/json_text.h"
#include "wire/codec/json_members.h"

namespace muir::server {

namespace {

class JsonValidator {
 public:
  using Json = boost::json::value;
  using Evaluated = std::vector<const Json*>;  // The members or elements that a keyword has covered.

  // With `explains`, it throws at the first mismatch that decides.
  JsonValidator(StepBudget& budget, bool explains) : budget_(budget), explains_(explains) {}

  // A pattern that cannot be checked counts as whatever lets the value pass, so only `false` is certain.
  bool accepts(const JsonRule* rule, const Json& value, const FieldPath& path, Evaluated* seen = nullptr) {
    constexpr std::size_t kRememberedStepsMin = 100, kRememberedMax = 100'000;
    budget_.spend();
    if (rule == nullptr) return true;
    if (explains_ || seen != nullptr || !value.is_structured()) return decide(rule, value, path, seen);
    // Each branch of a recursive union would check the inner values again.
    if (const auto known = verdicts_.find({rule, &value}); known != verdicts_.end()) {
      guesses_ += known->second.is_guess ? 1 : 0;
      return known->second.is_accepted;
    }
    const std::size_t steps = budget_.left, guesses = guesses_;
    const bool is_accepted = decide(rule, value, path, seen);
    if (verdicts_.size() == kRememberedMax) verdicts_.clear();
    if (steps - budget_.left >= kRememberedStepsMin) verdicts_[{rule, &value}] = {is_accepted, guesses_ != guesses};
    return is_accepted;
  }

 private:
  struct Verdict {
    bool is_certain_match() const { return is_accepted && !is_guess; }
    bool is_accepted = false, is_guess = false;
  };

  bool decide(const JsonRule* rule, const Json& value, const FieldPath& path, Evaluated* seen) {
    if (seen != nullptr && seen->size() > kDecodedBytesMax / sizeof(Json)) reject_schema("the record is too large");
    if ((rule->types & JsonRule::type_of(value)) == 0) {
      if (explains_ && rule->types != 0)
        path.reject("the value must have the type {}", JsonRule::type_names(rule->types));
      return fail(path, "the schema does not allow it");
    }
    if (rule->values && !is_among(*rule->values, value)) return fail(path, "the value is not in enum or const");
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

  bool fail(const FieldPath& path, std::string_view why) const {
    if (explains_) path.reject("{}", why);
    return false;
  }

  Verdict tries(const JsonRule* rule, const Json& value, const FieldPath& path, Evaluated* seen = nullptr) {
    const std::size_t size = seen == nullptr ? 0 : seen->size(), guesses = guesses_;
    const bool explained = std::exchange(explains_, false);
    const bool is_accepted = accepts(rule, value, path, seen);
    explains_ = explained;
    if (!is_accepted && seen != nullptr) seen->resize(size);
    return {is_accepted, guesses_ != guesses};
  }

  std::optional<bool> matches(const JsonPattern& pattern, std::string_view text) {
    guesses_ += pattern.can_be_checked() ? 0 : 1;
    return pattern.matches(text, budget_);
  }

  // An array or an object is expensive to print, and few lists have one.
  bool is_among(const std::map<std::string, const Json*>& values, const Json& value) {
    const auto has_kind = [&](const char* bracket) {
      const auto first = values.lower_bound(bracket);
      return first != values.end() && first->first.starts_with(bracket);
    };
    return (!value.is_structured() || has_kind(value.is_array() ? "[" : "{")) && values.contains(comparable(value));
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
      if (!rule.length.has(count_letters(text))) return fail(path, "the string breaks minLength or maxLength");
    }
    return rule.pattern == nullptr || matches(*rule.pattern, text).value_or(true) ||
           fail(path, "the string does not match its pattern");
  }

  bool accepts_array(const JsonRule& rule, const boost::json::array& array, const FieldPath& path, Evaluated* seen) {
    if (!rule.item_count.has(array.size())) return fail(path, "the array breaks minItems or maxItems");
    std::size_t contained = 0, certainly_contained = 0;
    std::set<std::string> texts;
    for (std::size_t i = 0; i < array.size(); ++i) {
      if (!accepts(rule.item(i), array[i], path / "*")) return false;
      const Verdict verdict = rule.contains == nullptr ? Verdict() : tries(rule.contains, array[i], path / "*");
      contained += verdict.is_accepted ? 1 : 0;
      certainly_contained += verdict.is_certain_match() ? 1 : 0;
      if (seen != nullptr && (verdict.is_accepted || rule.item(i) != nullptr)) seen->push_back(&array[i]);
      if (rule.has_unique_items && !texts.insert(comparable(array[i])).second)
        return fail(path, "the array breaks uniqueItems");
    }
    return rule.contains == nullptr ||
           (contained >= rule.contained_count.min && certainly_contained <= rule.contained_count.max) ||
           fail(path, "the array breaks contains");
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
    if (rule.property_names != nullptr && !tries(rule.property_names, Json(path.name), path).is_accepted)
      return fail(path, "the name breaks propertyNames");
    const auto named = rule.properties.find(path.name);
    bool is_covered = named != rule.properties.end();
    if (is_covered && !accepts(named->second, value, path)) return false;
    for (const auto& [pattern, inner] : rule.pattern_properties) {
      const auto is_match = matches(*pattern, path.name);
      is_covered |= is_match.value_or(true);
      if (is_match.value_or(false) && !accepts(inner, value, path)) return false;
    }
    if (seen != nullptr && (is_covered || rule.other_properties != nullptr)) seen->push_back(&value);
    return is_covered || accepts(rule.other_properties, value, path);
  }

  // Returns whether a branch fits.  With `only_one`, no second one may.
  bool accepts_branches(const JsonRule::List& all, const JsonRule::BranchIndex* index, bool only_one, const Json& value,
                        const FieldPath& path, Evaluated* seen) {
    const Json* const tag = index == nullptr  ? nullptr
                            : index->property ? json_members::find(value, *index->property)
                                              : &value;
    const JsonRule::List* lists[] = {&all, nullptr};
    if (tag != nullptr && !tag->is_structured()) {
      const auto found = index->by_value.find(comparable(*tag));
      lists[0] = &index->others;
      if (found != index->by_value.end()) lists[1] = &found->second;
    }
    std::size_t possible = 0, certain = 0;
    for (const JsonRule::List* const list : lists) {
      for (std::size_t i = 0; list != nullptr && i < list->size(); ++i) {
        const Verdict verdict = tries((*list)[i], value, path, seen);
        if (verdict.is_accepted && !only_one && seen == nullptr) return true;
        possible += verdict.is_accepted ? 1 : 0;
        certain += verdict.is_certain_match() ? 1 : 0;
      }
    }
    return possible > 0 && (!only_one || certain <= 1);
  }

  bool accepts_parts(const JsonRule& rule, const Json& value, const FieldPath& path, Evaluated* seen) {
    for (const JsonRule* const part : rule.all_of)
      if (!accepts(part, value, path, seen)) return false;
    if (!rule.any_of.empty() && !accepts_branches(rule.any_of, rule.any_of_index.get(), false, value, path, seen))
      return fail(path, "the value fits no branch of anyOf");
    if (!rule.one_of.empty() && !accepts_branches(rule.one_of, rule.one_of_index.get(), true, value, path, seen))
      return fail(path, "the value does not fit exactly one branch of oneOf");
    if (rule.negated != nullptr && tries(rule.negated, value, path).is_certain_match())
      return fail(path, "the value fits the schema of \"not\"");
    if (rule.condition == nullptr) return true;
    const Verdict condition = tries(rule.condition, value, path, seen);
    if (!condition.is_accepted || !condition.is_guess)
      return accepts(condition.is_accepted ? rule.if_met : rule.if_unmet, value, path, seen);
    const bool fits_then = tries(rule.if_met, value, path, seen).is_accepted;
    return tries(rule.if_unmet, value, path, seen).is_accepted || fits_then ||
           fail(path, "the value fits neither \"then\" nor \"else\"");
  }

  StepBudget& budget_;
  bool explains_;
  std::size_t guesses_ = 0;
  std::map<std::pair<const JsonRule*, const Json*>, Verdict> verdicts_;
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
  // A small record may meet each rule, and its strings the widest pattern.
  constexpr std::size_t kStepsPerRule = 4, kSmallRecordBytes = 4096;
  std::size_t pattern_steps = 0;
  for (const auto& [text, pattern] : patterns_)
    pattern_steps = std::max(pattern_steps, pattern.steps_for(std::min(payload.size(), kSmallRecordBytes)));
  StepBudget budget{StepBudget::for_payload(payload.size()).left + kStepsPerRule * rules_.size() + pattern_steps};
  JsonValidator(budget, true).accepts(&rules_.front(), read_json_record(as_text(payload), &memory), Comparison::kTop);
}

}  // namespace muir::server
