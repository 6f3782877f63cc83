#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "server/request/response_memory.h"
#include "server/request/verdicts.h"
#include "wire/base/task.h"
#include "wire/codec/error_code.h"

namespace muir::server {

// Watches the list of results of a response, and counts each in a ResponseMemory.  The handler calls admit() before it
// appends a result.  Owner: the handler, whose request and response outlive it.
class ResponseList {
 public:
  // `results` is a field of `response`.
  template <class Response, class Entry>
  ResponseList(RequestContext& ctx, const Response& response, const std::vector<Entry>& results)
      : ResponseList(ctx, Response::table(), &response, &results) {}

  // Counts the results that were appended since the last call.  Returns whether there is room for one more, about the
  // thing with this name and type.
  bool admit(std::string_view name, int type = 0);

  // Returns the position of the first result about the same thing as the last admit(), if there is one.
  std::optional<std::size_t> earlier() const { return earlier_; }

  ResponseMemory& memory() { return memory_; }

  // Counts memory that the next result keeps alive but does not show.
  void add_hidden(std::size_t bytes) { memory_.add(bytes, earlier_.has_value()); }

 private:
  ResponseList(RequestContext& ctx, const wire::MessageTable& table, const void* response, const void* results);
  void count_new_results();

  ResponseMemory& memory_;
  const void* const results_;
  const wire::MessageTable& table_;
  const std::size_t offset_;  // Of results_ in the response.
  std::size_t counted_ = 0;
  std::map<std::pair<int, std::string_view>, std::size_t> positions_;
  std::optional<std::size_t> earlier_;
};

// Appends a result for each of `names` to `results`, a field of `response`.  `describe(name)` returns a Task of it,
// which takes about `microseconds`, and is called once for each different name.  When the response is full, the result
// is `refuse(name)`.
template <class Response, class Entry, class Describe, class Refuse>
Task<void> describe_each(RequestContext& ctx, const std::vector<std::string_view>& names, const Response& response,
                         std::vector<Entry>& results, std::size_t microseconds, Describe describe, Refuse refuse) {
  ResponseList list(ctx, response, results);
  std::size_t spent = microseconds;
  for (const std::string_view name : names) {
    if (ctx.budget.is_spent(spent)) co_await ctx.budget.next();
    spent = microseconds;
    if (!list.admit(name)) {
      results.push_back(refuse(name));
    } else if (const auto earlier = list.earlier()) {
      Entry copy = results[*earlier];
      results.push_back(std::move(copy));
      constexpr std::size_t kCopyMicroseconds = 50;
      spent = kCopyMicroseconds;
    } else {
      Entry described = co_await describe(name);
      results.push_back(std::move(described));
    }
  }
}

// Adds the client's permissions to the description of a group, unless that has an error.
template <class Entry>
Task<Entry> with_authorized_operations(RequestContext& ctx, std::string_view id, Task<Entry> describing) {
  Entry group = co_await describing;
  if (group.error_code != wire::ErrorCode::NONE) co_return group;
  co_await load_all_verdicts(ctx, auth::ResourceType::GROUP, id);
  group.authorized_operations = ctx.authorized_operations({auth::ResourceType::GROUP, id});
  co_return group;
}

// The differences between the APIs that describe groups.
struct GroupDescribing {
  bool is_enabled = true;                          // Otherwise each group gets UNSUPPORTED_VERSION.
  std::size_t microseconds = 4;                    // For one description.
  std::optional<std::string_view> full_message{};  // For the groups that the response has no room for.
};

// Returns an error for each of `ids` that the client may not describe, followed by `describe(ctx, id)` for the others.
template <class Response, class Request, class Describe>
Task<Response> describe_groups(RequestContext& ctx, const Request& request, const std::vector<std::string_view>& ids,
                               GroupDescribing api, Describe describe) {
  using wire::ErrorCode;
  using Entry = typename Response::DescribedGroup;
  Response response;
  const auto error = api.is_enabled ? ErrorCode::GROUP_AUTHORIZATION_FAILED : ErrorCode::UNSUPPORTED_VERSION;
  std::vector<std::string_view> authorized;
  for (const std::string_view id : ids) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    if (api.is_enabled && ctx.may_access_group(StoredGroupView(id)))
      authorized.push_back(id);
    else
      response.groups.push_back({.error_code = error, .group_id = id});
  }
  const auto describe_one = [&](std::string_view id) {
    if (!request.include_authorized_operations) return describe(ctx, id);
    return with_authorized_operations(ctx, id, describe(ctx, id));
  };
  const auto leave_out = [&api](std::string_view id) {
    return Entry{.error_code = ErrorCode::INVALID_REQUEST, .error_message = api.full_message, .group_id = id};
  };
  co_await describe_each(ctx, authorized, response, response.groups, api.microseconds, describe_one, leave_out);
  co_return response;
}

}  // namespace muir::server
