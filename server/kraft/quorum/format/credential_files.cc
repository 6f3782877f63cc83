#include "server/kraft/quorum/format/credential_files.h"

namespace muir::server {

bool holds_credentials(std::string_view path) {
  constexpr std::string_view kMetadataLogDirectory = "/__cluster_metadata-0/", kBootstrapFile = "bootstrap.checkpoint";
  const std::string_view name = path.substr(path.rfind('/') + 1);
  constexpr std::string_view kTenantsDirectory = "/__muir_tenants-0";  // Also while it moves or is deleted.
  return name.starts_with(kBootstrapFile) || path.find(kMetadataLogDirectory) != std::string_view::npos ||
         path.find(kTenantsDirectory) != std::string_view::npos;
}

}  // namespace muir::server
