#include "auth/sasl/sasl_client.h"

#include <cstdint>
#include <cstring>
#include <optional>
#include <utility>
#include <vector>

#include <sasl/sasl.h>
#include <sasl/saslplug.h>

#include "auth/sasl/cyrus_library.h"
#include "auth/sasl/digest.h"
#include "auth/sasl/gss_handles.h"
#include "auth/sasl/scram_client.h"
#include "auth/sasl/scram_credential.h"
#include "wire/codec/base64.h"

namespace muir::auth {
namespace {

using cyrus::callback;

constexpr std::size_t kClientNonceBytes = 24;

OwnedBytes owned(const char* bytes, unsigned size) {
  const ByteView view(reinterpret_cast<const std::byte*>(bytes), size);
  return {view.begin(), view.end()};
}

std::string not_installed(const std::string& mechanism) {
  return mechanism + ": the plug-in of Cyrus SASL is not installed: install the Debian package " +
         (mechanism == "GSSAPI" ? "libsasl2-modules-gssapi-mit" : "libsasl2-modules");
}

void note_plugin(client_sasl_mechanism_t* /*mechanism*/, sasl_info_callback_stage_t stage, void* is_found) {
  if (stage == SASL_INFO_LIST_MECH) *static_cast<bool*>(is_found) = true;
}

std::string kerberos_reason(OM_uint32 minor) {
  OM_uint32 ignored = 0, more = 0;
  GssBuffer reason;
  ::gss_display_status(&ignored, minor, GSS_C_MECH_CODE, const_cast<gss_OID>(gss_mech_krb5), &more, &reason.value);
  return reason.text();
}

// Finds the ticket of `principal` in the ticket cache of the process, or, if `keytab` is not empty, requests one with
// the key in that file and keeps it in memory.  Blocks.
SaslClient::Result<void> acquire_ticket(const std::string& principal, const std::string& keytab,
                                        GssCredential& ticket) {
  OM_uint32 minor = 0;
  GssName name;
  gss_buffer_desc text{principal.size(), const_cast<char*>(principal.data())};
  OM_uint32 major = ::gss_import_name(&minor, &text, const_cast<gss_OID>(GSS_KRB5_NT_PRINCIPAL_NAME), &name.value);
  if (GSS_ERROR(major)) return "the Kerberos principal " + principal + " is malformed: " + kerberos_reason(minor);

  gss_key_value_element_desc elements[] = {{"client_keytab", keytab.c_str()}, {"ccache", "MEMORY:muir"}};
  const gss_key_value_set_desc store{2, elements};
  gss_OID_set_desc mechanisms{1, const_cast<gss_OID>(gss_mech_krb5)};
  major = ::gss_acquire_cred_from(&minor, name.value, GSS_C_INDEFINITE, &mechanisms, GSS_C_INITIATE,
                                  keytab.empty() ? nullptr : &store, &ticket.value, nullptr, nullptr);
  if (GSS_ERROR(major)) return "there is no Kerberos ticket for " + principal + ": " + kerberos_reason(minor);
  return {};
}

}  // namespace

std::optional<std::string> missing_plugin(const std::string& mechanism) {
  if (mechanism != "PLAIN" && mechanism != "GSSAPI") return std::nullopt;
  bool is_found = false;
  if (cyrus::start_client() == nullptr) ::sasl_client_plugin_info(mechanism.c_str(), note_plugin, &is_found);
  if (is_found) return std::nullopt;
  return not_installed(mechanism);
}

struct SaslClient::Session {
  explicit Session(Login l) : login(std::move(l)) {
    secret.resize(sizeof(sasl_secret_t) + login.password.size());
    auto* const filled = reinterpret_cast<sasl_secret_t*>(secret.data());
    filled->len = login.password.size();
    std::memcpy(filled->data, login.password.data(), login.password.size());
  }

  static int get_name(void* context, int id, const char** result, unsigned* size) {
    const Session& session = *static_cast<Session*>(context);
    // No authorization id: the broker takes the user's.
    static const std::string kNone;
    const std::string& name = id == SASL_CB_AUTHNAME ? session.login.user : kNone;
    *result = name.c_str();
    if (size != nullptr) *size = static_cast<unsigned>(name.size());
    return SASL_OK;
  }

