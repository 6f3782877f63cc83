#!/bin/bash
# Starts the broker in place of run.sh of bitnami/kafka.  The arguments may be --override KEY=VALUE.
set -euo pipefail
source /usr/local/lib/muir/settings.sh
[[ ! -w /etc/kafka ]] || write_settings auto  # Only the health check needs the file.
exec muir-entrypoint broker --env-config=auto --format-if-needed "$@"
