#pragma once

#include <cmath>
#include <deque>
#include <map>
#include <optional>
#include <set>

#include <boost/json/value.hpp>

#include "server/schemas/walk.h"

namespace re2 {
class RE2;
}

namespace muir::server {

// A regular expression of a schema.
struct JsonPattern {
  // Returns nothing if RE2 cannot run it, for example because it looks ahead.
  std::optional<bool> matches(std::string_view subject, StepBudget& budget) const;

  std::string_view text;
  std::shared_ptr<const re2::RE2> compiled;
};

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
  const JsonRule *negated = nullptr, *condition = nullptr, *if_met = nullptr, *if_unmet = nullptr;
  const JsonRule *unevaluated_items = nullptr, *unevaluated_properties = nullptr;
};

// A JSON Schema of the drafts 4 to 2020-12.  It never fetches a URL, and does not check `format`.
class JsonSchema final : public PayloadSchema {
 public:
  static constexpr std::size_t kRulesMax = 20'000;
  static constexpr std::size_t kPatternsMax = 200;
  static constexpr std::size_t kPatternBytesMax = 128 << 10;

  explicit JsonSchema(std::span<const SchemaText> texts);  // Throws.

  std::string_view format() const override { return "json-schema"; }
  std::string text(Form form) const override;
  std::string_view record_name(ByteView payload) const override;
  std::size_t extra_bytes() const override {
    return rules_.size() * sizeof(JsonRule) + patterns_.size() * kPatternBytesMax;
  }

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
};

bool is_valid_json(const JsonRule* rule, const boost::json::value& value, StepBudget& budget);
bool is_multiple_of(long double number, long double divisor);

}  // namespace muir::server
