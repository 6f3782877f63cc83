#!/bin/bash
# Runs `muir format`, `muir storage` or `muir random-uuid` in place of Apache Kafka's script of this name.
set -euo pipefail
scripts=$(dirname "$(readlink -f "$0")")
source "$scripts/muir-program.sh"

usage="usage: kafka-storage.sh {info,format,version-mapping,random-uuid} [--help] ..."
case ${1:-} in
  format | random-uuid) "$muir" "$@" || exit 1 ;;
  info | version-mapping) "$muir" storage "$@" || exit 1 ;;
  -h | --help) echo "$usage" ;;
  "") refuse "$usage" ;;
  *) refuse "$1 is not supported; $usage" ;;
esac
