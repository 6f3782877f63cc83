#include <algorithm>
#include <bit>
#include <tuple>

#include "server/schemas/comparison.h"
#include "server/schemas/json_schema.h"

namespace muir::server {

namespace {

// Proves that the reader's rule accepts every value of the writer's.  Without a proof the two count as incompatible.
// docs/features/schemas.md names the exceptions.
class JsonComparison {
 public:
  using Rule = const JsonRule*;

  explicit JsonComparison(Comparison& out) : out_(out) {}

  // Looks only at the values of these types.
  bool covers(Rule reader, Rule writer, const FieldPath& path, unsigned types = JsonRule::kAnyType) {
    out_.budget.spend(10);
    if (writer == nullptr) writer = &anything_;
    types &= writer->types;
    if (reader == nullptr || types == 0) return true;
    // A pair that is being compared counts as covered.  If it fails, so does everything that has relied on that.
    const Question question{reader, writer, types, is_exact_};
    if (out_.trials > 0 && refuted_.contains(question)) return false;
    if (!assumed_.insert(question).second) return true;
    const std::size_t earlier = assumptions_.size();
    assumptions_.push_back(question);
    if (decide(*reader, *writer, path / "", types)) return true;
    for (; assumptions_.size() > earlier; assumptions_.pop_back()) assumed_.erase(assumptions_.back());
    refuted_.insert(question);
    return false;
  }

 private:
  using Question = std::tuple<Rule, Rule, unsigned, bool>;

  bool tries(Rule reader, Rule writer, const FieldPath& path, unsigned types = JsonRule::kAnyType) {
    return out_.succeeds([&] { return covers(reader, writer, path, types); });
  }

  // The same without the exceptions.
  bool includes(Rule wider, Rule narrower, const FieldPath& path) {
    const bool was_exact = std::exchange(is_exact_, true);
    const bool is_included = tries(wider, narrower, path);
    is_exact_ = was_exact;
    return is_included;
  }

  bool require(bool holds, const FieldPath& path, std::string_view keyword) {
    return holds || out_.fail(path, "{} is stricter in the {} schema", keyword, out_.reader);
  }

  bool require(JsonRule::Counts reader, JsonRule::Counts writer, const FieldPath& path, std::string_view noun) {
    return (reader.min <= writer.min && reader.max >= writer.max) ||
           require(false, path, fmt::format("{}{}", reader.min > writer.min ? "min" : "max", noun));
  }

  bool decide(const JsonRule& reader, const JsonRule& writer, const FieldPath& path, unsigned types) {
    if (writer.values) {
      for (const auto& [text, value] : *writer.values) {
        if (!is_valid_json(&reader, *value, out_.budget) && (JsonRule::type_of(*value) & types) != 0 &&
            is_valid_json(&writer, *value, out_.budget))
          return out_.fail(path, "the {} schema does not allow the value {}", out_.reader, text);
      }
      return true;
    }
    const JsonRule::List& branches = writer.one_of.empty() ? writer.any_of : writer.one_of;
    const auto directly = [&] {
      return covers_own(reader, writer, path, types) && covers_parts(reader, writer, path, types);
    };
    if (branches.empty() && writer.all_of.empty()) return directly();
    const auto is_covered = [&](Rule part) { return tries(&reader, part, path, types); };
    if (std::ranges::any_of(writer.all_of, is_covered) ||
        (!branches.empty() && std::ranges::all_of(branches, is_covered)) || out_.succeeds(directly))
      return true;
    if (out_.trials > 0) return false;
    // This only chooses the most useful message.
    if (writer.all_of.size() == 1 && writer.properties.empty())
      covers(&reader, writer.all_of.front(), path, types);
    else
      directly();
    return false;
  }

  bool covers_own(const JsonRule& reader, const JsonRule& writer, const FieldPath& path, unsigned types) {
    if (reader.types == 0) return out_.fail(path, "the {} schema does not allow it", out_.reader);
    if ((types & ~reader.types) != 0)
      return out_.fail(path, "the {} schema does not allow the type {}", out_.reader,
                       JsonRule::type_names(types & ~reader.types));
    return require(!reader.values, path, "enum or const") &&
           ((types & JsonRule::kNumber) == 0 || covers_numbers(reader, writer, path)) &&
           ((types & JsonRule::kString) == 0 || covers_strings(reader, writer, path)) &&
           ((types & JsonRule::kArray) == 0 || covers_arrays(reader, writer, path)) &&
           ((types & JsonRule::kObject) == 0 ||
            (covers_properties(reader, writer, path) && covers_objects(reader, writer, path)));
  }

