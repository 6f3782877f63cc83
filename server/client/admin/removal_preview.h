#pragma once

#include <string>

#include "server/client/admin/configs.h"
#include "server/client/status/figure.h"

// These functions count the records that a change would remove.  Each returns
// {"offset_count", "can_be_undone", "text"}
// "can_be_undone" is null if that is not known.  The text has both, in sentences.
namespace muir::server::operations {

// For the deletion of the oldest `offset_count` offsets of a topic.  This and the next fail for a protected topic.
JsonResult preview_record_deletion(ClusterConnection& cluster, const std::string& topic, std::int64_t offset_count);

// Makes the checks of delete_topic(), and describes the topic.
JsonResult preview_topic_deletion(ClusterConnection& cluster, const std::string& topic, std::string_view accepted);

// For the keys of retention and compaction of a topic, or of the brokers.  Returns null if the change removes no
// record now.  The count is an upper bound, because only whole segments are removed.
JsonResult preview_config_change(ClusterConnection& cluster, const ConfigResource& resource,
                                 const ConfigChanges& changes);

}  // namespace muir::server::operations
