#!/bin/bash
# Sends $SIGNAL, by default TERM, to every `muir broker` of this machine, as Apache Kafka's script of this name does to
# its servers.  --node-id=ID or --process-role=ROLES selects some.  Brokers in containers are never selected.
set -euo pipefail

refuse() {
  echo "${0##*/}: $*" >&2
  exit 1
}

# setting PID KEY: prints the value that the broker has from --override, or from its file.  Uses `words`.
setting() {
  local value='' file='' i
  for ((i = 2; i < ${#words[@]}; i++)); do
    case ${words[i]} in
      --override="$2"=*) value=${words[i]#*=*=} ;;
      --override) [[ ${words[++i]:-} != "$2"=* ]] || value=${words[i]#*=} ;;
      --env-config) ((++i)) ;;
      -*) ;;
      /*) file=/proc/$1/root${words[i]} ;;
      *) file=/proc/$1/cwd/${words[i]} ;;
    esac
  done
  if [[ -z $value && -f $file && -r $file ]]; then
    value=$(sed -nE "s/^\s*${2//./\\.}(\s*[=:]|\s)//p" "$file" | tail -n 1)
  fi
  echo "${value//[[:space:]]/}"
}

node_id='' roles=''
for argument; do
  case $argument in
    --node-id=?*) node_id=${argument#*=} ;;
    --process-role=?*) roles=${argument#*=} ;;
    *) refuse "$argument is not supported; the options are --node-id=ID and --process-role=ROLES" ;;
  esac
done
if [[ -n $node_id ]]; then  # It takes precedence, as in Kafka.
  key=node.id wanted=$node_id
else
  key=process.roles wanted=$roles
fi

running=0 selected=()
for process in /proc/[0-9]*; do
  { mapfile -d '' words <"$process/cmdline"; } 2>/dev/null || continue
  [[ ${words[1]:-} != --library-path ]] || words=("${words[@]:3}")  # The archive runs the program by its loader.
  [[ ${#words[@]} -gt 1 && ${words[0]##*/} = muir && ${words[1]} = broker ]] || continue
  # A process in a container has an id in more than one namespace.
  ! grep -Eqs '^NSpid:\s+[0-9]+\s+[0-9]' "$process/status" || continue
  running=$((running + 1))
  pid=${process#/proc/}
  if [[ -z $wanted || $(setting "$pid" "$key") = "$wanted" ]]; then selected+=("$pid"); fi
done

if ((running == 0)); then
  echo "No kafka server to stop"
  exit 1
fi
if ((${#selected[@]} == 0)); then
  echo "${0##*/}: no running broker has $key=$wanted" >&2
  exit 0
fi
kill -s "${SIGNAL:-TERM}" "${selected[@]}"
