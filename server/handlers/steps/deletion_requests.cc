#include "server/handlers/steps/deletion_requests.h"

#include <fmt/format.h>

#include "server/broker/deletions/undeletion.h"
#include "server/broker/services/broker_services.h"
#include "server/metadata/image/topic_rules.h"
#include "server/metadata/links/link_record.h"
#include "server/metadata/state/protections.h"
#include "server/metadata/state/system_topics.h"
#include "server/metadata/state/topic_readers.h"
#include "server/replica/repair/remains_keeper.h"
#include "server/request/verdicts.h"
#include "server/runtime/log.h"
#include "server/tenancy/tenant/metadata_allowance.h"
#include "server/tenancy/tenant/tenant_cache.h"

namespace muir::server {
namespace {

namespace json = boost::json;
using auth::Operation;

// Returns whether somebody may read the topic `to` now who may not read by `readers`.
bool has_more_readers(const MetadataImage& access, const auth::Authorizer& authorizer, const TopicReaders& readers,
                      std::string_view to) {
  const auth::Principal nobody;
  const auto without_acls =
      authorizer.decide(auth::AclIndex(), {nobody, ""}, Operation::READ, {auth::ResourceType::TOPIC, to});
  return authorizer.is_configured() &&
         TopicReaders::of(access, to).exceed(readers, without_acls.rule == auth::Decision::Rule::default_allow);
}

// A tenant can turn its ACLs off, or open the topics without any, so the result has the effect of these settings.
TopicReaders readers_in_tenant(const Tenant& tenant, std::string_view stored) {
  TopicReaders readers;
  if (tenant.authorizer().is_configured()) readers = TopicReaders::of(*tenant.access(), tenant.to_client(stored));
  if (!tenant.authorizer().is_configured() || (!readers.has_acls && tenant.settings().allow_everyone_if_no_acl_found))
    readers.allow_everybody();
  return readers;
}

// One call.  Names are stored ones, except in `query_` and in results.
class DeletionRequest {
 public:
  DeletionRequest(RequestContext& ctx, DeletionQuery query) : ctx_(ctx), query_(std::move(query)) {}

  Task<LinkReply> serve(std::string verb) {
    if (ctx_.session().tenant != nullptr) {
      if (!query_.tenant.empty()) co_return LinkError{"Only the operator can name a tenant.", true};
      prefix_ = ctx_.session().tenant->prefix();
    } else if (!query_.tenant.empty() && (query_.tenant != "*" || query_.since_ms < 0)) {
      const auto tenant = tenants() == nullptr ? nullptr : tenants()->find(query_.tenant);
      if (!tenant) co_return LinkError{fmt::format("The tenant {} does not exist.", query_.tenant), true};
      prefix_ = tenant->prefix();
    }
    if (verb == "protect" || verb == "unprotect") co_return co_await protect(verb == "protect");
    const auto current = co_await commit(DeletionChange());
    if (!current) co_return current.error();
    if (verb == "protected") co_return co_await list_protections();
    co_await select();
    if (verb == "deleted") co_return co_await list(current->retention_ms);
    if (query_.topic.empty() && query_.id.empty() && query_.since_ms < 0)
      co_return LinkError{"Name a topic, an id or a time.", true};
    if (notes_.empty() && !warning_.empty()) co_return LinkError{"No such deletion is kept. " + warning_, true};
    if (notes_.empty())
      co_return LinkError{current->retention_ms > 0
                              ? "No such deletion is kept. See `muir topic deleted`."
                              : "Nothing is kept: the controller has no muir.undelete.retention.ms.",
                          true};
    if (verb == "purge") co_return co_await purge();
    co_return co_await undelete(current->now_ms);
  }

  Task<LinkResult<DeletionOutcome>> commit(DeletionChange change) {
    change.user = ctx_.session().principal.name;
    change.is_of_tenant = ctx_.session().tenant != nullptr;
    const auto there = [&] { return commit_deletion_change(calls_, std::move(change)); };
    const auto outcome = co_await call(calls_.shard(), there);
    const auto read = [this]() -> Task<MetadataImagePtr> { co_return calls_.image(); };
    image_ = co_await call(calls_.shard(), read);
    co_return outcome;
  }

