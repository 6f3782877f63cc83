#!/bin/bash
# stop.sh SECONDS: returns when this node may stop, or after that time.  Kubernetes sends SIGTERM afterwards.  By itself it
# waits only for the pod that it has replaced last, and would stop this one while another is down.
exec >/proc/1/fd/1 2>&1

# The service of the release no longer exists.  A name server that does not respond would not know that of Kubernetes either.
is_uninstalled() {
  local service=${BOOTSTRAP_SERVER%:*}
  ! getent hosts "$service" && getent hosts kubernetes.default.svc && ! getent hosts "$service"
} >/dev/null

# No other node depends on one that does not serve.
muir health /run/muir/server.properties --env-config=apache || exit 0
while ((SECONDS < $1)); do
  muir cluster wait -b "$BOOTSTRAP_SERVER" --command-config /run/muir/client.properties --max-seconds 5 && exit 0
  is_uninstalled && exit 0  # All nodes stop.
  sleep 1
done
echo "muir: Stopping although the cluster is not in sync: stopWaitSeconds has passed"
