#include "server/transport/client_tls.h"

#include "server/config/files/config_text.h"
#include "server/config/keys/client_keys.h"

namespace muir::server {

NodeSecuritySettings read_client_tls(const ConfigMap& keys, bool has_tls) {
  const ClientKeys from{keys};
  NodeSecuritySettings settings;
  settings.has_tls = has_tls;
  settings.checks_host = !from.text("ssl.endpoint.identification.algorithm", "https").empty();
  auth::TlsSettings& tls = settings.tls;
  tls.keystore = {from.text("ssl.keystore.type", "JKS"), from.optional("ssl.keystore.location"),
                  from.optional("ssl.keystore.password"), from.optional("ssl.keystore.certificate.chain")};
  tls.key = from.optional("ssl.keystore.key");
  tls.key_password = from.optional("ssl.key.password");
  tls.truststore = {from.text("ssl.truststore.type", "JKS"), from.optional("ssl.truststore.location"),
                    from.optional("ssl.truststore.password"), from.optional("ssl.truststore.certificates")};
  tls.protocol = from.optional("ssl.protocol").value_or(tls.protocol);
  if (const auto protocols = from.optional("ssl.enabled.protocols")) tls.enabled_protocols = split_list(*protocols);
  tls.cipher_suites = split_list(from.text("ssl.cipher.suites", ""));
  return settings;
}

}  // namespace muir::server
