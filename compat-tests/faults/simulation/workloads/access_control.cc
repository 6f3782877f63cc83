// ACLs and delegation tokens of one user.  Nodes and other clients are anonymous, and super users.

#include <algorithm>
#include <thread>

#include "compat-tests/faults/simulation/workloads/expectations.h"
#include "compat-tests/faults/simulation/workloads/workload.h"
#include "wire/schema/create_acls_request.h"
#include "wire/schema/create_acls_response.h"
#include "wire/schema/create_delegation_token_request.h"
#include "wire/schema/create_delegation_token_response.h"
#include "wire/schema/delete_acls_request.h"
#include "wire/schema/delete_acls_response.h"
#include "wire/schema/describe_delegation_token_request.h"
#include "wire/schema/describe_delegation_token_response.h"
#include "wire/schema/expire_delegation_token_request.h"
#include "wire/schema/expire_delegation_token_response.h"
#include "wire/schema/metadata_request.h"
#include "wire/schema/metadata_response.h"
#include "wire/schema/renew_delegation_token_request.h"
#include "wire/schema/renew_delegation_token_response.h"

namespace muir::simulation {
namespace {

class AccessControlWorkload final : public Workload {
 public:
  AccessControlWorkload(const WorkloadContext& context, Random random) : context_(context), random_(random) {}

  void configure(Settings& nodes) override {
    nodes["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    nodes["super.users"] = "User:ANONYMOUS";
    nodes["delegation.token.secret.key"] = "simulated";
    nodes["delegation.token.expiry.check.interval.ms"] = "5000";
    nodes["sasl.enabled.mechanisms"] = "PLAIN";
    nodes["listener.name.sasl.plain.sasl.jaas.config"] =
        R"(org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret";)";
  }

  void prepare() override { create_both(); }

  void run() override {
    for (; !context_.is_stopping; std::this_thread::sleep_for(random_.between(100ms, 1500ms))) {
      create_acl();
      create_token();
      if (random_.percent(50)) delete_acl(random_.pick(acls_));
      if (random_.percent(50)) renew_token(random_.pick(tokens_));
      if (random_.percent(50)) expire_token(random_.pick(tokens_));
    }
  }

  std::string verify() override {
    create_both();
    for (const server::NodeAddress& address : context_.sasl_bootstrap) {
      Connection broker(address, login_);
      expect_eventually("lost change of an ACL", [&] { return problem_in_acls(broker); });
      expect_eventually("lost change of a token", [&] { return problem_in_tokens(broker); });
    }
    return fmt::format("acls={} tokens={}", acls_.size(), tokens_.size());
  }

 private:
  static constexpr std::int8_t kTopicResource = 2;
  static constexpr std::int8_t kLiteral = 3;
  static constexpr std::int8_t kDescribe = 8;
  static constexpr std::int8_t kAllow = 3;
  static constexpr std::int64_t kRenewalMs = 6LL * 3'600'000;  // A new token lasts four times as long.

  enum class State : std::uint8_t { present, unknown, absent };

  struct Acl {
    std::string topic;
    bool may_repeat = false;  // After a slow response, a copy of the forwarded creation may still be on its way.
    State state = State::present;
  };

  struct Token {
    std::string id;
    std::string hmac;
    bool is_renewed = false;
    State state = State::present;
  };

  static bool contradicts(State state, bool exists) { return state == (exists ? State::absent : State::present); }

  void create_both() {
    operator_.insist("create an ACL", [this] { return create_acl(); });
    user_.insist("create a token", [this] { return create_token(); });
  }

  bool create_acl() {
    const std::string topic = fmt::format("guarded-{}", ++acls_requested_);
    const wire::CreateAclsRequest request{
        .creations = {{kTopicResource, topic, kLiteral, "User:alice", "*", kDescribe, kAllow}}};
    const auto began = std::chrono::steady_clock::now();
    const auto response = operator_.any_broker().call<wire::CreateAclsResponse>(request, 3);
    if (!response || !judge_error(operator_, "CreateAcls", sole_result(response->results).error_code)) return false;
    acls_.push_back({topic, std::chrono::steady_clock::now() - began > 500ms});
    note("Created an ACL topic=" + topic);
    return true;
  }

