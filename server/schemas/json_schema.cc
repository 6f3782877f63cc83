#include "server/schemas/json_schema.h"

#include <algorithm>

#include "server/schemas/json_locations.h"
#include "server/schemas/json_text.h"
#include "wire/codec/json_members.h"

namespace muir::server {

namespace {

constexpr std::pair<std::string_view, unsigned> kJsonTypes[] = {
    {"null", JsonRule::kNull},       {"boolean", JsonRule::kBoolean}, {"number", JsonRule::kNumber},
    {"integer", JsonRule::kInteger}, {"string", JsonRule::kString},   {"array", JsonRule::kArray},
    {"object", JsonRule::kObject}};

constexpr std::size_t kIndexedBranchesMin = 8, kReferenceStepsMax = 4;

// Returns `rule` or a target of its $ref, if that has `wanted`.
const JsonRule* rule_with(const JsonRule* rule, const auto& wanted) {
  for (std::size_t step = 0; rule != nullptr && step < kReferenceStepsMax; ++step) {
    if (wanted(*rule)) return rule;
    rule = rule->all_of.empty() ? nullptr : rule->all_of.front();
  }
  return nullptr;
}

// Returns the rule with the constants that `branch` allows, for the value or for this property of it.
const JsonRule* constants_of(const JsonRule* branch, std::optional<std::string_view> property) {
  if (property) {
    branch = rule_with(branch, [&](const JsonRule& one) { return one.properties.contains(*property); });
    if (branch != nullptr) branch = branch->properties.at(*property);
  }
  return rule_with(branch, [](const JsonRule& one) { return one.values.has_value(); });
}

// The best index leaves the fewest branches for a value.  `entries_left` limits the work and the memory for a schema.
std::unique_ptr<JsonRule::BranchIndex> index_branches(const JsonRule::List& branches, std::size_t& entries_left) {
  if (branches.size() < kIndexedBranchesMin) return nullptr;
  std::vector<std::optional<std::string_view>> properties{std::nullopt};
  if (const JsonRule* const last =
          rule_with(branches.back(), [](const JsonRule& one) { return !one.properties.empty(); }))
    for (const auto& [name, rule] : last->properties) {
      if (entries_left == 0) return nullptr;
      --entries_left;
      if (constants_of(rule, std::nullopt) != nullptr) properties.emplace_back(name);
    }
  std::unique_ptr<JsonRule::BranchIndex> best;
  std::size_t fewest = branches.size();
  for (const auto& property : properties) {
    auto index = std::make_unique<JsonRule::BranchIndex>(JsonRule::BranchIndex{property});
    std::size_t most = 0;
    for (const JsonRule* const branch : branches) {
      const JsonRule* const constants = constants_of(branch, property);
      const std::size_t entries = 1 + (constants == nullptr ? 0 : constants->values->size());
      if (entries > entries_left) return best;
      entries_left -= entries;
      if (constants == nullptr) {
        index->others.push_back(branch);
        continue;
      }
      for (const auto& [text, value] : *constants->values) {
        index->by_value[text].push_back(branch);
        most = std::max(most, index->by_value[text].size());
      }
    }
    if (most + index->others.size() >= fewest) continue;
    fewest = most + index->others.size();
    best = std::move(index);
  }
  return best;
}

}  // namespace

// Turns the schema objects into rules, one after the other, so that references need no recursion.
class JsonSchema::Compiler {
 public:
  using Json = boost::json::value;

  Compiler(JsonSchema& schema, std::span<const SchemaText> texts) : schema_(schema) {
    for (const SchemaText& one : texts)
      locations_.add_document(one.name, schema.documents_.emplace_back(read_json_text(one.text)));
    is_new_draft_ = json_members::text(schema.documents_.back(), "$schema").find("/draft/20") != std::string_view::npos;
  }

  void run() {
    for (rule_of(&schema_.documents_.back()); !waiting_.empty(); waiting_.pop_front()) {
      source_ = waiting_.front();
      compile(*rules_.at(source_));
    }
    for (const JsonRule& rule : schema_.rules_) check_progress(&rule, {});
    std::size_t entries_left = 5 * kRulesMax;
    for (JsonRule& rule : schema_.rules_) {
      rule.any_of_index = index_branches(rule.any_of, entries_left);
      rule.one_of_index = index_branches(rule.one_of, entries_left);
    }
  }

 private:
  JsonRule& new_rule() {
    if (schema_.rules_.size() == kRulesMax) reject_schema("it has more than {} schema objects", kRulesMax);
    return schema_.rules_.emplace_back();
  }

  const JsonRule* rule_of(const Json* source) {
    if (source == nullptr) return nullptr;
    JsonRule*& rule = rules_[source];
    if (rule == nullptr) {
      rule = &new_rule();
      waiting_.push_back(source);
    }
    return rule;
  }

  const Json* find(std::string_view key) const { return json_members::find(*source_, key); }
  void note_wrong(std::string_view key) { note_flaw(schema_.flaw_, "the keyword {} has a wrong value", key); }

