#pragma once

#include "server/proxy/access/api_rules.h"

// The checks of the APIs for which their ApiRow is not enough.
namespace muir::server {

// record_checks.cc
extern const CheckMaker kProduceCheck;
extern const CheckMaker kFetchCheck;
extern const CheckMaker kShareFetchCheck;

// metadata_checks.cc
extern const CheckMaker kMetadataCheck;
extern const CheckMaker kDescribeTopicPartitionsCheck;

// topic_checks.cc
extern const CheckMaker kGrowthCheck;
extern const CheckMaker kDeleteTopicsCheck;

// group_checks.cc
extern const CheckMaker kFindCoordinatorCheck;
extern const CheckMaker kGroupOffsetsCheck;
extern const CheckMaker kSubscriptionCheck;
extern const CheckMaker kStreamsHeartbeatCheck;
extern const CheckMaker kGroupDescriptionCheck;

// transaction_checks.cc
extern const CheckMaker kInitProducerIdCheck;
extern const CheckMaker kAddPartitionsToTxnCheck;
extern const CheckMaker kEndTxnCheck;
extern const CheckMaker kTxnOffsetCommitCheck;
extern const CheckMaker kTransactionListingCheck;

// cluster_checks.cc
extern const CheckMaker kConfigsCheck;
extern const CheckMaker kListConfigResourcesCheck;
extern const CheckMaker kElectLeadersCheck;
extern const CheckMaker kAlterReplicaLogDirsCheck;
extern const CheckMaker kDescribeRulesCheck;
extern const CheckMaker kAlterRulesCheck;

}  // namespace muir::server
