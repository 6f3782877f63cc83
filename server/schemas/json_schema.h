#pragma once

#include <cmath>
#include <deque>
#include <map>
#include <optional>
#include <set>

#include <boost/json/value.hpp>

#include "server/schemas/json_pattern.h"

namespace muir::server {

// The keywords of one schema object, in the form of the newest draft.  A null rule accepts everything.
struct JsonRule {
  enum Type : unsigned {
    kNull = 1,
    kBoolean = 2,
    kInteger = 4,
    kFraction = 8,
    kString = 16,
    kArray = 32,
    kObject = 64,
    kNumber = kInteger | kFraction,
    kAnyType = 127
  };
  using List = std::vector<const JsonRule*>;
  using Names = std::set<std::string_view>;

  struct Counts {
    bool has(std::size_t count) const { return min <= count && count <= max; }
    std::size_t min = 0, max = SIZE_MAX;
  };

  // A lower bound.  An upper one is that of the negated number.  A greater bound is stricter.
  struct Bound {
    bool admits(long double number) const { return is_exclusive ? number > value : number >= value; }
    auto operator<=>(const Bound&) const = default;
    long double value = -HUGE_VALL;
    bool is_exclusive = false;
  };

  // Finds the branches of a long anyOf or oneOf that a value may fit, by its constants or those of one property.
  struct BranchIndex {
    std::optional<std::string_view> property;
    std::map<std::string_view, List> by_value;
    List others;
  };

  static Type type_of(const boost::json::value& value);
  static std::string type_names(unsigned types);

  const JsonRule* item(std::size_t index) const {
    return index < first_items.size() ? first_items[index] : other_items;
  }

  unsigned types = kAnyType;
  bool has_default = false;
  std::optional<std::map<std::string, const boost::json::value*>>
      values;  // `enum` and `const`, by their comparable text.

  Bound minimum, negated_maximum;
  long double multiple_of = 0;
  Counts length;
  const JsonPattern* pattern = nullptr;

  List first_items;
  const JsonRule *other_items = nullptr, *contains = nullptr;
  Counts item_count, contained_count{.min = 1};
  bool has_unique_items = false;

  std::map<std::string_view, const JsonRule*> properties, dependencies;
  std::vector<std::pair<const JsonPattern*, const JsonRule*>> pattern_properties;
  const JsonRule *other_properties = nullptr, *property_names = nullptr;
  Names required;
  Counts property_count;

  List all_of, any_of, one_of;  // The first also has the target of $ref.
  std::unique_ptr<BranchIndex> any_of_index, one_of_index;
  const JsonRule *negated = nullptr, *condition = nullptr, *if_met = nullptr, *if_unmet = nullptr;
  const JsonRule *unevaluated_items = nullptr, *unevaluated_properties = nullptr;
};

// A JSON Schema of the drafts 4 to 2020-12.  It never fetches a URL, and does not check `format`.
class JsonSchema final : public PayloadSchema {
 public:
  static constexpr std::size_t kRulesMax = 20'000;
  static constexpr std::size_t kPatternsMax = 200;
  static constexpr std::size_t kLargePatternsMax = 8;

  explicit JsonSchema(std::span<const SchemaText> texts);  // Throws.

  std::string_view format() const override { return "json-schema"; }
  std::string text(Form form) const override;
  std::string_view record_name(ByteView payload) const override;
  bool has_field(std::string_view name) const override { return rules_.front().properties.contains(name); }
  std::size_t extra_bytes() const override { return rules_.size() * sizeof(JsonRule) + pattern_bytes_; }

 private:
  class Compiler;

  void validate(ByteView payload) const override;
  std::string decode(ByteView payload) const override;
  std::string encode(std::string_view json, std::string_view message) const override;
  void compare(const PayloadSchema& writer, Comparison& comparison) const override;

  std::string text_;
  std::deque<boost::json::value> documents_;  // The rest views them.
  std::deque<JsonRule> rules_;                // The first is the top level.
  std::map<std::string_view, JsonPattern> patterns_;
  std::size_t pattern_bytes_ = 0;
};

bool is_valid_json(const JsonRule* rule, const boost::json::value& value, StepBudget& budget);
bool is_multiple_of(long double number, long double divisor);

}  // namespace muir::server
