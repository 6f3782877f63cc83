#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/config/container/variable_lines.h"

namespace muir::server {

// The container images of Apache Kafka whose environment variables a broker can be configured with.
enum class ImageFamily : std::uint8_t {
  apache,     // apache/kafka
  confluent,  // confluentinc/cp-kafka
  bitnami,    // bitnami/kafka
};

std::string_view to_text(ImageFamily family);

// The image whose variables these are, and the variable that shows it; empty if none does.
struct FamilyChoice {
  ImageFamily family = ImageFamily::apache;
  std::string variable;
};

// Returns the family that `name` names, or for `auto` the one that the variables suggest: apache unless a variable is
// one of another image's.  Fails on any other name.
ConfigResult<FamilyChoice> choose_family(std::string_view name, const Environment& environment);

}  // namespace muir::server
