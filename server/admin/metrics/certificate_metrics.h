#pragma once

#include "auth/tls/tls_context.h"
#include "server/admin/metrics/metric_sources.h"
#include "server/runtime/metrics/exposition.h"

namespace muir::server {

// Writes when the certificates expire that this process presents on new connections.  `admin_tls` may be null.
// Blocks; on any thread but those of the shards.
void write_certificate_metrics(Exposition& out, const MetricSources& sources, const auth::TlsContext* admin_tls);

}  // namespace muir::server
