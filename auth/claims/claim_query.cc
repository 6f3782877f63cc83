#include "auth/claims/claim_query.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include <re2/re2.h>

#include "auth/claims/claim_values.h"
#include "wire/codec/java_string.h"

namespace muir::auth {
namespace {

namespace json = boost::json;
using Operator = ClaimFilter::Operator;
using StepKind = ClaimPath::Step::Kind;
using Selection = std::vector<const json::value*>;

bool have_same_type(const json::value& left, const json::value& right) {
  return left.kind() == right.kind() || (left.is_number() && right.is_number());
}

bool has_size(const json::value& value, const json::value& size) {
  if (!size.is_number() || (!value.is_string() && !value.is_array())) return false;
  const std::size_t actual = value.is_array() ? value.get_array().size() : wire::java_length(value.get_string());
  return std::trunc(*claim_number(size)) == static_cast<long double>(actual);
}

// Jayway reads each string in a list as a literal: it drops enclosing quotes, and resolves escapes.
std::optional<std::string> as_list_element(std::string_view text) {
  const bool is_quoted = text.size() > 1 && text.front() == text.back() && (text[0] == '\'' || text[0] == '"');
  return unescape_claim(is_quoted ? text.substr(1, text.size() - 2) : text);
}

// One evaluation.  Jayway has two kinds of errors, and no negation turns either into a match.  A mismatch of types
// makes the innermost filter reject its item.  A failure rejects the token.
class QueryEvaluation {
 public:
  bool has_error() const { return has_failed_ || has_mismatch_; }

  bool accepts(const ClaimFilter& filter, const json::value& item) {
    const bool had_mismatch = std::exchange(has_mismatch_, false);
    const bool is_accepted = holds(filter, item) && !has_error();
    has_mismatch_ = had_mismatch;
    return is_accepted;
  }

  // A value that is computed is kept in `storage`, which is null before.
  const json::value& value_of(const ClaimOperand& operand, const json::value& item, json::value& storage) {
    if (!operand.path) return operand.literal;
    const Selection found = select(*operand.path, item);
    if (operand.path->selects_many) {
      json::array& list = storage.emplace_array();
      for (const json::value* each : found) list.push_back(*each);
    } else if (!found.empty()) {
      if (!operand.path->takes_length) return *found[0];
      if (const auto* list = found[0]->if_array()) storage = list->size();
      if (const auto* object = found[0]->if_object()) storage = object->size();
    }
    return storage;
  }

 private:
  bool spend(std::size_t steps) {
    steps_ += steps;
    if (steps_ > kClaimQueryStepsMax) has_failed_ = true;
    return !has_failed_;
  }

  void follow_in_array(const ClaimPath::Step& step, const json::array& list, Selection& found) {
    if (step.kind == StepKind::index) {
      const std::int64_t index = step.index < 0 ? step.index + std::ssize(list) : step.index;
      if (index >= 0 && index < std::ssize(list)) found.push_back(&list[static_cast<std::size_t>(index)]);
    } else if (step.kind != StepKind::name) {
      for (const json::value& each : list)
        if (step.kind == StepKind::wildcard || accepts(*step.filter, each)) found.push_back(&each);
    }
  }

  void follow_in_object(const ClaimPath::Step& step, const json::value& object, Selection& found) {
    if (step.kind == StepKind::name) {
      if (const json::value* member = object.get_object().if_contains(step.name)) found.push_back(member);
    } else if (step.kind == StepKind::wildcard) {
      for (const auto& member : object.get_object()) found.push_back(&member.value());
    } else if (step.kind == StepKind::filter && accepts(*step.filter, object)) {
      found.push_back(&object);
    }
  }

  Selection select(const ClaimPath& path, const json::value& item) {
    Selection found{&item};
    bool is_single = true;
    for (const ClaimPath::Step& step : path.steps) {
      for (const json::value* each : std::exchange(found, {})) {
        if (each->is_array()) follow_in_array(step, each->get_array(), found);
        if (each->is_object()) follow_in_object(step, *each, found);
        if (each->is_primitive() && is_single && step.kind == StepKind::filter) has_mismatch_ = true;
      }
      if (found.empty() || !spend(found.size())) return {};
      is_single = is_single && (step.kind == StepKind::name || step.kind == StepKind::index);
    }
    return found;
  }

  // Returns nothing unless the value is an array of scalars.
  std::optional<json::array> list_of(const json::value& value) {
    if (value.is_primitive()) has_mismatch_ = true;
    if (!value.is_array() || !spend(value.get_array().size())) return std::nullopt;
    json::array list = value.get_array();
    for (json::value& each : list) {
      if (each.is_structured()) has_failed_ = true;
      if (!each.is_string()) continue;
      const auto text = as_list_element(each.get_string());
      if (!text) has_failed_ = true;
      each = json::string(text.value_or(""));
    }
    if (has_failed_) return std::nullopt;
    return list;
  }

