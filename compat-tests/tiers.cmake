# When each test of compat-tests runs, and what may run beside it.  Each list has regular expressions for whole names
# after "compat/".  A test that is in no list runs in `./dev test deep`, and so in CI, beside others.
#
# Most tests wait more than they compute, so run-tests gives ctest two slots for each processor, and a test takes one.

# `./dev test` runs these, the rules of the tree, and the unit tests that the root CMakeLists.txt names.  None needs root.
set(TESTS_first
    librdkafka kcat "java-.*" transactions/java share-delivery streams-groups golden drift config-keys every-version
    negotiation bad-input tls logins produce-consume released-directories "cluster/(followers|health)" proxy/forwarding
    tenants/one_broker isolation/attempts/broker tiering/one-node links/clients console-api old-client-releases)

# Only `./dev test rare` runs these, before a release: deliberate bugs, the programs of others, benchmarks, and long
# variants of tests that CI runs.  It also runs the unit tests that CI runs only under the sanitizers.
set(TESTS_rare
    "(exactly-once/)?mutants/.*" suites/.* "ecosystem.*" testcontainers bench-.* adoption directory-swap/turns
    "migration/(levels|roll-over)" "cluster/(dedicated|roles)" "exactly-once/(one-node|version-1)")

# These judge how long clients wait while nodes fail, so no other test runs beside them.
set(TESTS_schedule cluster "cluster/(dedicated|mixed)" "exactly-once/(one-node|three-nodes|version-1)" migration/roll-over)

# These measure rates, so not even a compiler runs beside them.
set(TESTS_undisturbed attacks quotas)

# These keep a processor busy, most of them with JVMs.
set(TESTS_one_processor
    links/kafka_clients
    "tiering/(both-ways|memory)"
    "settings/.*-kafka" opa-matrix old-versions/differential
    acl adoption bench-short-forms cli "cluster/(disk_faults|growth|recovery)" compaction delegation-tokens differential
    "directory-swap.*" "ecosystem.*" "groups/(churn|tools)" "java-.*" key-stores large-requests logins "migrate-check/.*"
    "migration/(levels|quorums)" "mutants/.*" offsets-compaction old-clients old-formats proxy-acl-matrix readme
    released-directories scram-users testcontainers "simulation.*" streams-groups "suites/.*" tls "transactions.*" upgrade
    proxy/old-cluster old-client-releases tenants/state/greedy)

# These run a cluster under load and several JVMs at once.
set(TESTS_two_processors "cluster/(roles|tools)")

# muir_is_listed(variable name list)
function(muir_is_listed variable name list)
  list(JOIN TESTS_${list} "|" patterns)
  string(REGEX MATCH "^(${patterns})$" ${variable} ${name})
  return(PROPAGATE ${variable})
endfunction()

# muir_assign_tier(name): sets the labels and the processors of the test compat/NAME.
function(muir_assign_tier name)
  foreach(list first rare schedule undisturbed one_processor two_processors)
    muir_is_listed(is_${list} ${name} ${list})
    if(is_${list})
      set_property(TEST compat/${name} APPEND PROPERTY LABELS ${list})
    endif()
  endforeach()
  if(NOT is_first AND NOT is_rare)
    set_property(TEST compat/${name} APPEND PROPERTY LABELS deep)
  endif()
  if(is_schedule OR is_undisturbed)
    set_tests_properties(compat/${name} PROPERTIES RUN_SERIAL ON)
  elseif(is_two_processors)
    set_tests_properties(compat/${name} PROPERTIES PROCESSORS 4)
  elseif(is_one_processor)
    set_tests_properties(compat/${name} PROPERTIES PROCESSORS 2)
  endif()
endfunction()
