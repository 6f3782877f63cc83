#pragma once

#include <memory>

// The checks of the APIs for which their ApiRow is not enough.
namespace muir::server {

class ApiCheck;
struct CheckedRequest;

// record_checks.cc
std::unique_ptr<ApiCheck> produce_check(const CheckedRequest& request);
std::unique_ptr<ApiCheck> fetch_check(const CheckedRequest& request);
std::unique_ptr<ApiCheck> share_fetch_check(const CheckedRequest& request);

// metadata_checks.cc
std::unique_ptr<ApiCheck> metadata_check(const CheckedRequest& request);
std::unique_ptr<ApiCheck> describe_topic_partitions_check(const CheckedRequest& request);

// topic_checks.cc
std::unique_ptr<ApiCheck> growth_check(const CheckedRequest& request);
std::unique_ptr<ApiCheck> delete_topics_check(const CheckedRequest& request);

// group_checks.cc
std::unique_ptr<ApiCheck> find_coordinator_check(const CheckedRequest& request);
std::unique_ptr<ApiCheck> group_offsets_check(const CheckedRequest& request);
std::unique_ptr<ApiCheck> subscription_check(const CheckedRequest& request);
std::unique_ptr<ApiCheck> streams_heartbeat_check(const CheckedRequest& request);
std::unique_ptr<ApiCheck> group_description_check(const CheckedRequest& request);

// transaction_checks.cc
std::unique_ptr<ApiCheck> init_producer_id_check(const CheckedRequest& request);
std::unique_ptr<ApiCheck> add_partitions_to_txn_check(const CheckedRequest& request);
std::unique_ptr<ApiCheck> end_txn_check(const CheckedRequest& request);
std::unique_ptr<ApiCheck> txn_offset_commit_check(const CheckedRequest& request);
std::unique_ptr<ApiCheck> transaction_listing_check(const CheckedRequest& request);

// cluster_checks.cc
std::unique_ptr<ApiCheck> configs_check(const CheckedRequest& request);
std::unique_ptr<ApiCheck> list_config_resources_check(const CheckedRequest& request);
std::unique_ptr<ApiCheck> elect_leaders_check(const CheckedRequest& request);
std::unique_ptr<ApiCheck> alter_replica_log_dirs_check(const CheckedRequest& request);
std::unique_ptr<ApiCheck> describe_rules_check(const CheckedRequest& request);
std::unique_ptr<ApiCheck> alter_rules_check(const CheckedRequest& request);

}  // namespace muir::server
