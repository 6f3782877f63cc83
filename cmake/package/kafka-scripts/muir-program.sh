# Read by the scripts beside it.  Sets `muir` to the program: $MUIR, the one installed with them, or the one in PATH.
muir=${MUIR:-$scripts/../../../bin/muir}
[[ -n ${MUIR:-} || -x $muir ]] || muir=muir

# Ends the script with the exit code of Kafka's tools for every failure.
refuse() {
  echo "${0##*/}: $*" >&2
  exit 1
}

command -v "$muir" >/dev/null || refuse "cannot find the program $muir; set MUIR to its path"