  // A former controller may not know the ACL, and then matches nothing.
  void delete_acl(Acl& acl) {
    if (acl.may_repeat || acl.state == State::absent) return;
    acl.state = State::unknown;
    const wire::DeleteAclsRequest request{
        .filters = {{kTopicResource, acl.topic, kLiteral, std::nullopt, std::nullopt, kDescribe, kAllow}}};
    const auto response = operator_.any_broker().call<wire::DeleteAclsResponse>(request, 3);
    if (!response) return;
    const auto& result = sole_result(response->filter_results);
    if (!judge_error(operator_, "DeleteAcls", result.error_code) || result.matching_acls.empty()) return;
    if (sole_result(result.matching_acls).resource_name != acl.topic) violation("wrong ACL is deleted", acl.topic);
    acl.state = State::absent;
    note("Deleted an ACL topic=" + acl.topic);
  }

  bool create_token() {
    const wire::CreateDelegationTokenRequest request{.renewers = {{"User", "bob"}}, .max_lifetime_ms = -1};
    const auto response = user_.any_broker().call<wire::CreateDelegationTokenResponse>(request, 3);
    if (!response || !judge_error(user_, "CreateDelegationToken", response->error_code)) return false;
    tokens_.push_back({std::string(response->token_id), std::string(as_text(response->hmac))});
    note("Created a token id=" + tokens_.back().id);
    return true;
  }

  // A former controller may not know the token.
  template <class Response, class Request>
  bool change_token(const Request& request) {
    const auto response = user_.any_broker().call<Response>(request, 2);
    return response &&
           judge_error(user_, "to change a token", response->error_code, {ErrorCode::DELEGATION_TOKEN_NOT_FOUND});
  }

  void renew_token(Token& token) {
    const wire::RenewDelegationTokenRequest request{as_bytes(token.hmac), kRenewalMs};
    if (!change_token<wire::RenewDelegationTokenResponse>(request)) return;
    if (token.state == State::absent) violation("expired token is renewed", token.id);
    token.is_renewed = true;
  }

  void expire_token(Token& token) {
    if (token.state == State::absent) return;
    const wire::ExpireDelegationTokenRequest request{as_bytes(token.hmac), -1};
    token.state = change_token<wire::ExpireDelegationTokenResponse>(request) ? State::absent : State::unknown;
  }

  // Only a user who may describe a topic learns that it does not exist.
  std::string problem_in_acls(Connection& broker) const {
    for (const Acl& acl : acls_) {
      wire::MetadataRequest request{.allow_auto_topic_creation = false};
      request.topics->push_back({.name = acl.topic});
      const auto response = broker.call<wire::MetadataResponse>(request, 12);
      const ErrorCode error = response ? sole_result(response->topics).error_code : kResponseMissing;
      if (!response || contradicts(acl.state, error != ErrorCode::TOPIC_AUTHORIZATION_FAILED))
        return fmt::format("broker={} topic={} error={}", broker.address().host, acl.topic, wire::name(error));
    }
    return {};
  }

  std::string problem_in_tokens(Connection& broker) const {
    const std::string& host = broker.address().host;
    const auto response = broker.call<wire::DescribeDelegationTokenResponse>(
        wire::DescribeDelegationTokenRequest{.owners = std::nullopt}, 3);
    if (!response) return host + " does not respond";
    for (const Token& token : tokens_) {
      const auto found =
          std::ranges::find_if(response->tokens, [&](const auto& one) { return one.token_id == token.id; });
      const bool exists = found != response->tokens.end();
      if (contradicts(token.state, exists)) return fmt::format("broker={} token={} exists={}", host, token.id, exists);
      if (exists && token.is_renewed && found->expiry_timestamp - found->issue_timestamp > 2 * kRenewalMs)
        return fmt::format("{} lacks the renewal of {}", host, token.id);
    }
    return {};
  }

  const WorkloadContext& context_;
  Random random_;
  const Login login_{"alice", "secret"};
  ClusterClient operator_{context_.brokers, random_.branch("operator")};
  ClusterClient user_{context_.sasl_bootstrap, random_.branch("user"), login_};
  int acls_requested_ = 0;
  std::vector<Acl> acls_;
  std::vector<Token> tokens_;
};

}  // namespace

WorkloadPtr access_control(const WorkloadContext& context, Random random) {
  return std::make_unique<AccessControlWorkload>(context, random);
}

}  // namespace muir::simulation
