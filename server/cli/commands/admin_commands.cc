#include "server/cli/commands/admin_commands.h"

#include "server/cli/commands/access_verbs.h"
#include "server/cli/commands/config_verbs.h"
#include "server/cli/commands/connection_verbs.h"
#include "server/cli/commands/deletion_verbs.h"
#include "server/cli/commands/group_verbs.h"
#include "server/cli/commands/node_verbs.h"
#include "server/cli/commands/schema_verbs.h"
#include "server/cli/commands/topic_verbs.h"

namespace muir::server {
namespace {

Command add_subject(const Command& program, const std::string& name, const std::string& description) {
  const Command subject = program.add_command(name, description);
  subject.require_command();
  return subject;
}

}  // namespace

AdminCommands::AdminCommands(const Command& program, const Command& config, const Command& config_options,
                             const Command& acl)
    : verbs_(std::make_unique<Verbs>()),
      cluster_(add_subject(program, "cluster", "Show, check and balance a cluster")) {
  add_cluster_verbs(*verbs_, cluster_);
  add_node_verbs(*verbs_, cluster_);
  const Command topic = add_subject(program, "topic", "Manage topics");
  add_topic_verbs(*verbs_, topic);
  add_deletion_verbs(*verbs_, topic);
  add_group_verbs(*verbs_, add_subject(program, "group", "Manage consumer, share and streams groups"));
  add_schema_verbs(*verbs_, add_subject(program, "schema", "Manage the schema registry"));
  add_user_verbs(*verbs_, add_subject(program, "user", "Manage SCRAM users"));
  add_connection_verbs(*verbs_, add_subject(program, "connection", "List and close the connections of clients"));
  add_quota_verbs(*verbs_, add_subject(program, "quota", "Manage the quotas of clients"));
  add_config_verbs(*verbs_, config, config_options);
  add_acl_verbs(*verbs_, acl);
}

AdminCommands::~AdminCommands() = default;

}  // namespace muir::server
