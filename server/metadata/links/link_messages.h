#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/metadata/links/link_record.h"
#include "server/metadata/links/written_ranges.h"

// The bodies of the calls of operators and proxies.  Topics and groups have their stored names at the destination.
namespace muir::server {

// The verbs `create`, `check`, `alter`, `resume` and `reverse`.  A `check` without settings examines an existing link.
struct LinkDefinition {
  ConfigMap settings;                 // For `alter`, an empty value removes a key.
  bool is_confirmed = false;          // Without it `reverse` only returns its plan.
  bool skips_check = false;           // `alter` stores a login without trying it.
  bool accepts_loss = false;          // `resume` follows a source that has lost data.
  std::vector<std::string> accepted;  // The link keeps these codes of dangers, which then stop nothing.
};
BOOST_DESCRIBE_STRUCT(LinkDefinition, (), (settings, is_confirmed, skips_check, accepts_loss, accepted))

enum class LinkSeverity : std::uint8_t { note, warning, error };  // An error prevents the link or the switch.
BOOST_DESCRIBE_ENUM(LinkSeverity, note, warning, error)

// `check` and `create` return a list of these.
struct LinkFinding {
  LinkSeverity severity = LinkSeverity::note;
  std::string code;  // Stable, for scripts: `passwords`, `unknown-setting`, `old-client`, ...
  std::string subject;
  std::string message;
};
BOOST_DESCRIBE_STRUCT(LinkFinding, (), (severity, code, subject, message))

// `switch` and `failover` return a LinkStatus when they have begun.  The broker finishes them without the caller.
struct SwitchOptions {
  std::int64_t watch_ms = 5'000;             // How long to look for writers that avoid the proxies.
  std::int64_t hold_ms_max = 8'000;          // A longer hold cancels the switch.
  std::vector<std::string> without_proxies;  // The operator declares that these proxies have stopped.
  bool needs_no_proxy = false;               // The clients are stopped.
  std::vector<std::string> proxy_hosts;      // Further addresses that the source sees for proxies.  `*` is any.
  std::vector<std::string> accepted;         // Findings that do not cancel the switch: CODE or CODE:SUBJECT.
  bool skips_offline = false;                // A promotion does not wait for partitions that take no writes.
};
BOOST_DESCRIBE_STRUCT(SwitchOptions, (),
                      (watch_ms, hold_ms_max, without_proxies, needs_no_proxy, proxy_hosts, accepted, skips_offline))

// The verb `delete`.  A link that has copies is deleted only with them.
struct LinkDeletion {
  bool deletes_copies = false;
};
BOOST_DESCRIBE_STRUCT(LinkDeletion, (), (deletes_copies))

// The verb `source`, by which a destination informs a source that is Muir.
struct SourceNotice {
  std::int64_t generation = 0;
  std::optional<bool> has_standby;  // The source tells this to proxies that cannot reach the destination.
  std::vector<Uuid> closed_topics;
};
BOOST_DESCRIBE_STRUCT(SourceNotice, (), (generation, has_standby, closed_topics))

enum class UseKind : std::uint8_t { login, read, write, group, transactional_id };
BOOST_DESCRIBE_ENUM(UseKind, login, read, write, group, transactional_id)

// Something that the source has recently allowed to a client of a proxy.  Names are those that the proxy forwards.
struct ClientUse {
  UseKind kind = UseKind::login;
  std::string name;             // A mechanism, group, transactional id, topic, or `@` and the id of a topic.
  std::string user;             // Empty if the proxy authenticates for the client, or cannot read the name.
  std::string member;           // The client's member id in the group, if it has one.
  std::int32_t timeout_ms = 0;  // The session or transaction timeout, if the request has one.

