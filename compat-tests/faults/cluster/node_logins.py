"""The settings with which nodes authenticate to each other by SASL."""

PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required"


def sasl_settings(mechanism: str, login: str) -> dict[str, str]:
    return {"sasl.enabled.mechanisms": mechanism, "sasl.mechanism.inter.broker.protocol": mechanism,
            "sasl.mechanism.controller.protocol": mechanism, "sasl.kerberos.service.name": "node",
            **{f"listener.name.{name}.{mechanism.lower()}.sasl.jaas.config": login for name in ("plaintext", "controller")}}