  bool is_among(const json::value& value, const std::optional<json::array>& list) {
    return list && spend(list->size()) &&
           std::ranges::any_of(*list, [&](const json::value& each) { return are_equal_claims(value, each); });
  }

  bool compare_lists(Operator op, const json::value& left, const json::value& right) {
    const auto others = list_of(right);
    if (!others) return false;
    const auto own = list_of(left);
    if (!own) return false;
    const auto is_shared = [&](const json::value& each) { return is_among(each, others); };
    if (op == Operator::subset_of) return std::ranges::all_of(*own, is_shared);
    return std::ranges::any_of(*own, is_shared) == (op == Operator::any_of);
  }

  bool matches(const json::value& value, const re2::RE2& pattern) {
    if (!value.is_array()) return re2::RE2::FullMatch(value.is_null() ? "" : claim_text(value), pattern);
    const auto list = list_of(value);
    return list && std::ranges::any_of(*list, [&](const json::value& each) { return matches(each, pattern); });
  }

  bool contains(const json::value& whole, const json::value& part) {
    if (whole.is_array()) return is_among(part, list_of(whole));
    return whole.is_string() && part.is_string() && whole.get_string().find(part.get_string()) != json::string::npos;
  }

  bool has_emptiness(const json::value& value, const json::value& wanted) {
    if (value.is_object()) has_failed_ = true;
    if (!value.is_string() && !value.is_array()) return false;
    if (!wanted.is_bool()) has_mismatch_ = true;
    return wanted.is_bool() && has_size(value, 0) == wanted.get_bool();
  }

  bool holds(const ClaimFilter& filter, const json::value& item) {
    if (has_mismatch_ || !spend(1)) return false;
    const auto part_holds = [&](const ClaimFilter& part) { return holds(part, item); };
    json::value left_storage, right_storage;
    const json::value& left = value_of(filter.left, item, left_storage);
    const json::value& right = value_of(filter.right, item, right_storage);
    switch (filter.op) {
      case Operator::all:
        return std::ranges::all_of(filter.parts, part_holds);
      case Operator::any:
        return std::ranges::any_of(filter.parts, part_holds);
      case Operator::negation:
        return std::ranges::none_of(filter.parts, part_holds);
      case Operator::exists:
        return !select(*filter.left.path, item).empty();
      case Operator::matches:
        return matches(left, *filter.pattern);
      case Operator::equal:
        return are_equal_claims(left, right);
      case Operator::strictly_equal:
        return have_same_type(left, right) && are_equal_claims(left, right);
      case Operator::less:
        return std::is_lt(compare_claims(left, right));
      case Operator::less_or_equal:
        return std::is_lteq(compare_claims(left, right));
      case Operator::greater:
        return std::is_gt(compare_claims(left, right));
      case Operator::greater_or_equal:
        return std::is_gteq(compare_claims(left, right));
      case Operator::in:
        return is_among(left, list_of(right));
      case Operator::contains:
        return contains(left, right);
      case Operator::subset_of:
      case Operator::any_of:
      case Operator::none_of:
        return compare_lists(filter.op, left, right);
      case Operator::size:
        return has_size(left, right);
      case Operator::empty:
        return has_emptiness(left, right);
    }
    return false;
  }

  std::size_t steps_ = 0;
  bool has_mismatch_ = false;
  bool has_failed_ = false;
};

// Appends a scalar or the scalars of an array.  Returns false for any other value.
bool append_claim(const json::value& value, std::string& text) {
  const auto append = [&text](const json::value& each) {
    if (!each.is_null()) text += claim_text(each);
    return each.is_primitive();
  };
  return value.is_array() ? std::ranges::all_of(value.get_array(), append) : append(value);
}

}  // namespace

bool satisfies(const json::value& claims, const ClaimFilter& filter) {
  return QueryEvaluation().accepts(filter, claims);
}

std::optional<json::value> select_claim(const json::value& claims, const ClaimQuery& query) {
  QueryEvaluation evaluation;
  std::string text;
  for (const ClaimOperand& operand : query.operands) {
    json::value storage;
    const json::value& value = evaluation.value_of(operand, claims, storage);
    if (evaluation.has_error()) return std::nullopt;
    if (!query.concatenates) return value;
    if (!append_claim(value, text)) return std::nullopt;
  }
  return json::value(json::string(text));
}

}  // namespace muir::auth
