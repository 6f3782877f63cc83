apiVersion: v2
name: muir
description: A cluster of Muir, a broker for Apache Kafka's protocol
type: application
version: 0.0.0  # `./dev release` sets this and appVersion.
kubeVersion: ">=1.28.0-0"
