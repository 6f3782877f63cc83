#!/bin/bash
# Runs `muir log dump` in place of Apache Kafka's script of this name.
set -euo pipefail
scripts=$(dirname "$(readlink -f "$0")")
source "$scripts/muir-program.sh"

for argument; do
  case $argument in
    --version) exec "$muir" --version ;;
  esac
done
"$muir" log dump "$@" || exit 1
