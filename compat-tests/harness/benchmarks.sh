# The benchmarks.  This table gives `./dev bench` its commands and its list.  docs/internals/benchmarks.md has the methods.
bench_names=()
declare -A bench_scripts bench_targets bench_purposes
bench() { bench_names+=("$1") bench_scripts[$1]=$2 bench_targets[$1]=$3 bench_purposes[$1]=$4; }  # NAME SCRIPT TARGET PURPOSE

bench node bench bench_floor '[--quick] [ROW ...]: compare one node with Apache Kafka and the floor; the default'
bench --durable durable bench_floor '[ROW ...]: the same for what must be on the disk before it is acknowledged'
bench cluster cluster_bench compat_load 'the same for three nodes, and how long clients wait without one'
bench transactions transactions transaction_load 'the same for commits of 100 transactional producers'
bench groups groups group_load 'the same for rebalances, heartbeats and offset commits of groups'
bench report report '' 'compare three nodes with a warm Apache Kafka, and rewrite the published figures; 75 minutes'
bench sweep sweep '' '[WORD ...]: compare CPU time for each change of one setting or count in its real load'
bench distance distance '' 'the same for a follower that catches up behind 30 ms (as root)'
bench busy busy '' 'measure each kind of request while all CPUs are busy'
bench registry registry '' 'compare the schema registry with Apicurio, and measure validation'
bench scale scale '' 'measure three nodes beside 100, 10,000 and 100,000 idle partitions'
bench search search '' "measure the console's search, and a producer's p99 beside it"
bench shards shards '' 'compare the cost of one load with one shard and with eight'
bench syncs replicated_syncs slow_syncs 'measure acks=all into 100 partitions of three nodes with slow disks'
bench proxy proxy bench_floor '[ROW ...]: measure the cost of the proxy, of tenants and of encryption at rest'
bench tiered tiered '' '[ROW ...]: measure uploads, remote reads and a new replica with tiered storage'
bench link link '' 'compare a link with MirrorMaker 2, and measure it over a delay of 50 ms'
bench tenants many_tenants '' 'compare the cost of operations with 100 and with 10,000 tenants'
bench --against two_builds bench_floor 'PROGRAM [ROW ...]: compare with another build of muir'
bench --micro '' '' "[NAME ...]: run the micro-benchmarks, or those whose program's name matches"

list_benchmarks() {
  local name
  for name in "${bench_names[@]}"; do printf './dev bench %-14s%s\n' "$name" "${bench_purposes[$name]}"; done
}

run_benchmark() { # [NAME] [ARGUMENT ...]
  local name=node
  [[ -z ${bench_purposes[${1:-none}]:-} ]] || { name=$1; shift; }
  install_packages build test bench
  [[ $name != --micro ]] || exec compat-tests/harness/run-benchmarks "$@"
  [[ $name != proxy ]] || install_packages bench_proxy
  local targets=(muir ${bench_targets[$name]})
  [[ $name != cluster && $name != transactions && $name != groups ]] || targets+=(bench_floor)
  cmake --preset release -DMUIR_TESTS=clients >/dev/null
  cmake --build --preset release --target "${targets[@]}"
  exec python3 "compat-tests/bench/${bench_scripts[$name]}.py" "$@"
}