  // Waits until the running brokers have the last change.
  Task<void> spread() {
    notes_.clear();
    co_await survey(false);
  }

 private:
  const TenantSet* tenants() const {
    return ctx_.services().tenants == nullptr ? nullptr : ctx_.services().tenants->current();
  }
  std::string shown(const std::string& stored) const { return stored.substr(prefix_.size()); }

  Task<bool> may(Operation operation, const std::string& topic) {
    co_await load_verdict(ctx_, operation, auth::ResourceType::TOPIC, topic);
    const StoredTopicView name(topic);
    co_return operation == Operation::DESCRIBE ? ctx_.may_see_topic(operation, name) : ctx_.may_topic(operation, name);
  }

  Task<void> select() {
    const auto entries =
        query_.topic.empty() ? deletions_with_prefix(*image_, prefix_) : deletions_of(*image_, prefix_ + query_.topic);
    for (const DeletionEntry& entry : entries) {
      if (ctx_.budget.is_spent(8)) co_await ctx_.budget.next();
      const std::int64_t last_ms = entry.time_ms + (entry.is_of_records ? (entry.until_ms - entry.time_ms) / 4 : 0);
      if (last_ms < query_.since_ms || (!query_.id.empty() && query_.id != entry.id.to_string())) continue;
      auto note = find_deletion(*image_, entry.id);
      if (!note || note->has_returned || image_->topics.find(entry.id) != nullptr) continue;
      const bool is_visible = co_await may(Operation::DESCRIBE, note->topic);
      const bool is_left_out = prefix_.empty() && query_.tenant.empty() && query_.topic.empty() && query_.id.empty() &&
                               query_.since_ms >= 0 && tenants() != nullptr && tenants()->owner_of(note->topic);
      if (is_visible && is_left_out)
        warning_ = "The topics of tenants are left out. Add --tenant NAME, or --tenant '*' for all.";
      if (is_visible && !is_left_out) notes_.push_back(std::move(*note));
    }
  }

  Task<void> survey(bool prepares) {
    const auto there = [&] { return survey_deletions(calls_, notes_, prepares); };
    plans_ = co_await call(calls_.shard(), there);
  }

  json::object row_of(const DeletionNote& note, const ReturnPlan& plan) const {
    return {{"name", shown(note.topic)},
            {"id", note.id.to_string()},
            {"kind", note.is_of_records() ? "records" : "topic"},
            {"user", note.user},
            {"deleted_ms", note.time_ms},
            {"until_ms", note.until_ms},
            {"partition_count", std::ssize(note.partitions)},
            {"offset_count", plan.offset_count},
            {"problem", plan.problem}};
  }

  Task<LinkReply> list(std::int64_t retention_ms) {
    if (!notes_.empty()) co_await survey(false);
    json::array rows;
    for (std::size_t i = 0; i < notes_.size(); ++i) rows.push_back(row_of(notes_[i], plans_[i]));
    json::value result = result_with("deletions", std::move(rows));
    result.as_object()["retention_ms"] = retention_ms;
    co_return result;
  }

  json::value result_with(const char* key, json::value value) const {
    json::array warnings;
    if (!warning_.empty()) warnings.emplace_back(warning_);
    if (!older_broker().empty()) warnings.emplace_back(older_broker());
    return json::object{{key, std::move(value)}, {"warnings", std::move(warnings)}};
  }

  // A tenant does not know the ids of brokers.
  std::string older_broker() const {
    const auto supported = check_links_level(*image_, kLinksLevelOfUndo);
    if (supported) return "";
    return "Brokers without this release of Muir keep nothing, and ignore protections. " +
           (ctx_.session().tenant == nullptr ? supported.error().message : "");
  }

  Task<LinkReply> list_protections() {
    json::array rows;
    const auto all = protections_with_prefix(*image_, prefix_);
    for (const auto& one : all) {
      const bool is_visible = co_await may(Operation::DESCRIBE, one.first);
      if (!is_visible) continue;
      json::object& row = rows.emplace_back(json::object()).as_object();
      row["pattern"] = shown(one.first);
      row["user"] = one.second;
    }
    co_return result_with("protections", std::move(rows));
  }