  const Json* find(std::string_view key, bool (Json::*has_kind)() const noexcept) {
    const Json* const found = find(key);
    if (found == nullptr || (found->*has_kind)()) return found;
    note_wrong(key);
    return nullptr;
  }

  std::span<const boost::json::key_value_pair> members(std::string_view key) {
    const Json* const found = find(key, &Json::is_object);
    if (found == nullptr) return {};
    return {found->get_object().begin(), found->get_object().size()};
  }

  JsonRule::List rules(std::string_view key) {
    JsonRule::List list;
    if (const Json* const found = find(key, &Json::is_array))
      for (const Json& one : found->get_array()) list.push_back(rule_of(&one));
    return list;
  }

  JsonRule::Names names(const Json& list, std::string_view key) {
    JsonRule::Names found;
    for (const Json& name : list.get_array()) {
      if (name.is_string())
        found.insert(name.get_string());
      else
        note_wrong(key);
    }
    return found;
  }

  void read_counts(std::string_view noun, JsonRule::Counts& counts) {
    for (const auto& [word, count] : {std::pair("min", &counts.min), std::pair("max", &counts.max)}) {
      const std::string key = word + std::string(noun);
      const Json* const found = find(key, &Json::is_number);
      if (found == nullptr) continue;
      if (const auto number = json_integer(*found, 0, SIZE_MAX))
        *count = *number;
      else
        note_wrong(key);
    }
  }

  // In draft 4, the second keyword is a boolean.
  JsonRule::Bound bound(std::string_view key, std::string_view exclusive_key, int sign) {
    JsonRule::Bound found;
    const auto signed_value = [sign](const Json& number) { return sign * json_number(number).value_or(0); };
    if (const Json* const number = find(key, &Json::is_number)) found.value = signed_value(*number);
    if (const Json* const flag = find(exclusive_key); flag != nullptr && flag->is_bool())
      return {found.value, flag->get_bool()};
    const Json* const number = find(exclusive_key, &Json::is_number);
    return number == nullptr ? found : std::max(found, JsonRule::Bound{signed_value(*number), true});
  }

  const JsonPattern* pattern_of(std::string_view text) {
    const auto [at, is_new] = schema_.patterns_.try_emplace(text, text, large_patterns_ < kLargePatternsMax);
    const JsonPattern& pattern = at->second;
    if (schema_.patterns_.size() > kPatternsMax) reject_schema("it has more than {} patterns", kPatternsMax);
    if (!is_new) return &pattern;
    schema_.pattern_bytes_ += pattern.memory_bytes;
    if (pattern.memory_bytes == JsonPattern::kLargeBytes) ++large_patterns_;
    if (!pattern.error.empty()) note_flaw(schema_.flaw_, "a pattern is not valid: {}", pattern.error);
    if (!pattern.can_be_checked())
      schema_.warnings_.push_back(
          schema_message("The validation of payloads cannot check this pattern: {}", fmt::make_format_args(text)));
    return &pattern;
  }

  void compile(JsonRule& rule) {
    if (*source_ == false) rule.types = 0;
    if (!source_->is_object() && !source_->is_bool())
      note_flaw(schema_.flaw_, "a schema must be an object or a boolean, not {}", print_json(*source_));
    rule.has_default = find("default") != nullptr;
    for (const char* const key : {"$ref", "$dynamicRef", "$recursiveRef"}) {
      if (find(key, &Json::is_string) == nullptr) continue;
      const std::string_view uri = json_members::text(*source_, key);
      if (const Json* const target = locations_.find(*source_, uri))
        rule.all_of.push_back(rule_of(target));
      else if (uri.find("://json-schema.org/") == std::string_view::npos)
        note_flaw(schema_.flaw_, "{} is neither in the schema nor in its references", uri);
      if (!is_new_draft_) return;  // The older drafts ignore the other keywords.
    }
    compile_types(rule);
    compile_scalars(rule);
    compile_arrays(rule);
    compile_objects(rule);
    std::ranges::copy(rules("allOf"), std::back_inserter(rule.all_of));
    rule.any_of = rules("anyOf");
    rule.one_of = rules("oneOf");
    rule.negated = rule_of(find("not"));
    rule.condition = rule_of(find("if"));
    rule.if_met = rule_of(find("then"));
    rule.if_unmet = rule_of(find("else"));
  }

  void compile_types(JsonRule& rule) {
    const Json* const given = find("type");
    if (given == nullptr) return;
    rule.types = 0;
    for (const Json& name : given->is_array() ? json_members::list(*source_, "type") : std::span(given, 1)) {
      const auto* const known = std::ranges::find_if(
          kJsonTypes, [&](const auto& one) { return name.is_string() && name.get_string() == one.first; });
      if (known == std::end(kJsonTypes)) note_flaw(schema_.flaw_, "the type {} is unknown", print_json(name));
      rule.types |= known == std::end(kJsonTypes) ? JsonRule::kAnyType : known->second;
    }
  }

