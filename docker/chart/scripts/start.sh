#!/bin/bash
# Completes $SETTINGS with what differs between the pods and with the Secrets, and runs the node.  It also writes
# /run/muir/client.properties, with which commands in the pod connect as the nodes do.
set -euo pipefail
umask 077
cd /run/muir

fail() {
  echo "muir: $*" >&2
  exit 1
}

# A node of another chart has other names, users and voters, so its data cannot be used.  Nor may an empty cluster replace it.
check_first_start() {
  local volume=/var/lib/kafka/data folder
  [[ ! -e $volume/logs/meta.properties ]] || return 0
  for folder in "$volume" "$volume"/*; do
    [[ -d $folder && $folder != */lost+found ]] || continue
    [[ -x $folder ]] || fail "cannot see whether $folder has the data of another node: it belongs to the user $(stat -c %u "$folder")"
    [[ ! -e $folder/meta.properties ]] ||
      fail "$folder has the data of another node, and is unchanged.  See docs/start/kubernetes.md#coming-from-bitnamis-chart"
  done
}

print_identity() {
  local index=${POD_NAME##*-} roles=() listeners=() advertised=()
  local id=$((FIRST_NODE_ID + index))
  if [[ $IS_BROKER = true ]]; then
    roles+=(broker) listeners+=(CLIENT://:9092) advertised+=("CLIENT://$POD_HOST:9092")
  fi
  if [[ -n ${EXTERNAL_HOST:-} ]]; then
    local host=${EXTERNAL_HOST//\{id\}/$id} port=9094
    [[ $host != *:* ]] || host=[$host]
    [[ -z ${FIRST_NODE_PORT:-} ]] || port=$((FIRST_NODE_PORT + index))
    listeners+=(EXTERNAL://:9094) advertised+=("EXTERNAL://$host:$port")
  fi
  if ((index < CONTROLLER_COUNT)); then
    roles+=(controller) listeners+=(CONTROLLER://:9093) advertised+=("CONTROLLER://$POD_HOST:9093")
  fi
  local IFS=,
  printf '%s\n' "node.id=$id" "process.roles=${roles[*]}" "listeners=${listeners[*]}" "advertised.listeners=${advertised[*]}"
}

# Prints the password of the user $1, escaped for a JAAS text in a properties file.
password_of() {
  [[ -f /etc/muir/users/$1 ]] || fail "the Secret of users.secret has no key $1, which users.admins names first"
  local password
  password=$(<"/etc/muir/users/$1")
  [[ -n $password && $password != *[$'\r\n']* ]] || fail "the password of $1 in users.secret must be one line of text"
  printf '%s' "$password" | sed 's/\\/\\\\\\\\/g; s/"/\\\\"/g'
}

add_users() {
  local login users='' file password listener listeners=(controller)
  password=$(password_of "$NODE_USER")
  login="org.apache.kafka.common.security.plain.PlainLoginModule required username=\"$NODE_USER\" password=\"$password\""
  for file in /etc/muir/users/*; do
    password=$(password_of "${file##*/}")
    users+=" user_${file##*/}=\"$password\""
  done
  [[ $IS_BROKER != true ]] || listeners+=(client ${EXTERNAL_HOST:+external})
  for listener in "${listeners[@]}"; do
    printf '%s\n' "listener.name.$listener.plain.sasl.jaas.config=$login$users;" >>server.properties
  done
  printf '%s\n' "sasl.jaas.config=$login;" >>client.properties
}

# The node reads a key store again when it changes, but needs the key as PKCS#8, in one file with the certificates.
write_key_store() {
  # ..data is one version of the Secret, also while Kubernetes replaces it.
  (cd -P /etc/muir/tls/..data && openssl pkey -in tls.key -passin pass: && cat tls.crt) >key-store.new || return
  cmp --silent key-store.new key-store.pem || mv key-store.new key-store.pem
}

check_first_start
{ printf '%s\n' "$SETTINGS" && print_identity; } >server.properties
printf '%s\n' "$CLIENT_SETTINGS" | tee client.properties >console.properties
[[ -z ${NODE_USER:-} ]] || add_users
if [[ -d /etc/muir/tls ]]; then
  write_key_store
  printf '%s\n' ssl.keystore.type=PEM ssl.keystore.location=/run/muir/key-store.pem >>client.properties
  while sleep 10; do write_key_store || true; done &
fi
umask 022
exec muir broker /run/muir/server.properties --env-config=apache --format-if-needed
