#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "storage/stores/cloud/cloud_request.h"

namespace muir::storage {

// Prepares a text of a server for the log.  Servers repeat the secrets of a request, also escaped or in part.
class Redaction {
 public:
  static constexpr std::size_t kTextBytesMax = 600;

  Redaction() = default;
  // Collects the tokens and signatures of an authenticated request, and the key that has signed it.
  explicit Redaction(const CloudRequest& request, std::string_view key = "");

  // Returns one line of printable ASCII.  A word becomes `***` if it has a part of a secret, or looks like a signature.
  std::string clean(std::string_view text) const;

 private:
  void add(std::string_view secret);
  void add_parameters(const std::string& query);

  std::vector<std::string> secrets_;
};

}  // namespace muir::storage
