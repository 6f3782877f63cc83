"""The files that a container with TLS and logins has mounted, and the settings of its clients."""

import pathlib
import shutil

from harness.security.certificates import Authority, run
from install.container.families import PASSWORD, USER, USER_PASSWORD

JAAS = f"""KafkaServer {{
  org.apache.kafka.common.security.plain.PlainLoginModule required
  username="admin" password="admin-secret" user_admin="admin-secret" user_{USER}="{USER_PASSWORD}";
}};
"""


def fill(folder: pathlib.Path) -> None:
    """Puts a key store, its password and a JAAS file there, under the names that families.py uses, and
    client.properties."""
    authority = Authority(folder / "authority")
    identity = authority.server("broker")
    store = folder / "kafka.keystore.jks"
    run("openssl", "pkcs12", "-export", "-name", "broker", "-inkey", identity.key, "-in", identity.certificate, "-out", store,
        "-passout", f"pass:{PASSWORD}")
    (folder / "certs").mkdir()
    shutil.copy(store, folder / "certs")
    (folder / "password").write_text(PASSWORD + "\n")
    (folder / "jaas.conf").write_text(JAAS)
    login = "org.apache.kafka.common.security.plain.PlainLoginModule required"
    (folder / "client.properties").write_text(
        "security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nssl.truststore.type=PEM\n"
        f"ssl.truststore.location={authority.certificate}\n"
        f'sasl.jaas.config={login} username="{USER}" password="{USER_PASSWORD}";\n')
