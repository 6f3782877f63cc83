#include "server/cli/records/record_printer.h"

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "server/cli/command_line/printable_text.h"
#include "server/client/schemas/schema_registry.h"
#include "wire/codec/utf8.h"

namespace muir::server {
namespace {

std::string delimiter_in_format(const std::string& delimiter) {
  std::string text;
  for (const char letter : unescape_delimiter(delimiter)) text.append(letter == '%' || letter == '\\' ? 2 : 1, letter);
  return text;
}

std::string format_text(const PrintOptions& options) {
  if (!options.format.empty()) return options.format;
  const std::string between = delimiter_in_format(options.key_delimiter.value_or("\t"));
  return (options.prints_offset ? "%o" + between : "") + (options.key_delimiter ? "%k" + between : "") + "%s" +
         delimiter_in_format(options.delimiter);
}

}  // namespace

void PrintOptions::add_to(const Command& command) {
  const Command output = command.add_group("Output", 0, 0);
  output.add("-f,--format", format,
             "%s value, %k key, %h headers, %t topic, %p partition, %o offset, %T timestamp, %S %K %R sizes; "
             "\\n \\t \\xHH");
  output.add("-K,--key-delimiter", key_delimiter, "Print the key and this text before the value");
  output.add("-D,--delimiter", delimiter, "Print this text after each record").show_default();
  output.add_flag("-O,--print-offset", prints_offset, "Print the offset and the key delimiter first");
  output.add_flag("-Z,--null", prints_null, "Print NULL for a key or value that is null or empty");
  output.add_flag("--as-kafka-tool", imitates_kafka, "Print null and the final count as kafka-console-consumer does");
  output.add_flag("-J,--json", is_json, "Print each record as a JSON object on one line");
  add_output_option(output, is_json, "--output");
  output.add_flag("--decode", decodes, "Print Avro, Protobuf, JSON Schema and internal records as JSON");
  output
      .add("-r,--schema-registry", registry_url, "URL of a schema registry other than the cluster's; implies --decode")
      .not_empty();
  output.add("-s,--deserializer", deserializers, "[key=|value=] and avro, or a binary layout such as >q")
      .take_one_value();
  const Command search = command.add_group("Filter", 0, 0);
  search.add("--text", filter.text, "Print only records that contain this text").not_empty();
  search.add("--regex", filter.regex, "Print only records that match this regular expression").not_empty();
  search.add("--field", filter.field, "Print only records with this JSON field: tier=gold and price>9.5").not_empty();
  search.add("--in", filter.in, "Where to search: a list of key, value and headers; default: all").not_empty();
  search.add_flag("-i,--ignore-case", filter.ignores_case, "Ignore the case of letters");
}

ClientResult<RecordPrinter> RecordPrinter::create(const PrintOptions& options, ClusterTarget& target) {
  RecordPrinter printer;
  printer.delimiter_ = unescape_delimiter(options.delimiter);
  printer.empty_text_ = options.prints_null ? "NULL" : "";
  printer.null_text_ = options.imitates_kafka ? "null" : printer.empty_text_;
  if (options.is_json && !options.format.empty()) return client_error("-f cannot be used with JSON output");
  if (!options.is_json) {
    auto format = RecordFormat::parse(format_text(options));
    if (!format) return format.error();
    printer.format_ = std::move(*format);
  }
  if (!options.filter.is_empty()) {
    auto filter = RecordFilter::create(options.filter);
    if (!filter) return client_error("--" + filter.error().message);
    printer.filter_.emplace(std::move(*filter));
  } else if (!options.filter.in.empty() || options.filter.ignores_case) {
    return client_error("--in and --ignore-case need --text, --regex or --field");
  }
  if (const auto chosen = printer.choose_readings(options, target); !chosen) return chosen.error();
  return printer;
}

ClientResult<> RecordPrinter::choose_readings(const PrintOptions& options, ClusterTarget& target) {
  const std::string url_key = "schema.registry.url";
  ClientProperties& properties = target.properties();
  const bool has_url = !options.registry_url.empty() || properties.keys().contains(url_key);
  key_.uses_schema = value_.uses_schema =
      options.decodes || (!options.registry_url.empty() && options.deserializers.empty());
  for (std::string_view text : options.deserializers) {
    const bool is_for_key = text.starts_with("key="), is_for_value = text.starts_with("value=");
    if (is_for_key || is_for_value) text.remove_prefix(text.find('=') + 1);
    Reading reading{.uses_schema = text == "avro" || text == "protobuf" || text == "json-schema"};
    if (!reading.uses_schema) {
      auto pack = PackFormat::parse(text);
      if (!pack) return pack.error();
      reading.pack = std::move(*pack);
    }
    if (!is_for_value) key_ = reading;
    if (!is_for_key) value_ = reading;
  }
  const bool uses_schema = key_.uses_schema || value_.uses_schema;
  if (!uses_schema && !filter_) {
    if (!has_url) return {};
    for (const std::string_view key : RegistrySettings::kKeys) properties.take(std::string(key));
    properties.warn(url_key + " has no effect without --decode.");
    return {};
  }
  auto registry = target.take_registry(options.registry_url);
  if (!registry) return registry.error();
  registry_ = std::move(*registry);
  if (uses_schema && !has_url && !options.decodes && !registry_->client().call({}))
    return client_error(fmt::format("-s with a schema needs -r or {}, or a cluster with a registry", url_key));
  return {};
}

const RecordDecoder& RecordPrinter::decoder_of(std::string_view topic) {
  if (const auto found = decoders_.find(topic); found != decoders_.end()) return found->second;
  return decoders_.try_emplace(std::string(topic), topic, registry_).first->second;
}

ClientResult<> RecordPrinter::unpack(const Reading& reading, const wire::NullableBytes& bytes,
                                     DecodedField& field) const {
  if (!reading.pack || !bytes || bytes->empty()) return {};
  const auto text = reading.pack->unpack(as_text(*bytes));
  if (!text) return text.error();
  field.json = format_ ? *text : boost::json::serialize(boost::json::string(wire::replace_invalid_utf8(*text)));
  field.format = "unpacked";
  return {};
}

void RecordPrinter::warn_once(const RecordOrigin& origin, const wire::RecordView& record, const std::string& error) {
  if (error.empty() || warnings_.size() == kWarningsMax || !warnings_.insert(error).second) return;
  print_notice("muir consume", fmt::format("failed to decode records, first at offset {} of {}-{}: {}",
                                           record.offset.value, origin.topic, origin.partition, error));
}

ClientResult<bool> RecordPrinter::print(const RecordOrigin& origin, const wire::RecordView& record, std::string& out) {
  if (filter_) {
    const bool matches = filter_->matches(record, decoder_of(origin.topic));
    warn_once(origin, record, filter_->decoding_error());
    if (!matches) return false;
  }
  DecodedField key = key_.uses_schema ? decoder_of(origin.topic).key(record) : DecodedField();
  DecodedField value = value_.uses_schema ? decoder_of(origin.topic).value(record) : DecodedField();
  warn_once(origin, record, key.error);
  warn_once(origin, record, value.error);
  const auto of_key = unpack(key_, record.key, key), of_value = unpack(value_, record.value, value);
  if (!of_key || !of_value) {
    return client_error(fmt::format("the {} at offset {} of {}-{} does not fit -s: {}", of_key ? "value" : "key",
                                    record.offset.value, origin.topic, origin.partition,
                                    (of_key ? of_value : of_key).error().message));
  }
  if (!format_) {
    print_json_record(origin, record, key, value, out);
    out += delimiter_;
    return true;
  }
  const auto shown = [this](const wire::NullableBytes& bytes, const DecodedField& field) -> std::string_view {
    if (field.is_decoded()) return field.json;
    if (bytes && !bytes->empty()) return as_text(*bytes);
    return bytes ? empty_text_ : null_text_;
  };
  format_->print(origin.topic, origin.partition, record, shown(record.key, key), shown(record.value, value), out);
  return true;
}

}  // namespace muir::server
