# Functions of the scripts in commands/, which translate the options and the output of Apache Kafka's tools.
set -euo pipefail

readonly wait_seconds_max=60  # default.api.timeout.ms of Kafka's clients.
readonly unreachable=3        # The exit code of muir.
declare -A option             # The last value of each given option.  That of a flag is empty.
given=()                      # NAME=VALUE, for options that may be repeated.
words=()                      # The arguments that are no options.
connection=()
result='' error_name='' error_message=''

# Ends the script with the exit code of Kafka's tools for every failure.
fail() {
  echo "${0##*/}: $*" >&2
  exit 1
}

alternative='`muir help`'  # A script may name the commands that do its work.
unsupported() {
  fail "$* is not supported in this image. See $alternative, or use the image built with \`--target tools\`," \
    "which has Apache Kafka's own tools."
}

has() { [[ -v option[$1] ]]; }

# needs NAME...: fails unless all these options are given.
needs() {
  local name
  for name; do has "$name" || fail "Missing required argument \"[$name]\""; done
}

# only NAME...: rejects the other options, except those of the connection.
only() {
  local name
  for name in "${!option[@]}"; do
    [[ " $* bootstrap-server command-config " = *" $name "* ]] || unsupported "--$name with these other options"
  done
}

# values_of NAME: prints each value of a repeated option on a line.
values_of() {
  local pair
  for pair in "${given[@]}"; do [[ $pair != "$1"=* ]] || printf '%s\n' "${pair#*=}"; done
}

# Handles --help and --version.
describe_script() {
  if [[ $1 = version ]]; then
    muir --version | sed -E 's/.*\(Kafka ([^)]*)\).*/\1/'
  else
    echo "${0##*/} runs \`muir\`. It has these options of Apache Kafka's tool; those with = take a value:"
    printf '  --%s\n' "${@:2}"
  fi
  exit 0
}

# parse 'FLAG NAME=...' ARGUMENT...: fills `option`, `given` and `words`.  `aliases` has other names of options.
declare -A aliases
has_words=false
parse() {
  local known name value
  read -rd '' -a known <<<"$1 bootstrap-server= command-config= help version" || true
  shift
  while (($# > 0)); do
    if [[ $1 != -?* ]]; then
      $has_words || unsupported "The argument $1"
      words+=("$1") && shift && continue
    fi
    name=${1#-} && name=${name#-} && name=${name%%=*} && name=${name:-?} && name=${aliases[$name]:-$name}
    if [[ " ${known[*]} " = *" $name "* && $1 != *=* ]]; then
      value=''
    elif [[ " ${known[*]} " != *" $name= "* ]]; then
      unsupported "${1%%=*}"
    elif [[ $1 = *=* ]]; then
      value=${1#*=}
    else
      (($# > 1)) || fail "Option $name requires an argument"
      shift && value=$1
    fi
    [[ $name != help && $name != version ]] || describe_script "$name" "${known[@]}"
    option[$name]=$value
    given+=("$name=$value")
    shift
  done
}

# Sets `connection` from the options.  Kafka allows the name of a listener before an address, and an empty host.
connect() {
  has bootstrap-controller || needs bootstrap-server
  local servers=${option[bootstrap-controller]:-${option[bootstrap-server]:-}}
  servers=$(sed -E 's/\s//g; s#[A-Za-z0-9_-]+://##g; s/(^|,):/\1localhost:/g' <<<"$servers")
  connection=(-b "$servers" --profile none)
  ! has command-config || connection+=(--command-config "${option[command-config]}")
}

# attempt SUBJECT VERB ARGUMENT...: runs a command of muir once, with `input` as its standard input.  Sets `result` to
# its JSON, or `error_name` and `error_message`.
attempt() {
  local status=0 output
  output=$(muir "$1" "$2" "${connection[@]}" --output json "${@:3}" 2>&1 <<<"${input:-}") || status=$?
  result=$(grep '^{' <<<"$output") || result='{}'
  ((status != 0)) || return 0
  error_name=$(jq -r '.error.name // ""' <<<"$result")
  error_message=$(jq -r '.error.message // ""' <<<"$result")
  error_message=${error_message:-$output}
  return "$status"
}

# The same, but waits for the cluster as Kafka's tools do.  Init containers rely on that.
call() {
  local status end=$((SECONDS + wait_seconds_max))
  until attempt "$@"; do
    status=$?
    ((status == unreachable && SECONDS < end)) && [[ ${error_message,,} != *authentication\ failed* ]] || return 1
    sleep 0.25
  done
}

call_or_fail() { call "$@" || fail "$error_message"; }

# show [OPTION...] FILTER: prints a part of `result` as text.
show() { jq -r "$@" <<<"$result"; }
