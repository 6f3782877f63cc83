#!/bin/bash
# Succeeds if the broker has started.  A node that is only a controller is ready when it listens, even without a quorum.
set -euo pipefail
source "$(dirname "$0")/settings.sh"

if [[ $(setting process.roles) = controller ]]; then
  listening=0A
  grep -qsE ":$(printf %04X 9090) 0+:0000 $listening " /proc/net/tcp /proc/net/tcp6 || fail "port 9090 is not open"
else
  exec 3<>/dev/tcp/127.0.0.1/8080
  printf 'GET /v1/ready/ HTTP/1.0\r\n\r\n' >&3
  read -r -t 30 _ status _ <&3 || fail "the broker does not respond"
  [[ $status = 204 ]] || fail "$(tail -n 1 <&3)"
fi
