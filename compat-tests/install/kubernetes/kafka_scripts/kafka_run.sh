#!/bin/bash
# Starts Apache Kafka with the same effects on its volumes as Strimzi's image, but without its Java agents.
set -euo pipefail
cd /opt/kafka/custom-config
java kafka.tools.StorageTool format -g -c=server.config -t="$(<cluster.id)" -r="$(<metadata.version)"
rm -f /var/lib/kafka/data-*/kafka-log*/__cluster_metadata-0/quorum-state
exec java kafka.Kafka server.config > >(tee /tmp/kafka.log)
