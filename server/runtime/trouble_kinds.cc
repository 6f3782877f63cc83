#include "server/runtime/trouble_kinds.h"

namespace muir::server {
namespace {

using std::chrono::seconds;

constexpr TroubleKind kTroubleKinds[] = {
    {Job::audit_log, "audit-log", "Lines of the audit log of a tenant are lost.",
     "Make room in the folder of the audit files, or correct its permissions.", seconds{0}, seconds{300}},
    {Job::compaction, "compaction", "A log is not compacted, and grows.",
     "Remove the cause that the message names. If the trouble stays, restart the broker.", seconds{10}, seconds{120}},
    {Job::coordinator, "coordinator", "The groups or transactions of a partition of an internal topic are not loaded.",
     "Give the partition another leader, and check the disk of this broker.", seconds{10}, seconds{0}},
    {Job::cruise_control, "cruise-control", "Cruise Control gets no metrics from this broker.",
     "Check its topic, and the cruise.control.metrics settings.", seconds{10}, seconds{300}},
    {Job::damaged_records, "damaged-records",
     "No running replica has damaged records intact, so consumers cannot read them.",
     "Start all brokers with a replica of the partition. Otherwise restore the file from a backup.", seconds{0},
     seconds{3600}},
    {Job::encryption_key, "encryption-key", "The partitions of a tenant are unavailable on this broker.",
     "Give the key source the right key of the tenant.", seconds{0}, seconds{0}},
    {Job::full_disk, "full-disk", "A log directory rejects records.",
     "Free some space, shorten a retention, or move replicas.", seconds{0}, seconds{60}},
    {Job::issuer_keys, "issuer-keys", "Clients whose tokens have a new signing key cannot connect.",
     "Check that this node reaches the JWKS endpoint of the issuer.", seconds{10}, seconds{900}},
    {Job::key_rotation, "key-rotation", "This broker still needs an earlier key of a tenant.",
     "Keep the earlier key, and remove the cause that the message names.", seconds{10}, seconds{0}},
    {Job::key_source, "key-source",
     "The key of a tenant is only in memory. After a restart its partitions are unavailable.",
     "Repair the key source, for example renew its token, before you restart a broker.", seconds{0}, seconds{0}, true},
    {Job::link, "link", "A link does not copy everything, or cannot be switched.", "Run muir link status for the link.",
     seconds{10}, seconds{0}},
    {Job::log_dir, "log-dir", "A log directory is offline, with all its replicas.",
     "Repair or replace the disk, and restart the broker."},
    {Job::log_gap, "log-gap", "A replica lacks records that it has not yet got from the others.",
     "Start the brokers that the message names.", seconds{3}, seconds{0}, true},
    {Job::metadata_snapshot, "metadata-snapshot", "The metadata log grows, and a start takes longer.",
     "Check the space and the disk of metadata.log.dir.", seconds{0}, seconds{0}},
    {Job::oauth_token, "oauth-token", "This node cannot open new connections to others after its token has expired.",
     "Check the token endpoint and the credentials of the node.", seconds{10}, seconds{300}, true},
    {Job::proxy_tenant, "proxy-tenant",
     "A proxy does not serve a tenant, does not protect its name, or has not deleted it.",
     "Do what the line Found a problem with tenants in the log of the proxy says.", seconds{3}, seconds{0}},
    {Job::replication, "replication", "A follower does not store the records of its leader.",
     "Remove the cause that the message names.", seconds{10}, seconds{60}},
    {Job::revocation_list, "revocation-list", "A listener may accept certificates that were revoked recently.",
     "Put a current list of each CA into the file of muir.ssl.crl.location."},
    {Job::tenant_address, "tenant-address", "Clients of a tenant cannot connect to some or all brokers.",
     "Give the tenant the certificate or the setting that the message names."},
    {Job::tenants, "tenants",
     "This broker does not learn changes of tenants. After a restart it rejects their clients.",
     "Give __muir_tenants a leader. Its creation needs offsets.topic.replication.factor brokers.", seconds{5},
     seconds{0}, true},
    {Job::tiered_deletion, "tiered-deletion", "Expired segments stay in the tiered store.",
     "Check the store, and the permission to delete objects.", seconds{3}, seconds{120}},
    {Job::tiered_metadata, "tiered-metadata", "No segment is uploaded or expired, and remote reads may fail.",
     "Give __remote_log_metadata leaders and enough in-sync replicas, and let the brokers use it.", seconds{10},
     seconds{120}},
    {Job::tiered_read, "tiered-read", "Consumers and new replicas do not get records from the tiered store.",
     "Check the store and its credentials. muir tiered check lists missing objects.", seconds{3}, seconds{120}, true},
    {Job::tiered_upload, "tiered-upload",
     "Segments are not uploaded, so the disks fill up. A broker may fail to start without its store.",
     "Check the store and its credentials, or the topic that the message names.", seconds{3}, seconds{0}, true},
    {Job::transaction_markers, "transaction-markers", "Transactions do not end, so read_committed consumers wait.",
     "Give the partition that the message names a leader and enough in-sync replicas.", seconds{10}, seconds{60}},
    {Job::transit_token, "transit-token", "This broker gets no keys from Vault after its token has expired.",
     "Check the server, and the role and secret in muir.encryption.transit.auth.*.", seconds{3}, seconds{0}},
    {Job::unapplied_file, "unapplied-file", "The changes of a file do not apply, so removed users keep their access.",
     "Correct the file that the message names."},
    {Job::usage_history, "usage-history", "Periods of usage do not become final, and deleted tenants are not removed.",
     "Give __muir_usage a leader and enough in-sync replicas.", seconds{10}, seconds{60}},
};

}  // namespace

std::span<const TroubleKind> trouble_kinds() { return kTroubleKinds; }

}  // namespace muir::server
