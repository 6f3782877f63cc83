# The long suites.  This table gives `./dev suites` its commands and its help, and `./dev test release` its steps.
# A command runs in the top folder.  If it has "$@", it takes the words that follow the name of its suite.
suite_names=()
declare -A suite_purposes suite_commands
suite() { suite_names+=("$1") suite_purposes[$1]=$2 suite_commands[$1]=$3; }

suite clients 'the own tests of librdkafka, kafka-python and java-smoke, or SUITE=TEST,TEST' \
  'compat-tests/clients/suites/suites.py "$@"'
suite kafka "Apache Kafka's integration tests, each on its own cluster (--help lists them)" \
  'compat-tests/clients/kafka_suites/kafka_suites.py "$@"'
suite ecosystem 'Connect, MirrorMaker, Spark and more on three nodes' 'compat-tests/clients/ecosystem/run-scenarios "$@"'
suite transactions 'Kafka Streams, Kafka Connect and Flink with exactly-once' \
  'compat-tests/clients/transactions/exactly_once_test.py streams connect flink'
suite encryption 'encrypted partitions beside Apache Kafka' 'compat-tests/tenants/encryption/replicas_test.py Kafka'
suite proxy-acl "the ACLs of the proxy, compared with Apache Kafka's" compat-tests/proxy/acl/run-with-kafka
suite tenants 'the long tests of isolation, also in front of Apache Kafka' test_isolation
suite upgrade '20 upgrades in place under load' compat-tests/operations/upgrade/run-long
suite adoption 'the directories of earlier releases of Apache Kafka' 'python3 compat-tests/storage/disk/adoption_test.py'
default_suites=("${suite_names[@]}")

suite proxy 'clients through the proxy and inside a tenant (--help lists the rows)' 'test_proxy "$@"'
suite honest-tenant 'stock clients at 85 % of their limits while the host works on the cluster, for 20 minutes' \
  'compat-tests/tenants/honest/honest_test.py "$@"'
suite ageing 'a year of churn in an hour: memory, descriptors and own topics stay level' 'compat-tests/operations/ageing/ageing.py "$@"'
suite state 'each kind of state under each pair of failover, restore and the others, and 20 years with stock clients' \
  'compat-tests/operations/state/state_test.py pairs && compat-tests/operations/state/state_test.py years 20'
suite faults 'one node under faults, for ten minutes' compat-tests/faults/node/run-faults
suite cluster 'clusters under faults, for an hour (as root)' 'compat-tests/faults/cluster/run-long "$@"'
suite links 'links that take over clusters while their clients run' 'compat-tests/operations/links/run-long "$@"'
suite groups 'up to 50 real members of each type of group' 'compat-tests/clients/groups/run-rows "$@"'
suite old-clients 'old releases of real clients, also inside a tenant and through a switch' \
  'compat-tests/clients/old/old_clients_suite.py "$@"'
suite migration 'the replacement of a Kafka cluster under load, and the way back' 'compat-tests/operations/migration/run-long "$@"'
suite tiered 'tiered storage beside Apache Kafka, on real stores and under faults' 'compat-tests/storage/tiering/run-long "$@"'
suite released 'the last two releases beside this tree, and their upgrade in place' 'compat-tests/operations/upgrade/from_release_test.py "$@"'
suite plugins 'the built-in plug-ins, compared with their real jars' 'compat-tests/plugins/run-with-kafka "$@"'
suite serializers 'the schema registry with the clients for JavaScript and Go' compat-tests/schemas/serializers_suite.py
suite keycloak "OAuth and Keycloak's authorizer with a real Keycloak" 'python3 compat-tests/plugins/keycloak/real_server_test.py'
suite vault 'the keys of encrypted tenants with a real Vault' 'install_packages vault && test_vault'
suite datadog "Datadog's OpenMetrics check" '/usr/bin/python3 compat-tests/operations/monitoring/datadog_test.py --with-check'
suite console 'every screen of the console in Chromium' 'install_packages console && test_console "$@"'
suite image 'the container image (as root)' compat-tests/install/container/run-image-test
suite testcontainers 'the image with Testcontainers for four languages (as root)' \
  'install_packages image && /usr/bin/python3 compat-tests/install/test_libraries/modules_test.py --full "$@"'
suite kubernetes 'the Helm chart, the manifests and the migration guide in Kubernetes (as root)' \
  'install_packages image kubernetes && python3 compat-tests/install/kubernetes/kubernetes_test.py "$@"'

test_isolation() {
  local target result=0
  for target in broker proxy proxy-kafka; do
    compat-tests/tenants/isolation/generated_test.py "$target" --long || result=1
    compat-tests/tenants/isolation/attempts_test.py "$target" || result=1
  done
  return $result
}

test_proxy() {
  cmake --preset release -DMUIR_TESTS=clients >/dev/null &&
    cmake --build --preset release --target librdkafka_test every_version_test compat_load | tail -n 1 &&
    compat-tests/proxy/suites/proxy_suites.py "$@"
}

test_vault() {
  TRANSIT_SERVER=${TRANSIT_SERVER:-conda-forge} python3 -m unittest tenants.encryption.{rotation_test.WithTransit,vault_login_test}
}

test_console() {
  local file modules=()
  for file in compat-tests/operations/console/*browser_test.py; do modules+=("operations.console.$(basename "$file" .py)"); done
  python3 -m unittest "${@/#/-k}" "${modules[@]}"
}

takes_arguments() { [[ ${suite_commands[$1]:-} = *'"$@"'* ]]; }

list_suites() {
  local name
  echo "./dev suites runs the first ${#default_suites[@]} of these:"
  for name in "${suite_names[@]}"; do
    printf './dev suites %-26s%s\n' "$name$(! takes_arguments "$name" || echo ' [NAME ...]')" "${suite_purposes[$name]}"
  done
}
