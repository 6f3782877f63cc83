#include "server/kraft/controller/topics/delete_topics.h"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "server/kraft/controller/configs/link_rules.h"
#include "server/kraft/controller/configs/system_topic_rules.h"
#include "server/kraft/controller/topics/deletion_notes.h"
#include "server/metadata/state/link_resources.h"
#include "server/metadata/state/protections.h"

namespace muir::server {
namespace {

using wire::ErrorCode;
using DeleteRequest = wire::DeleteTopicsRequest;
using DeleteResponse = wire::DeleteTopicsResponse;

// Things that were given: those given once, and those given again.
template <class T>
class Given {
 public:
  void add(const T& one) {
    if (!once_.insert(one).second) again_.insert(one);
  }
  std::set<T> once() const {
    auto left = once_;
    for (const auto& one : again_) left.erase(one);
    return left;
  }
  const std::set<T>& again() const { return again_; }

 private:
  std::set<T> once_;
  std::set<T> again_;
};

class Deletion {
 public:
  explicit Deletion(const DecideContext& context) : context_(context) {}

  Decision<DeleteResponse> decide(const DeleteRequest& request) {
    collect(request);
    for (const auto name : names_.again())
      answer(name, kZeroUuid, ApiError(ErrorCode::INVALID_REQUEST, "Duplicate topic name."));
    for (const auto& id : ids_.again())
      answer(std::nullopt, id, ApiError(ErrorCode::INVALID_REQUEST, "Duplicate topic id."));
    for (const auto& id : ids_.once()) resolve_id(id);
    for (const auto name : names_.once()) resolve_name(name);
    remove_resolved();
    return std::move(decision_);
  }

 private:
  void collect(const DeleteRequest& request) {
    for (const auto name : request.topic_names) names_.add(name);
    for (const auto& topic : request.topics) {
      const bool has_id = !topic.topic_id.is_zero();
      if (!topic.name && !has_id) {
        answer(std::nullopt, kZeroUuid,
               ApiError(ErrorCode::INVALID_REQUEST, "Neither topic name nor id were specified."));
      } else if (!topic.name) {
        ids_.add(topic.topic_id);
      } else if (!has_id) {
        names_.add(*topic.name);
      } else {
        answer(topic.name, topic.topic_id,
               ApiError(ErrorCode::INVALID_REQUEST, "You may not specify both topic name and topic id."));
      }
    }
  }

  void resolve_id(const Uuid& id) {
    const auto* topic = context_.image().topics.find(id);
    if (topic == nullptr) return answer(std::nullopt, id, ApiError::with_default_message(ErrorCode::UNKNOWN_TOPIC_ID));
    const auto name = decision_.texts.keep(topic->name.name);
    if (context_.permissions().may_delete_topic(name)) {
      doomed_.emplace(id, name);
      return;
    }
    const bool is_visible = context_.permissions().may_describe_topic_to_delete(name);
    answer(is_visible ? std::optional(name) : std::nullopt, id,
           ApiError::with_default_message(ErrorCode::TOPIC_AUTHORIZATION_FAILED));
  }

  void resolve_name(std::string_view name) {
    const auto* topic = context_.image().topics.find(StoredTopicView{name});
    // Without permission nobody learns whether the topic exists.
    if (!context_.permissions().may_describe_topic_to_delete(name) ||
        (topic != nullptr && !context_.permissions().may_delete_topic(name)))
      return answer(name, kZeroUuid, ApiError::with_default_message(ErrorCode::TOPIC_AUTHORIZATION_FAILED));
    if (topic == nullptr)
      return answer(name, kZeroUuid, ApiError::with_default_message(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION));
    const auto id = topic->id;
    if (!ids_.again().contains(id) && doomed_.emplace(id, name).second) return;
    doomed_.erase(id);
    answer(name, id,
           ApiError(ErrorCode::INVALID_REQUEST, "The provided topic name maps to an ID that was already supplied."));
  }

  void remove_resolved() {
    RecordBatch records, notes = RecordBatch::unlimited();
    std::map<Uuid, ApiError> refused;
    for (const auto& [id, name] : doomed_) {
      const TopicImage& topic = *context_.image().topics.find(id);
      auto error = problem_with_linked_deletion(context_.image(), topic);
      if (!error.failed()) error = problem_with_system_deletion(context_.image(), topic);
      if (auto why = protection_of(context_.image(), name); why && !error.failed())
        error = ApiError(ErrorCode::POLICY_VIOLATION, std::move(*why));
      if (!error.failed()) error = context_.charge_mutation(topic.partitions.size());
      if (error.failed()) {
        refused.emplace(id, std::move(error));
        continue;
      }
      note_deleted_topic(context_, topic, notes);
      write_topic_removal(context_.image(), id, records);
    }
    const ApiError problem = problem_with_notes(notes, records);
    for (const auto& [id, name] : doomed_) {
      const auto found = refused.find(id);
      answer(name, id, found != refused.end() ? found->second : problem);
    }
    if (problem.failed()) return;
    decision_.records = notes.take();
    std::ranges::move(records.take(), std::back_inserter(decision_.records));
  }

  void answer(std::optional<std::string_view> name, const Uuid& id, const ApiError& error) {
    auto& result = decision_.response.responses.emplace_back();
    result.name = name;
    result.topic_id = id;
    result.error_code = error.code;
    result.error_message = decision_.texts.keep(error.message);
  }

  const DecideContext& context_;
  Decision<DeleteResponse> decision_;
  Given<std::string_view> names_;
  Given<Uuid> ids_;
  std::map<Uuid, std::string_view> doomed_;
};

// A broker deletes the topic of a link with the link, also if clients may delete no topics.
bool deletes_link_topic(const DecideContext& context, const DeleteRequest& request) {
  if (!request.topic_names.empty() || request.topics.size() != 1) return false;
  const auto& wanted = request.topics.front();
  const TopicImage* const topic = context.image().topics.find(wanted.topic_id);
  return is_link_topic(topic != nullptr ? std::string_view(topic->name.name) : wanted.name.value_or(""));
}

// With delete.topic.enable=false.
Decision<DeleteResponse> refuse_all_deletions(const DeleteRequest& request, std::int16_t version) {
  Decision<DeleteResponse> decision;
  const auto code = version < 3 ? ErrorCode::INVALID_REQUEST : ErrorCode::TOPIC_DELETION_DISABLED;
  const auto answer = [&](std::optional<std::string_view> name, const Uuid& id) {
    auto& result = decision.response.responses.emplace_back();
    result.name = name;
    result.topic_id = id;
    result.error_code = code;
  };
  for (const auto name : request.topic_names) answer(name, kZeroUuid);
  for (const auto& topic : request.topics) answer(topic.name, topic.topic_id);
  return decision;
}

}  // namespace

Decision<DeleteResponse> decide_delete_topics(const DecideContext& context, const DeleteRequest& request) {
  if (!context.settings.delete_topic_enable && !deletes_link_topic(context, request))
    return refuse_all_deletions(request, context.request.api_version);
  return Deletion(context).decide(request);
}

}  // namespace muir::server
