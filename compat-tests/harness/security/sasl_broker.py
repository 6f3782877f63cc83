"""A broker with a SASL_PLAINTEXT listener beside its PLAINTEXT one, and users who were there from the start."""

from harness.broker_process import Broker

PASSWORD = "wonder land="
PLAIN_MODULE = "org.apache.kafka.common.security.plain.PlainLoginModule"
SCRAM_MODULE = "org.apache.kafka.common.security.scram.ScramLoginModule"


def add_scram(mechanism, user, password):
    return ["--add-scram", f'{mechanism}=[name={user},password={password}]']


class SaslBroker(Broker):
    """`address` is the PLAINTEXT listener, `sasl_address` the other.  `lines` are added to server.properties."""

    LISTENER_HOST = "127.0.0.1"
    MECHANISMS = ("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512")

    def __init__(self, directory, kind=None, settings=None, lines=()):
        super().__init__(directory, kind, settings, listeners={"SASL_PLAINTEXT": "SASL_PLAINTEXT"})
        self.lines = lines
        self.format_options = add_scram("SCRAM-SHA-256", "alice", PASSWORD) + add_scram("SCRAM-SHA-512", "alice", PASSWORD)

    def more_lines(self):
        prefix = "listener.name.sasl_plaintext"
        return ["inter.broker.listener.name=PLAINTEXT", f"sasl.enabled.mechanisms={','.join(self.MECHANISMS)}",
                f'{prefix}.plain.sasl.jaas.config={PLAIN_MODULE} required user_alice="{PASSWORD}" user_bob="builder";',
                f"{prefix}.scram-sha-256.sasl.jaas.config={SCRAM_MODULE} required;",
                f"{prefix}.scram-sha-512.sasl.jaas.config={SCRAM_MODULE} required;", *self.lines]

    @property
    def sasl_address(self):
        return self.addresses["SASL_PLAINTEXT"]
