#!/bin/bash
# Starts a node in a pod of Strimzi's operator (docs/start/strimzi.md).
set -euo pipefail
source "$(dirname "$0")/settings.sh"
trap 'exit 143' TERM # The first process of a container ignores a signal that it does not handle.

# The user may choose another volume for the metadata log.  It is moved, so that a controller keeps what it has
# acknowledged.  The next start completes an interrupted move.
move_metadata_log() {
  local directories directory old copy=$metadata_dir.moving
  IFS=, read -ra directories <<<"$(setting log.dirs)"
  for directory in "${directories[@]}"; do
    old=$directory/__cluster_metadata-0
    [[ -d $old && ! $old -ef $metadata_log ]] || continue
    echo "Moving the metadata log from=$old to=$metadata_log"
    if [[ ! -e $metadata_log ]]; then
      rm -rf "$copy"
      cp -r --preserve=timestamps "$old" "$copy"
      sync --file-system "$copy"
      mv "$copy" "$metadata_log"
    fi
    sync "$metadata_dir"
    rm -r "$old"
  done
}

# The file quorum-state has the node's vote, so it stays unless it is that of other voters.
remove_state_of_other_voters() {
  local state=$metadata_log/quorum-state stored wanted
  stored=$(grep -soP '"voterId":\K\d+' "$state" | sort) || return 0
  wanted=$(setting controller.quorum.voters | grep -oP '\d+(?=@)' | sort) || return 0
  if [[ $stored != "$wanted" ]]; then
    echo "Removing the quorum's state, because the voters have changed file=$state"
    rm "$state"
  fi
}

# Operators up to 1.2 leave these settings to the image.
agent_settings() {
  if [[ -e $mounted/agent.config ]]; then
    cat "$mounted/agent.config"
  else
    echo "sslKeyStoreSecretName=$HOSTNAME"
    echo "sslTrustStoreSecretName=${KAFKA_CLUSTER_NAME:?}-cluster-ca-cert"
  fi
}

for file in server.config cluster.id metadata.version; do
  [[ -s $mounted/$file ]] || fail "$mounted/$file is missing or empty: this image is for the pods of Strimzi's operator"
done
cat "$mounted/server.config" >"$settings"
if grep -q '^[^#]*:CERTS_STORE_PASSWORD}' "$settings"; then
  fail "the settings expect the image to create PKCS12 stores: upgrade to Strimzi 1.0 or later first"
fi

agent=${TMPDIR:-/tmp}/kafka-agent.properties
agent_settings >"$agent"
options=(--override "muir.strimzi.agent.config=$agent")
[[ ${KAFKA_JMX_EXPORTER_ENABLED:-} != true ]] || options+=(--override muir.metrics.listener=http://:9404)
[[ ${STRIMZI_JMX_ENABLED:-} != true ]] || echo "Ignored jmxOptions: Muir has no JMX port"
export KAFKA_OPTS="${KAFKA_OPTS:-} ${STRIMZI_JAVA_SYSTEM_PROPERTIES:-}"

muir format --ignore-formatted --config="$settings" --cluster-id="$(<"$mounted/cluster.id")" \
  --release-version="$(<"$mounted/metadata.version")"
metadata_dir=$(setting metadata.log.dir)
metadata_log=$metadata_dir/__cluster_metadata-0
if [[ -d $metadata_dir ]]; then
  move_metadata_log
  remove_state_of_other_voters
fi
exec muir broker "$settings" "${options[@]}"
