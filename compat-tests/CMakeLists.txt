# The tests that look at the whole: the tree's own rules, and the running broker seen by real clients and real tools.

# Where the scripts find their modules.  harness/environment.sh sets the same for everything that ctest does not start.
set(TEST_ENVIRONMENT PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}:${PROJECT_SOURCE_DIR}/wire/generator MUIR_PROFILE=none)
file(STRINGS harness/no-cloud.env no_cloud REGEX "^[A-Z]")
list(APPEND TEST_ENVIRONMENT ${no_cloud})

add_test(NAME tidy COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/tidy/tidy.py)
add_test(NAME tidy/self COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/tidy/tidy_test.py)
set_tests_properties(tidy tidy/self PROPERTIES TIMEOUT 180 LABELS tidy)
add_test(NAME lint/python COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/tidy/lint.py python)
set_tests_properties(lint/python PROPERTIES TIMEOUT 300 LABELS tidy SKIP_RETURN_CODE 77)
add_test(NAME lint/cpp COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/tidy/lint.py changed-cpp)
set_tests_properties(lint/cpp PROPERTIES TIMEOUT 1200 LABELS "compat;tidy;deep" PROCESSORS 4 SKIP_RETURN_CODE 77)
add_test(NAME suites/verdicts COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/clients/suites/verdicts_test.py)
add_test(NAME suites/kafka-results COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/clients/kafka_suites/results_test.py)
set_tests_properties(suites/verdicts suites/kafka-results PROPERTIES TIMEOUT 60 LABELS compat)
add_test(NAME format COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tidy/format-check)
set_tests_properties(format PROPERTIES TIMEOUT 120 LABELS format)
add_test(NAME compat/named-tests COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/security/named_tests.py)
set_tests_properties(compat/named-tests PROPERTIES TIMEOUT 60 LABELS compat)
add_test(NAME compat/check-history COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/faults/node/check_history_test.py)
set_tests_properties(compat/check-history PROPERTIES TIMEOUT 60 LABELS compat)

add_test(NAME compat/external-project COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/install/package/external_project_test.py)
set_tests_properties(compat/external-project PROPERTIES TIMEOUT 300 LABELS "compat;deep")

add_test(NAME compat/bench-ratios COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/bench/ratios_test.py)
add_test(NAME compat/bench-findings COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/bench/findings_test.py)
set_tests_properties(compat/bench-ratios compat/bench-findings PROPERTIES TIMEOUT 60 LABELS compat)

add_test(NAME compat/runners COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/tidy/runners_test.py)

get_directory_property(tests_without_broker TESTS)
set(quick_tests ${tests_without_broker})
list(REMOVE_ITEM quick_tests lint/cpp compat/external-project)
set_property(TEST ${quick_tests} APPEND PROPERTY LABELS first)
set_tests_properties(${tests_without_broker} PROPERTIES ENVIRONMENT "${TEST_ENVIRONMENT}")

# What follows runs the broker, build/muir unless the environment names another in MUIR.  With BROKER_KIND=kafka in the
# environment the same tests run against Apache Kafka, and pass: that is what they are measured by.
if(NOT TARGET muir)
  return()
endif()

include(tiers.cmake)
set(BROKER ${CMAKE_CURRENT_SOURCE_DIR}/harness/broker)
set(JAVA ${CMAKE_CURRENT_SOURCE_DIR}/harness/run-java)

# muir_compat_test(name SECONDS command...)
function(muir_compat_test name seconds)
  add_test(NAME compat/${name} COMMAND ${ARGN})
  set_tests_properties(compat/${name} PROPERTIES TIMEOUT ${seconds} LABELS compat ENVIRONMENT "${TEST_ENVIRONMENT}")
  muir_assign_tier(${name})
endfunction()

muir_compat_test(java-tools 240 ${BROKER} run --set muir.old.clients.enable=false -- ${JAVA} -J-Dlog.level=off muir.compat.Tools)
muir_compat_test(java-groups 300 ${BROKER} run --set group.initial.rebalance.delay.ms=0 --set group.min.session.timeout.ms=500
                 -- ${JAVA} -J-Dlog.level=off muir.compat.GroupTools)
