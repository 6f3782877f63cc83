#include "server/registry/batch_check.h"

#include <fmt/core.h>

#include "server/schemas/schema_id.h"
#include "wire/record/batch.h"
#include "wire/record/compression.h"

namespace muir::server {

namespace {

constexpr std::size_t kShardDecompressedBytesMax = 256 << 10;
constexpr std::size_t kShardLookUpsMax = 100;
constexpr std::size_t kParsedBytesPerBatchMax = 256 << 20;

// Checks the keys or the values of one batch.
class PartCheck {
 public:
  PartCheck(const BatchCheck& check, bool is_key, const RegistryView& view, bool is_on_shard, BatchVerdict& verdict)
      : rules_(is_key ? check.rules.key : check.rules.value),
        topic_(check.topic),
        is_key_(is_key),
        view_(view),
        is_on_shard_(is_on_shard),
        verdict_(verdict) {}

  bool accepts(const wire::RecordView& record, std::int32_t index) {
    if (!rules_.checks_id || !(is_key_ ? record.key : record.value)) return true;
    const auto framed = FramedPayload::of(record, is_key_, buffer_);
    if (framed && !needs_parser() && is_remembered(*framed)) return true;
    const std::string why = framed ? problem_with(*framed) : "it does not begin with a schema id";
    if (why.empty()) return true;
    if (verdict_.count++ < BatchVerdict::kReasonsMax)
      verdict_.reasons.emplace_back(index, fmt::format("Invalid {}: {}", is_key_ ? "key" : "value", why));
    return false;
  }

 private:
  using Strategy = ValidationRules::Strategy;

  bool needs_parser() const { return rules_.checks_payload || rules_.strategy != Strategy::topic; }
  bool is_remembered(const FramedPayload& framed) const { return framed.id == last_.id && framed.guid == last_.guid; }

  RegistryState::Range versions_of(const FramedPayload& framed, const std::string* subject) {
    verdict_.needs_thread |= is_on_shard_ && ++look_ups_ > kShardLookUpsMax;
    return framed.guid.empty() ? view_.state.with_id("", framed.id, subject)
                               : view_.state.with_guid(framed.id_text(), subject);
  }

  std::string load_parser(const FramedPayload& framed) {
    last_ = {};
    const auto versions = versions_of(framed, nullptr);
    verdict_.has_unknown_id |= versions.empty();
    if (versions.empty()) return "is not registered";
    const StoredSchemaPtr& stored = versions.front().second;
    if (is_on_shard_) {
      parser_ = view_.parsed->find(stored);
      verdict_.needs_thread |= !parser_;
      return parser_ ? "" : "is not parsed yet";
    }
    if (!parsers_.contains(stored)) {
      if (spent_bytes_ > kParsedBytesPerBatchMax) return "is one of too many large schemas in one batch";
      parsers_.emplace(stored, view_.parsed->get(view_.state, stored, spent_bytes_));
    }
    const auto& parsed = parsers_.at(stored);
    if (parsed) parser_ = *parsed;
    return parsed ? "" : "cannot be parsed: " + parsed.error().message;
  }

  std::string problem_with(const FramedPayload& framed) {
    if (const std::string why = needs_parser() && !is_remembered(framed) ? load_parser(framed) : ""; !why.empty())
      return fmt::format("the schema {} {}", framed.id_text(), why);
    const std::string_view name = rules_.strategy != Strategy::topic
                                      ? parser_->record_name(framed.payload).substr(0, kSchemaNameBytesMax)
                                  : is_key_ ? "key"
                                            : "value";
    if (!is_remembered(framed) || name != last_name_) {
      const std::string subject =
          rules_.strategy == Strategy::record ? std::string(name) : std::string(topic_).append("-").append(name);
      if (const std::string target = view_.state.target_of(subject); versions_of(framed, &target).empty()) {
        verdict_.has_unknown_id = true;
        return fmt::format("the schema {} is not registered under the subject {}", framed.id_text(), subject);
      }
      last_ = framed;
      last_name_ = name;
    }
    if (!rules_.checks_payload) return "";
    const auto fits = parser_->check(framed.payload);
    return fits ? "" : fmt::format("it does not fit the schema {}: {}", framed.id_text(), fits.error().message);
  }

  const ValidationRules::Part rules_;
  const std::string_view topic_;
  const bool is_key_;
  const RegistryView& view_;
  const bool is_on_shard_;
  BatchVerdict& verdict_;
  std::string buffer_;
  FramedPayload last_;  // Its id is registered under the subject for last_name_.
  std::string_view last_name_;
  PayloadSchemaPtr parser_;
  std::map<StoredSchemaPtr, SchemaResult<PayloadSchemaPtr>> parsers_;
  std::size_t look_ups_ = 0, spent_bytes_ = 0;
};

}  // namespace

BatchVerdict BatchCheck::run(const RegistryView& view, ByteView batch, bool is_on_shard) const {
  static thread_local wire::Decompressor of_shard;
  std::optional<wire::Decompressor> of_call;  // Its buffer may become too large to keep.
  wire::Decompressor& decompressor = is_on_shard ? of_shard : of_call.emplace();
  if (is_on_shard && (rules.key.checks_payload || rules.value.checks_payload)) return {.needs_thread = true};
  const auto header = wire::BatchView::parse(batch);
  if (!header || !header->compression_is_known()) return {};
  const auto records = decompressor.read_all(header->compression(), header->records(),
                                             is_on_shard ? kShardDecompressedBytesMax : decompressed_bytes_max);
  if (!records && is_on_shard) return {.needs_thread = true};
  BatchVerdict verdict;
  if (records && header->compression() != wire::CompressionType::none)
    verdict.summary = wire::summarize_records(*header, *records);
  PartCheck keys(*this, true, view, is_on_shard, verdict), values(*this, false, view, is_on_shard, verdict);
  wire::RecordReader reader(*header, records ? *records : ByteView());
  wire::RecordView record;
  for (std::int32_t index = 0; reader.has_next() && !verdict.needs_thread; ++index) {
    if (const auto read = records ? reader.next(record) : records.error(); !read) {
      ++verdict.count;
      verdict.reasons.emplace_back(index, "The record cannot be read: " + read.error().message());
      break;
    }
    if (keys.accepts(record, index) && values.accepts(record, index)) continue;
    if (!rules.only_counts && verdict.count == BatchVerdict::kReasonsMax) break;
    verdict.needs_thread |= is_on_shard && verdict.count > BatchVerdict::kReasonsMax;
  }
  return verdict.count == 0 || header->crc_is_valid() ? verdict : BatchVerdict();
}

}  // namespace muir::server
