#include "server/metadata/image/acls_image.h"

#include <utility>

#include "auth/acl/acl_fields.h"
#include "server/metadata/image/errc.h"
#include "server/metadata/image/metadata_changes.h"

namespace muir::server {

Result<> AclsImage::apply(const wire::AccessControlEntryRecord& record, MetadataChanges& changes) {
  auth::Acl acl = auth::acl_of(record, record);
  if (const auto* replaced = entries_.find(record.id)) index_.remove(**replaced);
  index_.add(acl);
  entries_.set(record.id, Cow<auth::Acl>(std::move(acl)));
  changes.acls = true;
  return ok();
}

Result<> AclsImage::apply(const wire::RemoveAccessControlEntryRecord& record, MetadataChanges& changes) {
  const auto* removed = entries_.find(record.id);
  if (removed == nullptr) return make_error_code(MetadataErrc::invalid_value);
  index_.remove(**removed);
  entries_.erase(record.id);
  changes.acls = true;
  return ok();
}

}  // namespace muir::server