muir_compat_test(java-acls 180 ${BROKER} run --set authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
                 --set super.users=User:ANONYMOUS -- ${JAVA} -J-Dlog.level=off muir.compat.AclTools)
muir_compat_test(kcat 120 ${BROKER} run -- ${CMAKE_CURRENT_SOURCE_DIR}/clients/kcat-test)
muir_compat_test(old-client-releases 600 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/clients/old/short_test.py)

pkg_check_modules(RDKAFKA REQUIRED IMPORTED_TARGET rdkafka++ rdkafka)
add_executable(librdkafka_test clients/rdkafka_cluster.cc clients/rdkafka_admin_call.cc clients/rdkafka_admin.cc
               clients/rdkafka_groups.cc clients/round_trip_test.cc clients/consumer_test.cc clients/errors_test.cc
               clients/groups_test.cc clients/transactions_test.cc)
target_link_libraries(librdkafka_test PRIVATE PkgConfig::RDKAFKA GTest::gmock GTest::gtest_main Threads::Threads)
muir_compat_test(librdkafka 180 ${BROKER} run --set auto.create.topics.enable=false --set group.initial.rebalance.delay.ms=0
                 --set transaction.abort.timed.out.transaction.cleanup.interval.ms=500 -- $<TARGET_FILE:librdkafka_test>)

# Our serializers against Kafka's, and our schemas against those in its artifacts: no broker runs.
set(AGAINST_KAFKA ${CMAKE_CURRENT_SOURCE_DIR}/protocol/golden/against-kafka)
add_executable(golden_samples protocol/golden/samples.cc)
add_executable(golden_schemas protocol/golden/schemas.cc)
foreach(program golden_samples golden_schemas)
  target_link_libraries(${program} PRIVATE wire_schema wire_codec fmt::fmt Boost::json)
endforeach()
target_link_libraries(golden_samples PRIVATE wire_codec_testing)
muir_compat_test(golden 240 ${AGAINST_KAFKA} muir.compat.Golden -- $<TARGET_FILE:golden_samples> 20261123 12)
muir_compat_test(drift 60 ${AGAINST_KAFKA} muir.compat.Drift -- $<TARGET_FILE:golden_schemas>)
muir_compat_test(config-keys 60 ${JAVA} muir.compat.ConfigKeys ${CMAKE_SOURCE_DIR}/server/config/testdata/keys.tsv)
muir_compat_test(drift/self 60 ${AGAINST_KAFKA} muir.compat.Drift --self-test -- $<TARGET_FILE:golden_schemas>)

add_executable(every_version_test clients/every_version_test.cc clients/group_versions_test.cc
               clients/operator_versions_test.cc clients/transaction_versions_test.cc)
target_link_libraries(every_version_test PRIVATE wire_schema wire_codec wire_record GTest::gmock GTest::gtest_main)
muir_compat_test(every-version 60 ${BROKER} run --set group.initial.rebalance.delay.ms=0 -- $<TARGET_FILE:every_version_test>)

# What clients rarely send, against the responses of Apache Kafka.
foreach(subject invalid-text=invalid_text min-bytes=min_bytes timestamps=timestamps topic-ids=topic_ids)
  string(REPLACE "=" ";" subject ${subject})
  list(GET subject 0 name)
  list(GET subject 1 script)
  muir_compat_test(${name} 180 ${BROKER} run --set group.initial.rebalance.delay.ms=0
                   -- ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/clients/${script}_test.py)
endforeach()

# One data shard, so that each client's requests meet those of the other.
add_executable(large_requests_test protocol/fairness/bystander.cc protocol/fairness/large_requests_test.cc)
target_link_libraries(large_requests_test PRIVATE wire_schema wire_codec wire_record fmt::fmt GTest::gtest_main)
muir_compat_test(large-requests 600 ${BROKER} run --set muir.shards=1 --set message.max.bytes=200000000
                 --set socket.request.max.bytes=200000000 --set muir.queued.principal.request.max.bytes=400000000
                 --set muir.decoded.request.max.bytes=300000000
                 --set authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
                 --set super.users=User:ANONYMOUS -- $<TARGET_FILE:large_requests_test>)