  static int get_secret(sasl_conn_t*, void* context, int, sasl_secret_t** secret) {
    *secret = reinterpret_cast<sasl_secret_t*>(static_cast<Session*>(context)->secret.data());
    return SASL_OK;
  }

  std::string problem(int outcome) const {
    const char* const detail = connection ? ::sasl_errdetail(connection.get()) : nullptr;
    return login.mechanism + ": " + (detail != nullptr ? detail : ::sasl_errstring(outcome, nullptr, nullptr));
  }

  const Login login;
  std::vector<std::byte> secret;
  std::vector<sasl_callback_t> callbacks{{SASL_CB_USER, callback(&get_name), this},
                                         {SASL_CB_AUTHNAME, callback(&get_name), this},
                                         {SASL_CB_PASS, callback(&get_secret), this},
                                         {SASL_CB_LIST_END, nullptr, nullptr}};
  GssCredential ticket;  // Outlives the connection, which uses it.
  cyrus::ConnectionPtr connection;
  std::optional<ScramClient> scram;  // Takes the place of the connection.
};

SaslClient::SaslClient(std::unique_ptr<Session> session) : session_(std::move(session)) {}
SaslClient::SaslClient(SaslClient&&) noexcept = default;
SaslClient::~SaslClient() = default;

SaslClient::Result<SaslClient> SaslClient::begin(Login login) {
  SaslClient client(std::make_unique<Session>(std::move(login)));
  Session& session = *client.session_;
  if (const auto scram = parse_scram_mechanism(session.login.mechanism)) {
    session.scram.emplace(*scram, session.login.user, session.login.password,
                          wire::to_base64(random_bytes(kClientNonceBytes)));
    const std::string first = session.scram->first();
    client.first_ = owned(first.data(), static_cast<unsigned>(first.size()));
    return client;
  }
  if (const char* const problem = cyrus::start_client()) return std::string("Cyrus SASL cannot start: ") + problem;
  const std::string& service = session.login.service_name;
  sasl_conn_t* connection = nullptr;
  int outcome = ::sasl_client_new(service.empty() ? "kafka" : service.c_str(), session.login.host.c_str(), nullptr,
                                  nullptr, session.callbacks.data(), 0, &connection);
  session.connection.reset(connection);
  if (outcome != SASL_OK) return session.problem(outcome);
  if (session.login.mechanism == "GSSAPI" && !session.login.user.empty()) {
    const auto acquired = acquire_ticket(session.login.user, session.login.keytab, session.ticket);
    if (!acquired) return acquired.error();
    ::sasl_setprop(connection, SASL_GSS_CREDS, session.ticket.value);
  }
  // TLS encrypts, if anything does: no security layer.
  sasl_security_properties_t properties{};
  ::sasl_setprop(connection, SASL_SEC_PROPS, &properties);
  const char* message = nullptr;
  unsigned size = 0;
  outcome = ::sasl_client_start(connection, session.login.mechanism.c_str(), nullptr, &message, &size, nullptr);
  if (outcome == SASL_NOMECH) return not_installed(session.login.mechanism);
  if (outcome != SASL_OK && outcome != SASL_CONTINUE) return session.problem(outcome);
  client.first_ = owned(message, size);
  client.is_complete_ = outcome == SASL_OK;
  return client;
}

SaslClient::Result<OwnedBytes> SaslClient::respond(ByteView challenge) {
  if (session_->scram) {
    auto response = session_->scram->respond(as_text(challenge));
    if (!response) return session_->login.mechanism + ": " + response.error();
    is_complete_ = response->empty();
    return response;
  }
  const char* message = nullptr;
  unsigned size = 0;
  const int outcome = ::sasl_client_step(session_->connection.get(), reinterpret_cast<const char*>(challenge.data()),
                                         static_cast<unsigned>(challenge.size()), nullptr, &message, &size);
  if (outcome != SASL_OK && outcome != SASL_CONTINUE) return session_->problem(outcome);
  is_complete_ = outcome == SASL_OK;
  return owned(message, size);
}

}  // namespace muir::auth
