# Replacing Apache Kafka node by node: docs/start/migration.md.  These are the short forms; run-long has the others.
set(HERE ${CMAKE_CURRENT_SOURCE_DIR})

muir_compat_test(migrate-check/predictions 600 ${Python3_EXECUTABLE} ${HERE}/predictions_test.py)
muir_compat_test(migrate-check/nodes 400 ${Python3_EXECUTABLE} ${HERE}/check_test.py)
muir_compat_test(migrate-check/beside-kafka 400 ${Python3_EXECUTABLE} ${HERE}/check_beside_kafka_test.py)

muir_compat_test(migration/checker 60 ${Python3_EXECUTABLE} ${HERE}/check_applications_test.py)
muir_compat_test(migration/roll-over 1200 ${Python3_EXECUTABLE} ${HERE}/roll_over_test.py secure --seed 1)
set_tests_properties(compat/migration/roll-over PROPERTIES SKIP_RETURN_CODE 77)

muir_compat_test(migration/levels 900 ${Python3_EXECUTABLE} ${HERE}/levels_test.py 4.1 --levels 27)
muir_compat_test(migration/quorums 900 ${Python3_EXECUTABLE} ${HERE}/quorums_test.py 4.4 --only upgrade join)
muir_compat_test(migration/other-levels 600 ${Python3_EXECUTABLE} ${HERE}/other_levels_test.py)