muir_compat_test(slow-disk 240 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/storage/disk/slow_disk_test.py)
muir_compat_test(directory-swap 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/storage/disk/swap_test.py)
muir_compat_test(directory-swap/turns 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/storage/disk/turns_test.py)
muir_compat_test(directory-swap/groups 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/storage/disk/live_groups_test.py)
muir_compat_test(compaction 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/storage/disk/compaction_test.py)

muir_compat_test(offsets-compaction 240 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/storage/disk/offsets_compaction_test.py)
muir_compat_test(released-directories 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/storage/disk/released_test.py)
muir_compat_test(released-features 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/storage/disk/released_features_test.py)

muir_compat_test(directory-swap/moved 240 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/storage/disk/moved_test.py)
muir_compat_test(transactions-on-disk 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/storage/disk/transactions_test.py)
muir_compat_test(old-formats 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/storage/disk/old_formats_test.py)
muir_compat_test(refusals 180 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/storage/disk/refusals_test.py)
# One release here; `./dev suites adoption` takes over directories of all.
muir_compat_test(adoption 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/storage/disk/adoption_test.py 3.9)

add_executable(compat_load faults/node/history.cc faults/node/load.cc)
target_link_libraries(compat_load PRIVATE PkgConfig::RDKAFKA fmt::fmt Threads::Threads)
# Each in its short form; `./dev suites faults` runs the long ones.
foreach(fault kill-9=kill_test power-cut=power_cut_test injected-errors=injected_errors_test full-disk=full_disk_test
              no-inodes=no_inodes_test move-log-dirs=move_test failed-log-dir=failed_dir_test)
  string(REPLACE "=" ";" fault ${fault})
  list(GET fault 0 name)
  list(GET fault 1 script)
  muir_compat_test(${name} 600 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/faults/node/${script}.py $<TARGET_FILE:compat_load>)
  set_tests_properties(compat/${name} PROPERTIES RUN_SERIAL ON SKIP_RETURN_CODE 77)
endforeach()
muir_compat_test(pipelined-appends 120 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/faults/node/pipelined_appends_test.py)
muir_compat_test(slow-creation 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/faults/node/slow_creation_test.py)
set_tests_properties(compat/pipelined-appends compat/slow-creation PROPERTIES SKIP_RETURN_CODE 77)
# A cluster under load meets every fault, and so does one of both kinds of nodes.  A fixed seed chooses the same each time.
set(FAULTS_TEST ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/faults/cluster/faults_test.py $<TARGET_FILE:compat_load>)
muir_compat_test(cluster 900 ${CMAKE_COMMAND} -E env SEED=4 ${FAULTS_TEST} 0)
muir_compat_test(cluster/dedicated 900 ${CMAKE_COMMAND} -E env SEED=5 "CONTROLLERS=muir muir muir" SHARDS=4 ${FAULTS_TEST} 0)
muir_compat_test(cluster/mixed 600 ${CMAKE_COMMAND} -E env SEED=1 "KINDS=kafka kafka muir"
                 "FAULTS=kill_leader kill_controller restart_in_turn" ${FAULTS_TEST} 0)
set_tests_properties(compat/cluster compat/cluster/dedicated compat/cluster/mixed PROPERTIES SKIP_RETURN_CODE 77)
foreach(name tools roles disk_faults)
  muir_compat_test(cluster/${name} 600 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/faults/cluster/${name}_test.py
                   $<TARGET_FILE:compat_load>)
