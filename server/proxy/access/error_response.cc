#include "server/proxy/access/error_response.h"

namespace muir::server {
namespace {

using wire::EntityKind;

void copy_names(const MessagePart& element, const MessagePart& result) {
  for (const EntityKind kind : {EntityKind::topic_name, EntityKind::group, EntityKind::transactional_id,
                                EntityKind::coordinator_key, EntityKind::config_resource_name})
    result.set_text(kind, element.text(kind));
  if (const auto id = element.topic_id()) result.set_topic_id(*id);
  if (const auto index = element.partition_index()) result.set_partition_index(*index);
  for (const std::string_view name : {"resource_type", "producer_id"})
    if (const auto number = element.number(name)) result.set_number(name, *number);
}

void set_error(const MessagePart& result, const ApiErrorView& denial, const ErrorForm& form) {
  result.set_error_code(denial.code);
  // Without a message, the field keeps the default of its schema.
  if (denial.message) result.set_text(EntityKind::error_message, denial.message);
  for (const std::string_view name : form.unset) result.set_number(name, -1);
}

void refuse_elements(const MessagePart& of, const MessagePart& in, const ApiErrorView& denial, const ErrorForm& form) {
  const PartList elements = of.list(), results = in.results();
  if (!results.exists()) return;
  results.reset(elements.size());
  for (std::size_t i = 0; i < elements.size(); ++i) refuse_element(elements[i], results[i], denial, form);
}

}  // namespace

void refuse_element(const MessagePart& element, const MessagePart& result, const ApiErrorView& denial,
                    const ErrorForm& form) {
  copy_names(element, result);
  if (result.has_error_code()) return set_error(result, denial, form);
  refuse_elements(element, result, denial, form);
}

void refuse_request(const MessagePart& request, const MessagePart& response, const ApiErrorView& denial,
                    const ErrorForm& form) {
  if (form.place != ErrorPlace::results) set_error(response, denial, form);
  if (form.place == ErrorPlace::top_only || (form.place == ErrorPlace::outermost && response.has_error_code())) return;
  refuse_elements(request, response, denial, form);
}

}  // namespace muir::server