  Task<LinkReply> protect(bool is_added) {
    std::string example = query_.topic;
    std::ranges::replace(example, '*', 'x');
    if (topic_name_problem(example))
      co_return LinkError{"A pattern is the name of a topic, in which `*` stands for any text.", true};
    DeletionChange change;
    change.protections[prefix_ + query_.topic] = is_added;
    const auto done = co_await commit(std::move(change));
    if (!done) co_return done.error();
    co_await spread();
    const auto is_covered = [this](const TopicImage* topic) {
      return matches_wildcards(prefix_ + query_.topic, topic->name.name);
    };
    co_return result_with("topic_count", std::ranges::count_if(topics_with_prefix(*image_, prefix_), is_covered));
  }

  Task<LinkReply> purge() {
    DeletionChange change;
    json::array rows;
    for (const DeletionNote& note : notes_) {
      const bool may_delete = co_await may(Operation::DELETE, note.topic);
      if (!may_delete) co_return LinkError{fmt::format("This needs Delete on the topic {}.", shown(note.topic)), true};
      if (const auto why = protection_of(*image_, note.topic))
        co_return LinkError{fmt::format("{}: {}", shown(note.topic), *why), true};
      change.purged.push_back(note.id);
      rows.push_back(json::object{{"name", shown(note.topic)}, {"id", note.id.to_string()}});
    }
    const auto done = co_await commit(std::move(change));
    if (!done) co_return done.error();
    json::value result = result_with("deletions", std::move(rows));
    result.as_object()["purged_count"] = std::ssize(notes_);
    co_return result;
  }

  // The oldest deletion gets the name.
  std::string choose_name(const DeletionNote& note) {
    constexpr std::size_t kStemBytesMax = 230;
    if (!query_.new_name.empty()) return prefix_ + query_.new_name;
    for (int number = note.is_of_records() ? 1 : 0;; ++number) {
      std::string name = number == 0 ? note.topic : note.topic.substr(0, kStemBytesMax) + "-undeleted";
      if (number > 1) name += fmt::format("-{}", number);
      if (image_->topics.find(StoredTopicView(name)) == nullptr && chosen_names_.insert(name).second) return name;
    }
  }

  bool has_new_readers(const DeletionNote& note, const Tenant* owner, const std::string& name) const {
    if (owner != nullptr && owner->owns(name) && !note.tenant_readers.empty() &&
        readers_in_tenant(*owner, name).exceed(TopicReaders::parse(note.tenant_readers), false))
      return true;
    return !note.readers.empty() &&
           has_more_readers(*image_, ctx_.services().authorizer, TopicReaders::parse(note.readers), name);
  }

  // Returns why the topic cannot return under this name, or an empty text.
  Task<std::string> check_name(const DeletionNote& note, const std::string& name) {
    bool is_allowed = co_await may(Operation::READ, note.topic);
    if (is_allowed) is_allowed = co_await may(Operation::DELETE, note.topic);
    co_await load_cluster_verdict(ctx_, Operation::CREATE);
    if (is_allowed && !ctx_.may_see(Operation::CREATE, auth::kCluster))
      is_allowed = co_await may(Operation::CREATE, name);
    if (!is_allowed) co_return "this needs Read and Delete on it, and Create on " + shown(name);
    const auto owner = tenants() == nullptr ? nullptr : tenants()->owner_of(note.topic);
    if (owner && owner->settings().state == TenantState::deleting) co_return "its tenant is being deleted";
    if (image_->topics.find(StoredTopicView(name)) != nullptr)
      co_return fmt::format("the topic {} exists", shown(name));
    if (query_.accepted.empty() && has_new_readers(note, owner.get(), name))
      co_return fmt::format(
          "the ACLs let users read {} who could not read it at the deletion. See `muir acl list`. Change them, choose "
          "a name with --as, or add --accept {}",
          shown(name), kNewReadersFinding);
    if (name == note.topic) co_return "";
    if (find_system_topic(name) != nullptr || find_system_topic(shown(name)) != nullptr ||
        (tenants() != nullptr && owner_prefix_of(name) != owner_prefix_of(note.topic)))
      co_return "the new name is reserved, or of another tenant";
    const auth::Authorizer& authorizer = owner ? owner->authorizer() : ctx_.services().authorizer;
    if (authorizer.is_remote() && query_.new_name.empty())
      co_return "its name is taken. Choose one with the same readers, with --as";
    if ((owner &&
         has_more_readers(*owner->access(), authorizer,
                          TopicReaders::of(*owner->access(), owner->to_client(note.topic)), owner->to_client(name))) ||
        has_more_readers(*image_, ctx_.services().authorizer, TopicReaders::of(*image_, note.topic), name))
      co_return fmt::format("the ACLs let more users read {}. Change them, or choose a name with --as", shown(name));
    co_return "";
  }

