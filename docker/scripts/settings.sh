# Functions of the start scripts.
settings=/etc/kafka/kafka.properties
# A link to muir.  Probes find the broker by `pgrep -f kafka`, or by the name of Kafka's main class.
broker_program=/usr/local/lib/muir/kafka.Kafka/muir

# write_settings IMAGE: writes the settings that the variables make.  They may contain passwords.
write_settings() {
  local text  # Without variables, the file is also the input.
  text=$(muir config --env-config="$1") || return
  (umask 077 && printf '%s\n' "$text" >"$settings")
}

# If the variables describe a broker with a ZooKeeper in its own container, makes it the only controller instead.  The
# controller gets ZooKeeper's port, for which test libraries wait.  Fails for any other ZooKeeper: the brokers that share
# it would become separate clusters.
replace_embedded_zookeeper() {
  [[ -z ${KAFKA_PROCESS_ROLES:-} && ${KAFKA_ZOOKEEPER_CONNECT:-} = localhost:2181 && -n ${KAFKA_LISTENERS:-} ]] || return 1
  local protocols=PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL
  unset KAFKA_ZOOKEEPER_CONNECT
  export KAFKA_PROCESS_ROLES=broker,controller KAFKA_NODE_ID=${KAFKA_BROKER_ID:-1} KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
  export KAFKA_CONTROLLER_QUORUM_VOTERS=$KAFKA_NODE_ID@localhost:2181
  export KAFKA_LISTENERS=$KAFKA_LISTENERS,CONTROLLER://:2181
  export KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=${KAFKA_LISTENER_SECURITY_PROTOCOL_MAP:-$protocols},CONTROLLER:PLAINTEXT
}

# Returns when the broker responds.  Fails after two minutes, or when the calling script has ended.
wait_for_broker() {
  until muir health "$settings" 2>/dev/null; do
    ((SECONDS < 120)) && kill -0 $$ 2>/dev/null || return 1
    sleep 0.05
  done
}

# Returns whether $1 is a settings file that a replaced image contains or writes, and that is not here.
is_missing_image_file() {
  [[ ! -e $1 && $1 =~ ^(/etc/kafka|/opt/kafka/config|/opt/bitnami/kafka/config)(/kraft)?/(server|kafka)\.properties$ ]]
}

# Runs the scripts that are mounted for bitnami/kafka, before the first start on a volume.
run_init_scripts() {
  local script marker=/bitnami/kafka/.user_scripts_initialized scripts=(/docker-entrypoint-initdb.d/*.sh)
  [[ -d /docker-entrypoint-initdb.d && ! -e $marker ]] || return 0
  ls -L /docker-entrypoint-initdb.d/. >/dev/null || { echo "muir: user $UID cannot read the init scripts" >&2 && return 1; }
  [[ -e ${scripts[0]} ]] || return 0
  for script in "${scripts[@]}"; do
    if [[ -x $script ]]; then "$script"; else bash "$script"; fi || { echo "muir: $script has failed" >&2 && return 1; }
  done
  touch "$marker" || true  # Without it, the next start runs them again.
}
