#pragma once

#include "server/broker/links/import/import_plan.h"

namespace muir::server {

// Compares a plan with the coordinators of this cluster.  A conflict or a limit is a final error, with names.  The
// internal topics that the plan needs exist.
Task<LinkResult<>> find_import_conflicts(LinkContext& context, const LinkRecord& link, ImportPlan& plan);

}  // namespace muir::server
