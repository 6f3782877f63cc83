# Read by the scripts beside it.  The operator changes the mounted files while a pod runs, so the node has a copy.
mounted=${KAFKA_HOME:-/opt/kafka}/custom-config
settings=${TMPDIR:-/tmp}/strimzi.properties

# setting KEY: prints a value that the operator has written.
setting() { sed -n "s/^${1//./\\.}=//p" "$settings" | tail -n 1; }

fail() {
  echo "${0##*/}: $*" >&2
  exit 1
}
