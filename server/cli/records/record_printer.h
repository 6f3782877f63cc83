#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/cli/records/json_record.h"
#include "server/cli/records/pack_format.h"
#include "server/cli/records/record_format.h"
#include "server/cli/target/cluster_target.h"
#include "server/client/search/record_filter.h"

namespace muir::server {

// The options of `muir consume` that select, decode and format records.
struct PrintOptions {
  std::string format;
  std::optional<std::string> key_delimiter;
  std::string delimiter = "\\n";
  bool prints_offset = false;
  bool prints_null = false;
  bool imitates_kafka = false;
  bool is_json = false;
  std::vector<std::string> deserializers;
  std::string registry_url;
  bool decodes = false;
  FilterOptions filter;

  void add_to(const Command& command);
};

// Turns the records that match a filter into text.
class RecordPrinter {
 public:
  // Takes the settings of the schema registry from `target`, if it decodes or searches.
  static ClientResult<RecordPrinter> create(const PrintOptions& options, ClusterTarget& target);

  // Appends the record if it matches, and returns whether it does.  Fails if it does not fit a pack format.  Bytes that
  // do not fit their schema are printed as they are, with a warning.
  ClientResult<bool> print(const RecordOrigin& origin, const wire::RecordView& record, std::string& out);

 private:
  static constexpr std::size_t kWarningsMax = 10;

  // Says how a key or a value is read.
  struct Reading {
    bool uses_schema = false;
    std::optional<PackFormat> pack;
  };

  RecordPrinter() = default;

  ClientResult<> choose_readings(const PrintOptions& options, ClusterTarget& target);
  const RecordDecoder& decoder_of(std::string_view topic);
  ClientResult<> unpack(const Reading& reading, const wire::NullableBytes& bytes, DecodedField& field) const;
  void warn_once(const RecordOrigin& origin, const wire::RecordView& record, const std::string& error);

  std::optional<RecordFormat> format_;  // Absent for JSON.
  std::string delimiter_;
  std::string_view null_text_;
  std::string_view empty_text_;
  Reading key_;
  Reading value_;
  std::optional<RecordFilter> filter_;
  std::shared_ptr<SchemaRegistry> registry_;
  std::map<std::string, RecordDecoder, std::less<>> decoders_;  // By topic.
  std::set<std::string> warnings_;
};

}  // namespace muir::server
