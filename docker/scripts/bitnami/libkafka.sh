# The functions that the init containers and jobs of Bitnami's Helm chart call.
source /usr/local/lib/muir/bitnami/kafka-env.sh

info() { echo "INFO: $*" >&2; }
warn() { echo "WARN: $*" >&2; }
error() { echo "ERROR: $*" >&2; }
debug() { ! is_boolean_yes "${BITNAMI_DEBUG:-}" || echo "DEBUG: $*" >&2; }

is_boolean_yes() {
  local value=${1:-}
  [[ ${value,,} =~ ^(1|yes|true)$ ]]
}

is_empty_value() { [[ -z ${1:-} ]]; }

# retry_while COMMAND [ATTEMPTS [SECONDS]]: repeats the command until it succeeds.
retry_while() {
  local words left=${2:-12}
  read -ra words <<<"$1"
  until "${words[@]}"; do
    ((--left > 0)) || return 1
    sleep "${3:-5}"
  done
}

# replace_in_file FILE REGEX REPLACEMENT.  The file may be a mount, so it is overwritten and not renamed.
replace_in_file() {
  local text separator=$'\x1f'
  text=$(sed -E "s$separator$2$separator$3${separator}g" "$1") && printf '%s\n' "$text" >"$1"
}

# kafka_common_conf_set FILE KEY VALUE: the last line of a key counts, so the others are removed only for readers.
kafka_common_conf_set() {
  local text
  text=$(sed -E "/^\s*${2//./\\.}\s*=(.*[^\\\\])?\$/d" "$1") && printf '%s\n%s=%s\n' "$text" "$2" "$3" >"$1"
}

kafka_server_conf_set() { kafka_common_conf_set "$KAFKA_CONF_FILE" "$@"; }
