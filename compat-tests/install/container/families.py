"""Environment variables as people have them in compose files, for one node of each image of Apache Kafka."""

import dataclasses
import pathlib

PASSWORD = "store-secret"
USER, USER_PASSWORD = "alice", "alice-secret"
CLUSTER_ID = "4L6g3nShT-eMCtK--X86sw"

FOR_JVM = {"KAFKA_HEAP_OPTS": "-Xmx1G -Xms1G", "KAFKA_JVM_PERFORMANCE_OPTS": "-XX:+UseG1GC",
           "KAFKA_LOG4J_ROOT_LOGLEVEL": "INFO", "KAFKA_LOG4J_LOGGERS": "kafka=INFO,state.change.logger=WARN"}
ONE_REPLICA = {"KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR": "1", "KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR": "1",
               "KAFKA_TRANSACTION_STATE_LOG_MIN_ISR": "1", "KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS": "0"}


@dataclasses.dataclass(frozen=True)
class Place:
    """Where a broker listens, and where its files are."""

    port: int
    controller_port: int
    data: str
    secrets: pathlib.PurePath  # A folder that secrets.py filled.

    def listeners(self, protocol: str) -> dict[str, str]:
        """The variables about listeners, without a prefix."""
        return {
            "NODE_ID": "1",
            "PROCESS_ROLES": "broker,controller",
            "CONTROLLER_QUORUM_VOTERS": f"1@localhost:{self.controller_port}",
            "LISTENERS": f"CLIENT://:{self.port},CONTROLLER://:{self.controller_port}",
            "ADVERTISED_LISTENERS": f"CLIENT://localhost:{self.port}",
            "LISTENER_SECURITY_PROTOCOL_MAP": f"CLIENT:{protocol},CONTROLLER:PLAINTEXT",
            "INTER_BROKER_LISTENER_NAME": "CLIENT",
            "CONTROLLER_LISTENER_NAMES": "CONTROLLER",
            "LOG_DIRS": self.data,
        }


def with_prefix(prefix: str, variables: dict[str, str]) -> dict[str, str]:
    return {prefix + name: value for name, value in variables.items()}


def kafka(place: Place, protocol: str) -> dict[str, str]:
    return {**with_prefix("KAFKA_", place.listeners(protocol)), **ONE_REPLICA, **FOR_JVM, "CLUSTER_ID": CLUSTER_ID}


def key_stores(place: Place) -> dict[str, str]:
    """The image looks for names in /etc/kafka/secrets."""
    folder = "" if str(place.secrets) == "/etc/kafka/secrets" else f"{place.secrets}/"
    return {"KAFKA_SSL_KEYSTORE_FILENAME": f"{folder}kafka.keystore.jks", "KAFKA_SSL_KEYSTORE_CREDENTIALS": f"{folder}password",
            "KAFKA_SSL_KEY_CREDENTIALS": f"{folder}password", "KAFKA_SSL_CLIENT_AUTH": "none",
            "KAFKA_SASL_ENABLED_MECHANISMS": "PLAIN", "KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL": "PLAIN"}


def apache(place: Place, protocol: str) -> dict[str, str]:
    variables = kafka(place, protocol)
    if protocol == "SASL_SSL":
        variables |= key_stores(place)
        variables["KAFKA_LISTENER_NAME_CLIENT_PLAIN_SASL_JAAS_CONFIG"] = (
            "org.apache.kafka.common.security.plain.PlainLoginModule required "
            f'username="admin" password="admin-secret" user_admin="admin-secret" user_{USER}="{USER_PASSWORD}";')
    return variables


def confluent(place: Place, protocol: str) -> dict[str, str]:
    variables = {**kafka(place, protocol), "KAFKA_CONFLUENT_SUPPORT_METRICS_ENABLE": "false"}
    if protocol == "SASL_SSL":
        variables |= key_stores(place)
        variables["KAFKA_OPTS"] = f"-Djava.security.auth.login.config={place.secrets}/jaas.conf"
    return variables


def bitnami(place: Place, protocol: str) -> dict[str, str]:
    variables = {**with_prefix("KAFKA_CFG_", place.listeners(protocol)), "KAFKA_KRAFT_CLUSTER_ID": CLUSTER_ID,
                 "ALLOW_PLAINTEXT_LISTENER": "yes", "KAFKA_HEAP_OPTS": "-Xmx1G -Xms1G"}
    if protocol == "SASL_SSL":
        variables |= {"KAFKA_MOUNTED_CONF_DIR": str(place.secrets),
                      "KAFKA_CERTIFICATE_PASSWORD_FILE": f"{place.secrets}/password",
                      "KAFKA_TLS_CLIENT_AUTH": "none", "KAFKA_CLIENT_USERS": USER, "KAFKA_CLIENT_PASSWORDS": USER_PASSWORD,
                      "KAFKA_INTER_BROKER_USER": "admin", "KAFKA_INTER_BROKER_PASSWORD": "admin-secret",
                      "KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL": "PLAIN"}
    return variables


FAMILIES = {"apache": apache, "confluent": confluent, "bitnami": bitnami}
