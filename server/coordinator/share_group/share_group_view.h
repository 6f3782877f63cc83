#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "server/coordinator/share_group/share_group.h"
#include "server/metadata/image/metadata_image.h"

namespace muir::server {

// A share group as it will be once the change of one member is stored.  A command decides on this view, because the
// group itself changes only afterwards.  All arguments outlive the view.
class ShareGroupView {
 public:
  // `metadata` is null if the member leaves.
  ShareGroupView(const ShareGroup& group, const MetadataImage& image, std::string_view member_id,
                 const ShareMemberMetadata* metadata)
      : group_(group), image_(image), member_id_(member_id), metadata_(metadata) {}

  // Returns the sorted names of the topics to which a member subscribes.
  std::vector<std::string_view> subscribed_topics() const;

  // Returns whether the target assignment has exactly the partitions that can be assigned.
  bool is_target_complete() const;

  // Returns the partitions of subscribed topics whose state is not initialized.
  SharedPartitions uninitialized_partitions() const;

  // Returns a new target assignment, by member id.
  std::map<std::string_view, SharedPartitions> assign() const;

  // Returns those of `partitions` to whose topics the changed member subscribes.
  SharedPartitions only_subscribed(SharedPartitions partitions) const;

 private:
  SharedPartitions assignable_partitions() const;
  std::set<Uuid> ids_of(const std::vector<std::string>& topics) const;

  const ShareGroup& group_;
  const MetadataImage& image_;
  const std::string_view member_id_;
  const ShareMemberMetadata* const metadata_;
};

}  // namespace muir::server