endforeach()
# Every other faults/cluster/NAME_test.py is the test compat/cluster/NAME.
file(GLOB scripts CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/faults/cluster faults/cluster/*_test.py)
list(TRANSFORM scripts REPLACE "_test\\.py$" "")
list(REMOVE_ITEM scripts faults tiered_faults tools roles disk_faults secure_cluster)
foreach(name ${scripts})
  muir_compat_test(cluster/${name} 600 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/faults/cluster/${name}_test.py)
  set_tests_properties(compat/cluster/${name} PROPERTIES SKIP_RETURN_CODE 77)
endforeach()
muir_compat_test(cluster/security 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/faults/cluster/secure_cluster_test.py)
muir_compat_test(simulation/system 300 ${CMAKE_COMMAND} -E env $<TARGET_FILE:simulated_system_test>)
muir_compat_test(simulation 1800 ${CMAKE_COMMAND} -E env $<TARGET_FILE:cluster_simulation> 0 200)
muir_compat_test(simulation/tiered 900 ${CMAKE_COMMAND} -E env $<TARGET_FILE:cluster_simulation> 1000000 30)
muir_compat_test(simulation/losses 900 ${CMAKE_COMMAND} -E env $<TARGET_FILE:cluster_simulation> 20000000000 40)
muir_compat_test(simulation/undamaged 900 ${CMAKE_COMMAND} -E env $<TARGET_FILE:cluster_simulation> 30000000000 30)
muir_compat_test(simulation/linked 900 ${CMAKE_COMMAND} -E env $<TARGET_FILE:cluster_simulation> 2000000 6)
muir_compat_test(simulation/standby 900 ${CMAKE_COMMAND} -E env $<TARGET_FILE:cluster_simulation> 2500000 10)
muir_compat_test(simulation/undelete 900 ${CMAKE_COMMAND} -E env $<TARGET_FILE:cluster_simulation> 2750000 20)
muir_compat_test(simulation/rules 900 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/faults/simulation/simulation_test.py
                 $<TARGET_FILE:cluster_simulation> $<TARGET_FILE:muir>)
muir_compat_test(bit-flips 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/faults/node/bit_flips_test.py)

muir_compat_test(bad-input 120 ${BROKER} run -- ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/protocol/input/bad_input_test.py)
muir_compat_test(protected-keys 180 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/protocol/input/protected_keys_test.py)
muir_compat_test(handler-files 60 ${BROKER} run -- ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/tidy/handler_files_test.py)
set_property(TEST compat/handler-files APPEND PROPERTY LABELS tidy)
muir_compat_test(many-partitions 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/storage/partitions/many_partitions_test.py)
muir_compat_test(memory-peaks 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/storage/partitions/memory_peaks_test.py)
muir_compat_test(placement 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/storage/partitions/placement_test.py)
muir_compat_test(released-settings 120 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/protocol/input/released_settings_test.py)
muir_compat_test(start-up 240 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/protocol/input/start_up_test.py)
muir_compat_test(connection-limits 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/protocol/input/connection_limits_test.py)
muir_compat_test(addresses 240 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/protocol/input/addresses_test.py)
set_tests_properties(compat/addresses PROPERTIES SKIP_RETURN_CODE 77)
muir_compat_test(busy-connections 180 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/protocol/input/busy_connections_test.py)
muir_compat_test(settings-files 240 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/protocol/input/settings_files_test.py)
muir_compat_test(other-systems 120 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/install/package/other_systems_test.py)
muir_compat_test(container-variables 120 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/install/container/variables_test.py)
muir_compat_test(container-mounts 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/install/container/mounts_test.py)
muir_compat_test(container-commands 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/install/container/commands_test.py)
muir_compat_test(helm-chart 300 /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/install/kubernetes/chart_test.py)
muir_compat_test(testcontainers 900 /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/install/test_libraries/modules_test.py)
set_tests_properties(compat/container-mounts compat/container-commands compat/testcontainers PROPERTIES SKIP_RETURN_CODE 77)
muir_compat_test(container-settings 120 ${CMAKE_COMMAND} -E env LC_ALL=C.UTF-8 ${JAVA} muir.compat.ContainerEnvironments $<TARGET_FILE:muir>)
muir_compat_test(client-settings 120 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/protocol/input/client_settings_test.py)
muir_compat_test(attacks 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/security/attacks/attacks.py)
set_tests_properties(compat/attacks PROPERTIES SKIP_RETURN_CODE 77)
muir_compat_test(cves 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/security/cves_test.py)
muir_compat_test(tls 600 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/security/tls_test.py)
muir_compat_test(client-certificates 180 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/security/client_certificates_test.py)
muir_compat_test(key-stores 180 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/security/key_stores_test.py)
muir_compat_test(old-clients 180 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/security/old_clients_test.py)
muir_compat_test(tls-reload 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/security/reload_test.py)
muir_compat_test(handshake-order 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/security/handshake_order_test.py)
muir_compat_test(produce-consume 120 ${BROKER} run --set group.initial.rebalance.delay.ms=0
                 -- ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/operations/cli/produce_consume_test.py)
muir_compat_test(cli-daily 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/operations/cli/daily_test.py)
muir_compat_test(cli 600 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/operations/cli/commands_test.py)
muir_compat_test(cli/usage 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/operations/cli/usage_test.py)
muir_compat_test(cli/kcat-table 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/operations/cli/kcat_table_test.py)
muir_compat_test(cli/failing-partitions 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/operations/cli/failing_partitions_test.py)
muir_compat_test(bench-driver 120 ${BROKER} run -- ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/bench/driver_test.py)
add_executable(transaction_load bench/transaction_load/committed_records.cc bench/transaction_load/main.cc
               bench/transaction_load/transaction_lane.cc)
target_link_libraries(transaction_load PRIVATE server_cli_bench)
muir_compat_test(bench-transactions 240 ${BROKER} run -- ${Python3_EXECUTABLE}
                 ${CMAKE_CURRENT_SOURCE_DIR}/bench/transaction_load_test.py $<TARGET_FILE:transaction_load>)
add_executable(group_load bench/group_load/group_member.cc bench/group_load/group_protocols.cc bench/group_load/main.cc
               bench/group_load/member_pool.cc)
target_link_libraries(group_load PRIVATE server_cli_bench)
muir_compat_test(bench-groups 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/bench/group_load_test.py
                 $<TARGET_FILE:group_load>)
muir_compat_test(bench-tenants 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/bench/many_tenants.py --few 10 --many 200
                 --pairs 1 --idle-seconds 0.1 --no-verdict)
add_executable(librdkafka_load bench/librdkafka_load.cc)
target_link_libraries(librdkafka_load PRIVATE PkgConfig::RDKAFKA Threads::Threads)
add_library(slow_syncs MODULE bench/slow_syncs.cc)
set_target_properties(slow_syncs PROPERTIES PREFIX "" SUFFIX "" LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
muir_compat_test(bench-short-forms 600 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/bench/short_forms_test.py
                 $<TARGET_FILE:librdkafka_load> $<TARGET_FILE:slow_syncs>)
muir_compat_test(negotiation 60 ${BROKER} run -- ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/protocol/input/negotiation_test.py)

# Suites that nobody here wrote, as far as they take no minutes; `./dev suites` runs all.
set(SUITES ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/clients/suites/suites.py)
muir_compat_test(suites/kafka-python 600 ${SUITES} kafka-python)
muir_compat_test(suites/java-smoke 600 ${SUITES} java-smoke=producer-acks-all,consumer-classic,consumer-perf,producer-perf-zstd)
muir_compat_test(ecosystem 900 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/clients/ecosystem/client_rounds.py --quick)
muir_compat_test(ecosystem/spring 900 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/clients/ecosystem/scenarios/spring.py)

# The same requests to Apache Kafka and to Muir, answers compared: docs/internals/testing.md.
add_library(differential protocol/differential/answer.cc protocol/differential/canonical.cc protocol/differential/connection.cc protocol/differential/hex.cc
            protocol/differential/own_address.cc protocol/differential/player.cc protocol/differential/read_batches.cc protocol/differential/recorder.cc
            protocol/differential/request.cc protocol/differential/rules.cc protocol/differential/trace.cc protocol/differential/value.cc
            protocol/differential/write_batches.cc)
target_link_libraries(differential PUBLIC wire_schema wire_codec wire_record fmt::fmt Boost::json)
add_executable(trace_player protocol/differential/player_main.cc)
target_link_libraries(trace_player PRIVATE differential)
add_executable(trace_recorder protocol/differential/recorder_main.cc)
target_link_libraries(trace_recorder PRIVATE differential Threads::Threads)
muir_compat_test(differential 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/protocol/differential/differential_test.py
                 $<TARGET_FILE:trace_player>)
# The versions that Kafka 4 has removed: against Apache Kafka 3.9, and together with Muir's own features.
foreach(name differential features operator)
  muir_compat_test(old-versions/${name} 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/protocol/old_versions/${name}_test.py)
endforeach()

muir_compat_test(quotas 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/protocol/quota/quota_test.py)
muir_compat_test(plugins/static-quota 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/plugins/quotas/static_quota_test.py)
muir_compat_test(plugins/cruise-control 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/plugins/cruise_control/reporter_test.py)
set_tests_properties(compat/plugins/static-quota compat/plugins/cruise-control PROPERTIES SKIP_RETURN_CODE 77)

# Every check of every API, allowed, denied and neither, to both.
muir_compat_test(acl 600 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/protocol/acl/acl_test.py $<TARGET_FILE:trace_player>)
muir_compat_test(opa-matrix 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/plugins/authorizers/opa_matrix_test.py
                 $<TARGET_FILE:trace_player>)
muir_compat_test(opa 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/plugins/authorizers/opa_test.py)
muir_compat_test(keycloak 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/plugins/authorizers/keycloak_test.py)
muir_compat_test(readme 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/security/readme_test.py)
add_executable(rdkafka_logins security/rdkafka_logins.cc)
target_link_libraries(rdkafka_logins PRIVATE PkgConfig::RDKAFKA)
muir_compat_test(logins 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/security/matrix_test.py
                 $<TARGET_FILE:rdkafka_logins>)
muir_compat_test(format-command 180 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/security/format_test.py)
muir_compat_test(strimzi/pod 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/plugins/strimzi/pod_test.py)
muir_compat_test(strimzi/providers 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/plugins/strimzi/providers_test.py)
muir_compat_test(strimzi/storage-forms 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/plugins/strimzi/storage_forms_test.py)
set_tests_properties(compat/strimzi/pod PROPERTIES SKIP_RETURN_CODE 77)
muir_compat_test(gssapi 180 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/security/gssapi_test.py)
muir_compat_test(sasl-states 180 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/security/sasl_states_test.py)
muir_compat_test(scram-users 240 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/security/scram_users_test.py)
muir_compat_test(delegation-tokens 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/security/tokens_test.py)
muir_compat_test(secrets 240 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/security/secrets_test.py)
muir_compat_test(plain-verifier 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/security/plain_verifier_test.py)
muir_compat_test(tenant-audit 240 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/security/tenant_audit_test.py)
muir_compat_test(tenant-connections 240 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/security/tenant_connections_test.py)
muir_compat_test(proxy-protocol 240 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/security/proxy_protocol_test.py)
muir_compat_test(oauth 240 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/security/oauth_test.py)
muir_compat_test(plugins/oauth-client 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/plugins/oauth_client/client_test.py)
muir_compat_test(oauth-keys 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/security/oauth_keys_test.py)
muir_compat_test(plugins/oauth-verdicts 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/plugins/oauth/verdicts_test.py)
muir_compat_test(plugins/oauth-operation 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/plugins/oauth/operation_test.py)

muir_unoptimized(librdkafka_test every_version_test golden_samples golden_schemas differential trace_player trace_recorder)
muir_lightly_optimized(large_requests_test compat_load)

add_subdirectory(tenants/encryption)
add_subdirectory(operations/console)
add_subdirectory(protocol/hazard)
add_subdirectory(protocol/shards)
add_subdirectory(operations/operator_tools)
add_subdirectory(tenants/isolation)
add_subdirectory(proxy)
add_subdirectory(proxy/acl)
add_subdirectory(faults/exactly_once)
add_subdirectory(faults/simulation/mutants)
add_subdirectory(proxy/suites)
add_subdirectory(clients/transactions)
add_subdirectory(clients/share_delivery)
add_subdirectory(clients/streams_groups)
add_subdirectory(clients/groups)
add_subdirectory(tenants/lifecycle)
add_subdirectory(operations/upgrade)
add_subdirectory(operations/settings)
add_subdirectory(tenants/capacity)
add_subdirectory(tenants/state)
add_subdirectory(tenants/rules)
add_subdirectory(tenants/settings)
add_subdirectory(tenants/processor)
add_subdirectory(tenants/security)
add_subdirectory(tenants/removal)
add_subdirectory(tenants/api)
add_subdirectory(tenants/metrics)
add_subdirectory(tenants/tiering)
add_subdirectory(storage/tiering)
add_subdirectory(operations/monitoring)
add_subdirectory(operations/migration)
add_subdirectory(operations/links)
add_subdirectory(operations/undelete)
add_subdirectory(schemas)
