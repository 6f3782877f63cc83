# Sets where the Python scripts of compat-tests find their modules.  ./dev and the shell runners source this file, and
# compat-tests/CMakeLists.txt sets the same for ctest.  wire/generator has the parser of the schemas.
unset CDPATH  # It would make cd print.
PYTHONPATH=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && echo "$PWD/compat-tests:$PWD/wire/generator")
export PYTHONPATH
# The system's Python comes first, if there is one.  The tests start it very often, and that of a version manager
# such as pyenv takes ten times as long to start.
[[ ! -x /usr/bin/python3 ]] || PATH=${PYTHONPATH%%:*}/harness/programs:$PATH
export MUIR_PROFILE=none  # A command without -b must not reach the cluster of a developer's profile.
set -a
source "$(dirname "${BASH_SOURCE[0]}")/no-cloud.env"
set +a
# Some unit tests write files with fixed names, which a run of another user would block.
export TEST_TMPDIR=${TEST_TMPDIR:-${TMPDIR:-/tmp}/muir-tests-$UID/}
mkdir -p "$TEST_TMPDIR"
