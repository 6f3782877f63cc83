#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/config/files/config_error.h"

namespace re2 {
class RE2;
}

namespace muir::server {

// The names and the allow list of Strimzi's metrics reporter.  Muir's own names are those of the JMX exporter, which
// differ.  Immutable.
class ReporterFormat {
 public:
  // Reads prometheus.metrics.reporter.allowlist.
  static ConfigResult<ReporterFormat> from(const ConfigMap& settings);

  // Returns the text of an Exposition with the reporter's names, and without the metrics that are not allowed.
  std::string convert(std::string_view exposition) const;

 private:
  bool allows(const std::string& name) const;
  void convert_family(std::string_view family, std::string& out) const;

  std::vector<std::shared_ptr<const re2::RE2>> allowed_;
};

}  // namespace muir::server