  auto operator<=>(const ClientUse&) const = default;
};
BOOST_DESCRIBE_STRUCT(ClientUse, (), (kind, name, user, member, timeout_ms))

// The records that a proxy has forwarded to one partition since the phase `watching` began.
struct ForwardedWrites {
  std::string topic;  // As in ClientUse.
  std::int32_t partition = 0;
  WrittenRanges offsets;
  bool is_uncertain = false;  // The source has not told the offsets of some, as with acks=0.
};
BOOST_DESCRIBE_STRUCT(ForwardedWrites, (), (topic, partition, offsets, is_uncertain))

// The verb `poll`.  It registers the proxy, and returns when the link's version exceeds `version`, or after `wait_ms`.
struct ProxyPoll {
  std::string id;
  std::string incarnation;
  std::int64_t version = -1;
  std::int64_t wait_ms = 0;
  std::int64_t applied = -1;  // The phase_version in effect.  For a hold: no write is in flight, and none will be.
  bool is_leaving = false;    // The proxy forwards nothing any more.  Removes its registration.
  std::string problem;        // Why it could not serve clients from the destination, if so.
  std::vector<std::string> addresses;      // Its own IP addresses on connections to the source.
  std::vector<std::int64_t> producer_ids;  // With a confirmed hold: those forwarded since `watching`; -1 for none.
  std::vector<std::string> old_clients;    // A line for each client that uses a version which Kafka 4 has removed.
  std::int64_t held_ms = 0;                // The length of its last finished hold.

