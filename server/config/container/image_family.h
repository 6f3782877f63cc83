#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/config/container/container_files.h"

namespace muir::server {

// The container images of Apache Kafka whose environment variables a broker can be configured with.
enum class ImageFamily : std::uint8_t {
  apache,     // apache/kafka
  confluent,  // confluentinc/cp-kafka
  bitnami,    // bitnami/kafka
};

std::string_view to_text(ImageFamily family);

// Returns the first variable that only bitnami/kafka has, or "".
std::string find_variable_of_bitnami(const Environment& environment);

// The image that a container was configured for.
struct FamilyChoice {
  ImageFamily family = ImageFamily::apache;
  std::string variable;                // The variable that shows it, if any.
  bool has_bitnami_leftovers = false;  // `auto` has chosen another image although a variable of bitnami/kafka is set.
};

// Returns the family that `name` names.  For `auto`, the variables with the node's roles and listeners decide, or the
// place of a mounted file.  Other variables count only without these, because compose files often keep some of an
// earlier image.  Fails on any other name, and if the choice would ignore users or certificates.
ConfigResult<FamilyChoice> choose_family(std::string_view name, const Environment& environment,
                                         const ContainerFiles& files);

}  // namespace muir::server