  bool covers_numbers(const JsonRule& reader, const JsonRule& writer, const FieldPath& path) {
    return require(reader.minimum <= writer.minimum, path, "minimum") &&
           require(reader.negated_maximum <= writer.negated_maximum, path, "maximum") &&
           require(reader.multiple_of <= 0 ||
                       (writer.multiple_of > 0 && is_multiple_of(writer.multiple_of, reader.multiple_of)),
                   path, "multipleOf");
  }

  bool covers_strings(const JsonRule& reader, const JsonRule& writer, const FieldPath& path) {
    return require(reader.length, writer.length, path, "Length") &&
           require(
               reader.pattern == nullptr || (writer.pattern != nullptr && reader.pattern->text == writer.pattern->text),
               path, "pattern");
  }

  bool covers_arrays(const JsonRule& reader, const JsonRule& writer, const FieldPath& path) {
    const auto item = [](const JsonRule& rule, std::size_t i) {
      return rule.item(i) != nullptr ? rule.item(i) : rule.unevaluated_items;
    };
    for (std::size_t i = 0;
         i <= std::max(reader.first_items.size(), writer.first_items.size()) && i < writer.item_count.max; ++i)
      if (!covers(item(reader, i), item(writer, i), path / "*")) return false;
    if (!require(reader.item_count, writer.item_count, path, "Items") ||
        !require(!reader.has_unique_items || writer.has_unique_items, path, "uniqueItems"))
      return false;
    if (reader.contains == nullptr) return true;
    return require(writer.contains != nullptr && includes(reader.contains, writer.contains, path) &&
                       (reader.contained_count.max == SIZE_MAX || includes(writer.contains, reader.contains, path)),
                   path, "contains") &&
           require(reader.contained_count, writer.contained_count, path, "Contains");
  }

  static Rule rest_of(const JsonRule& rule) {
    return rule.other_properties != nullptr ? rule.other_properties : rule.unevaluated_properties;
  }

  // Returns the rules that the property of this name has to meet, at least one.
  JsonRule::List rules_for(const JsonRule& object, std::string_view name) {
    JsonRule::List rules;
    out_.budget.spend(1 + name.size() / 16);
    if (const auto named = object.properties.find(name); named != object.properties.end())
      rules.push_back(named->second);
    for (const auto& [pattern, rule] : object.pattern_properties)
      if (pattern->matches(name, out_.budget).value_or(false)) rules.push_back(rule);
    if (rules.empty()) rules.push_back(rest_of(object));
    return rules;
  }

  bool covers_property(const JsonRule& reader, const JsonRule& writer, const FieldPath& path) {
    const JsonRule::List written = rules_for(writer, path.name);
    const bool is_lenient = out_.is_lenient && !is_exact_;
    for (const Rule rule : rules_for(reader, path.name)) {
      if (std::ranges::any_of(written, [&](Rule one) { return tries(rule, one, path); })) continue;
      if (!writer.properties.contains(path.name) && includes(written.front(), nullptr, path))
        return is_lenient || out_.fail(path,
                                       "only the {} schema has the property, and the {} one allows any value for it, "
                                       "because it lacks \"additionalProperties\": false",
                                       out_.reader, out_.writer);
      if (is_lenient && rule == rest_of(reader) && rule->types == 0 && !writer.required.contains(path.name)) continue;
      covers(rule, written.front(), path);
      return false;
    }
    return true;
  }

  bool covers_properties(const JsonRule& reader, const JsonRule& writer, const FieldPath& path) {
    for (const auto& [name, rule] : reader.properties)
      if (!covers_property(reader, writer, path / name)) return false;
    for (const auto& [name, rule] : writer.properties)
      if (!reader.properties.contains(name) && !covers_property(reader, writer, path / name)) return false;
    out_.budget.spend(reader.pattern_properties.size() * writer.pattern_properties.size());
    const auto rule_of = [](const JsonRule& object, const JsonPattern* wanted) -> Rule {
      for (const auto& [pattern, rule] : object.pattern_properties)
        if (pattern->text == wanted->text) return rule;
      return nullptr;
    };
    for (const auto& [pattern, rule] : writer.pattern_properties) {
      const Rule same = rule_of(reader, pattern);
      if (!covers(same != nullptr ? same : rest_of(reader), rule, path / pattern->text)) return false;
    }
    for (const auto& [pattern, rule] : reader.pattern_properties) {
      if (rule_of(writer, pattern) != nullptr) continue;
      if (!covers(rule, rest_of(writer), path / pattern->text)) return false;
      for (const auto& other : writer.pattern_properties)
        if (!covers(rule, other.second, path / pattern->text)) return false;
    }
    return require(tries(rest_of(reader), rest_of(writer), path), path, "additionalProperties");
  }

