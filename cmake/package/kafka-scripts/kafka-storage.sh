#!/bin/bash
# Runs `muir format`, `muir storage` or `muir random-uuid` in place of Apache Kafka's script of this name.
set -euo pipefail
scripts=$(dirname "$(readlink -f "$0")")
source "$scripts/muir-program.sh"

usage="usage: kafka-storage.sh {info,format,version-mapping,feature-dependencies,random-uuid} [--help] ..."
# A unique beginning of a command stands for it.
mapfile -t commands < <(compgen -W "info format version-mapping feature-dependencies random-uuid --help" -- "${1:-}")
((${#commands[@]} != 1)) || set -- "${commands[0]}" "${@:2}"
case ${1:-} in
  format | random-uuid) "$muir" "$@" || exit 1 ;;
  info | version-mapping | feature-dependencies) "$muir" storage "$@" || exit 1 ;;
  -h | --help) echo "$usage" ;;
  "") refuse "$usage" ;;
  *) refuse "$1 is not supported; $usage" ;;
esac
