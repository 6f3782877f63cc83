#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "auth/acl/acl.h"
#include "server/broker/links/mirror/mirror_pass.h"
#include "server/kraft/channel/controller_channel.h"
#include "server/metadata/image/client_quotas_image.h"
#include "wire/schema/incremental_alter_configs_request.h"

// ACLs, quotas, settings of groups and the records of a moving tenant follow the source in the same way.  The metadata
// has a hash of each item that a link has created, so that the link changes and removes only these.
namespace muir::server {

using MirrorKey = std::vector<std::string>;
using MirrorItems = std::map<MirrorKey, std::string>;
using MirrorEdits = std::map<MirrorKey, std::optional<std::string>>;  // No value: a removal.

// Makes a few edits, of which all or none are removals.  Fails with a final error if one is refused.
using MirrorWriter = Task<LinkResult<>> (*)(MirrorPass& pass, const MirrorEdits& edits);

// The first letter of a hash.
enum class MirrorKind : char { acl = 'a', group_setting = 'g', quota = 'q', own_state = 's', tenant_record = 't' };

// One kind of item on both sides, for one pass.
class ItemMirror {
 public:
  static constexpr std::size_t kItemsMax = 100'000;
  static constexpr std::size_t kBytesMax = 32 << 20;

  // `plural` names the items in messages.
  ItemMirror(MirrorPass& pass, MirrorKind kind, std::string_view plural) : pass_(pass), kind_(kind), plural_(plural) {}

  // Returns false beyond the limits, and reports that.  The caller then gives up.
  bool add_wanted(MirrorKey key, std::string value);
  void add_existing(MirrorKey key, std::string value) { existing_.emplace(std::move(key), std::move(value)); }

  const MirrorItems& wanted() const { return wanted_; }
  const MirrorItems& existing() const { return existing_; }
  bool is_from_link(const MirrorKey& key) const;

  // Returns the restriction that an edit is, if any, without its key and former value.
  using FindRestriction = std::optional<Restriction> (*)(const MirrorKey& key, const std::optional<std::string>& value);
  Task<LinkResult<>> apply(MirrorWriter write, FindRestriction find_restriction = nullptr);

 private:
  struct Plan;

  std::string hash_of(const MirrorKey& key) const;
  Plan make_plan(const ConfigMap& recorded, bool adopts) const;
  Task<LinkResult<>> prepare(const MirrorEdits& edits, FindRestriction find_restriction);
  Task<LinkResult<>> record(const std::vector<std::string>& hashes, bool is_from_link);

  MirrorPass& pass_;
  const MirrorKind kind_;
  const std::string_view plural_;
  MirrorItems wanted_;
  MirrorItems existing_;
  std::size_t wanted_bytes_ = 0;
};

// Returns the image with the ACLs and quotas of the link's scope.
MetadataImagePtr access_of_scope(const MirrorPass& pass);

// Sends a request to the controller.  The ACLs and quotas of a tenant go to its store instead.
Task<LinkResult<ControllerReply>> decide_in_scope(MirrorPass& pass, ControllerMessages messages);

// Does the same, and fails with the first error among the `results` of the response.  `request` outlives the call.
template <class Request, class Response, class Results>
Task<LinkResult<>> write_in_scope(MirrorPass& pass, const Request& request, Results Response::* results) {
  Response response;
  const auto reply = co_await decide_in_scope(pass, ControllerMessages(request, response));
  if (!reply) co_return reply.error();
  for (const auto& one : response.*results) {
    if (one.error_code == wire::ErrorCode::NONE) continue;
    std::string message(wire::name(one.error_code));
    message.append(" ").append(one.error_message.value_or(""));
    const bool is_passing =
        one.error_code == wire::ErrorCode::REQUEST_TIMED_OUT || one.error_code == wire::ErrorCode::NOT_CONTROLLER;
    co_return LinkError{printable_source_text(message), !is_passing};
  }
  co_return LinkResult<>();
}

// A key of `edits` has the stored name of a topic or group, and the name of a setting.  The request views them.
wire::IncrementalAlterConfigsRequest settings_request(ConfigResourceType type, const MirrorEdits& edits);

MirrorKey key_of_acl(const auth::Acl& acl);
auth::Acl acl_of_key(const MirrorKey& key);
// The last part of the key of a quota is its name, and the others name its clients.
ClientQuotaEntity entity_of_key(const MirrorKey& key);

Task<LinkResult<>> mirror_acls(MirrorPass& pass);
Task<LinkResult<>> mirror_quotas(MirrorPass& pass);
Task<LinkResult<>> mirror_group_settings(MirrorPass& pass);

}  // namespace muir::server