  bool covers_objects(const JsonRule& reader, const JsonRule& writer, const FieldPath& path) {
    out_.budget.spend(reader.required.size());
    for (const std::string_view name : reader.required) {
      const auto named = reader.properties.find(name);
      if (!writer.required.contains(name) &&
          (is_exact_ || named == reader.properties.end() || !named->second->has_default))
        return out_.fail(path / name, "only the {} schema requires the property, and it has no default", out_.reader);
    }
    for (const auto& [name, rule] : reader.dependencies) {
      const auto same = writer.dependencies.find(name);
      if (!require(tries(rule, same == writer.dependencies.end() ? &writer : same->second, path, JsonRule::kObject),
                   path / name, "its dependency"))
        return false;
    }
    return require(reader.property_count, writer.property_count, path, "Properties") &&
           require(tries(reader.property_names, writer.property_names, path, JsonRule::kString), path, "propertyNames");
  }

  bool covers_parts(const JsonRule& reader, const JsonRule& writer, const FieldPath& path, unsigned types) {
    for (const Rule part : reader.all_of)
      if (!covers(part, &writer, path, types)) return false;
    if (!covers_by_branches(reader.any_of, writer, false, path, types) ||
        !covers_by_branches(reader.one_of, writer, true, path, types))
      return false;
    if (reader.negated != nullptr &&
        !require(writer.negated != nullptr && includes(writer.negated, reader.negated, path), path, "\"not\""))
      return false;
    if (reader.condition == nullptr) return true;
    const bool is_same = writer.condition != nullptr && includes(reader.condition, writer.condition, path) &&
                         includes(writer.condition, reader.condition, path);
    return covers(reader.if_met, is_same ? writer.if_met : &writer, path, types) &&
           covers(reader.if_unmet, is_same ? writer.if_unmet : &writer, path, types);
  }

  // Each case of the writer needs a branch, for each of its types.  In oneOf, no second branch may accept its values.
  bool covers_by_branches(const JsonRule::List& branches, const JsonRule& writer, bool is_one_of, const FieldPath& path,
                          unsigned types) {
    if (branches.empty()) return true;
    const bool uses_one_of = !writer.one_of.empty() && (is_one_of || writer.any_of.empty());
    const JsonRule::List cases = uses_one_of             ? writer.one_of
                                 : writer.any_of.empty() ? JsonRule::List{&writer}
                                                         : writer.any_of;
    for (const Rule one : cases) {
      for (unsigned type = 1; type < JsonRule::kAnyType; type *= 2) {
        if ((type & types & possible_types(one, path)) == 0) continue;
        const auto covers_case = [&](Rule branch) { return tries(branch, one, path, type); };
        const auto is_excluded = [&](Rule other) {
          const auto is_in_sibling = [&](Rule values) {
            return uses_one_of && values != nullptr && std::ranges::any_of(cases, [&](Rule sibling) {
                     return sibling != one && includes(sibling, values, path);
                   });
          };
          return are_disjoint(other, one, path, type) || is_in_sibling(other) ||
                 is_in_sibling(within_closed(other, one));
        };
        if (std::ranges::none_of(branches, covers_case)) {
          const auto has_type = [&](Rule branch) { return (possible_types(branch, path) & type) != 0; };
          if (std::ranges::count_if(branches, has_type) == 1)
            covers(*std::ranges::find_if(branches, has_type), one, path, type);
          return out_.fail(path, "no branch of the {} {} accepts every {} {}", out_.reader,
                           is_one_of ? "oneOf" : "anyOf", out_.writer, JsonRule::type_names(type));
        }
        if (is_one_of && std::ranges::count_if(branches, is_excluded) + 1 < std::ssize(branches))
          return out_.fail(path, "a value of the {} schema can fit two branches of the {} oneOf", out_.writer,
                           out_.reader);
      }
    }
    return true;
  }

