#pragma once

#include <optional>
#include <string>

#include "server/admin/console/api_arguments.h"
#include "server/client/pages/page_selection.h"
#include "server/client/pages/topic_range.h"
#include "server/client/search/record_filter.h"

namespace muir::server::console {

// The arguments of a request that reads or searches messages (docs/reference/http-api.md).
struct MessageQuery {
  std::optional<std::int32_t> partition;
  RangeBound from;
  RangeBound until;
  bool takes_newest = false;
  PageLimits limits;
  FilterOptions filter;
  RecordDecoder::Choice key_decoder{}, value_decoder{};

  static MessageQuery read(ApiArguments& arguments);
};

std::optional<std::int32_t> read_partition(ApiArguments& arguments);

// Returns PARTITION:OFFSET,... with one end of each span.  The partitions without a span keep their `earlier` offset.
std::string cursor_text(const OffsetSpans& spans, std::int64_t OffsetSpan::* end, ByPartition earlier);

}  // namespace muir::server::console