  void add_problem(const DeletionNote& note, std::string_view problem) {
    if (!problem.empty()) problems_ += fmt::format(" {}: {}.", shown(note.topic), problem);
  }

  // A new partition begins a new note, under which nothing may have been removed.  One note remains.
  Task<void> drop_empty_notes() {
    co_await survey(false);
    for (std::size_t i = notes_.size(); i-- > 0 && notes_.size() > 1;)
      if (notes_[i].is_of_records() && plans_[i].offset_count == 0 && plans_[i].problem.empty())
        notes_.erase(notes_.begin() + static_cast<std::ptrdiff_t>(i));
  }

  Task<LinkReply> undelete(std::int64_t began_ms) {
    if (!older_broker().empty()) co_return LinkError{older_broker(), true};
    if (!query_.accepted.empty()) {
      co_await load_cluster_verdict(ctx_, Operation::ALTER);
      if (query_.accepted != kNewReadersFinding)
        co_return LinkError{fmt::format("--accept takes {}.", kNewReadersFinding), true};
      if (!ctx_.may_cluster(Operation::ALTER)) co_return LinkError{"--accept needs Alter on the cluster.", true};
    }
    const bool needs_one = query_.since_ms < 0 || !query_.new_name.empty();
    if (notes_.size() > 1 && needs_one) co_await drop_empty_notes();
    if (notes_.size() > 1 && needs_one)
      co_return LinkError{
          fmt::format("{} deletions match. Choose one with --id: see `muir topic deleted`.", notes_.size()), true};
    const auto tenant = ctx_.session().tenant;
    std::optional<MetadataAllowance> allowance;
    if (tenant != nullptr) allowance.emplace(*tenant, [this] { return ctx_.services().metadata.image(); });
    std::vector<std::string> names;
    for (const DeletionNote& note : notes_) {
      if (ctx_.budget.is_spent(50)) co_await ctx_.budget.next();
      const std::string problem = co_await check_name(note, names.emplace_back(choose_name(note)));
      add_problem(note, problem);
      std::int64_t bytes = 0;
      for (const auto& [key, value] : note.settings) bytes += std::ssize(key) + std::ssize(value);
      if (const auto refusal = allowance ? allowance->take({1, std::ssize(note.partitions)}, bytes) : std::nullopt)
        co_return LinkError{refusal->message, true};
    }
    if (!problems_.empty()) co_return LinkError{"Nothing was undeleted." + problems_, true};
    co_await survey(true);
    if (std::ranges::any_of(plans_, &ReturnPlan::is_fetching))
      co_return LinkError{"Nothing was undeleted yet. The brokers are collecting the records. Repeat the command.",
                          true};
    DeletionChange change{.prepared_ms = began_ms};
    json::array rows;
    for (std::size_t i = 0; i < notes_.size(); ++i) {
      if (!query_.accepts_loss) add_problem(notes_[i], plans_[i].problem);
      if (notes_[i].is_of_records() && plans_[i].offset_count == 0) continue;
      rows.emplace_back(row_of(notes_[i], plans_[i])).as_object()["new_name"] = shown(names[i]);
      change.returns.emplace_back(std::move(plans_[i].wanted)).name = names[i];
    }
    if (!problems_.empty())
      co_return LinkError{"Nothing was undeleted. With --accept-loss, what is there returns." + problems_, true};
    if (rows.empty())
      co_return LinkError{"No records have been removed so far. If a retention is wrong, correct it now.", true};
    const auto done = co_await commit(std::move(change));
    if (!done) co_return done.error();
    log_info("Undeleted topics", field("count", rows.size()), field("first", names.front()),
             field("user", ctx_.session().principal.name));
    co_await spread();
    co_return result_with("deletions", std::move(rows));
  }

