#!/bin/bash
# Succeeds while the node or its start script runs.  It sends no request: a long recovery must not cause a restart.
exec grep -qsxF -e muir -e kafka_run.sh /proc/[0-9]*/comm
