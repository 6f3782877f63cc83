#include "server/net/tls_change.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/pem.h>

#include "auth/tls/base/certificates_testing.h"
#include "auth/tls/trial_handshake.h"

namespace muir::server {
namespace {

using auth::TestCertificate;
using Occasion = TlsChange::Occasion;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

template <class Write>
std::string written_by(Write write) {
  const std::unique_ptr<BIO, auth::FreeWith<BIO_free_all>> out(::BIO_new(::BIO_s_mem()));
  write(out.get());
  char* text = nullptr;
  const long size = BIO_get_mem_data(out.get(), &text);
  return {text, static_cast<std::size_t>(size)};
}

std::string pem_of(const TestCertificate& of) {
  return written_by([&](BIO* out) { ::PEM_write_bio_X509(out, of.certificate.get()); });
}

// The stores of one listener, as PEM texts.
struct Stores {
  std::string key;
  std::string chain;
  std::string trusted;
};

Stores stores_of(const TestCertificate& authority, std::string trusted, const std::string& name = "node",
                 int days = 30) {
  auth::TestCertificateOptions options;
  options.from_days = -10;
  options.to_days = days;
  const TestCertificate own = auth::make_certificate(name, &authority, options);
  const auto write_key = [&](BIO* out) {
    ::PEM_write_bio_PrivateKey(out, own.key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  };
  return {written_by(write_key), pem_of(own), std::move(trusted)};
}

TestCertificate make_authority(const std::string& name) {
  auth::TestCertificateOptions options;
  options.extensions = {{NID_basic_constraints, "critical,CA:TRUE"}};
  return auth::make_certificate(name, nullptr, options);
}

// A broker without a controller.  It has the listeners NODES and OUTSIDE, and connects to NODES and CONTROLLER.
class TlsChangeTest : public ::testing::Test {
 protected:
  void SetUp() override { begin_with(stores_of(old_, trusts_old_)); }

  void begin_with(const Stores& stores) {
    for (const char* listener : {"nodes", "outside", "controller"}) set(listener, stores);
    tls_.set(ListenerTls::load(config(), system_clock()).value());
    for (const char* listener : {"NODES", "CONTROLLER"})
      tls_.add_client(listener, ClientStores::load(client_tls_settings(config(), listener), true).value());
  }

  void set(const std::string& listener, const Stores& stores) {
    const std::string prefix = "listener.name." + listener + ".ssl.";
    keys_[prefix + "keystore.key"] = stores.key;
    keys_[prefix + "keystore.certificate.chain"] = stores.chain;
    keys_[prefix + "truststore.certificates"] = stores.trusted;
  }

  BrokerConfig config() const { return BrokerConfig::load(keys_).value(); }

  // Applies the change, and returns the first refusal.
  std::string change(const std::string& listener, const Stores& stores, Occasion occasion) {
    set(listener, stores);
    const TlsChange change(config(), tls_, system_clock(), occasion);
    change.apply(tls_);
    replaced_ = change.replaced();
    return change.refusals().empty() ? "" : change.refusals().front().why.message;
  }

  std::shared_ptr<const auth::TlsClient> client(const std::string& listener) const {
    return tls_.clients().at(listener)->get()->client;
  }

  const TestCertificate old_ = make_authority("old"), new_ = make_authority("new");
  const std::string trusts_old_ = pem_of(old_), trusts_new_ = pem_of(new_), trusts_both_ = trusts_old_ + trusts_new_;
  ConfigMap keys_{{"process.roles", "broker"},
                  {"node.id", "1"},
                  {"listeners", "NODES://127.0.0.1:9092,OUTSIDE://127.0.0.1:9094"},
                  {"listener.security.protocol.map", "NODES:SSL,OUTSIDE:SSL,CONTROLLER:SSL"},
                  {"inter.broker.listener.name", "NODES"},
                  {"controller.listener.names", "CONTROLLER"},
                  {"controller.quorum.bootstrap.servers", "127.0.0.1:9093"},
                  {"ssl.client.auth", "required"},
                  {"ssl.keystore.type", "PEM"},
                  {"ssl.truststore.type", "PEM"}};
  CurrentTls tls_;
  std::vector<std::string> replaced_;
};

TEST_F(TlsChangeTest, MovesListenerAndClientToANewAuthorityInThreeSteps) {
  const auto first_client = client("NODES");
  for (const Stores& step :
       {stores_of(old_, trusts_both_), stores_of(new_, trusts_both_), stores_of(new_, trusts_new_)}) {
    EXPECT_EQ(change("nodes", step, Occasion::request), "");
    EXPECT_THAT(replaced_, ElementsAre("NODES"));
    EXPECT_TRUE(auth::try_handshake(client("NODES"), tls_.get()->of("NODES")));
  }
  EXPECT_FALSE(auth::try_handshake(first_client, tls_.get()->of("NODES")));
  EXPECT_TRUE(TlsChange(config(), tls_, system_clock(), Occasion::running).replaced().empty());
}

TEST_F(TlsChangeTest, RefusesStoresThatRejectEachOtherAndKeepsBothSides) {
  const auto first_client = client("NODES");
  const auto first_server = tls_.get()->of("NODES");
  for (const Occasion occasion : {Occasion::request, Occasion::running}) {
    EXPECT_THAT(change("nodes", stores_of(new_, trusts_old_), occasion), HasSubstr("cannot connect to each other"));
    EXPECT_THAT(change("nodes", stores_of(old_, trusts_new_), occasion), HasSubstr("cannot connect to each other"));
    EXPECT_THAT(change("nodes", stores_of(old_, trusts_old_, "node", -1), occasion), HasSubstr("expired"));
  }
  EXPECT_EQ(client("NODES"), first_client);
  EXPECT_EQ(tls_.get()->of("NODES"), first_server);
}

// Files that were replaced between two checks have no step in between, and the other nodes have them too.
TEST_F(TlsChangeTest, OnlyARequestMustFitTheCurrentStores) {
  const Stores next = stores_of(new_, trusts_both_);
  EXPECT_THAT(change("nodes", next, Occasion::request), HasSubstr("old stores cannot connect to one with the new"));
  EXPECT_EQ(change("nodes", next, Occasion::running), "");
}

TEST_F(TlsChangeTest, RequestMustLeaveOtherNodesTrusted) {
  begin_with(stores_of(old_, trusts_both_));
  EXPECT_THAT(change("nodes", stores_of(new_, trusts_new_), Occasion::request), HasSubstr("cannot connect"));
}

TEST_F(TlsChangeTest, ReplacesStoresThatDidNotWorkBetweenNodes) {
  begin_with(stores_of(old_, trusts_old_, "node", -1));
  EXPECT_EQ(change("nodes", stores_of(old_, trusts_old_), Occasion::request), "");
  begin_with(stores_of(new_, trusts_old_));
  EXPECT_EQ(change("nodes", stores_of(new_, trusts_old_), Occasion::request), "");
}

TEST_F(TlsChangeTest, OtherListenersNeedNotTrustThemselvesAndChangeDespiteARefusal) {
  set("nodes", stores_of(new_, trusts_old_));
  EXPECT_THAT(change("outside", stores_of(new_, trusts_old_), Occasion::running), HasSubstr("listener NODES"));
  EXPECT_THAT(replaced_, ElementsAre("OUTSIDE"));
}

TEST_F(TlsChangeTest, ClientWithoutAListenerKeepsItsName) {
  const auto first = client("CONTROLLER");
  EXPECT_THAT(change("controller", stores_of(old_, trusts_old_, "other"), Occasion::running),
              HasSubstr("DistinguishedName does not match"));
  EXPECT_THAT(change("controller", {"no key", "no chain", trusts_old_}, Occasion::running),
              HasSubstr("connections to the listener CONTROLLER"));
  EXPECT_EQ(client("CONTROLLER"), first);
  EXPECT_EQ(change("controller", stores_of(new_, trusts_new_), Occasion::request), "");
  EXPECT_NE(client("CONTROLLER"), first);
}

TEST_F(TlsChangeTest, StartTakesWhatCanBeRead) {
  EXPECT_EQ(change("nodes", stores_of(new_, trusts_old_, "other"), Occasion::start), "");
  EXPECT_THAT(replaced_, ElementsAre("NODES"));
}

}  // namespace
}  // namespace muir::server
