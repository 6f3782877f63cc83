#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "server/client/connection/client_error.h"
#include "server/client/schemas/record_decoder.h"

namespace muir::server {

// The conditions of a search, as a user writes them.  A record must meet all that are not empty.
struct FilterOptions {
  std::string text;   // Is contained, without the spaces around it.  Or it is a comparison that holds as a `field`.
  std::string regex;  // Matches a part.  The syntax is RE2's.
  std::string field;  // PATH, or PATH and one of = != < <= > >= ~ and a value: customer.tier=gold, items[*].price>9.5.
  std::string in;     // A list of key, value and headers.  Empty: all three.  A header is searched as NAME=VALUE.
  bool ignores_case = false;
  // Limits the searched bytes of one record, multiplied by the size of the compiled regular expression.
  std::size_t regex_steps_max = SIZE_MAX;

  bool is_empty() const { return text.empty() && regex.empty() && field.empty(); }
};

// Selects records.  It searches the JSON of a key or value that can be decoded, and otherwise the bytes.
// Used on one thread.
class RecordFilter {
 public:
  static constexpr std::size_t kConditionBytesMax = 1000;

  // The error begins with the name of the wrong option.  Without conditions every record matches.
  static ClientResult<RecordFilter> create(const FilterOptions& options);

  RecordFilter(RecordFilter&&) noexcept;
  RecordFilter& operator=(RecordFilter&&) noexcept;
  ~RecordFilter();

  bool matches(const wire::RecordView& record, const RecordDecoder& decoder);

  // Returns why a key or value was first searched as bytes although it has a schema id, or an empty string.
  const std::string& decoding_error() const;
  // Returns whether `regex_steps_max` has ended the search of a record.
  bool has_cut_record() const;

 private:
  struct Conditions;

  explicit RecordFilter(std::unique_ptr<Conditions> conditions);

  std::unique_ptr<Conditions> conditions_;
};

}  // namespace muir::server
