#!/bin/bash
# Runs `muir broker` in place of Apache Kafka's script of this name.  With -daemon the broker runs in the background,
# and its log is appended to $LOG_DIR/kafkaServer.out.
set -euo pipefail
scripts=$(dirname "$(readlink -f "$0")")
source "$scripts/muir-program.sh"

is_daemon=false
if [[ ${1:-} = -daemon ]]; then
  is_daemon=true
  shift
fi
if (($# == 0)); then
  echo "USAGE: $0 [-daemon] server.properties [--override property=value]*"
  exit 1
fi
[[ $1 != -* ]] || refuse "$1 is not supported; the first argument is -daemon or the file with the settings"
arguments=("$1")
shift
while (($# > 0)); do
  case $1 in
    --override=*) arguments+=(--override "${1#*=}") ;;
    --override)
      (($# > 1)) || refuse "--override needs property=value"
      shift
      arguments+=(--override "$1")
      ;;
    *) refuse "$1 is not supported; only --override may follow the file" ;;
  esac
  shift
done

$is_daemon || exec "$muir" broker "${arguments[@]}"

log_dir=${LOG_DIR:-/var/log/muir}
output=$log_dir/kafkaServer.out
{ mkdir -p "$log_dir" && : >>"$output"; } || refuse "cannot write to $output; set LOG_DIR to a writable directory"
setsid --fork "$muir" broker "${arguments[@]}" >>"$output" 2>&1 </dev/null