  bool knows_clients = false;  // False for earlier releases, and beyond the limits.  The two lists are incomplete then.
  std::optional<std::vector<ClientUse>> uses;  // Missing: those of the last report.
  std::vector<ForwardedWrites> writes;         // With a confirmed hold.
  // The user as whom it forwards to the destination.  Empty: unknown.  Missing: the broker adds the user of this call.
  std::optional<std::string> user;
  std::optional<std::string> host;  // Likewise, the address that the destination sees for its clients.
};
BOOST_DESCRIBE_STRUCT(ProxyPoll, (),
                      (id, incarnation, version, wait_ms, applied, is_leaving, problem, addresses, producer_ids,
                       old_clients, held_ms, knows_clients, uses, writes, user, host))

struct ProxyOrder {
  LinkPhase phase = LinkPhase::none;
  std::int64_t version = 0;
  std::int64_t phase_version = 0;
  std::int64_t generation = 0;
  bool has_standby = false;  // This cluster is in use, as far as it knows, and the link keeps its standby.
};
BOOST_DESCRIBE_STRUCT(ProxyOrder, (), (phase, version, phase_version, generation, has_standby))

struct LinkLag {
  std::int64_t records = 0;
  std::int64_t bytes = 0;  // An estimate.
  std::int64_t ms = 0;     // The time since the copy last had everything that the source had.
};
BOOST_DESCRIBE_STRUCT(LinkLag, (), (records, bytes, ms))

struct CopyStatus {
  std::string topic;
  std::int32_t partitions = 0;
  LinkLag lag;
  std::string problem;
};
BOOST_DESCRIBE_STRUCT(CopyStatus, (), (topic, partitions, lag, problem))

struct ProxyStatus {
  std::string id;
  std::int64_t silent_ms = -1;  // -1: this driver has not heard of it.
  bool is_current = false;      // It has applied the phase.
  std::int64_t held_ms = 0;
  std::string problem;
};
BOOST_DESCRIBE_STRUCT(ProxyStatus, (), (id, silent_ms, is_current, held_ms, problem))

// `status` returns one.  `list` returns one for each link, without `topics`.
struct LinkStatus {
  std::string name;
  LinkPhase phase = LinkPhase::none;
  std::int64_t version = 0;
  std::int64_t generation = 0;
  std::int32_t driver = -1;  // A broker.
  ConfigMap settings;        // Without secrets.
  std::string step;          // Set while a switch is in progress.
  std::string cancellation;  // Why the last switch was cancelled.
  std::int64_t pause_ms = -1;
  bool is_measured = false;  // The lag covers every partition.
  LinkLag lag;
  std::int64_t bytes_per_second = 0;
  std::int64_t remaining_ms = -1;  // -1: the lag does not fall.
  std::int64_t topic_count = 0;
  std::int64_t partition_count = 0;
  std::int64_t groups = 0;
  std::int64_t transactions = 0;
  std::int64_t late_records = 0;  // The source has got them after the promotion.
  std::vector<std::string> problems;
  std::vector<ProxyStatus> proxies;
  std::vector<CopyStatus> topics;
  bool is_drill = false;  // The phase is one of a drill: `promoting`, `promoted`, or `reversing` at its end.
  bool is_source_closed = false;
};
BOOST_DESCRIBE_STRUCT(LinkStatus, (),
                      (name, phase, version, generation, driver, settings, step, cancellation, pause_ms, is_measured,
                       lag, bytes_per_second, remaining_ms, topic_count, partition_count, groups, transactions,
                       late_records, problems, proxies, topics, is_drill, is_source_closed))

// The offsets from `begin` up to `end` of a partition.
struct LinkRange {
  std::string topic;
  std::int32_t partition = 0;
  std::int64_t begin = 0;
  std::int64_t end = 0;
};
BOOST_DESCRIBE_STRUCT(LinkRange, (), (topic, partition, begin, end))

struct CutOffset {
  std::string group;
  LinkRange range;  // The group had committed `end`, and continues at `begin`.
};
BOOST_DESCRIBE_STRUCT(CutOffset, (), (group, range))

struct EndedTransaction {
  std::string transactional_id;  // Empty if it is unknown.
  std::int64_t producer_id = -1;
  bool is_committed = false;
  bool may_be_partial = false;        // It may be committed in one partition, and cut off or aborted in another.
  std::vector<LinkRange> partitions;  // From its first open record to the end of the copy.
};
BOOST_DESCRIBE_STRUCT(EndedTransaction, (), (transactional_id, producer_id, is_committed, may_be_partial, partitions))

// A recent change that restricts clients, and that a link has copied.
struct KeptRestriction {
  std::string change;
  std::string command;  // Lifts it.  For a shell, and without the options of the connection.
  std::string tenant;   // If it is not empty, an administrator of this tenant has to run the command.
};
BOOST_DESCRIBE_STRUCT(KeptRestriction, (), (change, command, tenant))

// The verb `report` returns it after a promotion.
struct PromotionReport {
  bool is_failover = false;
  std::vector<LinkRange> ends;  // `begin`: the end of the copy.  `end`: that of the source.  -1: unknown.
  std::vector<CutOffset> cut_offsets;
  std::vector<EndedTransaction> transactions;
  bool may_lack_state = false;  // The link had not read all topics, groups and transactions once.
  bool is_drill = false;
  std::vector<std::string> warnings;                       // Copying failures and skipped partitions.
  std::optional<std::set<std::string>> transactional_ids;  // The imported ones, if no filter selects them.
  std::vector<std::string> not_copied;                     // The kinds of state that a standby lacks.
  std::vector<KeptRestriction> restrictions;               // Of the hour before a failover.  The newest is first.
  // For a failover: later changes of ACLs, quotas, tenants and settings may be missing.  -1: unknown.
  std::int64_t access_copied_at_ms = -1;
};
BOOST_DESCRIBE_STRUCT(PromotionReport, (),
                      (is_failover, ends, cut_offsets, transactions, may_lack_state, is_drill, warnings,
                       transactional_ids, not_copied, restrictions, access_copied_at_ms))

// `reverse` returns it.
struct ReversalPlan {
  std::vector<LinkRange> discarded;
  std::vector<std::string> kept_topics;  // The new source does not have them.  They stay as they are.
};
BOOST_DESCRIBE_STRUCT(ReversalPlan, (), (discarded, kept_topics))

}  // namespace muir::server
