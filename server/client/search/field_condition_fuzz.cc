// Any bytes as a condition and as the text that it searches.  In valid JSON it finds what a full parser finds.
#include <boost/json/parse.hpp>
#include <fuzzer/FuzzedDataProvider.h>

#include "server/client/search/field_condition.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using muir::server::FieldCondition;
  FuzzedDataProvider input(data, size);
  const bool ignores_case = input.ConsumeBool();
  const auto condition = muir::server::FieldExpression::parse(input.ConsumeRandomLengthString(), ignores_case);
  const std::string text = input.ConsumeRemainingBytesAsString(), list = '[' + text + ']';
  if (condition) static_cast<void>(condition->matches(text) || condition->matches(list));
  CHECK(muir::server::without_escapes(text).size() <= text.size());
  boost::system::error_code error;
  const boost::json::value parsed = boost::json::parse(list, error);
  if (!error) CHECK(FieldCondition::parse("[1]", false)->matches(list) == (parsed.get_array().size() > 1));
  return 0;
}
