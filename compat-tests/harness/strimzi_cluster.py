"""The files and Secrets that Strimzi's operator 1.2 makes for a cluster, and its requests to the agent."""

import contextlib
import http.client
import pathlib
import ssl
from collections.abc import Callable

from harness.security.certificates import Authority, Identity

COMBINED, BROKER, CONTROLLER = "broker,controller", "broker", "controller"
CLUSTER_ID = "-x1d0Qm7RzGk5nB8yFt3aA"  # One that looks like an option.
KAFKA_PROVIDERS = "org.apache.kafka.common.config.provider"
PROVIDERS = {"strimzienv": {"class": f"{KAFKA_PROVIDERS}.EnvVarConfigProvider", "param.allowlist.pattern": ".*"},
             "strimzisecrets": {"class": "io.strimzi.kafka.KubernetesSecretConfigProvider"},
             "strimzifile": {"class": f"{KAFKA_PROVIDERS}.FileConfigProvider", "param.allowed.paths": "/opt/kafka"},
             "strimzidir": {"class": f"{KAFKA_PROVIDERS}.DirectoryConfigProvider", "param.allowed.paths": "/opt/kafka"}}
BROKER_LISTENERS = {"REPLICATION-9091": "SSL", "PLAIN-9092": "SASL_PLAINTEXT", "TLS-9093": "SSL"}
CONTROL_PLANE = "CONTROLPLANE-9090"


class ClusterModel:
    """A cluster with two volumes for each node, ACLs, a SCRAM listener, and a listener for client certificates."""

    def __init__(self, folder: pathlib.Path, namespace: str, name: str, roles: list[str], host_of_pod: Callable[[str], str]) -> None:
        self.namespace, self.name, self.roles = namespace, name, roles
        self.pods = [f"{name}-pool-{node}" for node in range(len(roles))]
        self.hosts = [host_of_pod(pod) for pod in self.pods]
        self.config: dict[str, str] = {}  # spec.kafka.config
        self.volumes = "/var/lib/kafka"
        self.metadata_volume = 0
        self.cluster_ca, clients_ca = Authority(folder, "cluster-ca"), Authority(folder, "clients-ca")
        self.operator = self.cluster_ca.issue("operator", "/O=io.strimzi/CN=cluster-operator")
        self.user = clients_ca.issue("user", "/CN=user")
        self.secrets = {f"{name}-cluster-ca-cert": {"ca.crt": self.cluster_ca.pem(), "ca.password": "unused"},
                        f"{name}-clients-ca-cert": {"ca.crt": clients_ca.pem(), "ca.password": "unused"},
                        f"{name}-trustbundle": {"cluster-ca.crt": self.cluster_ca.pem()}}
        for pod, host in zip(self.pods, self.hosts, strict=True):
            identity = self.cluster_ca.issue(pod, f"/O=io.strimzi/CN={name}-kafka", "rsa", [f"subjectAltName=DNS:{host}"])
            self.secrets[pod] = {f"{pod}.crt": identity.certificate.read_text(), f"{pod}.key": identity.key.read_text()}

    def nodes_with(self, role: str) -> list[int]:
        return [node for node, roles in enumerate(self.roles) if role in roles]

    def files(self, node: int) -> dict[str, str]:
        """Returns what is mounted at /opt/kafka/custom-config."""
        return {"server.config": "".join(f"{key}={value}\n" for key, value in self.settings(node).items()),
                "cluster.id": CLUSTER_ID, "metadata.version": "4.3-IV0", "log4j2.properties": "rootLogger.level = INFO\n"}

    def settings(self, node: int) -> dict[str, str]:
        directories = [f"{self.volumes}/data-{volume}/kafka-log{node}" for volume in (0, 1)]
        return {"node.id": str(node), "process.roles": self.roles[node], "controller.listener.names": CONTROL_PLANE,
                "controller.quorum.voters": ",".join(f"{voter}@{self.hosts[voter]}:9090" for voter in self.nodes_with(CONTROLLER)),
                "log.dirs": ",".join(directories), "metadata.log.dir": directories[self.metadata_volume],
                "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users": f"User:CN={self.name}-kafka,O=io.strimzi;User:CN=cluster-operator,O=io.strimzi",
                "config.providers": ",".join(PROVIDERS),
                **{f"config.providers.{name}.{key}": value for name, keys in PROVIDERS.items() for key, value in keys.items()},
                "min.insync.replicas": "1", **self.listener_settings(node), **self.config}

    def listener_settings(self, node: int) -> dict[str, str]:
        is_broker = BROKER in self.roles[node]
        protocols = {CONTROL_PLANE: "SSL", **(BROKER_LISTENERS if is_broker else {})}
        own = [name for name in protocols if name != CONTROL_PLANE or CONTROLLER in self.roles[node]]
        settings = {"listeners": ",".join(f"{name}://0.0.0.0:{name[-4:]}" for name in own),
                    "advertised.listeners": ",".join(f"{name}://{self.hosts[node]}:{name[-4:]}" for name in own),
                    "listener.security.protocol.map": ",".join(map(":".join, protocols.items())),
                    "sasl.enabled.mechanisms": "", "ssl.endpoint.identification.algorithm": "HTTPS"}
        if is_broker:
            settings["inter.broker.listener.name"] = "REPLICATION-9091"
        for name, protocol in protocols.items():
            keys = self.tls_settings(self.pods[node], name) if protocol == "SSL" else {
                "sasl.enabled.mechanisms": "SCRAM-SHA-512",
                "scram-sha-512.sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required;"}
            settings |= {f"listener.name.{name.lower()}.{key}": value for key, value in keys.items()}
        return settings

    def tls_settings(self, pod: str, listener: str) -> dict[str, str]:
        trusted = "clients-ca-cert:*.crt" if listener == "TLS-9093" else "trustbundle:cluster-ca.crt"
        secrets = {"ssl.keystore.certificate.chain": f"{pod}:{pod}.crt", "ssl.keystore.key": f"{pod}:{pod}.key",
                   "ssl.truststore.certificates": f"{self.name}-{trusted}"}
        return {"ssl.client.auth": "required", "ssl.keystore.type": "PEM", "ssl.truststore.type": "PEM",
                **{key: f"${{strimzisecrets:{self.namespace}/{value}}}" for key, value in secrets.items()}}

    def tls_as(self, identity: Identity | None) -> ssl.SSLContext:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(self.cluster_ca.certificate)
        if identity:
            context.load_cert_chain(identity.certificate, identity.key)
        return context

    def ask_agent(self, node: int, identity: Identity | None, path: str = "/v1/broker-state/") -> tuple[int, str]:
        """The status is 0 if there is no response."""
        with contextlib.closing(http.client.HTTPSConnection(self.hosts[node], 8443, timeout=60, context=self.tls_as(identity))) as agent:
            try:
                agent.request("GET", path)
                response = agent.getresponse()
                return response.status, response.read().decode()
            except OSError as error:
                return 0, str(error)
