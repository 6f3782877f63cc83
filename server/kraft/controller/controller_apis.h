#pragma once

#include "server/kraft/controller/controller.h"

namespace muir::server {

// What all requests have in common that `kDecide`, a function of the Controller, decides about.
template <auto kDecide>
struct DecidedBy;
template <class RequestType, class ResponseType,
          Decision<ResponseType> (Controller::*kFunction)(const ControllerRequest&, const RequestType&)>
struct DecidedBy<kFunction> {
  using Response = ResponseType;
  static constexpr auto kDecide = kFunction;
};

// Links each request that the controller decides about to its response and its function.
template <class Request>
struct ControllerApi;

template <>
struct ControllerApi<wire::CreateTopicsRequest> : DecidedBy<&Controller::create_topics> {};
template <>
struct ControllerApi<wire::DeleteTopicsRequest> : DecidedBy<&Controller::delete_topics> {};
template <>
struct ControllerApi<wire::CreatePartitionsRequest> : DecidedBy<&Controller::create_partitions> {};
template <>
struct ControllerApi<wire::IncrementalAlterConfigsRequest> : DecidedBy<&Controller::incremental_alter_configs> {};
template <>
struct ControllerApi<wire::AlterConfigsRequest> : DecidedBy<&Controller::alter_configs> {};
template <>
struct ControllerApi<wire::AlterClientQuotasRequest> : DecidedBy<&Controller::alter_client_quotas> {};
template <>
struct ControllerApi<wire::CreateAclsRequest> : DecidedBy<&Controller::create_acls> {};
template <>
struct ControllerApi<wire::DeleteAclsRequest> : DecidedBy<&Controller::delete_acls> {};
template <>
struct ControllerApi<wire::AlterUserScramCredentialsRequest> : DecidedBy<&Controller::alter_user_scram_credentials> {};
template <>
struct ControllerApi<wire::CreateDelegationTokenRequest> : DecidedBy<&Controller::create_delegation_token> {};
template <>
struct ControllerApi<wire::RenewDelegationTokenRequest> : DecidedBy<&Controller::renew_delegation_token> {};
template <>
struct ControllerApi<wire::ExpireDelegationTokenRequest> : DecidedBy<&Controller::expire_delegation_token> {};
template <>
struct ControllerApi<wire::BrokerRegistrationRequest> : DecidedBy<&Controller::register_broker> {};
template <>
struct ControllerApi<wire::BrokerHeartbeatRequest> : DecidedBy<&Controller::broker_heartbeat> {};
template <>
struct ControllerApi<wire::UnregisterBrokerRequest> : DecidedBy<&Controller::unregister_broker> {};
template <>
struct ControllerApi<wire::UnregisterControllerRequest> : DecidedBy<&Controller::unregister_controller> {};
template <>
struct ControllerApi<wire::ControllerRegistrationRequest> : DecidedBy<&Controller::register_controller> {};
template <>
struct ControllerApi<wire::AllocateProducerIdsRequest> : DecidedBy<&Controller::allocate_producer_ids> {};
template <>
struct ControllerApi<wire::AlterPartitionRequest> : DecidedBy<&Controller::alter_partition> {};
template <>
struct ControllerApi<wire::ElectLeadersRequest> : DecidedBy<&Controller::elect_leaders> {};
template <>
struct ControllerApi<wire::AlterPartitionReassignmentsRequest> : DecidedBy<&Controller::alter_partition_reassignments> {
};
template <>
struct ControllerApi<wire::ListPartitionReassignmentsRequest> : DecidedBy<&Controller::list_partition_reassignments> {};
template <>
struct ControllerApi<wire::UpdateFeaturesRequest> : DecidedBy<&Controller::update_features> {};
template <>
struct ControllerApi<wire::AssignReplicasToDirsRequest> : DecidedBy<&Controller::assign_replicas_to_dirs> {};

template <class Request>
using ControllerResponse = typename ControllerApi<Request>::Response;

}  // namespace muir::server
