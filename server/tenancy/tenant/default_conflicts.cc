#include "server/tenancy/tenant/default_conflicts.h"

#include <utility>

#include "server/config/files/config_text.h"
#include "server/config/keys/key_table.h"
#include "wire/base/java_integer.h"

namespace muir::server {
namespace {

class ConflictResolver {
 public:
  ConflictResolver(const TopicChoices& choices, const InheritedValues& inherited, const TopicPolicy* policy)
      : choices_(choices), inherited_(inherited), policy_(policy) {}

  SettingViews resolve() && {
    resolve_compaction_lags();
    resolve_cleanup_policy();
    if (is_tiered()) {
      resolve_tiering("retention.bytes", "local.retention.bytes", "remote.copy.lag.bytes");
      resolve_tiering("retention.ms", "local.retention.ms", "remote.copy.lag.ms");
    }
    return std::move(changed_);
  }

 private:
  using Key = std::string_view;

  std::string_view text(Key key) const {
    for (const SettingViews* const layer : {&changed_, &choices_.of_client, &choices_.of_host})
      if (const auto found = layer->find(key); found != layer->end()) return trim(found->second);
    return trim(value_inherited_by_topic(inherited_, key));
  }

  // The controller rejects a value that is no number.
  std::int64_t number(Key key) const { return parse_java_integer<std::int64_t>(text(key)).value_or(0); }

  bool is_tiered() const { return to_lower(text("remote.storage.enable")) == "true"; }

  bool try_to_set(Key key, std::string_view value) {
    if (choices_.of_client.contains(key) || (policy_ != nullptr && policy_->check(key, value))) return false;
    changed_[key] = value;
    return true;
  }

  void resolve_compaction_lags() {
    constexpr Key kMin = "min.compaction.lag.ms", kMax = "max.compaction.lag.ms";
    if (number(kMin) > number(kMax) && !try_to_set(kMin, text(kMax))) try_to_set(kMax, text(kMin));
  }

  // A compacted topic cannot be tiered, so a rule for tiering does not apply to it.
  void resolve_cleanup_policy() {
    if (!is_tiered() || !compacts(text("cleanup.policy"))) return;
    if (choices_.of_client.contains("remote.storage.enable")) {
      try_to_set("cleanup.policy", "delete");
    } else {
      changed_["remote.storage.enable"] = "false";
    }
  }

  void resolve_tiering(Key whole, Key local, Key lag) {
    constexpr std::int64_t kUnlimited = -1, kSameAsWhole = -2;
    const bool keeps_more = number(whole) >= 0 && (number(local) == kUnlimited || number(local) > number(whole));
    const bool must_be_equal = to_lower(text("remote.log.copy.disable")) == "true";
    const bool differs = number(local) != kSameAsWhole && number(local) != number(whole);
    const bool is_valid = !keeps_more && !(must_be_equal && differs);
    if (!is_valid && !try_to_set(local, "-2") && !try_to_set(local, text(whole)) && keeps_more)
      try_to_set(whole, text(local));
    const Key kept = number(local) == kSameAsWhole ? whole : local;
    if (number(kept) >= 0 && number(lag) > number(kept)) try_to_set(lag, text(kept));
  }

  const TopicChoices& choices_;
  const InheritedValues& inherited_;
  const TopicPolicy* const policy_;
  SettingViews changed_;
};

}  // namespace

std::string_view value_inherited_by_topic(const InheritedValues& inherited, std::string_view key) {
  if (const auto found = inherited.settings.find(key); found != inherited.settings.end()) return found->second;
  const ConfigKey* const row = find_topic_key(key);
  return row == nullptr ? std::string_view() : row->default_text;
}

SettingViews resolve_conflicts(const TopicChoices& choices, const InheritedValues& inherited,
                               const TopicPolicy* policy) {
  return ConflictResolver(choices, inherited, policy).resolve();
}

}  // namespace muir::server
