# `muir migrate check`: docs/migrate-check.md.
muir_compat_test(migrate-check/predictions 600 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_LIST_DIR}/predictions_test.py)
muir_compat_test(migrate-check/nodes 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_LIST_DIR}/check_test.py)
muir_compat_test(migrate-check/beside-kafka 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_LIST_DIR}/check_beside_kafka_test.py)