  void compile_scalars(JsonRule& rule) {
    if (const Json* const list = find("enum", &Json::is_array)) {
      auto& values = rule.values.emplace();
      for (const Json& one : list->get_array()) values.emplace(print_json(one, JsonOrder::comparable), &one);
    }
    if (const Json* const only = find("const")) {
      const std::string text = print_json(*only, JsonOrder::comparable);
      if (rule.values && !rule.values->contains(text)) rule.types = 0;
      rule.values.emplace().emplace(text, only);
    }
    rule.minimum = bound("minimum", "exclusiveMinimum", 1);
    rule.negated_maximum = bound("maximum", "exclusiveMaximum", -1);
    if (const Json* const divisor = find("multipleOf", &Json::is_number)) {
      rule.multiple_of = json_number(*divisor).value_or(0);
      if (rule.multiple_of <= 0) note_wrong("multipleOf");
    }
    read_counts("Length", rule.length);
    if (const Json* const pattern = find("pattern", &Json::is_string)) rule.pattern = pattern_of(pattern->get_string());
  }

  void compile_arrays(JsonRule& rule) {
    const bool is_tuple = find("items") != nullptr && find("items")->is_array();
    if (is_tuple || is_new_draft_) rule.first_items = rules(is_tuple ? "items" : "prefixItems");
    rule.other_items = rule_of(find(is_tuple ? "additionalItems" : "items"));
    rule.contains = rule_of(find("contains"));
    read_counts("Items", rule.item_count);
    const Json* const unique = find("uniqueItems", &Json::is_bool);
    rule.has_unique_items = unique != nullptr && unique->get_bool();
    if (!is_new_draft_) return;
    read_counts("Contains", rule.contained_count);
    rule.unevaluated_items = rule_of(find("unevaluatedItems"));
  }

  void compile_objects(JsonRule& rule) {
    for (const auto& one : members("properties")) rule.properties[one.key()] = rule_of(&one.value());
    for (const auto& one : members("patternProperties"))
      rule.pattern_properties.emplace_back(pattern_of(one.key()), rule_of(&one.value()));
    rule.other_properties = rule_of(find("additionalProperties"));
    rule.property_names = rule_of(find("propertyNames"));
    if (is_new_draft_) rule.unevaluated_properties = rule_of(find("unevaluatedProperties"));
    if (const Json* const list = find("required", &Json::is_array)) rule.required = names(*list, "required");
    read_counts("Properties", rule.property_count);
    for (const char* const key : {"dependencies", "dependentRequired", "dependentSchemas"}) {
      for (const auto& one : members(key)) {
        JsonRule& dependent = new_rule();
        if (one.value().is_array())
          dependent.required = names(one.value(), key);
        else
          dependent.all_of.push_back(rule_of(&one.value()));
        if (const JsonRule* const earlier = std::exchange(rule.dependencies[one.key()], &dependent))
          dependent.all_of.push_back(earlier);
      }
      if (!is_new_draft_) break;
    }
  }

  // A rule must not lead back to itself for the same value.
  void check_progress(const JsonRule* rule, const FieldPath& path) {
    if (rule == nullptr) return;
    const auto [is_done, is_new] = visited_.emplace(rule, false);
    if (!is_new && !is_done->second) reject_schema("it is circular: a $ref leads back to itself");
    if (!is_new) return;
    const JsonRule::List others{rule->negated, rule->condition, rule->if_met, rule->if_unmet};
    for (const auto* const list : {&rule->all_of, &rule->any_of, &rule->one_of, &others})
      for (const JsonRule* const next : *list) check_progress(next, path / "");
    for (const auto& [name, next] : rule->dependencies) check_progress(next, path / "");
    is_done->second = true;
  }

  JsonSchema& schema_;
  JsonLocations locations_;
  bool is_new_draft_ = false;  // 2019-09 or later.
  std::size_t large_patterns_ = 0;
  std::map<const Json*, JsonRule*> rules_;
  std::deque<const Json*> waiting_;
  const Json* source_ = nullptr;
  std::map<const JsonRule*, bool> visited_;
};

std::string JsonRule::type_names(unsigned types) {
  std::string names;
  if ((types & kFraction) != 0) types |= kNumber;
  for (const auto& [name, bits] : kJsonTypes) {
    if ((types & bits) != bits) continue;
    names.append(names.empty() ? "" : " or ").append(name);
    types &= ~bits;
  }
  return names;
}

JsonSchema::JsonSchema(std::span<const SchemaText> texts) {
  Compiler(*this, texts).run();
  text_ = canonical_json(texts.back().text);
}

std::string JsonSchema::text(Form form) const {
  return form == Form::normalized || form == Form::resolved ? print_json(documents_.back(), JsonOrder::sorted) : text_;
}

std::string_view JsonSchema::record_name(ByteView) const { return json_members::text(documents_.back(), "title"); }

// Printing the parsed value would round numbers.
std::string JsonSchema::decode(ByteView payload) const {
  read_json_record(as_text(payload));
  std::string text(as_text(payload));
  std::erase_if(text, [](char c) { return c == '\n' || c == '\r'; });
  return text;
}

std::string JsonSchema::encode(std::string_view json, std::string_view) const {
  read_json_record(json);
  return without_json_spaces(json);
}

}  // namespace muir::server