  // Returns a rule that accepts at least the values of `rule` that `closed` accepts too, because it forbids the same
  // properties.  Returns null if `closed` allows any names.
  Rule within_closed(Rule rule, Rule closed) {
    const auto target_of = [this](Rule one) {
      for (; one->properties.empty() && one->all_of.size() == 1; one = one->all_of.front()) out_.budget.spend();
      return one;
    };
    rule = target_of(rule);
    closed = target_of(closed);
    const Rule forbidden = closed->other_properties;
    if (forbidden == nullptr || forbidden->types != 0 || !closed->pattern_properties.empty()) return nullptr;
    const auto [entry, is_new] = narrowed_.try_emplace({rule, closed});
    JsonRule& narrow = entry->second;
    if (!is_new) return &narrow;
    out_.budget.spend(sizeof(JsonRule) + 64 * (closed->properties.size() + rule->required.size()));  // About its bytes.
    narrow.types = rule->types;
    narrow.required = rule->required;
    narrow.other_properties = forbidden;
    for (const auto& [name, own] : closed->properties) {
      const auto named = rule->properties.find(name);
      const Rule rest = rule->pattern_properties.empty() ? rule->other_properties : nullptr;
      narrow.properties[name] = named != rule->properties.end() ? named->second : rest != nullptr ? rest : own;
    }
    return &narrow;
  }

  unsigned possible_types(Rule rule, const FieldPath& path) {
    out_.budget.spend();
    if (rule == nullptr) return JsonRule::kAnyType;
    unsigned types = rule->types;
    for (const Rule part : rule->all_of) types &= possible_types(part, path / "");
    return types;
  }

  bool are_disjoint(Rule reader, Rule writer, const FieldPath& path, unsigned types) {
    if (reader == nullptr) reader = &anything_;
    if (writer == nullptr) writer = &anything_;
    out_.budget.spend();
    types &= reader->types & writer->types;
    const auto excludes_values = [this](Rule one, Rule other) {
      return other->values && std::ranges::none_of(*other->values, [&](const auto& value) {
               return is_valid_json(one, *value.second, out_.budget);
             });
    };
    if (types == 0 || excludes_values(reader, writer) || excludes_values(writer, reader)) return true;
    if (std::ranges::any_of(reader->all_of, [&](Rule part) { return are_disjoint(part, writer, path / "", types); }) ||
        std::ranges::any_of(writer->all_of, [&](Rule part) { return are_disjoint(reader, part, path / "", types); }))
      return true;
    if (types != JsonRule::kObject) return false;
    const auto differs = [&](std::string_view name) {
      // An event is taken not to have the undeclared properties that another kind of event requires.
      if (!is_exact_ && !writer->properties.empty() && !writer->properties.contains(name) &&
          !writer->required.contains(name))
        return true;
      const Rule one = rules_for(*reader, name).front(), other = rules_for(*writer, name).front();
      const bool may_be_recursive = (possible_types(one, path) & possible_types(other, path)) == JsonRule::kObject;
      return !may_be_recursive && are_disjoint(one, other, path / "", JsonRule::kAnyType);
    };
    // Pydantic gives the tag of a union a default instead of requiring it.
    const auto has_other_tag = [&](const auto& property) {
      out_.budget.spend();
      const auto& [name, tag] = property;
      const auto other = tag->has_default && tag->values ? reader->properties.find(name) : reader->properties.end();
      return other != reader->properties.end() && other->second->values && excludes_values(other->second, tag);
    };
    return std::ranges::any_of(reader->required, differs) || std::ranges::any_of(writer->required, differs) ||
           (!is_exact_ && std::ranges::any_of(writer->properties, has_other_tag));
  }

  Comparison& out_;
  const JsonRule anything_{};
  bool is_exact_ = false;
  std::set<Question> assumed_, refuted_;
  std::vector<Question> assumptions_;  // In their order.
  std::map<std::pair<Rule, Rule>, JsonRule> narrowed_;
};

}  // namespace

void JsonSchema::compare(const PayloadSchema& writer, Comparison& comparison) const {
  if (!JsonComparison(comparison)
           .covers(&rules_.front(), &static_cast<const JsonSchema&>(writer).rules_.front(), Comparison::kTop) &&
      comparison.problems.empty())
    reject_schema("the {} schema may reject records of the {} one", comparison.reader, comparison.writer);
}

}  // namespace muir::server
