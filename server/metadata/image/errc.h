#pragma once

#include <type_traits>

#include <boost/system/error_category.hpp>
#include <boost/system/error_code.hpp>

namespace muir::server {

// Why a metadata record could not be applied.  Clients never get these errors: the node is older than the log that it
// reads, or the log is damaged.  The process stops, because it would serve wrong metadata otherwise.
enum class MetadataErrc {
  malformed_record = 1,  // The frame is too short or too long, or a field breaks its schema.
  unknown_frame,         // The frame version is not supported.
  unknown_record,        // A record type that Kafka does not have.
  unsupported_version,   // A record version or a feature level above the supported ones.
  unknown_topic,         // The record changes a topic or partition that the image does not hold.
  unknown_broker,        // The record changes a broker that is not registered with that epoch.
  unknown_controller,    // The record removes a controller that is not registered.
  duplicate_topic,       // A second topic of that name or id.
  invalid_value,         // A field holds a value outside its range, or two fields contradict each other.
  no_transaction,        // EndTransaction or AbortTransaction without BeginTransaction.
  nested_transaction,    // BeginTransaction within a metadata transaction.
};

const boost::system::error_category& metadata_category() noexcept;

inline boost::system::error_code make_error_code(MetadataErrc errc) noexcept {
  return {static_cast<int>(errc), metadata_category()};
}

}  // namespace muir::server

template <>
struct boost::system::is_error_code_enum<muir::server::MetadataErrc> : std::true_type {};