  RequestContext& ctx_;
  Links& calls_ = *ctx_.services().get<BrokerServices>().links;
  const DeletionQuery query_;
  std::string prefix_;
  MetadataImagePtr image_;
  std::vector<DeletionNote> notes_;
  std::vector<ReturnPlan> plans_;
  std::set<std::string> chosen_names_;
  std::string problems_;
  std::string warning_;
};

Task<std::set<Uuid>> prepared_notes(BrokerServices& broker) { co_return broker.replica_manager.remains().prepared(); }

}  // namespace

Task<LinkReply> serve_deletion_call(RequestContext& ctx, LinkCall wanted) {
  auto query = from_link_json<DeletionQuery>(wanted.body);
  if (!query) co_return query.error();
  DeletionRequest request(ctx, std::move(*query));
  co_return co_await request.serve(wanted.verb);
}

// A failure does not stop the change, which may be a revocation.
Task<void> prepare_to_change_access(RequestContext& ctx, std::string tenant_name, wire::ApiKey api) {
  constexpr std::size_t kNotesPerChange = 200;
  using enum wire::ApiKey;
  if (api != CREATE_ACLS && api != DELETE_ACLS && api != INCREMENTAL_ALTER_CONFIGS) co_return;
  const TenantSet* const tenants = ctx.services().tenants->current();
  const auto tenant = tenants == nullptr ? nullptr : tenants->find(tenant_name);
  if (!tenant) co_return;
  const MetadataImagePtr image = ctx.services().metadata.image();
  std::vector<DeletionEntry> entries = deletions_with_prefix(*image, tenant->prefix());
  std::erase_if(entries, [](const DeletionEntry& entry) { return entry.has_tenant_readers; });
  while (!entries.empty()) {
    DeletionChange change;
    for (; !entries.empty() && change.tenant_readers.size() < kNotesPerChange; entries.pop_back()) {
      if (ctx.budget.is_spent(1 + tenant->access()->acls.all().size() / 16)) co_await ctx.budget.next();
      change.tenant_readers[entries.back().id.to_string()] = readers_in_tenant(*tenant, entries.back().topic).to_text();
    }
    DeletionRequest request(ctx, DeletionQuery());
    const auto done = co_await request.commit(std::move(change));
    if (done) continue;
    log_warn("Failed to note who could read the deleted topics of a tenant", field("tenant", tenant_name),
             field("error", done.error().message));
    co_return;
  }
}

// With a controller of another release nothing is kept, and the records are deleted as before.
Task<bool> prepare_to_delete_records(RequestContext& ctx, std::set<Uuid> topics) {
  if (ctx.services().config.number("muir.undelete.retention.ms") == 0) co_return true;
  DeletionChange change;
  const auto there = [&ctx] { return prepared_notes(ctx.services().get<BrokerServices>()); };
  const std::set<Uuid> prepared = co_await call(*ctx.services().shards.front(), there);
  for (const Uuid& id : topics) {
    const TopicImage* const topic = ctx.image().topics.find(id);
    if (topic == nullptr) continue;
    // An undelete returns only what was removed before it prepared the logs.
    const auto note = prepared.empty() ? std::nullopt : note_for_records(ctx.image(), *topic);
    const bool is_returning = note && prepared.contains(note->id);
    if (is_returning) change.returning.push_back(note->id);
    if (is_returning || needs_note_for_records(ctx.image(), *topic, ctx.services().clock.wall_ms()))
      change.losing_records.push_back(id);
  }
  if (change.losing_records.empty()) co_return true;
  DeletionRequest request(ctx, DeletionQuery());
  const auto done = co_await request.commit(std::move(change));
  if (done) co_await request.spread();
  co_return done || done.error().is_final;
}

}  // namespace muir::server
