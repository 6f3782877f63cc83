#!/usr/bin/env python3
# test compat/cluster tier=deep seconds=900 cpus=2: SEED=4 JUDGES_TIME=no {} {build}/compat_load 0
# test compat/cluster/pauses tier=rare seconds=900 cpus=all: SEED=4 {} {build}/compat_load 0
# test compat/cluster/dedicated tier=rare seconds=900 cpus=all: SEED=5 "CONTROLLERS=muir muir muir" SHARDS=4 {} {build}/compat_load 0
# test compat/cluster/mixed tier=deep seconds=600 cpus=2: SEED=1 "KINDS=kafka kafka muir"
#   "FAULTS=kill_leader kill_controller restart_in_turn" {} {build}/compat_load 0
"""faults_test.py LOAD [SECONDS]: three brokers under load, and one fault after the other for a minute or SECONDS.

LOAD is the program compat_load, the consumer.  Each node has a network interface and a disk of its own.  After each
fault all replicas are in sync again.  In the end the checker looks at all that clients did and saw, the replicas are
compared byte by byte, and availability.py judges the pauses and the fenced brokers.

KINDS names the kind of each broker, "muir muir muir" if not given.  With "kafka" among them, Apache Kafka judges both
halves of the protocols between nodes, and availability is not judged.  CONTROLLERS names the kinds of dedicated
controllers; without it, each broker is a controller too.  SHARDS sets muir.shards.  FAULTS chooses among the faults.
PAUSE is how many seconds the whole cluster works between two faults; without it, the next one follows at once.
JUDGES_TIME=no only prints the pauses, for a busy machine.  The simulation bounds them on its own clock.
"""

import sys

from faults.cluster.schedule import main

if __name__ == "__main__":
    sys.exit(main())
